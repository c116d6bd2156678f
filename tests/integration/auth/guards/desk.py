"""Serves desk.proto. An answer is "USER MAY-WRITE / what the next cell has seen"."""

from collections.abc import Iterator

import cell
from desk_api import Answer, DeskServicer, Order
from notes_api import Note, NotesClient


class Desk(DeskServicer):
    def open(self, request: Order, context: cell.Context, /) -> Answer:
        with NotesClient(request.cell) as notes:
            seen = notes.peek(Note(text="x" * request.bytes))
        return Answer(who=f"{context.user} {context.may('notes:write')} / {seen.who}")

    edit = open

    def chat(self, requests: Iterator[Order], context: cell.Context, /) -> Iterator[Answer]:
        for request in requests:
            yield self.open(request, context)


cell.serve(Desk())
