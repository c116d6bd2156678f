"""The greeter of cells/greeter/rpc.c, in Python."""

import itertools
from collections.abc import Iterator

import cell
from greeter import GreeterServicer, Greeting, Hello, HelloMany

NAME_MAX_BYTES = 256
COUNT_MAX = 1_000_000
EVERYBODY_MAX_BYTES = 4096


def checked(name: str) -> str:
    if not name:
        raise cell.InvalidArgumentError("a greeting needs a name")
    if (size := len(name.encode())) > NAME_MAX_BYTES:
        raise cell.InvalidArgumentError(f"a name of {size} bytes, limit {NAME_MAX_BYTES}")
    return name


class Greeter(GreeterServicer):
    def __init__(self) -> None:
        self.numbers = itertools.count(1)

    def say_hello(self, name: str) -> Greeting:
        return Greeting(text=f"Hello, {name}!", number=next(self.numbers))

    def greet(self, request: Hello, context: cell.Context) -> Greeting:
        return self.say_hello(checked(request.name))

    def greet_many(self, request: HelloMany, context: cell.Context) -> Iterator[Greeting]:
        name = checked(request.name)
        if request.count > COUNT_MAX:
            raise cell.InvalidArgumentError(f"{request.count} greetings, limit {COUNT_MAX}")
        for i in range(request.count):
            if i and request.interval_ms:
                context.sleep(request.interval_ms / 1000)
            yield self.say_hello(name)

    def greet_all(self, requests: Iterator[Hello], context: cell.Context) -> Greeting:
        everybody = ""
        for request in requests:
            everybody += (", " if everybody else "") + checked(request.name)
            if len(everybody.encode()) >= EVERYBODY_MAX_BYTES:
                raise cell.ResourceExhaustedError(
                    f"these names do not fit into {EVERYBODY_MAX_BYTES} bytes"
                )
        if not everybody:
            raise cell.InvalidArgumentError("nobody was named")
        return self.say_hello(everybody)

    def greet_each(self, requests: Iterator[Hello], context: cell.Context) -> Iterator[Greeting]:
        for request in requests:
            yield self.say_hello(checked(request.name))


if __name__ == "__main__":
    cell.serve(Greeter())
