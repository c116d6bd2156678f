"""Serves snake.proto."""

import cell
from snake_cell import Number, SnakeServicer


class Snake(SnakeServicer):
    def tick(self, request: Number, context: cell.Context, /) -> Number:
        return request

    def double(self, request: Number, context: cell.Context, /) -> Number:
        return Number(n=2 * request.n)


cell.serve(Snake())
