"""Stands in for the server that the conformance suite starts: it says where http listens.

usage: announce.py CERTIFICATE PLAIN-URL TLS-URL
"""

import os
import signal
import subprocess
import sys


def protoc(mode: str, message: str, data: bytes) -> bytes:
    command = [
        "protoc",
        f"-I{os.environ['judges']}/conformance",
        f"--{mode}=connectrpc.conformance.v1.{message}",
        "connectrpc/conformance/v1/server_compat.proto",
    ]
    return subprocess.run(command, input=data, stdout=subprocess.PIPE, check=True).stdout


def main(certificate: str, plain_url: str, tls_url: str) -> None:
    request = sys.stdin.buffer.read(int.from_bytes(sys.stdin.buffer.read(4), "big"))
    has_tls = b"use_tls: true" in protoc("decode", "ServerCompatRequest", request)
    text = f"host: '127.0.0.1' port: {(tls_url if has_tls else plain_url).split(':')[-1]}"
    if has_tls:
        with open(certificate, encoding="ascii") as file:
            text += f" pem_cert: {file.read()!r}"
    response = protoc("encode", "ServerCompatResponse", text.encode())
    sys.stdout.buffer.write(len(response).to_bytes(4, "big") + response)
    sys.stdout.flush()
    signal.pause()


main(*sys.argv[1:])
