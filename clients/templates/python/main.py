"""The cell @NAME@: the methods of @ID@.proto. See cell-python(7)."""

import threading
from collections.abc import Iterator

import cell

import @ID@_cell as api

COUNT_MAX = 1000


def check(request: api.EchoRequest) -> None:
    if not request.text:
        raise cell.InvalidArgumentError("there is no text to say")
    if request.count > COUNT_MAX:
        raise cell.InvalidArgumentError(f"{request.count} times, limit {COUNT_MAX}")


class Servicer(api.@SERVICE@Servicer):
    def __init__(self) -> None:
        self._lock = threading.Lock()  # calls run in several threads at once
        self._replies = 0

    def echo(self, request: api.EchoRequest, context: cell.Context) -> api.EchoReply:
        check(request)
        return self._reply(request.text * (request.count or 1))

    def echo_many(
        self, request: api.EchoRequest, context: cell.Context
    ) -> Iterator[api.EchoReply]:
        check(request)
        for _ in range(request.count or 1):
            yield self._reply(request.text)

    def _reply(self, text: str) -> api.EchoReply:
        with self._lock:
            self._replies += 1
            return api.EchoReply(text=text, number=self._replies)


if __name__ == "__main__":
    cell.serve(Servicer())
