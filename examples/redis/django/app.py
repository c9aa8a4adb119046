# Django with its sessions in Redis, or in sessnode, through django-redis. To run it:
#	REDIS_URL=redis://127.0.0.1:6379 gunicorn --threads 8 --bind 127.0.0.1:8080 app
import os, redis.backoff, redis.retry, time
from django.conf import settings
from django.contrib.sessions.backends import cache
from django.core.wsgi import get_wsgi_application
from django.http import HttpResponse
from django.urls import path

settings.configure(SECRET_KEY="a secret", ROOT_URLCONF=__name__, ALLOWED_HOSTS=["127.0.0.1"],
    MIDDLEWARE=["django.contrib.sessions.middleware.SessionMiddleware"], SESSION_ENGINE=__name__,
    CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": os.environ["REDIS_URL"],
        "OPTIONS": {"CONNECTION_POOL_KWARGS": {"retry_on_error": [redis.ConnectionError],  # try again over a new connection
            "retry": redis.retry.Retry(redis.backoff.ConstantBackoff(0.1), 3)}}}})
class SessionStore(cache.SessionStore):
    def load(self):  # Django's own method takes an error of the store for a logout.
        data = self._cache.get(self.cache_key)
        if data is None:
            self._session_key = None
        return data or {}
def page(request):
    user = request.session.get("user")
    return HttpResponse(f"{user} {request.session['count']}" if user else "nobody")
def login(request):
    request.session.cycle_key()
    request.session.update({"user": request.POST["user"], "count": 0})
    return page(request)
def count(request):
    if request.session.get("user"):
        time.sleep(0.05)  # the page's own work
        request.session["count"] += 1
    return page(request)
def logout(request):
    request.session.flush()
    return page(request)
urlpatterns = [path("", page), path("login", login), path("count", count), path("logout", logout)]
application = get_wsgi_application()
