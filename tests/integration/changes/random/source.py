"""The source of the application, as a model.

Each item has a number that never changes. Its names contain that number, as table3v1 and
table3v7 do. So any name in a message or a catalog tells which item it means.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field


def number_of(name: str) -> int:
    """Return the item that NAME means, or 0. A cell or topic may stand before it."""
    match = re.search(r"(\d+)v\d+$", name)
    return int(match[1]) if match else 0


@dataclass
class Item:
    number: int
    name: str
    cell: int = 0  # an index of Source.cells
    is_declared: bool = True
    former: str = ""  # for the attribute `renamed` of a column or member
    members: list[Item] = field(default_factory=list)  # of its message or request


@dataclass
class Column(Item):
    is_wide: bool = False
    default: int = 0  # a column with neither this nor a factor is nullable
    factor: int = 0  # the column is computed: the row's id times this
    key: str = ""  # "index" or "unique"
    minimum: int = 0  # of its check; 0 means none
    is_parent: bool = False  # it has the id of a row of the first table
    on_delete: str = ""  # of its reference; "" means none

    def is_nullable(self) -> bool:
        return not self.default and not self.factor


@dataclass
class Table(Item):
    columns: list[Column] = field(default_factory=list)
    dropped: list[str] = field(default_factory=list)

    def parent(self) -> Column | None:
        return next((column for column in self.columns if column.is_parent), None)


@dataclass
class Source:
    cells: list[Item]
    tables: list[Table]
    topic: Item
    group: Item
    task: Item
    workflow: Item
    signal: Item
    bucket: Item

    def declared_tables(self) -> list[Table]:
        return [table for table in self.tables if table.is_declared]

    def columns(self) -> list[Column]:
        return [column for table in self.declared_tables() for column in table.columns]

    def messages(self) -> list[Item]:
        return [item for item in (self.topic, self.task, self.workflow) if item.is_declared]

    def members(self) -> list[Item]:
        return [member for item in self.messages() for member in item.members]

    def items(self) -> list[Item]:
        """Return the declared items that the record of the application has."""
        items = [*self.tables, self.topic, self.group, self.task, self.workflow, self.bucket]
        if self.workflow.is_declared:
            items.append(self.signal)
        return [item for item in items if item.is_declared]

    def find(self, name: str) -> Item | None:
        """Return the declared item, column or member that has ever had NAME."""
        everything = [*self.items(), *self.columns(), *self.members()]
        return next((item for item in everything if item.number == number_of(name)), None)

    def cell_of(self, item: Item) -> str:
        return self.cells[item.cell].name

    def path(self, item: Item) -> str:
        return f"{self.cell_of(item)}/{item.name}"
