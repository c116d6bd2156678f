"""The benchmark's cell. The gRPC server uses the same handler."""

import cell
from bench import AsyncBenchServicer, Blob, Reply, Request, Stored

LETTERS = str.maketrans("0123456789abcdef", "abcdefghijklmnop")


def letters(number: int) -> str:
    return f"{number:08x}"[:-9:-1].translate(LETTERS)


class Bench(AsyncBenchServicer):
    async def echo(self, request: Request, context: object) -> Reply:
        return Reply(text=request.text + letters(request.number))

    async def store(self, request: Blob, context: object) -> Stored:
        return Stored(size_bytes=len(request.data))


if __name__ == "__main__":
    cell.serve(Bench())
