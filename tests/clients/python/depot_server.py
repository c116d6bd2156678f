"""The cell of depot.proto."""

import asyncio
import contextlib
import contextvars
import math
import os
import re
import sys
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone

import cell
from depot import Crate, DepotClient, DepotServicer, Form, Shelf, Sum, Text
from mail import Address, Message

crates = cell.Table(Crate)
shelves = cell.Table(Shelf)
if bucket := os.environ.get("BUCKET"):
    labels = cell.Bucket(bucket, max_bytes=18 << 20, readers=["printer"])


def outcome(function: Callable[[], object]) -> str:
    try:
        function()
    except cell.Error as error:
        return " ".join([str(error.status.value), error.message, *(n for n, _ in error.details)])
    return "ok"


def names(rows: Iterable[Shelf]) -> str:
    return " ".join(row.name for row in rows)


def apart(function: Callable[[], object]) -> str:
    """Run a function outside the current blocks."""
    return contextvars.Context().run(outcome, function)


def rows() -> Iterator[object]:
    for name, hall, load in ("aa", -1, 5), ("ab", -1, 0), ("b", 2, 7), ("c", 2, 1):
        shelves.put(Shelf(name=name, hall=hall, load=load))
    shelves.update(Shelf(name="b", hall=2, load=8))
    shelves.increment("b", column="load", by=-2)
    shelves.delete("c")
    yield shelves.get("b").load
    yield names(shelves.scan(cell.Range(backwards=True)))
    yield names(shelves.scan(cell.Range(index="hall_load", start=[-1], end=[-1])))
    yield shelves.count(cell.Range(start=["a"], prefix=True))
    first, token = shelves.page(limit=2)
    yield names(first) + "|" + names(shelves.page(token=token)[0])
    text = """SELECT hall, CAST(sum(load) AS bigint) AS total FROM shelf
        WHERE name != $1 GROUP BY 1 ORDER BY 2 DESC;"""
    for each in cell.query(Sum, text, "ab"):
        yield f"{each.hall}={each.total}"


def errors() -> Iterator[object]:
    crates.insert(Crate(label="one"))
    yield crates.get("one", index="label").items
    text = "SELECT label AS text FROM crate WHERE packed > $1 AND weight = $2 AND sealed = $3"
    since = datetime(2020, 1, 1, tzinfo=timezone.utc)
    yield len(
        cell.query(Text, text + " AND shelf IS $4 AND tag != $5", since, 1.5, False, None, b"x")
    )
    yield outcome(lambda: crates.insert(Crate(label="one")))
    yield outcome(lambda: shelves.update(Shelf(name="x")))
    yield outcome(lambda: crates.get(-1))
    yield outcome(lambda: crates.get(1, 2))
    yield outcome(lambda: crates.get(1, index="nope"))
    yield outcome(lambda: cell.query(Sum, "SELECT hall FROM shelf"))


def undone(function: Callable[[], object]) -> str:
    @cell.atomic
    def fail() -> None:
        function()
        raise cell.NotFoundError("undone")

    return outcome(fail)


def statements() -> Iterator[object]:
    @cell.atomic
    def move() -> str:
        shelves.put(Shelf(name="d"))
        text = "UPDATE shelf SET hall = 9 WHERE load = 0 RETURNING *"
        return names(cell.execute_returning(Shelf, text))

    yield cell.execute("INSERT INTO shelf VALUES ('a', 1, 5), ('b', 1, 0), ($1, $2, 7)", "c", 2)
    text = "UPDATE shelf SET load = load + $1 WHERE hall = 1 RETURNING hall, load AS total"
    for each in cell.execute_returning(Sum, text, 1):
        yield each.total
    yield undone(lambda: cell.execute("DELETE FROM shelf"))
    yield move()
    yield outcome(lambda: cell.execute("UPDATE shelf SET load = load - 1"))[0]


def files() -> Iterator[object]:
    data = b"0123456" * 2_500_000

    @cell.atomic
    def store() -> None:
        labels.put("big", data, type="image/png")
        shelves.put(Shelf(name="big"))

    def replace() -> None:
        labels.put("undone", b"x")
        labels.delete("big")

    store()
    yield undone(replace)
    big = labels.get("big")
    is_new = abs(datetime.now(timezone.utc) - big.stored) < timedelta(hours=1)
    yield f"{big.name} {big.type} {big.size} {str(big.data == data and is_new).lower()}"
    yield labels.stat("big").sha256
    yield labels.get("big", offset=8, length=3).data.decode()
    for name in "a/1", "a/2", "a/3":
        labels.put(name, b"")
    labels.delete("a/2")
    yield " ".join(each.name for each in labels.list()[0])
    yield " ".join(each.name for each in labels.list("a/", after="a/1")[0])
    yield outcome(lambda: labels.get("undone"))
    yield outcome(lambda: labels.put("big", data + data))


def sql(text: str) -> str:
    """Run any statement, with as many of these parameters as it names."""
    parameters = [None, 2, 0.25, 1 << 40][: len(set(re.findall(r"\$\d", text)))]
    if text.startswith("SELECT label"):
        return " ".join(row.text for row in cell.query(Text, text, *parameters))
    if "RETURNING" in text:
        return " ".join(row.text for row in cell.execute_returning(Text, text, *parameters))
    return str(cell.execute(text, *parameters))


