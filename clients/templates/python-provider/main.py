"""The attributes of @NAME@. See cell-providers(7)."""

import cell

import @ID@_cell as api
from provider import Macro, Provider, Refusal, literal

NAMES = api.MacroDescription(
    ns="@ID@",
    name="names",
    doc="Adds TAG_name(), which returns the name of an enum's value.",
    places=1 << api.Place.ENUM,
    may=1 << api.Addition.DECLARATIONS,
    arguments=[
        api.Argument(name="unknown", kind=api.ValueKind.STRING, fallback='"?"'),
    ],
)


def names(request: api.PlanRequest, mine: api.Attribute) -> dict[str, str]:
    enum = request.types[request.declaration.type - 1]
    if not enum.tag:
        raise Refusal("the enum needs a tag, to name its function")
    unknown = next((it.text for it in mine.values if it.name == "unknown"), "?")
    function = f"{enum.tag}_name"
    text = f"static inline const char *{function}(enum {enum.tag} cell_value)\n{{\n"
    for it in enum.enumerators:
        text += f"\tif (cell_value == {it.name})\n\t\treturn {literal(it.name)};\n"
    return {function: text + f"\treturn {literal(unknown)};\n}}\n"}


if __name__ == "__main__":
    cell.serve(Provider(Macro(NAMES, names)))
