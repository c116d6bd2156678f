"""Generated messages, and the errors."""

import copy
import pickle
import unittest
from typing import Any

import awkward
import cell
from google.protobuf.timestamp_pb2 import Timestamp
from sample import Letter, Note
from sample_next import Letter as NextLetter


class Messages(unittest.TestCase):
    def test_a_wrong_value_is_named(self) -> None:
        cases: list[tuple[dict[str, Any], str]] = [
            ({"from_": 1}, "Letter.from: expected str, got int"),
            ({"lines": "abc"}, "Letter.lines: expected Iterable[str], got str"),
            (
                {"lines": iter(["a", 1])},
                "Letter.lines: expected Iterable[str], got list[str | int]",
            ),
            (
                {"stamps": {"a": 1}},
                "Letter.stamps: expected Mapping[str, Stamp], got dict[str, int]",
            ),
            ({"Note": Letter()}, "Letter.Note: expected Note, got Letter"),
            ({"to": "Ada"}, "Letter has no field 'to'"),
        ]
        for fields, text in cases:
            with self.assertRaises(TypeError) as caught:
                Letter(**fields)
            self.assertEqual(str(caught.exception), text)
        self.assertRaisesRegex(ValueError, "^Letter.Stamp.cents: .*-1", Letter.Stamp, cents=-1)

    def test_mypy_and_the_runtime_refuse_the_same(self) -> None:
        # mypy --strict fails if it does not need one of the comments below.
        letter = Letter()
        with self.assertRaisesRegex(TypeError, "Note.text: expected str, got int"):
            letter.Note.text = 1  # type: ignore[assignment]
        with self.assertRaises(AttributeError):
            letter.form = "Ada"  # type: ignore[attr-defined]
        with self.assertRaises(AttributeError):
            letter.Note = Note()  # type: ignore[assignment]
        with self.assertRaises(TypeError):
            letter.lines.append(1)  # type: ignore[arg-type]
        with self.assertRaises(TypeError):
            Note(txet="a")  # type: ignore[call-arg]
        with self.assertRaises(ValueError):
            letter.HasField("sent")  # type: ignore[arg-type]

    def test_a_keyword_gets_an_underscore(self) -> None:
        letter = Letter(from_="A")
        letter.from_ += "da"
        self.assertEqual(letter.SerializeToString(), b"\x0a\x03Ada")

    def test_a_nested_enum_keeps_the_stock_interface(self) -> None:
        stock: Any = Letter.Speed
        self.assertEqual(stock.Name(Letter(speed=Letter.Speed.FAST).speed), "SPEED_FAST")
        self.assertEqual([speed.name for speed in Letter.Speed], ["SLOW", "FAST"])

    def test_awkward_names_work(self) -> None:
        item = awkward.Item(large=awkward.Keywords(self_="a", None_="b", str="c"), _leading=1)
        self.assertEqual((item.large.self_, item.large.None_, item.large.str), ("a", "b", "c"))
        self.assertIs(awkward.Kind.KIND_ALIAS, awkward.Kind.KIND_FIRST)

    def test_a_comment_stays_text(self) -> None:
        self.assertEqual(Note.__doc__, 'A "note": """ \\u \\')

    def test_well_known_types_are_the_stock_ones(self) -> None:
        letter = Letter(sent_at=Timestamp(seconds=5))
        self.assertIs(type(letter.sent_at), Timestamp)
        letter.gift.Pack(Note())
        self.assertEqual(letter.gift.type_url, "type.googleapis.com/sample.v1.Note")

    def test_two_versions_of_a_schema_share_a_process(self) -> None:
        new = NextLetter(from_="Ada", sent_at=Timestamp(seconds=5), urgent=True)
        old = Letter.FromString(new.SerializeToString())
        self.assertEqual((old.from_, old.sent_at.ToSeconds()), ("Ada", 5))
        self.assertEqual(NextLetter.FromString(old.SerializeToString()), new)
        self.assertEqual(new.sent_at, Timestamp(seconds=5))

    def test_messages_can_be_pickled_and_copied(self) -> None:
        letter = Letter(lines=["a"], stamps={"red": Letter.Stamp(cents=3)})
        for message in letter, letter.stamps["red"], NextLetter.Stamp(cents=4):
            for twin in pickle.loads(pickle.dumps(message)), copy.deepcopy(message):
                self.assertEqual((type(twin), twin), (type(message), message))

    def test_each_status_has_an_error_that_can_be_pickled(self) -> None:
        for status in list(cell.Status)[1:]:
            error = pickle.loads(pickle.dumps(cell.Error.from_status(status, "why")))
            self.assertEqual(type(error).__name__, status.name.title().replace("_", "") + "Error")
            self.assertEqual((error.status, error.message), (status, "why"))
        self.assertIsInstance(cell.Error.from_status(17), cell.UnknownError)

    def test_wrong_metadata_is_named(self) -> None:
        self.assertRaisesRegex(ValueError, "1 to 64", cell.Metadata, idempotency_key=bytes(65))
        self.assertRaisesRegex(TypeError, "idempotency_key", cell.Metadata, idempotency_key="a")
        self.assertRaisesRegex(ValueError, "span_id", cell.Trace, bytes(16), b"")