def torn() -> Iterator[object]:
    @cell.atomic
    def refuse() -> None:
        load = shelves.get("t").load
        apart(lambda: shelves.put(Shelf(name="t", load=load + 1)))
        shelves.get("b")
        raise cell.NotFoundError("undone")

    yield outcome(refuse)


def transactions() -> Iterator[object]:
    seen: list[object] = []

    @cell.atomic
    def inner() -> None:
        shelves.put(Shelf(name="inner"))
        raise cell.NotFoundError("undone")

    @cell.atomic
    def outer() -> contextvars.Context:
        load = shelves.get("t").load
        if not seen:
            apart(lambda: shelves.put(Shelf(name="t", load=10)))
        seen.append(f"{load} {outcome(inner)}")
        with contextlib.suppress(cell.InvalidArgumentError):
            shelves.get("\0")
        shelves.put(Shelf(name="t", load=load + 1))
        return contextvars.copy_context()

    @cell.atomic
    def fill() -> None:
        for i in range(40):
            crates.insert(Crate(label=str(i), code=bytes(10000)))
        seen.append(len(cell.query(Text, "SELECT label AS text FROM crate")))

    shelves.put(Shelf(name="t"))
    ended = outer()
    fill()
    yield from seen
    yield f"{names(shelves.scan())} {shelves.get('t').load} {len(list(crates.scan()))}"
    yield ended.run(outcome, shelves.count)
    yield outcome(cell.atomic(lambda: shelves.put(Shelf(name="t", load=-1))))


def crash() -> Iterator[object]:
    @cell.atomic
    def fail() -> None:
        with cell.mutex("door"):
            shelves.put(Shelf(name="crashed"))
            raise RuntimeError("on purpose")

    yield outcome(fail)


def locks() -> Iterator[object]:
    def knock() -> None:
        with cell.mutex("door", wait=False):
            pass

    def add(_: int) -> int:
        with cell.mutex("door") as token:
            shelves.put(Shelf(name="n", load=shelves.get("n").load + 1))
            return token

    with cell.mutex("door"):
        shelves.put(Shelf(name="n"))
        yield f"{outcome(knock)} {apart(knock)[0]} {outcome(cell.check_locks)}"
    with ThreadPoolExecutor(8) as pool:
        yield len(set(pool.map(add, range(8))))
    yield shelves.get("n").load
    yield outcome(cell.check_locks)


def loop() -> Iterator[object]:
    async def both() -> str:
        return f"{await asyncio.to_thread(outcome, shelves.count)} {outcome(shelves.count)}"

    yield asyncio.run(both())


def lead() -> Iterator[object]:
    def check() -> None:
        with cell.leader():
            cell.check_locks()

    yield outcome(check)


def send() -> Iterator[object]:
    def both(name: str) -> None:
        cell.publish("shelves", Shelf(name=f"heard-{name}"), key="k")
        cell.start_job("build", Shelf(name=f"built-{name}"), run_id=name)
        if name == "undone":
            raise cell.NotFoundError("undone")

    yield outcome(lambda: cell.atomic(both)("undone"))
    cell.atomic(both)("atomic")
    both("plain")
    cell.start_job("build", Shelf(name="late"), run_id="late", delay=3600)
    yield outcome(lambda: cell.publish("shelves", Crate(id=1)))[0]


def measure() -> Iterator[object]:
    with cell.span("outer"), contextlib.suppress(cell.NotFoundError), cell.span("inner"):
        shelves.get("x")
    cell.count("crates_total", 3, hall="north")
    cell.observe("packing_seconds", 0.25)
    yield "ok"


class Depot(DepotServicer):
    def play(self, request: Text, context: cell.Context) -> Text:
        if " " in request.text:
            return Text(text=sql(request.text))
        return Text(text="\n".join(map(str, globals()[request.text]())))

    def store(self, request: Crate, context: cell.Context) -> Crate:
        if request.label == "refuse":
            raise cell.ResourceExhaustedError("slow down")
        if request.label == "huge":
            return Crate(label="x" * (17 << 20))
        if request.label == "relay":
            with DepotClient(request.shelf) as client:
                return client.store(Crate(label="refuse"))
        return crates.get(crates.insert(request).id)

    def check(self, request: Form, context: cell.Context) -> Text:
        return Text(text=outcome(lambda: cell.validate(Form())))

    def hear(self, request: Shelf, context: cell.Context) -> Text:
        shelves.put(request)
        return Text()

    def build(self, request: Shelf, context: cell.Context) -> Text:
        if request.hall != 13:
            return self.hear(request, context)
        cell.send_mail(Message(to=[Address(address=request.name)]))
        raise cell.NotFoundError("undone").permanent()


def close(context: cell.Context) -> None:
    with cell.CancelScope(shield=True):
        shelves.put(Shelf(name="closed"))


def work(context: cell.Context) -> None:
    with cell.mutex("shift", lease=int(os.environ["LEASE"])):
        print("working", flush=True)
        try:
            context.sleep(math.inf)
        finally:
            close(context)


if sys.argv[1:]:
    cell.work(work if sys.argv[1] == "work" else close)
else:
    cell.serve(Depot())
