"""Random documents of an owner, each with one change through Cell.

usage: owner_documents.py mongo URI | postgres | sqlite FILE   fill|change|insert

The result must be the same bytes as the owner's own change, or a refusal that changes nothing.
The table `doc` has the structs of owner_documents.h. SEED and DOCUMENTS change the run.
"""
import copy
import datetime
import itertools
import json
import os
import sqlite3
import subprocess
import sys
from random import Random

SEED = int(os.environ.get("SEED", "1"))
COUNT = int(os.environ.get("DOCUMENTS", "100"))

# A dict is a struct, a list a list, and a tuple a map. "?" marks an optional member.
ITEM = {"sku": "text", "n": "int", "note": "text?", "sizes": ["real"]}
HOME = {"city": "text", "zip": "int32", "area": "real", "floor": "int32?",
        "door": {"side": "text", "width": "int32"}, "rooms": [ITEM], "stock": (ITEM,)}
# Only MongoDB has these types, and `insert`.
SALE = {"by": "id", "at": "time", "cost": "decimal"}
COLUMNS = {"home": HOME, "items": [ITEM]}

# pymongo draws from the shared generator.
random = Random(SEED)
fresh = itertools.count(100)


class Mongo:
    columns = dict(COLUMNS, sums=["real"], sales=[SALE])

    def __init__(self, uri):
        import bson
        import pymongo
        from bson.raw_bson import RawBSONDocument
        self.bson = bson
        self.db = pymongo.MongoClient(uri).get_database()
        self.raw = self.db.with_options(bson.CodecOptions(RawBSONDocument))
        self.numbers = [int, bson.Int64, float]
        self.texts = ["", "a", bson.ObjectId("ab" * 12), datetime.datetime(2020, 1, 1)]
        self.unknown = [None, 0, "x", "y", bson.Decimal128("1.10"), {"k": [bson.Int64(1), 2.0]}]

    def fill(self, docs):
        self.db.doc.insert_many(docs)
        self.db.twin.insert_many(docs)

    def number(self, value, types, shape="int"):
        if len(types) == 1:
            return types.pop()(value)
        return {"int": self.bson.Int64, "int32": int, "real": float}[shape.rstrip("?")](value)

    def native(self, shape):
        """A new value as it is stored, and as the program has it."""
        n = next(fresh)
        if shape == "id":
            return self.bson.ObjectId("%024x" % n), "%024x" % n
        if shape == "decimal":
            return self.bson.Decimal128("%d.10" % n), "%d.10" % n
        time = datetime.datetime(2020, 1, 1) + datetime.timedelta(milliseconds=1001 * n)
        return time, time.isoformat() + "Z"

    def sale(self):
        values = {name: self.native(shape) for name, shape in SALE.items()}
        return [{name: pair[i] for name, pair in values.items()} for i in (0, 1)]

    def stored(self):
        return [doc.raw for doc in self.raw.doc.find().sort("_id")]

    def wanted(self, doc, path):
        value = doc
        for step in path:
            value = value.get(step, KeyError) if isinstance(value, dict) else value[step]
        name = ".".join(map(str, path))
        change = {"$unset": {name: 1}} if value is KeyError else {"$set": {name: value}}
        self.db.twin.update_one({"_id": doc["_id"]}, change)
        return self.raw.twin.find_one(doc["_id"]).raw

    def show(self, raw):
        return repr(self.bson.decode(raw))


class Json:
    """Unknown members with data make each change fail, so these are empty."""
    columns = COLUMNS
    numbers = [int]
    texts = ["", "a", "\u00e9"]
    unknown = [None, 0, False, "", []]

    def fill(self, docs):
        self.run("CREATE TABLE doc (_id integer PRIMARY KEY, home %s NOT NULL, items %s NOT NULL)"
                 % (self.type, self.type))
        self.run("INSERT INTO doc VALUES " + ",".join(
            "(%d, '%s', '%s')" % (doc["_id"], *self.wanted(doc, None)) for doc in docs))

    def number(self, value, types, shape="int"):
        return value

    def stored(self):
        return self.run("SELECT home, items FROM doc ORDER BY _id")

    def wanted(self, doc, path):
        return tuple(json.dumps(doc[name], separators=",:") for name in self.columns)

    show = repr


