"""A TCP server on the port of its argument. It counts a connection's bytes until they end."""

import socketserver
import sys


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        self.wfile.write(b"counted %d" % len(self.rfile.read()))


socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
