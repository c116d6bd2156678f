"""The messages, runs and objects that production must have."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass

from commands import call, cell_json, expect, rows_scan, run
from source import Item, Source


@dataclass
class Piece:
    """A message or a run that waits until the step DUE."""

    id: int
    due: int
    values: dict[int, int]  # by the number of each member
    is_signalled: bool = False  # a workflow has passed its first wait

    def note(self, word: str, item: Item) -> str:
        """Return what a handler with the members of ITEM writes into its journal."""
        values = "".join(f" {it.number}={self.values.get(it.number, 0)}" for it in item.members)
        return f"{word} {self.id}{values}"


class Work:
    def __init__(self, engine: str, source: Source) -> None:
        self.engine = engine
        self.source = source  # the one that runs
        self.messages: list[Piece] = []
        self.tasks: list[Piece] = []
        self.workflows: list[Piece] = []
        self.objects: list[int] = []
        self.notes: list[str] = []  # what the journals of both cells must have
        self.last_id = 0

    def call(self, verb: str, item: Item, values: list[int]) -> list[int]:
        return call(self.source.cell_of(item), verb, item.number, values)

    def send(self, item: Item, due: int) -> Piece:
        self.last_id += 1
        values = {it.number: self.last_id * 1000 + it.number for it in item.members}
        self.call("add", item, [self.last_id, due, *values.values()])
        return Piece(self.last_id, due, values)

    def signal(self, piece: Piece, name: str) -> None:
        run("cell", "jobs", "signal", self.source.path(self.source.workflow), str(piece.id), name)
        piece.is_signalled = True

    def fill(self, step: int, due: int) -> None:
        """Add work that waits until the step DUE, and a message that overtakes it."""
        source = self.source
        self.messages += [self.send(source.topic, due), self.send(source.topic, 0)]
        if source.task.is_declared:
            self.tasks.append(self.send(source.task, due))
        if source.workflow.is_declared:
            self.workflows.append(self.send(source.workflow, due))
            self.notes.append(f"before {self.last_id}")
            if step % 2 == 0:
                self.signal(self.workflows[-1], source.signal.name)
        if source.bucket.is_declared:
            self.objects.append(step)
            self.call("add", source.bucket, [step])

    def release(self, step: int) -> None:
        """Let the work go on that is due, and that the running source can do."""
        source = self.source
        if source.group.is_declared:
            self.messages_release(step)
        for piece in take_due(self.tasks, step, source.task):
            run("cell", "jobs", "retry", source.path(source.task), str(piece.id))
            self.notes.append(piece.note("task", source.task))
        for piece in take_due(self.workflows, step, source.workflow):
            if not piece.is_signalled:
                self.signal(piece, source.signal.name)
            self.signal(piece, "go")
            self.notes.append(piece.note("after", source.workflow))

    def messages_release(self, step: int) -> None:
        source = self.source
        pieces = take_due(self.messages, step, source.group)
        self.notes += [piece.note("message", source.topic) for piece in pieces]
        if not any(piece.due for piece in pieces):
            return
        for i, cell in enumerate(source.cells):
            run("cell", "db", "put", f"{self.engine}:{cell.name}/gate{i}", "id=1", f"step={step}")
        # The next instance tries the held messages at once.
        run("cell", "retire", "stream")

    def journals_check(self) -> None:
        found: Counter[str] = Counter()
        for i, cell in enumerate(self.source.cells):
            found.update(row["text"] for row in rows_scan(f"{self.engine}:{cell.name}/journal{i}"))
        wanted = Counter(self.notes)
        expect("work that was handled", sorted(found - wanted), sorted(wanted - found))

    def stream_check(self) -> None:
        source = self.source
        topics = [it["name"] for it in cell_json("stream", "topics")["topics"]]
        expect("the topics", topics, [source.topic.name])
        if source.group.is_declared:
            groups = cell_json("stream", "lag")["groups"]
            found = [(it["group"], it["cell"], int(it["dead"])) for it in groups]
            wanted = [(source.group.name, source.cell_of(source.group), 0)]
            expect("the groups, with their cells and dead letters", found, wanted)

    def jobs_check(self) -> None:
        source = self.source
        jobs = [it for it in cell_json("jobs")["jobs"] if it["kind"] != "gone"]
        found = {it["job"]: int(it["waiting"]) for it in jobs}
        wanted = {
            source.path(item): len(pieces)
            for item, pieces in ((source.task, self.tasks), (source.workflow, self.workflows))
            if item.is_declared
        }
        expect("the jobs, with their waiting runs", found, wanted)

    def check(self) -> None:
        # This comes first, since it starts a stream that has retired.
        self.stream_check()
        self.journals_check()
        self.jobs_check()
        if self.source.bucket.is_declared:
            found = self.call("list", self.source.bucket, self.objects)
            expect("the objects", found, self.objects)


def take_due(pieces: list[Piece], step: int, item: Item) -> list[Piece]:
    due = [piece for piece in pieces if piece.due <= step and item.is_declared]
    pieces[:] = [piece for piece in pieces if piece not in due]
    return due
