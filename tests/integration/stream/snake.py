"""Subscribes to the topic `orders`, and refuses the second order."""

import cell
from snake_api import Nothing, Order, SnakeServicer, Text

lines: list[str] = []


class Snake(SnakeServicer):
    def note(self, request: Order, context: cell.Context, /) -> Nothing:
        if request.id == 2:
            raise cell.NotFoundError("no order 2")
        lines.append(f"{request.id}:{request.items[0].name}:{context.value('cell-from')}")
        return Nothing()

    def seen(self, request: Nothing, context: cell.Context, /) -> Text:
        return Text(text=" ".join(lines))


cell.serve(Snake())
