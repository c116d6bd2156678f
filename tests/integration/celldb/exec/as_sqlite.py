"""Runs random statements on celldb and on SQLite, and compares the rows after each.

    as_sqlite.py SEED STATEMENTS
"""
import json
import random
import sqlite3
import subprocess
import sys

SCHEMA = """
PRAGMA foreign_keys = ON;
CREATE TABLE shelf(id INT PRIMARY KEY NOT NULL, size INT);
CREATE TABLE item(shelf INT NOT NULL REFERENCES shelf ON DELETE CASCADE, id INT NOT NULL,
    name TEXT NOT NULL DEFAULT 'new', price INT CHECK (price < 40), weight REAL,
    twice INT AS (price * 2), PRIMARY KEY (shelf, id));
"""
ALL_ROWS = """SELECT s.id AS place, size, i.* FROM shelf s FULL JOIN item i ON i.shelf = s.id
    ORDER BY s.id, i.shelf, i.id"""
chance = random.Random(sys.argv[1])


def pick(*choices: str) -> str:
    return chance.choice(choices)


def small() -> int:
    return chance.randrange(8)


def number(depth: int = 0) -> str:
    if depth == 2 or chance.random() < 0.4:
        return pick("item.id", "shelf", "price", "twice", str(small()), "-3", "NULL", "length(name)")
    a, b = number(depth + 1), number(depth + 1)
    return pick(f"({a} {pick(*'+-*/%')} {b})", f"coalesce({a}, {b})", f"max({a}, {b})",
                f"CASE WHEN {a} IS DISTINCT FROM {b} THEN 1 ELSE 0 END",
                "(SELECT size FROM shelf s WHERE s.id = item.shelf)")


def text() -> str:
    return pick("''", "'it''s; WHERE, ('", "upper(name)", f"substr(name || {number()}, -6)")


def condition() -> str:
    return pick(f"{number()} {pick('=', '<', '>=', '<>', 'IS')} {number()}",
                f"shelf = {small()}", f"shelf = {small()} AND item.id > {small()}",
                f"price BETWEEN {small()} AND 9 OR name = 'new'", "price IS NULL",
                f"shelf IN (SELECT id FROM shelf WHERE size > {small()})")


def assignments() -> str:
    all_of_them = [f"name = {text()}", f'"price" = {number()}', f"weight = {number()} / 4.0"]
    return ", ".join(chance.sample(all_of_them, chance.randint(1, 3)))


def statement() -> str:
    return pick(
        f"UPDATE item SET {assignments()} WHERE {condition()}",
        f"update item set {assignments()} -- all\n;",
        f"UPDATE item SET {assignments()} WHERE {condition()} ORDER BY price, shelf, id LIMIT 3",
        f"UPDATE item SET price = s.size FROM shelf s WHERE s.id = shelf AND ({condition()})",
        "UPDATE item SET price = b.size FROM shelf a JOIN shelf b USING (id) WHERE a.id = shelf",
        "UPDATE shelf AS s SET size = (SELECT count(price) FROM item WHERE shelf = s.id)",
        f"DELETE FROM item WHERE ({condition()}) AND ({condition()})",
        f"WITH old AS (SELECT {small()} * 2) DELETE FROM shelf WHERE id IN old",
        f"INSERT INTO shelf SELECT {small()}, {small()}",
        f"INSERT INTO item VALUES ({small()}, {small()}, 'a', 0, 1), ({small()}, {small()}, '', NULL, .5)",
        f"INSERT INTO item (id, shelf, price) SELECT {chance.randrange(30)}, id, size FROM shelf",
        f"INSERT INTO item (shelf, id, name) SELECT shelf, max(id) + 1, min({text()}, 'x') FROM item "
        f"WHERE {condition()} GROUP BY shelf")


def celldb(*words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["cell", "db", "sql", "--json", *words], capture_output=True, text=True,
                          check=False)


def main() -> None:
    copy = sqlite3.connect(":memory:", isolation_level=None)
    copy.row_factory = sqlite3.Row
    copy.executescript(SCHEMA)
    count, effective = int(sys.argv[2]), 0
    for _ in range(count):
        sql = statement()
        ours = celldb("--write", sql)
        try:
            copy.execute(sql)
        except sqlite3.IntegrityError:
            assert ours.returncode != 0, sql
        else:
            changed = copy.execute("SELECT changes()").fetchone()[0]
            assert ours.returncode == 0, (sql, ours.stderr)
            assert json.loads(ours.stdout) == {"changed": changed}, (sql, ours.stdout, changed)
            effective += changed > 0
        rows = [json.loads(line) for line in celldb(ALL_ROWS).stdout.splitlines()]
        wanted = [dict(row) for row in copy.execute(ALL_ROWS)]
        assert rows == wanted, (sql, rows, wanted)
    assert effective > count / 3, effective


main()
