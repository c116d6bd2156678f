"""compare.py COUNT SEED: give generated orders to C and to the models, and compare."""

import base64
import decimal
import io
import json
import random
import subprocess
import sys
from collections.abc import Callable, Iterable
from typing import Any

import fastavro
import pydantic
from models.order import Order

Draw = Callable[[], Any]
EDGES = [0, 5, 17, 100, 1234, 2**31, 2**32, 2**53, 2**63, 2**64]
LETTERS = 'aaaab.@ ,;"\n\0\x7fé€😀\ud800'


def pick(*values: object) -> Draw:
    return lambda: random.choice(values)


def integer() -> int:
    near = random.choice([random.choice(EDGES), 10 ** random.randrange(20), 0])
    off = random.choice([4, 4, 10 ** random.randrange(19)])
    return random.choice([1, 1, -1]) * near + random.randint(-off, off)


def wide() -> int | str:
    n = integer()
    return n if abs(n) < 2**53 and random.random() < 0.3 else str(n)


def real() -> float | str:
    if random.random() < 0.2:
        return random.choice(["NaN", "Infinity", "-Infinity"])
    near = random.choice([0, 0.1, -0.5, 7e-46, 3.4028235e38, 1e300, random.random()])
    return near * (1 + random.randint(-5, 5) * 1e-8)


def text() -> str:
    return "".join(random.choices(LETTERS, k=random.randrange(7)))


def mail() -> str:
    parts = [random.choice(["a", "a" * 250, "a" * 251, "é" * 125, "é" * 126]), *"@b.c"]
    return "".join(part if random.random() < 0.85 else text()[:2] for part in parts)


def blob() -> str:
    encode = random.choice([base64.b64encode, base64.urlsafe_b64encode])
    whole = encode(random.randbytes(random.randrange(7))).decode()
    return random.choice([whole, whole, whole.rstrip("="), whole[:-1], whole + "=", whole + "\n"])


def moment() -> str:
    year = random.choice([2, 1900, 1969, 2000, 2023, 2024, 9998])
    day = (
        f"{random.choice([2, random.randrange(14)]):02}-{random.choice([0, 1, *range(28, 33)]):02}"
    )
    time = random.choice(["00:00:00", "23:59:59.123456789", "12:00:00.5", "24:00:00", "23:59:60"])
    return f"{year:04}-{day}T{time}{random.choice(['Z', 'Z', '+05:30', '-23:59', ''])}"


size = pick("SMALL", "LARGE", "BIG", "BROKEN", "HUGE", 0, 5, -1, 7, 2**31)


def item() -> dict[str, Any]:
    return {k: draw() for k, draw in [("name", text), ("size", size)] if random.random() < 0.9}


def several(draw: Draw) -> Draw:
    return lambda: [draw() for _ in range(random.randrange(4))]


def pairs(key: Draw, value: Draw) -> Draw:
    return lambda: {str(key()): value() for _ in range(random.randrange(4))}


ITEM = {"name": "tea", "size": "LARGE"}
LEAST: dict[str, Any] = {"serial": str(2**53 + 1), "debt": -100, "mail": "a@b.c", "str": "abc"}
LEAST |= {"first": ITEM, "list": [ITEM]}
FIELDS: dict[str, Draw] = {
    **dict.fromkeys(["orderId", "balance", "serial", "debt", "code"], wide),
    **dict.fromkeys(["share", "weight", "price"], real),
    **dict.fromkeys(["data", "seal", "hash"], blob),
    **dict.fromkeys(["str", "unit"], text),
    "from": pick(0, 1, 5, 5.0, 100),
    "count": lambda: random.choice([None, integer(), integer()]),
    "json": pick(True, False, 1, "true"),
    "size": size,
    "mail": mail,
    "kind": pick("", "a", "b", '"\\\n*/${x}é'),
    "point": several(integer),
    "at": moment,
    "first": item,
    "phone": lambda: {random.choice(["country", "country", "unknown"]): integer()},
    "gift": lambda: random.choice([None, item(), item()]),
    "list": several(lambda: random.choice([ITEM, item()])),
    "copies": several(mail),
    "steps": several(wide),
    "stock": pairs(integer, lambda: random.choice([ITEM, ITEM, item()])),
    "labels": pairs(pick("a", "b", "c"), wide),
    "toggles": pairs(pick("true", "false", "yes"), real),
}


