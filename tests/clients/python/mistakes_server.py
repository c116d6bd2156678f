"""The cell of ../hosted/mistakes.bats."""

import contextvars
import math
import unittest
from collections.abc import Generator, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any

import cell
from depot import Crate, Shelf, Text
from greeter import Greeting, Hello, UnimplementedGreeterServicer

crates = cell.Table(Crate)
shelves = cell.Table(Shelf)
raises = unittest.TestCase().assertRaisesRegex


def wrong_order() -> None:
    def hold() -> Generator[None, None, None]:
        with cell.mutex("inner"):
            shelves.put(Shelf(name="undone"))
            yield

    holder = hold()
    with raises(cell.FailedPreconditionError, "out of order"):
        cell.atomic(lambda: next(holder))()
    raises(cell.FailedPreconditionError, "has ended", shelves.count)
    holder.close()
    with cell.mutex("inner"):
        raises(cell.NotFoundError, "undone", shelves.get, "undone")


def shared_lock() -> None:
    door = cell.mutex("door", lease=59.5)

    def enter(_: int) -> int:
        with door as token, door:
            return token

    with ThreadPoolExecutor(3) as pool:
        assert len(set(pool.map(enter, range(4)))) == 4


def wrong_arguments() -> None:
    one: Any = 1
    raises(TypeError, "an instance of Shelf", cell.Table, Shelf())
    raises(TypeError, "a message, got dict", cell.validate, {})
    raises(TypeError, "a cell.Range, got str", shelves.count, "a")
    raises(TypeError, "a list of columns, got int", shelves.count, cell.Range(start=one))
    raises(TypeError, "no time zone", shelves.get, datetime.fromisoformat("2020-01-01"))


def queries() -> None:
    packed = crates.insert(Crate()).packed
    assert cell.query(Text, "SELECT label AS text FROM crate WHERE packed = $1", packed)
    raises(cell.InvalidArgumentError, "cannot DELETE", cell.query, Text, " delete from crate")
    for end in "", "; -- it's all", " -- it's;\n; /* a; */ ;":
        assert cell.query(Text, "SELECT '; --' AS text FROM crate" + end)[0].text == "; --"
    two = "SELECT label AS text FROM crate; /**/ SELECT 1"
    raises(cell.InvalidArgumentError, "syntax error", cell.query, Text, two)


def stale_refusal() -> None:
    @cell.atomic
    def refuse(error: type[BaseException]) -> None:
        load = shelves.get("stale").load
        contextvars.Context().run(shelves.put, Shelf(name="stale", load=load + 1))
        raise error(f"load {load}")

    shelves.put(Shelf(name="stale"))
    raises(ValueError, "load 1", refuse, ValueError)
    raises(SystemExit, "load 2", refuse, SystemExit)


def topics() -> None:
    cell.publish("mixed", Shelf())
    raises(cell.FailedPreconditionError, "another number, in C", cell.publish, "mixed", Text())


class Greeter(UnimplementedGreeterServicer):
    def greet(self, request: Hello, context: cell.Context) -> Greeting:
        globals()[request.name]()
        return Greeting()

    @cell.atomic
    def greet_all(self, requests: Iterator[Hello], context: cell.Context) -> Greeting:
        shelves.get("race")
        for hello in requests:
            shelves.put(Shelf(name=hello.name))
            if hello.name == "lose":
                contextvars.Context().run(shelves.increment, "race", column="load")
        return Greeting()


def sign(method: object, request: object, context: cell.Context, proceed: Any) -> Greeting:
    proceed(request, context)
    return Greeting(text="intercepted")


cell.work(lambda context: context.sleep(math.inf), Greeter(), interceptors=[sign])
