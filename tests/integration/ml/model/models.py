"""Writes small ONNX models into the current folder. It needs no package."""

from __future__ import annotations

import array
from collections.abc import Iterable, Sequence
from pathlib import Path

FLOAT, INT64, STRING, BOOL, HALF = 1, 7, 8, 9, 10


def varint(n: int) -> bytes:
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number: int, *values: int | str | bytes) -> bytes:
    out = b""
    for it in values:
        if isinstance(it, int):
            out += varint(number << 3) + varint(it)
        else:
            data = it.encode() if isinstance(it, str) else it
            out += varint(number << 3 | 2) + varint(len(data)) + data
    return out


def tensor_type(element: int, shape: Sequence[int | str]) -> bytes:
    sizes = (field(1 if isinstance(size, int) else 2, size) for size in shape)
    return field(1, field(1, element) + field(2, field(1, *sizes)))


def takes(name: str, element: int, *shape: int | str) -> bytes:
    return field(11, field(1, name) + field(2, tensor_type(element, shape)))


def gives(name: str, element: int, *shape: int | str) -> bytes:
    return field(12, field(1, name) + field(2, tensor_type(element, shape)))


def node(op: str, inputs: str, output: str, more: bytes = b"") -> bytes:
    return field(1, field(1, *inputs.split(",")) + field(2, output) + field(4, op) + more)


def weights(name: str, element: int, shape: list[int], content: bytes) -> bytes:
    return field(5, field(1, *shape) + field(2, element) + field(8, name) + content)


def floats(values: Iterable[float]) -> bytes:
    return array.array("f", values).tobytes()


def save(name: str, *graph: bytes) -> None:
    sets = field(8, field(2, 17), field(1, "ai.onnx.ml") + field(2, 1))
    model = field(1, 8) + field(7, field(2, name) + b"".join(graph)) + sets
    Path(f"{name}.onnx").write_bytes(model)


def linear(name: str, content: bytes, op: str = "MatMul") -> None:
    save(name, node(op, "x,w", "score"), weights("w", FLOAT, [3, 1], content),
         takes("x", FLOAT, "N", 3), gives("score", FLOAT, "N", 1))


def lookup(name: str, rows: int, content: bytes) -> None:
    """Row I of the table is 2I and 2I + 1. An id beyond it is an error."""
    save(name, node("Gather", "table,ids", "vectors"), node("Identity", "mask:0", "kept"),
         weights("table", FLOAT, [rows, 2], content),
         takes("ids", INT64, "batch", "length"), takes("mask:0", BOOL, "batch", "length"),
         gives("vectors", FLOAT, "batch", "length", 2), gives("kept", BOOL, "batch", "length"))


def external(name: str, data: bytes) -> bytes:
    Path(name).write_bytes(data)
    entries = {"location": name, "offset": "0", "length": str(len(data))}
    return field(13, *(field(1, k) + field(2, v) for k, v in entries.items())) + field(14, 1)


def classifier() -> None:
    labels = field(5, field(1, "classlabels_int64s") + field(8, 7, 300) + field(20, 7))
    maps = field(4, field(1, field(5, field(1, INT64) + field(2, field(1, field(1, FLOAT))))))
    save("classifier", node("Softmax", "x", "p"),
         node("ZipMap", "p", "probability", labels + field(7, "ai.onnx.ml")),
         node("Identity", "city", "label"), takes("x", FLOAT, "", 2), takes("city", STRING, ""),
         gives("label", STRING, ""), field(12, field(1, "probability") + field(2, maps)))


def loop() -> None:
    body = (node("Identity", "go", "on") + node("Identity", "i", "next") + field(2, "body")
            + takes("i", INT64) + takes("go", BOOL) + takes("old", INT64)
            + gives("on", BOOL) + gives("next", INT64))
    attribute = field(5, field(1, "body") + field(6, body) + field(20, 5))
    save("loop", node("Loop", "n,,n", "last", attribute), takes("n", INT64), gives("last", INT64))


def number(name: str, value: int) -> bytes:
    return field(5, field(1, name) + field(3, value % 2**64) + field(20, 2))


def layer(name: str, op: str, inputs: str, more: bytes = b"") -> None:
    """These are only compiled."""
    save(name, node(op, inputs, "y", more), takes("x", FLOAT, "N", 2), gives("y", FLOAT, "N", 2),
         weights("row", FLOAT, [1, 2], b""), weights("square", FLOAT, [2, 2], b""))


layer("apart-add", "Add", "x,row")
layer("apart-gemm", "Gemm", "x,square,row")
layer("apart-concat", "Concat", "x,x", number("axis", -1))
layer("mixed-add", "Add", "x,square")
layer("mixed-gemm", "Gemm", "x,square", number("transA", 1))
layer("mixed-matmul", "MatMul", "square,x")
layer("mixed-softmax", "Softmax", "x", number("axis", -2))
layer("mixed-argmax", "ArgMax", "x")
layer("mixed-gather", "Gather", "x,row")
layer("mixed-scale", "DynamicQuantizeLinear", "x")
save("capped", node("ReduceMax", "x", "top"), node("Max", "top,least", "scale"),
     node("Div", "x,scale", "y"), weights("least", FLOAT, [], field(9, floats([1024]))),
     takes("x", FLOAT, "N"), gives("y", FLOAT, "N"))
linear("fraud", field(9, floats([1, 10, 100])))
linear("better", field(9, floats([2, 20, 200])))
linear("unknown", field(9, floats([1, 2, 3])), op="NoSuchOperator")
lookup("lookup", 1000, external("lookup.data", floats(range(2000))))
lookup("large", 1 << 21, field(9, floats(range(2048)) * 2048))
# The first dimension is time.
save("running", node("CumSum", "x,axis", "sum"), weights("axis", INT64, [], field(9, bytes(8))),
     takes("x", FLOAT, "T"), gives("sum", FLOAT, "T"))
save("picture", node("Neg", "x", "y"),
     takes("x", FLOAT, "N", 2, "H", "W"), gives("y", FLOAT, "N", 2, "H", "W"))
save("wider", node("Neg", "x", "y"), takes("x", FLOAT, "N", "M"), gives("y", FLOAT, "N", 1))
save("forest", node("TreeEnsembleRegressor", "x", "y", number("n_targets", 3) + field(7, "ai.onnx.ml")),
     takes("x", FLOAT, "N", 2), gives("y", FLOAT, "N", 1))
for title, size in ("network", 1), ("mended", 3):
    save(title, node("MatMul", "x,w", "sum"), node("Reshape", "sum,shape", "y"),
         weights("w", FLOAT, [2, 3], b""), weights("shape", INT64, [2], b""),
         takes("x", FLOAT, "N", 2), gives("y", FLOAT, "N", size))
save("half", node("Neg", "x", "y"), takes("x", HALF, 1), gives("y", HALF, 1))
classifier()
loop()
