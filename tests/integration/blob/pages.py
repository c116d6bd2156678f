"""A cell that uses a bucket as blob-macros(7) describes it for other languages."""

from collections.abc import Iterator

import cell
from blob_api import BlobClient, Key, Part, Upload
from greeter_api import Greeting, Hello, UnimplementedGreeterServicer

blob = BlobClient()


def parts(key: Key, text: str) -> Iterator[Part]:
    yield Part(upload=Upload(key=key, type="text/plain"))
    yield Part(data=text.encode(), is_last=True)


class Pages(UnimplementedGreeterServicer):
    def greet(self, request: Hello, context: cell.Context) -> Greeting:
        """Store a page under the name, delete all others, and read it back."""
        key = Key(bucket="pages", name=request.name)
        blob.put(parts(key, f"Hello, {request.name}"))
        for page in blob.list(prefix=Key(bucket="pages")).objects:
            if page.name != key.name:
                blob.delete(bucket="pages", name=page.name)
        data = b"".join(chunk.data for chunk in blob.get(key=key))
        return Greeting(text=f"{data.decode()}: {blob.stat(key).size_bytes}")


blob.declare(name="pages", max_bytes=16)
cell.serve(Pages())
