"""The service Provider of the .proto file, for macros that add inline functions."""

import hashlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import cell

import @ID@_cell as api

INLINE = api.PieceKind.INLINE


class Refusal(Exception):
    """An error that cellc shows at the attribute."""


class Macro(NamedTuple):
    description: api.MacroDescription
    # Returns the C text of each function, by name. It may depend only on its arguments.
    expand: Callable[[api.PlanRequest, api.Attribute], dict[str, str]]


def literal(text: str) -> str:
    """A C string literal. Use it for all text of users, so that none becomes code."""
    parts = (
        chr(byte) if 32 <= byte < 127 and byte not in b'"\\?$' else f"\\{byte:03o}"
        for byte in text.encode()
    )
    return '"' + "".join(parts) + '"'


def digest(data: bytes) -> bytes:
    return hashlib.blake2b(data, digest_size=32).digest()


class Provider(api.ProviderServicer):
    def __init__(self, *macros: Macro) -> None:
        self._macros = {f"{m.description.ns}::{m.description.name}": m for m in macros}
        # cellc asks again when this changes.
        sources = sorted(Path(__file__).parent.glob("*.py"))
        self._program = digest(b"".join(path.read_bytes() for path in sources))

    def what_macros_do_you_provide(self, _: api.Hello, c: cell.Context) -> api.Macros:
        info = self.get_macro_info(api.MacroNames(), c)
        catalog = api.Catalog(
            namespaces=sorted({it.ns for it in info.macros}),
            digest=digest(info.SerializeToString()),
            program=self._program,
        )
        for it in info.macros:
            line = it.doc.partition("\n")[0]
            catalog.macros.add(ns=it.ns, name=it.name, places=it.places, summary=line)
        return api.Macros(catalogs=[catalog])

    def get_macro_info(self, request: api.MacroNames, _: cell.Context) -> api.MacroInfo:
        names = request.names or sorted(self._macros)
        try:
            return api.MacroInfo(macros=[self._macros[it].description for it in names])
        except KeyError as name:
            raise cell.NotFoundError(f"no macro {name}") from None

    def plan_expansion(self, request: api.PlanRequest, _: cell.Context) -> api.Plan:
        return self._expand(request)[0]

    def coordinate_expansion(
        self, requests: Iterator[api.ToProvider], _: cell.Context
    ) -> Iterator[api.FromProvider]:
        first = next(requests, api.ToProvider())
        if not first.HasField("go"):
            raise cell.InvalidArgumentError("an expansion must begin with go")
        yield api.FromProvider(done=self._expand(first.go.request)[1])

    def query_other_cell(self, _: api.Query, c: cell.Context) -> api.QueryResult:
        return api.QueryResult(outcome=api.QueryResult.Outcome.UNKNOWN)

    def provision(self, _: api.ProvisionRequest, c: cell.Context) -> api.Provisioned:
        raise cell.InvalidArgumentError("these macros declare no resources")

    def _expand(self, request: api.PlanRequest) -> tuple[api.Plan, api.GeneratedCode]:
        plan, code = api.Plan(), api.GeneratedCode()
        for mine in request.attributes:
            macro = self._macros.get(f"{mine.ns}::{mine.name}")
            if not macro:
                continue
            plan.headers.extend(macro.description.headers)
            plan.link.extend(macro.description.link)
            try:
                for name, text in macro.expand(request, mine).items():
                    plan.symbols.add(name=name, piece=INLINE, attribute=mine.id)
                    code.pieces.add(text=text, kind=INLINE, attribute=mine.id)
            except Refusal as why:
                plan.diagnostics.add(text=str(why), attribute=mine.id)
        return plan, code
