"""Serves snake.proto."""

import sys
import time

import cell
from snake_cell import Number, SnakeServicer


class Snake(SnakeServicer):
    def tick(self, request: Number, context: cell.Context, /) -> Number:
        return request

    def sleep(self, request: Number, context: cell.Context, /) -> Number:
        print("sleeps", file=sys.stderr, flush=True)
        time.sleep(request.n)
        return request

    def double(self, request: Number, context: cell.Context, /) -> Number:
        return Number(n=2 * request.n)


cell.serve(Snake())
