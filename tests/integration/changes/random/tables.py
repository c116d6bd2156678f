"""What production's tables must have, and how they must behave."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from commands import call, call_status, cell_json, expect, rows_scan
from source import Column, Source, Table, number_of

# The exit statuses of cell(1).
PASSES, BREAKS_RULE, IS_DUPLICATE = 0, 1, 7

# Steps use the ids below these.
ANCHOR_ID = 100_000
PROBE_ID = 200_000
MISSING_ID = 300_000

Row = dict[int, int]  # by the number of each column; 0 stands for NULL


@dataclass
class Stored:
    """A table in production. It keeps the columns that its present source lacks."""

    name: str = ""
    cell: int = 0
    columns: dict[int, Column] = field(default_factory=dict)
    rows: dict[int, Row] = field(default_factory=dict)


def value_of(column: Column, row_id: int, row: Row) -> int:
    return row_id * column.factor or row.get(column.number, 0)


def values_of(table: Table, row_id: int, row: Row) -> list[int]:
    return [row_id, *(value_of(column, row_id, row) for column in table.columns)]


class Tables:
    def __init__(self, engine: str, source: Source) -> None:
        self.engine = engine
        self.source = source  # the one that runs
        self.stored: dict[int, Stored] = {}
        self.dropped: set[int] = set()  # the columns that have lost their values

    # ---- the model ----

    def doomed_by(self, source: Source) -> list[Column]:
        """Return the stored columns that a deploy of SOURCE drops."""
        doomed = []
        for table in source.declared_tables():
            numbers = {number_of(name) for name in table.dropped}
            columns = self.stored.get(table.number, Stored()).columns.values()
            doomed += [column for column in columns if column.number in numbers]
        return doomed

    def lacks_column_of(self, source: Source) -> bool:
        return any(column.number in self.dropped for column in source.columns())

    def follow(self, source: Source) -> None:
        """SOURCE runs now."""
        doomed = {column.number for column in self.doomed_by(source)}
        self.source = source
        self.dropped |= doomed
        for table in source.declared_tables():
            stored = self.stored.setdefault(table.number, Stored())
            stored.name, stored.cell = table.name, table.cell
            for number in doomed:
                stored.columns.pop(number, None)
            for column in table.columns:
                if column.number not in stored.columns:
                    for row in stored.rows.values():
                        row[column.number] = column.default
                stored.columns[column.number] = column
                self.dropped.discard(column.number)

    # ---- writing ----

    def status(self, verb: str, table: Table, values: list[int]) -> int:
        return call_status(self.source.cell_of(table), verb, table.number, values)

    def insert(self, table: Table, row_id: int, row: Row) -> None:
        stored = self.stored[table.number]
        call(self.source.cell_of(table), "add", table.number, values_of(table, row_id, row))
        stored.rows[row_id] = {
            number: row.get(number) or column.default for number, column in stored.columns.items()
        }

    def erase(self, table: Table, row_id: int) -> None:
        call(self.source.cell_of(table), "erase", table.number, [row_id])
        del self.stored[table.number].rows[row_id]

    def fill(self, step: int) -> None:
        """Give each table one row with all values, and one with none. Both fit all rules."""
        row_id = 2 * step + 1
        for table in self.source.declared_tables():
            row = {column.number: row_id * 1000 + column.number for column in table.columns}
            parent = table.parent()
            if parent:
                row[parent.number] = row_id
            self.insert(table, row_id, row)
            self.insert(table, row_id + 1, {})
            self.anchor(table)

    def anchor(self, table: Table) -> None:
        """Give TABLE a row whose parent has no other child."""
        first, parent, row_id = self.source.tables[0], table.parent(), ANCHOR_ID + table.number
        if parent and row_id not in self.stored[first.number].rows:
            self.insert(first, row_id, {})
        if parent and row_id not in self.stored[table.number].rows:
            self.insert(table, row_id, {parent.number: row_id})

    # ---- comparing ----

    def rows_check(self) -> None:
        """The program reads each value. Tables that it does not declare keep their rows."""
        declared = {table.number: table for table in self.source.declared_tables()}
        for number, stored in self.stored.items():
            table = declared.get(number)
            if not table:
                path = f"{self.engine}:{self.source.cells[stored.cell].name}/{stored.name}"
                ids = sorted(int(row["id"]) for row in rows_scan(path))
                expect(f"the ids of the unused {path}", ids, sorted(stored.rows))
                continue
            values = call(self.source.cell_of(table), "list", number, [])
            width = 1 + len(table.columns)
            found = {values[i]: values[i : i + width] for i in range(0, len(values), width)}
            expect(f"the ids of {table.name}", sorted(found), sorted(stored.rows))
            for row_id, row in stored.rows.items():
                expect(f"a row of {table.name}", found[row_id], values_of(table, row_id, row))

    def describe(self, table: Table) -> Any:
        name = f'{{"store": "{self.source.cell_of(table)}", "name": "{table.name}"}}'
        if self.engine == "celldb":
            return cell_json("call", "celldb", "DescribeTable", name)["table"]
        return cell_json("call", self.engine, "cell.database.v1.Database/Describe", name)

    def catalog_check(self) -> None:
        for table in self.source.declared_tables():
            found = self.describe(table)
            expect("the name of a table", found["name"], table.name)
            columns = {number_of(it["name"]): it for it in found["columns"] if it["name"] != "id"}
            stored = self.stored[table.number].columns
            expect(f"the columns of {table.name}", sorted(columns), sorted(stored))
            for column in table.columns:
                rules = rules_found(found, columns[column.number])
                expect(f"the rules of {column.name}", rules, self.rules_wanted(column))

    def rules_wanted(self, column: Column) -> dict[str, object]:
        return {
            "is nullable": column.is_nullable(),
            "default": str(column.default or ""),
            "computed": f"id * {column.factor}" if column.factor else "",
            "keys": [column.key] if column.key else [],
            "checks": [f">={column.minimum}"] if column.minimum else [],
            "references": [self.source.tables[0].name] if column.on_delete else [],
        }

    # ---- probing; each probe leaves the rows as they were ----

    def value_probe(self, table: Table, column: Column, value: int, wanted: int) -> None:
        found = self.status("add", table, values_of(table, PROBE_ID, {column.number: value}))
        if found == PASSES:
            call(self.source.cell_of(table), "erase", table.number, [PROBE_ID])
        expect(f"the status of an insert with {column.name} = {value}", found, wanted)

    def column_probe(self, table: Table, column: Column) -> None:
        if column.factor:
            return
        if column.is_parent:
            self.value_probe(table, column, MISSING_ID, BREAKS_RULE if column.on_delete else PASSES)
            return
        taken = max(row[column.number] for row in self.stored[table.number].rows.values())
        self.value_probe(table, column, taken, IS_DUPLICATE if column.key == "unique" else PASSES)
        if column.minimum:
            self.value_probe(table, column, column.minimum - 1, BREAKS_RULE)
        self.value_probe(table, column, column.minimum or -100, PASSES)
        if column.is_wide:
            self.value_probe(table, column, 5_000_000_000, PASSES)

    def delete_probe(self, number: int) -> None:
        """Delete the parent of the anchor of a table, which may be unused."""
        first, row_id = self.source.tables[0], ANCHOR_ID + number
        table = next((it for it in self.source.declared_tables() if it.number == number), None)
        parent = table.parent() if table else None
        rule = parent.on_delete if parent else ""
        found = self.status("erase", first, [row_id])
        if found == PASSES:
            self.insert(first, row_id, {})
        wanted = BREAKS_RULE if rule == "restrict" else PASSES
        expect(f"the status of a delete of a parent of {self.stored[number].name}", found, wanted)
        # This fails unless the row is gone. rows_check() finds a cascade that is too much.
        if table and parent and rule == "cascade":
            self.insert(table, row_id, {parent.number: row_id})

    def probe(self) -> None:
        for table in self.source.declared_tables():
            for column in table.columns:
                self.column_probe(table, column)
        for number, stored in self.stored.items():
            if number != self.source.tables[0].number and ANCHOR_ID + number in stored.rows:
                self.delete_probe(number)


def rules_found(table: Any, column: Any) -> dict[str, object]:
    """A column may keep a later name and a wider type; see db-macros(7)."""
    number = column["number"]
    indexes = [it for it in table.get("indexes", []) if it["columns"] == [number]]
    checks = [it["text"].split(" ", 1) for it in table.get("checks", [])]
    references = [it for it in table.get("references", []) if it["column"] == number]
    return {
        "is nullable": column.get("nullable", False),
        "default": column.get("fallback", ""),
        "computed": column.get("computed", ""),
        "keys": ["unique" if it.get("unique") else "index" for it in indexes],
        "checks": [rest.replace(" ", "") for name, rest in checks if name == column["name"]],
        "references": [it["table"] for it in references],
    }
