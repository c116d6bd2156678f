"""Generated modules beside each other, and beside the _pb2 modules of protoc.

A process has one default pool, so each test runs a program.
"""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import ClassVar

HEAD = 'syntax = "proto2"; import "money.proto"; '
TIMED = HEAD + 'import "google/protobuf/timestamp.proto"; '
ORDER = """
    import "google/protobuf/descriptor.proto";
    package order;
    extend google.protobuf.FieldOptions { optional bool is_secret = 50000; }
    message Order {
      optional google.protobuf.Timestamp paid_at = 1 [(is_secret) = true];
      optional Money price = 2;
      extensions 100 to 199;
      extend Order { optional int32 gift_wrap = 100; }
    }
    service Orders { rpc Put(Order) returns (Order) {} rpc Get(Order) returns (Order); }
"""
SCHEMAS = {
    "money": 'syntax = "proto3"; message Money { int32 cents = 1; }',
    "bill": HEAD + "message Bill { optional Money price = 1; }",
    "cart": HEAD + "message Cart { repeated Money prices = 1; }",
    "order": TIMED + ORDER,
    "visit": TIMED
    + 'message Visit { optional google.protobuf.Timestamp left_at = 1 [json_name = "leftAt"]; '
    + "optional Money spent = 2; }",
}


class Pools(unittest.TestCase):
    folder: ClassVar[Path]

    @classmethod
    def setUpClass(cls) -> None:
        temporary = tempfile.TemporaryDirectory()
        cls.addClassCleanup(temporary.cleanup)
        cls.folder = Path(temporary.name)
        (cls.folder / "stock").mkdir()
        for name, text in SCHEMAS.items():
            (cls.folder / f"{name}.proto").write_text(text)
            command = ["cell", "generate", "-q", f"{name}.proto", "-l", "python"]
            subprocess.run([*command, "-o", f"{name}.py"], cwd=cls.folder, check=True)
        protos = [f"{name}.proto" for name in SCHEMAS]
        subprocess.run(["protoc", "--python_out=stock", *protos], cwd=cls.folder, check=True)

    def runs(self, *lines: str) -> None:
        head = ["import sys", "from google.protobuf.timestamp_pb2 import Timestamp"]
        command = [sys.executable, "-Bc", "\n".join([*head, *lines])]
        result = subprocess.run(command, cwd=self.folder, capture_output=True, check=False)
        self.assertEqual((result.returncode, result.stderr.decode()), (0, ""))

    def test_a_pb2_module_can_be_imported_later_from_any_place(self) -> None:
        self.runs(
            "import order",
            "sys.path.append('stock')",
            "import order_pb2",
            "ours = order.Order(paid_at=Timestamp(seconds=5))",
            "assert type(ours.paid_at) is Timestamp",
            "assert ours == order_pb2.Order(paid_at=ours.paid_at)",
        )

    def test_a_pb2_module_on_the_path_need_not_be_exactly_equal(self) -> None:
        for modules in "visit, visit_pb2", "visit_pb2, visit":
            self.runs(
                "sys.path.append('stock')",
                f"import {modules}",
                "assert type(visit.Visit().left_at) is Timestamp",
            )

    def test_modules_share_the_class_of_a_message(self) -> None:
        self.runs(
            "import bill, cart",
            "assert bill.Money is cart.Money",
            "cart.Cart().prices.append(bill.Bill().price)",
        )

    def test_a_message_is_equal_to_its_twin_in_another_pool(self) -> None:
        self.runs(
            "import bill, order",
            "one, other = bill.Money(cents=1), order.Money(cents=1)",
            "assert one == other and other == one and not one != other",
            "assert one != order.Money(cents=2) and bill.Money() != order.Order() and one != 1",
            "held = order.Order()",
            "held.price.CopyFrom(one)",
            "assert held.price == bill.Bill(price=other).price",
        )
