"""Calls the running cell. `make test` starts it on a temporary node."""

import unittest

import cell

import @ID@_cell as api


class EchoTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = api.@SERVICE@Client()
        self.addCleanup(self.client.close)

    def test_repeats_the_text(self) -> None:
        self.assertEqual(self.client.echo(text="ho", count=3).text, "hohoho")

    def test_streams_the_text(self) -> None:
        replies = self.client.echo_many(text="ho", count=2)
        self.assertEqual([reply.text for reply in replies], ["ho", "ho"])

    def test_refuses_an_empty_text(self) -> None:
        with self.assertRaises(cell.InvalidArgumentError):
            self.client.echo(text="")