def change(name: str) -> dict[str, Any]:
    """The least order with one field changed, so that no fault hides another."""
    message = LEAST | {name: FIELDS[name]()}
    if random.random() < 0.1:
        message[name] = random.choice([True, 1.5, "x", [], {}, [None]])
    if random.random() < 0.05:
        del message[name]
    return message


def ask(command: list[str], lines: Iterable[str]) -> list[str]:
    out = subprocess.check_output(command, input="".join(f"{it}\n" for it in lines).encode())
    return out.decode(errors="replace").split("\n")[:-1]


def by_pydantic(line: str) -> str | None:
    try:
        return Order.model_validate_json(line).model_dump_json()
    except pydantic.ValidationError:
        return None


def check_avro(orders: list[Order]) -> None:
    schema = fastavro.schema.load_schema("models/order.avsc")
    records = []
    for order in orders:
        record = {k.rstrip("_"): v for k, v in order.model_dump(by_alias=False).items()}
        record |= {k: decimal.Decimal(record[k]) for k in ["order_id", "serial"]}
        record["labels"] = {k: decimal.Decimal(v) for k, v in order.labels.items()}
        for name in ["stock", "toggles"]:
            record[name] = {json.dumps(k): v for k, v in record[name].items()}
        records.append(record)
    file = io.BytesIO()
    fastavro.writer(file, schema, records, validator=True)
    file.seek(0)
    for record, read in zip(records, fastavro.reader(file, schema), strict=True):
        assert isinstance(read, dict)
        # Floats are rounded, and NaN equals nothing.
        for name in record.keys() - {"share", "weight", "toggles"}:
            assert read[name] == record[name], (name, record, read)
    print(f"fastavro: {len(records)} records written and read back")


def main(count: int, seed: int) -> None:
    random.seed(seed)
    messages = [
        LEAST | {"orderId": str(2**64 - 1), "balance": str(-(2**63))},
        LEAST | {"seal": "A" * 8_000_000},
    ]
    names = random.choices(list(FIELDS), k=count - len(messages))
    lines = [json.dumps(it) for it in [*map(change, names), *messages]]
    truth = ask(["./judge"], lines)
    passes = [not it.startswith("!") for it in truth]
    valid = [it for it in truth if not it.startswith("!")]
    print(f"seed {seed}: validate:: accepts {len(valid)} of {count} messages")
    assert len(set(zip(names, passes, strict=False))) == 2 * len(FIELDS), "a verdict is missing"
    assert all(passes[len(names) :])

    zod, ajv, standard = zip(*map(json.loads, ask(["node", "judge.js"], lines)), strict=True)
    copies = {"pydantic": [*map(by_pydantic, lines)], "zod": [*zod]}
    for judge, verdicts in (copies | {"ajv": [*ajv]}).items():
        wrong = [
            (lines[i][:999], truth[i][:99]) for i in range(count) if bool(verdicts[i]) != passes[i]
        ]
        print(f"{judge}: {len(wrong)} other verdicts")
        assert not wrong, wrong[:5]
    assert all(standard[i] for i in range(count) if passes[i])
    print(f"ajv without x-bytes: accepts {sum(standard) - len(valid)} more")

    for judge, texts in copies.items():
        for before, after in zip(valid, ask(["./judge"], filter(None, texts)), strict=True):
            assert json.loads(before) == json.loads(after), (judge, before, after)
        print(f"{judge}: C reads the same values from its {len(valid)} copies")
    assert all(all(json.loads(it)) for it in ask(["node", "judge.js"], valid))
    orders = [*map(Order.model_validate_json, valid)]
    check_avro([it for it in orders if isinstance(it.size, str)])


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
