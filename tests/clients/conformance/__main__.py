"""Run the conformance cases of one language, or "pairs", and print TAP. See ../README.md."""

import os
import signal
import sys
import textwrap
import traceback
from collections.abc import Iterator
from pathlib import Path

import cases_calls  # noqa: F401
import cases_lifecycle  # noqa: F401
import cases_rings  # noqa: F401
import cases_values  # noqa: F401
from pair import C_CLIENT, C_SERVER, CASES, Case, Pair
from processes import cell, node
from schema import PROGRAMS

LIMIT_SECONDS = int(os.environ.get("BATS_TEST_TIMEOUT", "120"))
LANGUAGES = sorted(each.parent.name for each in Path(__file__).parent.parent.glob("*/rules.mk"))
ON_RINGS = ("go", "rust")


def on_alarm(*_: object) -> None:
    raise TimeoutError(f"the case did not end in {LIMIT_SECONDS} s")


def run_case(case: Case, pair: Pair, client: Path) -> bool:
    name = f"{client.relative_to(PROGRAMS)} -> {pair.server}: {case.name}"
    if rings := os.environ["CELL_RINGS"]:
        name += f" (CELL_RINGS={rings})"
    signal.alarm(LIMIT_SECONDS)
    try:
        if rings == "eager":
            pair.call("idempotent", {})  # the case begins in a loan
        case.function(pair, *case.arguments)
    except Exception:
        signal.alarm(0)
        log = cell("logs", "-n", "8", pair.server, check=False)
        print(f"not ok - {name}")
        print(textwrap.indent(traceback.format_exc() + log, "# "), end="", flush=True)
        # They may be in the middle of a command.
        pair.kill_clients()
        return False
    signal.alarm(0)
    print(f"ok - {name}", flush=True)
    return True


def run_cases(client: Path, servers: list[str], cases: list[Case]) -> Iterator[bool]:
    pair = Pair(client, servers[0])
    try:
        for server in servers:
            pair.server = server
            cell("run", server)
            for case in cases:
                yield run_case(case, pair, client)
    finally:
        pair.kill_clients()


def cases_of(*sides: str) -> list[Case]:
    word = os.environ.get("CASE", "")
    return [case for case in CASES if case.side in sides and word in case.name]


def run_language(build: str) -> Iterator[bool]:
    folder, language = PROGRAMS / build, build.removesuffix("-race")
    ring = "ring " if language in ON_RINGS else ""
    clients = [folder / "client", *sorted(folder.glob("client-*"))]
    for client in clients:
        with node(["c"]):
            yield from run_cases(client, [C_SERVER], cases_of("both", "client", f"{ring}client"))
    flavours = sorted(m.stem for m in folder.glob(f"conformance-{language}-*.cell"))
    servers = [f"conformance-{language}", *flavours]
    with node(["c", build]):
        yield from run_cases(C_CLIENT, servers, cases_of("both", "server", f"{ring}server"))
    if ring:
        with node(["c"], rings="off"):
            cases = cases_of("both", "client", "stream client")
            yield from run_cases(clients[0], [C_SERVER], cases)
        with node(["c", build], rings="eager"):
            yield from run_cases(clients[0], servers, cases_of("both", "server"))
        with node(["c", build]):
            yield from run_cases(clients[0], servers, cases_of("loan"))


def run_c() -> Iterator[bool]:
    with node(["c"]):
        yield from run_cases(C_CLIENT, [C_SERVER], cases_of("both", "client", "server"))


def run_pairs() -> Iterator[bool]:
    cases = [case for case in CASES if case.arguments == ("2^53 + 1",)]
    servers = [f"conformance-{language}" for language in LANGUAGES]
    with node(LANGUAGES):
        for language in LANGUAGES:
            yield from run_cases(PROGRAMS / language / "client", servers, cases)


def main() -> int:
    signal.signal(signal.SIGALRM, on_alarm)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    match os.environ.get("TEST_VARIANT"):
        case "pairs":
            results = list(run_pairs())
        case "c":
            results = list(run_c())
        case str(language) if language.removesuffix("-race") in LANGUAGES:
            results = list(run_language(language))
        case _:
            sys.exit(f"TEST_VARIANT must be pairs or one of {', '.join(LANGUAGES)}")
    print(f"1..{len(results)}")
    return 0 if all(results) else 1


sys.exit(main())
