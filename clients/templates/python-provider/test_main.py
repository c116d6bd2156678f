"""Compiles programs that use the macro. `make test` starts it on a temporary node."""

import subprocess
import tempfile
import unittest
from pathlib import Path

PROGRAM = r"""
#include <stdio.h>

enum [[@ID@::names(unknown = "\"no\"\n")]] color { RED, GREEN };

int main(void)
{
    printf("%s %s", color_name(GREEN), color_name(7));
}
"""


def run(source: str) -> str:
    """What the compiler and the program print."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, ".cell").mkdir()
        Path(folder, "use.c").write_text(source)
        command = ["sh", "-c", "cellc -std=gnu2x -o use use.c 2>&1 && ./use; true"]
        return subprocess.check_output(command, cwd=folder, text=True)


class NamesTest(unittest.TestCase):
    def test_names_the_values(self) -> None:
        self.assertEqual(run(PROGRAM), 'GREEN "no"\n')

    def test_refuses_an_enum_without_a_tag(self) -> None:
        self.assertIn("the enum needs a tag", run(PROGRAM.replace(" color ", " ")))
