"""A small S3 on loopback that fails on demand. It checks no signatures; tests/real does.

Objects are files below `bucket`, and open uploads are folders below `uploads`. Each line
"FAULT PATTERN" of the file `faults` spoils one request. The file `error` refuses all.
The file `versioning` has the bucket's status.
It needs a checksum with each PUT, as a bucket with Object Lock does.
"""

import base64
import hashlib
import re
import shutil
import tempfile
import threading
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingTCPServer
from urllib.parse import parse_qsl, unquote, urlsplit

LOCK = threading.Lock()


def fault_take(request: str) -> str:
    with LOCK:
        lines = Path("faults").read_text().splitlines(keepends=True)
        for line in lines:
            fault, pattern = line.split()
            if re.search(pattern, request):
                lines.remove(line)
                Path("faults").write_text("".join(lines))
                return fault
    return ""


def md5_of(body: bytes) -> str:
    return base64.b64encode(hashlib.md5(body).digest()).decode()


def tag(name: str, *texts: str) -> str:
    return f"<{name}>{''.join(texts)}</{name}>"


class Handler(BaseHTTPRequestHandler):
    fault = ""

    def answer(self, body: bytes = b"", status: int = 200, **headers: str) -> None:
        if self.fault == "lose":
            return
        if self.fault == "blank":
            body = b"  \n"
        self.send_response(status)
        for name, value in {"Content_Length": str(len(body)), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if self.fault == "cut" else body)

    def xml(self, root: str, *texts: str) -> None:
        self.answer(tag(root, *texts).encode())

    def refuse(self, status: int, code: str) -> None:
        self.answer(tag("Error", tag("Code", code)).encode(), status)

    def bucket(self, query: dict[str, str]) -> None:
        if "versioning" in query:
            status = Path("versioning")
            texts = [tag("Status", status.read_text().strip())] if status.exists() else []
            self.xml("VersioningConfiguration", *texts)
            return
        if "uploads" in query:
            self.xml(
                "ListMultipartUploadsResult",
                *(f.read_text() for f in Path("uploads").glob("*/xml")),
            )
            return
        keys = sorted(
            str(f.relative_to("bucket")) for f in Path("bucket").rglob("*") if f.is_file()
        )
        keys = [
            k
            for k in keys
            if k.startswith(query["prefix"]) and k > query.get("continuation-token", "")
        ]
        more = (
            tag("IsTruncated", "true") + tag("NextContinuationToken", keys[0]) if keys[1:] else ""
        )
        self.xml("ListBucketResult", *(tag("Contents", tag("Key", k)) for k in keys[:1]), more)

    def upload(self, file: Path, query: dict[str, str], body: bytes) -> None:
        folder = Path("uploads", query["uploadId"])
        if not folder.exists():
            self.refuse(404, "NoSuchUpload")
        elif self.command == "PUT":
            (folder / query["partNumber"]).write_bytes(body)
            self.answer(ETag=f'"{query["partNumber"]}"')
        else:
            if self.command == "POST":
                parts = re.findall(r'<ETag>"(\d+)"', body.decode())
                file.write_bytes(b"".join((folder / part).read_bytes() for part in parts))
            shutil.rmtree(folder)
            self.xml("CompleteMultipartUploadResult")

    def object(self, file: Path, query: dict[str, str], body: bytes) -> None:
        file.parent.mkdir(parents=True, exist_ok=True)
        if "uploads" in query:
            folder = Path(tempfile.mkdtemp(dir="uploads"))
            about = tag("UploadId", folder.name) + tag("Key", str(file.relative_to("bucket")))
            (folder / "xml").write_text(tag("Upload", about))
            self.xml("InitiateMultipartUploadResult", about)
        elif "uploadId" in query:
            self.upload(file, query, body)
        elif self.command == "PUT":
            file.write_bytes(body)
            self.answer()
        elif not file.is_file():
            self.refuse(404, "NoSuchKey")
        elif self.command == "DELETE":
            file.unlink()
            self.answer(status=204)
        else:
            first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
            data = file.read_bytes()
            self.answer(
                data[first : last + 1],
                206 if first < len(data) else 416,
                Content_Range=f"bytes {first}-{last}/{len(data)}",
            )

    def serve(self) -> None:
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        file = Path(unquote(url.path[1:]))
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.fault = fault_take(f"{self.command} {self.path} {self.headers['Range']}")
        if self.fault == "hang":
            self.rfile.read(1)
        elif self.fault == "stop":
            self.answer(b'<?xml version="1.0" encoding="UTF-8"?>\n ')
        elif self.fault.isdigit():
            self.refuse(int(self.fault), "InternalError")
        elif Path("error").exists():
            self.refuse(403, Path("error").read_text().strip())
        elif "Credential=ada/" not in self.headers["Authorization"]:
            self.refuse(403, "InvalidAccessKeyId")
        elif hashlib.sha256(body).hexdigest() != self.headers["X-Amz-Content-Sha256"]:
            self.refuse(400, "XAmzContentSHA256Mismatch")
        elif self.command == "PUT" and self.headers["Content-MD5"] != md5_of(body):
            self.refuse(400, "BadDigest" if self.headers["Content-MD5"] else "InvalidRequest")
        elif file.parts[0] != "bucket":
            self.refuse(404, "NoSuchBucket")
        elif len(file.parts) == 1:
            self.bucket(query)
        else:
            self.object(file, query, body)

    do_GET = do_PUT = do_POST = do_DELETE = serve


server = ThreadingTCPServer(("127.0.0.1", 0), Handler)
Path("port").write_text(str(server.socket.getsockname()[1]))
server.serve_forever()
