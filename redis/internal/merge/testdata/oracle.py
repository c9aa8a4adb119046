# This program makes, changes and describes sessions as Python does. oracle_test.go has the protocol.
import base64
import datetime
import decimal
import json
import pickle
import random
import sys

import msgpack

NAMES = ["a", "b", "user", "é", "7", "", "x" * 300, "sessnode2"]
SCALARS = ["ann", "user", "", "Zoë", "x" * 300, 0, 255, 65536, -1, 2**63, 0.1, 1.0, None, True]
# These are the further keys and values of a format.
MORE_NAMES = {"json": [], "msgpack": [7, b"7"], "pickle": [7, (1, "a")]}
MORE_SCALARS = {"json": [], "msgpack": [b"\x80", msgpack.Timestamp(1), msgpack.ExtType(5, b"abc")], "pickle": [2**70, (), ("a", ("b", 1))]}


def value(kind, depth):
    choice = random.randrange(20 if depth < 3 else 12)
    if choice < 12:
        return random.choice(SCALARS + MORE_SCALARS[kind])
    if choice < 15:
        return random.choice([list, tuple])(value(kind, depth + 1) for _ in range(random.randrange(6)))
    if choice == 15 and kind == "pickle":
        return random.choice([{1, 2}, frozenset([3]), b"\x80", bytearray(b"a"), datetime.date(2026, 1, 2), decimal.Decimal("1.5")])
    return edit({}, kind, depth + 1)


def edit(entries, kind, depth):
    names = NAMES + MORE_NAMES[kind]
    for _ in range(random.randrange(6)):
        name, choice = random.choice(names), random.randrange(60)
        if choice < 18:
            entries.pop(name, None)
        elif choice == 18 and depth == 0:
            entries[name] = entries[random.choice(names)] = [1]
        else:
            entries[name] = value(kind, depth)
    return entries


def describe(session):
    # The description of a list names the entries that hold the same one.
    holders = {}
    for name, v in session.items():
        if isinstance(v, list):
            holders.setdefault(id(v), []).append(name)
    return {repr(name): repr((v, holders.get(id(v)))) for name, v in session.items()}


def answer(command, form, text):
    kind, _, protocol = form.partition("-")
    encode, decode = {
        "json": (lambda s: json.dumps(s).encode(), json.loads),
        "msgpack": (msgpack.packb, lambda b: msgpack.unpackb(b, strict_map_key=False)),
        "pickle": (lambda s: pickle.dumps(s, int(protocol)), pickle.loads),
    }[kind]
    if command == "show":
        return json.dumps(describe(decode(text))).encode()
    if command == "edit":
        return encode(edit(decode(text), kind, 0))
    # A long session needs long indexes into the memo, and several batches of entries.
    padding = {f"key {i}": [i, "ann"] for i in range(1100)} if random.randrange(50) == 0 else {}
    return encode(edit(padding, kind, 0))


for line in sys.stdin:
    command, form, seed, text = line.split(" ")
    random.seed(seed)
    print(base64.b64encode(answer(command, form, base64.b64decode(text))).decode(), flush=True)
