"""Fills a table of hall.c with random rows, and compares random queries with plain SQLite.

    as_sqlite.py TABLE SEED QUERIES
"""
import json
import random
import sqlite3
import subprocess
import sys

table, seed, count = sys.argv[1:]
chance = random.Random(seed)
COLUMNS = ["room", "id", "name", "price", "likes"]
NAMES = ["", "a", "B", "1", "01", "a name that is long enough", "A name that is long enough"]
LITERALS = """0 1 2 3 -1 5 1.5 -0.5 2.0 1e30 -1e30 4294967298 -4294967295 9223372036854775807
    NULL '1' '2.5' 'a' x'00'""".split()


def cell_db(*words, rows=None):
    return subprocess.run(["cell", "db", *words], input=rows, stdout=subprocess.PIPE, text=True,
                          check=True).stdout


def condition(alias):
    column = f"{alias}.{chance.choice(COLUMNS)}"
    a, b = chance.sample(LITERALS, 2)
    return chance.choice([
        *(f"{column} {sign} {a}" for sign in ("=", "<", "<=", ">", ">=", "IS")),
        f"{column} IS NULL",
        f"{column} BETWEEN {a} AND {b}",
        f"{column} IN ({a}, {b})",
        f"{alias}.room = {a} AND {column} < {b}",
        f"{alias}.name = 'b' COLLATE NOCASE OR {column} > {a}",
    ])


def query():
    way = chance.choice(["", " DESC"])
    order = [f"a.{chance.choice(COLUMNS)}", "a.room", "a.id"]
    source = f"{table} a"
    if chance.random() < 0.25:
        source += f" JOIN {table} b ON b.{chance.choice(COLUMNS)} IS a.{chance.choice(COLUMNS)}"
    return (f"SELECT a.* FROM {source} WHERE {condition('a')} "
            f"ORDER BY {', '.join(column + way for column in order)} LIMIT 25")


rows = [dict(zip(COLUMNS, (room, id, chance.choice(NAMES), chance.choice([None, *range(-1, 4)]),
                           chance.randrange(4))))
        for room in range(-1, 6) for id in range(5)]
cell_db("-q", "put", table, rows=json.dumps(rows))
copy = sqlite3.connect(":memory:")
copy.execute(f"CREATE TABLE {table}(room INTEGER, id INTEGER, name TEXT, price INTEGER, likes INTEGER)")
copy.executemany(f"INSERT INTO {table} VALUES(:room, :id, :name, :price, :likes)", rows)

n_filled = 0
for sql in (query() for _ in range(int(count))):
    expected = [dict(zip(COLUMNS, row)) for row in copy.execute(sql)]
    found = [json.loads(line) for line in cell_db("sql", "--json", sql).splitlines()]
    if found != expected:
        sys.exit(f"{sql}\ngives {found}\nand not {expected}")
    n_filled += bool(found)
if n_filled < int(count) / 3:
    sys.exit(f"only {n_filled} queries found rows")
