# This worker prints the end of each session. To run it: REDIS_URL=redis://127.0.0.1:6379 python3 -u devices_worker.py
import contextlib, json, os, redis
client = redis.from_url(os.environ["REDIS_URL"], decode_responses=True, encoding_errors="replace")
with contextlib.suppress(redis.ResponseError):  # The group may exist. After any other error, the first read fails too.
    client.xgroup_create("sessnode:events", "django") and print("the group is new and has no earlier events")
print("waiting for events")
while True:
    for stream, entries in client.xreadgroup("django", "worker", {"sessnode:events": ">"}, block=2000):
        for entry, e in entries:
            if e["kind"] == "dropped" or e["user"] and e["reason"]:
                print(json.dumps([e["kind"], e["user"], e["label"], e["reason"]], separators=(",", ":")))
            client.xack(stream, "django", entry)
