"""A CA at ADDRESS that is over its rate limit. usage: limited.py ADDRESS CERTIFICATE KEY"""

import http.server
import ssl
import sys


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(429)
        self.send_header("Retry-After", "7200")
        self.end_headers()
        self.wfile.write(
            b'{"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many"}'
        )


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2], sys.argv[3])
server = http.server.HTTPServer((sys.argv[1], 14001), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
print("ready", flush=True)
server.serve_forever()
