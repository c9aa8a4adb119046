# This module adds a limit of two sessions and the page /devices to app.py. Run it in place of that module.
import app, time
from django.core.cache import cache
from django.http import HttpRequest, HttpResponse, HttpResponseRedirect
from django.urls import path
from django.utils.html import escape
from django_redis import get_redis_connection

application, send = app.application, get_redis_connection().execute_command
def login(request: HttpRequest) -> HttpResponse:
    request.session.flush()
    request.session.create()
    key, label = cache.make_key(request.session.cache_key), request.headers.get("User-Agent", "")[:128]
    send("SESSION.LOGIN", key, request.POST["user"], "LABEL", label, "LIMIT", 2)
    request.session.update({"user": request.POST["user"], "count": 0})  # This comes last, so that an error logs nobody in.
    return HttpResponseRedirect("/devices", status=303)
def devices(request: HttpRequest) -> HttpResponse:
    if not (user := request.session.get("user")):
        return HttpResponse('<form method="post" action="/login"><input name="user"><button>Log in</button></form>')
    key, rows = cache.make_key(request.session.cache_key), ""
    if request.method == "POST":
        send("SESSION.END", user, request.POST["end"]) if "end" in request.POST else send("SESSION.LOGOUT", user, "KEEP", key)
    for fields in send("SESSION.DEVICES", user, "CURRENT", key):
        d = fields if isinstance(fields, dict) else dict(zip(fields[::2], fields[1::2]))  # RESP2 sends a map as a list.
        rows += f"<li>{escape(d[b'label'].decode(errors='replace'))}, last used {time.ctime(d[b'used'] / 1000)} "
        rows += "(this device)" if d[b"current"] else f'<button name="end" value="{d[b"handle"].decode()}">Log out</button>'
    return HttpResponse(f'<h1>Your devices</h1><form method="post"><ul>{rows}</ul><button>Log out the others</button></form>')
app.urlpatterns[:0] = [path("login", login), path("devices", devices)]
