#!/usr/bin/env python3
"""A small OpenID Connect issuer on loopback. The program openssl makes its signatures.

It prints its URL, and writes the path of each request to the file `requests`.
It logs everybody in as ada. These paths are for the story:

    /mint    a token; the query has key, and JSON for header and claims (null drops a member)
    /set     keys: the names of the published keys; id: JSON for the claims of ID tokens;
             down: whether to answer 503
"""

import base64
import functools
import hashlib
import hmac
import json
import os
import subprocess
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, unquote, urlencode, urlsplit

CLIENT = ("shop", "s3 #cr:t")
state = {"keys": "rsa ec ed", "id": "{}", "down": ""}
logins = {}


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def openssl(*words):
    return subprocess.run(["openssl", *words], check=True, capture_output=True).stdout


def algorithm(key):
    return {"rs": "RS256", "ec": "ES256", "ed": "EdDSA"}[key[:2]]


@functools.cache
def public(key):
    """Make the key, and return its public half in DER."""
    kind = {"RS256": ["RSA"], "ES256": ["EC", "-pkeyopt", "ec_paramgen_curve:P-256"]}
    openssl("genpkey", "-out", key, "-algorithm", *kind.get(algorithm(key), ["ED25519"]))
    return openssl("pkey", "-in", key, "-pubout", "-outform", "DER")


def jwk(key):
    der = public(key)
    return {"kid": key} | {
        "RS256": {"kty": "RSA", "n": b64(der[-261:-5]), "e": "AQAB"},
        "ES256": {"kty": "EC", "crv": "P-256", "x": b64(der[-64:-32]), "y": b64(der[-32:])},
        "EdDSA": {"kty": "OKP", "crv": "Ed25519", "x": b64(der[-32:])},
    }[algorithm(key)]


def sign(key, alg, text):
    public(key)
    if alg == "none":
        return b""
    if alg == "HS256":
        return hmac.digest(openssl("pkey", "-in", key, "-pubout"), text.encode(), "sha256")
    with open("text", "w") as file:
        file.write(text)
    if algorithm(key) == "EdDSA":
        return openssl("pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", "text")
    signature = openssl("dgst", "-sha256", "-sign", key, "text")
    if algorithm(key) == "RS256":
        return signature
    r, s = signature[4 : 4 + signature[3]], signature[6 + signature[3] :]
    return b"".join(number[-32:].rjust(32, b"\0") for number in (r, s))


def mint(key, header, claims):
    now = int(time.time())
    header = {"alg": algorithm(key), "kid": key} | header
    if "jwk" in header:
        header["jwk"] = jwk(key)
    claims = {"iss": url, "aud": "api", "sub": "ada", "iat": now, "exp": now + 600} | claims
    parts = [{k: v for k, v in part.items() if v is not None} for part in (header, claims)]
    text = ".".join(b64(json.dumps(part).encode()) for part in parts)
    return text + "." + b64(sign(key, header["alg"], text))


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, body, location=None):
        data = (body if isinstance(body, str) else json.dumps(body)).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        if location:
            self.send_header("Location", location)
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        path, query = urlsplit(self.path).path, dict(parse_qsl(urlsplit(self.path).query, True))
        with open("requests", "a") as file:
            print(path, file=file)
        if path == "/mint":
            parts = (json.loads(query.get(name) or "{}") for name in ("header", "claims"))
            self.reply(200, mint(query["key"], *parts))
        elif path == "/set":
            state.update(query)
            self.reply(200, "")
        elif state["down"]:
            self.reply(503, "")
        elif path == "/.well-known/openid-configuration":
            self.reply(200, {
                "issuer": url, "jwks_uri": url + "/keys",
                "authorization_endpoint": url + "/authorize", "token_endpoint": url + "/token",
                "authorization_response_iss_parameter_supported": True})
        elif path == "/keys":
            self.reply(200, {"keys": [jwk(key) for key in state["keys"].split()]})
        elif path == "/authorize" and "openid" in query["scope"].split():
            code = b64(os.urandom(9)) + "+&"
            logins[code] = query
            answer = urlencode({"code": code, "state": query["state"], "iss": url})
            self.reply(302, "", query["redirect_uri"] + "?" + answer)
        else:
            self.reply(404, "")

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        client = base64.b64decode(self.headers.get("Authorization", "")[6:]).decode()
        login = logins.pop(form["code"], {})
        challenge = b64(hashlib.sha256(form["code_verifier"].encode()).digest())
        if tuple(map(unquote, client.split(":"))) != CLIENT:
            self.reply(401, {"error": "invalid_client"})
        elif (login.get("code_challenge"), login.get("redirect_uri")) != (challenge, form["redirect_uri"]):
            self.reply(400, {"error": "invalid_grant"})
        else:
            claims = {"aud": CLIENT[0], "nonce": login["nonce"], "groups": ["Shop Admins"]}
            self.reply(200, {
                "id_token": mint("rsa", {}, claims | json.loads(state["id"])),
                "access_token": mint("ec", {}, {"realm_access": {"roles": ["writer"]}})})


server = HTTPServer(("127.0.0.1", 0), Handler)
url = f"http://127.0.0.1:{server.server_port}"


def serve(handler: type[Handler]) -> None:
    server.RequestHandlerClass = handler
    print(url, flush=True)
    server.serve_forever()


if __name__ == "__main__":
    serve(Handler)