class Postgres(Json):
    type = "json"

    def run(self, sql):
        out = subprocess.check_output([os.environ["PG_BIN"] + "/psql", "-XqAt", "-v", "ON_ERROR_STOP=1"], input=sql, text=True)
        return [tuple(line.split("|")) for line in out.splitlines()]


class Sqlite(Json):
    type = "text"

    def __init__(self, path):
        self.db = sqlite3.connect(path, isolation_level=None)

    def run(self, sql):
        return self.db.execute(sql).fetchall()


def generate(shape, has_unknown):
    if isinstance(shape, list):
        items = [generate(shape[0], has_unknown) for _ in range(random.randrange(4))]
        if items and random.random() < 0.3:
            items.insert(random.randrange(len(items)), twin_of(random.choice(items), shape[0], has_unknown))
        return items
    if isinstance(shape, tuple):
        return {key: generate(shape[0], has_unknown) for key in random.sample("abc", random.randrange(4))}
    if isinstance(shape, dict):
        pairs = [(name, generate(inner, has_unknown) if random.random() < 0.8 else None)
                 for name, inner in shape.items() if random.random() < 0.8]
        if has_unknown and random.random() < 0.5:
            pairs.append(("secret", random.choice(engine.unknown)))
        return dict(random.sample(pairs, len(pairs)))
    if shape in SALE.values():
        return engine.native(shape)[0]
    if shape.startswith("text"):
        return random.choice(engine.texts)
    return random.choice(engine.numbers + [float] * (shape == "real"))(random.randrange(3))


def twin_of(item, shape, has_unknown):
    """An item that reads the same."""
    if not isinstance(item, dict):
        return random.choice(engine.numbers)(item)
    twin = copy.deepcopy(item)
    if has_unknown:
        twin["secret"] = random.choice(engine.unknown)
    elif "note" in shape:
        twin["note"] = twin.get("note")
    return twin


def has_secret(value):
    if isinstance(value, dict):
        return "secret" in value or has_secret(list(value.values()))
    return isinstance(value, list) and any(map(has_secret, value))


class Change:
    """One change, made in the stored document and in what the program has read."""

    def __init__(self):
        self.path = []
        self.may_refuse = self.must_refuse = False

    def make(self, shape, stored, seen, key):
        self.path.append(key)
        if isinstance(shape, str):
            return self.scalar(shape, stored, seen, key)
        if isinstance(stored, dict) and stored.get(key) is None:
            stored[key] = [] if isinstance(shape, list) else {}
            depth = len(self.path)
            self.inside(shape, stored[key], seen[key])
            del self.path[depth:]
            return None
        return self.inside(shape, stored[key], seen[key])

    def scalar(self, shape, stored, seen, key):
        old = stored[key] if isinstance(stored, list) else stored.get(key)
        if shape.endswith("?") and old is not None and random.random() < 0.5:
            del stored[key], seen[key]
        elif shape.startswith("text"):
            stored[key] = seen[key] = "t%d" % next(fresh)
        elif shape in SALE.values():
            stored[key], seen[key] = engine.native(shape)
        else:
            seen[key] = next(fresh)
            stored[key] = engine.number(seen[key], {type(old)} - {type(None)}, shape)

    def inside(self, shape, stored, seen):
        if isinstance(shape, list):
            return self.list(shape[0], stored, seen)
        if isinstance(shape, dict):
            name = random.choice(list(shape))
            return self.make(shape[name], stored, seen, name)
        if not stored or random.random() < 0.3:
            seen["A"] = {"sku": "new", "n": 0, "sizes": []}
            stored["A"] = dict(seen["A"], n=engine.number(0, set()))
            return self.path.append("A")
        key = random.choice(list(stored))
        if random.random() < 0.7:
            return self.make(shape[0], stored, seen, key)
        del stored[key], seen[key]
        return self.path.append(key)

    def list(self, shape, stored, seen):
        how = random.choice(["insert", "remove", "swap", "edit", "edit"]) if stored else "insert"
        i, k = random.randrange(len(stored) or 1), random.randrange(len(stored) or 1)
        has_twins = any(seen.count(item) > 1 for item in seen)
        self.may_refuse |= has_twins and (how == "remove" or has_secret(stored))
        if how == "edit":
            # A replacement would look the same, and must not inherit the secret.
            old = copy.deepcopy(stored[i]), copy.deepcopy(seen[i])
            self.make(shape, stored, seen, i)
            self.must_refuse |= has_secret(old[0]) and seen[i] != old[1]
        elif how == "remove":
            del stored[i], seen[i]
        elif how == "swap" and seen[i] != seen[k]:
            stored[i], stored[k], seen[i], seen[k] = stored[k], stored[i], seen[k], seen[i]
        elif how == "insert":
            self.insert(shape, stored, seen, random.randrange(len(stored) + 1))

    def insert(self, shape, stored, seen, i):
        n = next(fresh)
        if shape == "real":
            seen.insert(i, n + 0.5)
            stored.insert(i, n + 0.5)
            return
        if shape is SALE:
            for items, item in zip((stored, seen), engine.sale()):
                items.insert(i, item)
            return
        # Only a long holds this, whatever types the other items have.
        n += 2 ** 60
        seen.insert(i, {"sku": "new", "n": n, "sizes": []})
        stored.insert(i, dict(seen[i], n=engine.number(n, set())))


