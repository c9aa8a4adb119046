# This program prints random sessions as Python pickles them, each with the users that it has at some paths.
import base64
import collections
import datetime
import decimal
import json
import pickle
import random
import uuid

NAMES = ["u", "a", "user", "é", 7]
PATHS = ["u", "user", "a.u", "a.a.u", "é", "7", "a.7"]
SCALARS = ["ann", "u", "Zoë", "", "x" * 300, 0, 255, 256, 65536, -1, 2**31, -(2**70), 1.5, None, True, b"u", bytearray(b"u")]
OBJECTS = [datetime.datetime(2026, 1, 2, tzinfo=datetime.timezone.utc), decimal.Decimal("1.5"), uuid.UUID(int=1), {1}, frozenset("u"), len]


class Cart:
    def __init__(self, content):
        self.u = content


def value(depth):
    choice = random.randrange(8 if depth < 3 else 3)
    if choice < 2:
        return random.choice(SCALARS)
    if choice == 2:
        return random.choice(OBJECTS)
    if choice == 3:
        return random.choice([list, tuple])(value(depth + 1) for _ in range(random.randrange(6)))
    if choice == 4:
        return Cart(value(depth + 1))
    return random.choice([dict, collections.OrderedDict])(session(depth + 1))


def session(depth):
    return {name: value(depth) for name in random.sample(NAMES, random.randrange(len(NAMES) + 1))}


def find(found, path):
    for name in path.split("."):
        found = found.get(int(name) if name.isdigit() else name) if isinstance(found, dict) else None
    return str(found) if type(found) in (str, int) else ""


random.seed(1)
cases = []
for number in range(400):
    whole = session(0)
    if number % 50 == 0:
        whole = {**{f"key {i}": [i] for i in range(2500)}, **whole}  # This needs long memo indexes, and several batches of entries.
    if number % 7 == 0:
        whole["a"] = whole
    encoded = pickle.dumps(whole, 2 + number % 4)
    cases.append({"Pickle": base64.b64encode(encoded).decode(), "Want": {path: find(whole, path) for path in PATHS}})
print(json.dumps(cases))
