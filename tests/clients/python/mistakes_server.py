"""The cell of ../hosted/mistakes.bats."""

import contextvars
from collections.abc import Iterator

import cell
from depot import Shelf
from greeter import Greeting, Hello, UnimplementedGreeterServicer

shelves = cell.Table(Shelf)


class Greeter(UnimplementedGreeterServicer):
    @cell.atomic
    def greet_all(self, requests: Iterator[Hello], context: cell.Context) -> Greeting:
        shelves.get("race")
        for hello in requests:
            shelves.put(Shelf(name=hello.name))
            if hello.name == "lose":
                contextvars.Context().run(shelves.increment, "race", column="load")
        return Greeting()


cell.serve(Greeter())