def change_all(docs):
    rows = subprocess.check_output(["cell", "db", "scan", "doc", "--json"], text=True)
    rows = list(map(json.loads, rows.splitlines()))
    wanted = engine.stored()
    assert len(rows) == len(wanted) == COUNT
    refused = 0
    for i, (doc, row) in enumerate(zip(docs, rows)):
        change, name = Change(), random.choice(list(engine.columns))
        change.make(engine.columns[name], doc, row, name)
        put = subprocess.run(["cell", "db", "put", "doc"], input=json.dumps(row), text=True, capture_output=True)
        story = "seed %d, document %d, %s: %s\n%s" % (SEED, i, change.path, put.stderr, engine.show(wanted[i]))
        if put.returncode:
            assert change.may_refuse or change.must_refuse, story
            assert "add that member" in put.stderr or "remove them all" in put.stderr, story
            refused += 1
        else:
            assert not change.must_refuse, story
            wanted[i] = engine.wanted(doc, change.path)
    for want, got in zip(wanted, engine.stored()):
        assert want == got, "seed %d\nwanted %s\nstored %s" % (SEED, engine.show(want), engine.show(got))
    assert 0 < refused < COUNT / 3, refused


def insert_all():
    """New documents have no stored values to take their types from."""
    for key in range(COUNT, COUNT + 20):
        sales = [engine.sale() for _ in range(random.randrange(1, 4))]
        home = {"city": "a", "zip": key, "area": 2.0, "door": {"side": "b", "width": 1}, "rooms": [], "stock": {}}
        row = {"id": key, "home": home, "items": [], "sums": [], "sales": [seen for _, seen in sales]}
        subprocess.run(["cell", "db", "put", "doc"], input=json.dumps(row), text=True, check=True)
        want = {"_id": key, "home": home, "items": [], "sums": [], "sales": [stored for stored, _ in sales]}
        got = engine.raw.doc.find_one(key).raw
        assert got == engine.bson.encode(want), "wanted %r\nstored %s" % (want, engine.show(got))


engine = {"mongo": Mongo, "postgres": Postgres, "sqlite": Sqlite}[sys.argv[1]](*sys.argv[2:-1])
documents = [dict(_id=i, **{name: generate(shape, i % 2) for name, shape in engine.columns.items()})
             for i in range(COUNT)]
if sys.argv[-1] == "fill":
    engine.fill(documents)
elif sys.argv[-1] == "insert":
    insert_all()
else:
    change_all(documents)
