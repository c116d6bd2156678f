"""The first source, and random edits of it."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from typing import TypeVar

from source import Column, Item, Source, Table

T = TypeVar("T")


TABLES_MAX = 3
COLUMNS_MAX = 5
MEMBERS_MAX = 3


class Impossible(Exception):
    """The source has nothing for this edit."""


class Editor:
    """Each edit changes the source in place, and returns what it did."""

    def __init__(self, seed: int, can_move_tables: bool) -> None:
        self.random = random.Random(seed)
        self.can_move_tables = can_move_tables
        self.names: dict[int, list[str]] = {}  # all that each item has had
        self.old_rules: list[tuple[str, str, int | str]] = []  # column, rule and its value

    def pick(self, choices: Sequence[T]) -> T:
        if not choices:
            raise Impossible
        return self.random.choice(choices)

    def new_item(self, kind: str) -> tuple[int, str]:
        number = len(self.names) + 1
        self.names[number] = [f"{kind}{number}v1"]
        return number, self.names[number][0]

    def new_name(self, item: Item) -> str:
        names = self.names[item.number]
        former = [name for name in names if name != item.name]
        if former and self.random.random() < 0.3:
            return self.pick(former)
        names.append(f"{names[0][:-1]}{len(names) + 1}")
        return names[-1]

    def new_column(self, kind: str) -> Column:
        column = Column(*self.new_item("column"))
        if kind == "default":
            column.default = 7
        if kind == "computed":
            column.factor = 2
            column.is_wide = True
        if kind == "unique":
            column.key = "unique"
        if kind == "parent":
            column.is_parent = column.is_wide = True
            column.on_delete = "restrict"
        return column

    def new_table(self, *kinds: str) -> Table:
        return Table(*self.new_item("table"), columns=[self.new_column(it) for it in kinds])

    def new_message(self, kind: str, cell: int) -> Item:
        return Item(*self.new_item(kind), cell, members=[Item(*self.new_item("member"))])

    def first_source(self) -> Source:
        return Source(
            cells=[Item(*self.new_item("shop")), Item(*self.new_item("till"))],
            tables=[
                self.new_table("unique", "default", "computed"),
                self.new_table("parent", "plain"),
            ],
            topic=self.new_message("topic", 0),
            group=Item(*self.new_item("group"), 0),
            task=self.new_message("task", 1),
            workflow=self.new_message("workflow", 1),
            signal=Item(*self.new_item("signal"), 1),
            bucket=Item(*self.new_item("bucket"), 1),
        )

    # ---- tables ----

    def table_add(self, source: Source) -> str:
        if len(source.declared_tables()) >= TABLES_MAX:
            raise Impossible
        table = self.new_table(self.pick(["parent", "unique"]), "default")
        table.cell = source.tables[0].cell
        source.tables.append(table)
        return f"add {table.name}"

    def column_add(self, source: Source) -> str:
        table = self.pick([t for t in source.declared_tables() if len(t.columns) < COLUMNS_MAX])
        column = self.new_column(self.pick(["plain", "default", "computed", "unique"]))
        table.columns.insert(self.random.randint(0, len(table.columns)), column)
        return f"add {column.name} to {table.name}"

    def column_drop(self, source: Source) -> str:
        table = self.pick([t for t in source.declared_tables() if len(t.columns) > 1])
        column = self.pick([column for column in table.columns if not column.is_parent])
        table.columns.remove(column)
        return f"drop {column.name} of {table.name}"

    def column_widen(self, source: Source) -> str:
        column = self.pick([column for column in source.columns() if not column.is_wide])
        column.is_wide = True
        return f"widen {column.name}"

    def rule_change(self, source: Source) -> str:
        column = self.pick(source.columns())
        rules: dict[str, Sequence[int | str]] = {"key": ["", "index"], "minimum": [0, -10, -20]}
        if column.is_parent:
            rules = {"on_delete": ["", "restrict", "cascade"]}
        elif column.factor:
            rules = {"factor": [2, 3, 4]}
        elif column.default:
            rules["default"] = [7, 8, 9]
        else:
            rules["key"] = ["", "index", "unique"]
        rule = self.pick(list(rules))
        old = getattr(column, rule)
        new = self.pick([value for value in rules[rule] if value != old])
        self.old_rules.append((column.name, rule, old))
        setattr(column, rule, new)
        return f"change the {rule} of {column.name} from {old!r} to {new!r}"

    def rule_change_back(self, source: Source) -> str:
        if not self.old_rules:
            raise Impossible
        name, rule, old = self.old_rules.pop()
        column = source.find(name)
        if not column or getattr(column, rule) == old:
            raise Impossible
        setattr(column, rule, old)
        return f"change the {rule} of {column.name} back to {old!r}"

    # ---- messages ----

    def member_add(self, source: Source) -> str:
        item = self.pick([it for it in source.messages() if len(it.members) < MEMBERS_MAX])
        item.members.append(Item(*self.new_item("member")))
        return f"add {item.members[-1].name} to {item.name}"

    def member_drop(self, source: Source) -> str:
        item = self.pick([it for it in source.messages() if it.members])
        member = self.pick(item.members)
        item.members.remove(member)
        return f"drop {member.name} of {item.name}"

    def member_rename(self, source: Source) -> str:
        member = self.pick([*source.columns(), *source.members()])
        member.former, member.name = member.name, self.new_name(member)
        return f"rename {member.former} to {member.name}"

    # ---- items of the record ----

    def item_rename(self, source: Source) -> str:
        item = self.pick(source.items())
        old, item.name = item.name, self.new_name(item)
        return f"rename {old} to {item.name}"

    def item_remove(self, source: Source) -> str:
        item = self.pick([it for it in optional_items(source) if it.is_declared])
        item.is_declared = False
        return f"remove {item.name}"

    def item_restore(self, source: Source) -> str:
        item = self.pick([it for it in optional_items(source) if not it.is_declared])
        item.is_declared = True
        return f"declare {item.name} again"

    def subscriber_move(self, source: Source) -> str:
        if not source.group.is_declared:
            raise Impossible
        source.group.cell = 1 - source.group.cell
        return f"move {source.group.name} to {source.cell_of(source.group)}"

    def table_move(self, source: Source) -> str:
        """Tables that a reference may join move together."""
        if not self.can_move_tables:
            raise Impossible
        table = self.pick(source.declared_tables())
        family = [source.tables[0], *(it for it in source.tables if it.parent())]
        for it in family if table in family else [table]:
            it.cell = 1 - it.cell
        return f"move {table.name} to {source.cell_of(table)}"

    def cell_rename(self, source: Source) -> str:
        cell = self.pick(source.cells)
        old, cell.name = cell.name, self.new_name(cell)
        return f"rename {old} to {cell.name}"

    def edit(self, source: Source) -> str:
        weights: dict[Callable[[Source], str], int] = {
            self.table_add: 1,
            self.column_add: 3,
            self.column_drop: 2,
            self.column_widen: 1,
            self.rule_change: 5,
            self.rule_change_back: 3,
            self.member_add: 3,
            self.member_drop: 1,
            self.member_rename: 2,
            self.item_rename: 7,
            self.item_remove: 2,
            self.item_restore: 3,
            self.subscriber_move: 2,
            self.table_move: 2,
            self.cell_rename: 2,
        }
        while True:
            try:
                return self.random.choices(list(weights), list(weights.values()))[0](source)
            except Impossible:
                continue


def optional_items(source: Source) -> list[Item]:
    return [*source.tables[1:], source.group, source.task, source.workflow, source.bucket]
