#!/usr/bin/env python3
"""issuer.py, with the paths and habits of GitHub Enterprise Server and Entra ID.

/set also takes emails, the JSON of GitHub's list; and userinfo, that of Entra's endpoint.
"""

import hashlib
import json
from urllib.parse import parse_qsl, urlencode, urlsplit

from issuer import CLIENT, Handler, b64, jwk, logins, serve, state, url

PERSONAL = "cccccccc-0000-0000-0000-000000000000"


class Vendors(Handler):
    def do_GET(self) -> None:
        path, query = urlsplit(self.path).path, dict(parse_qsl(urlsplit(self.path).query))
        if path == "/common/v2.0/.well-known/openid-configuration":
            endpoints = {
                "issuer": "/{tenantid}/v2.0",
                "jwks_uri": "/common/keys",
                "authorization_endpoint": "/common/authorize",
                "token_endpoint": "/token",
                "userinfo_endpoint": "/userinfo",
            }
            self.reply(200, {name: url + end for name, end in endpoints.items()})
        elif path == "/common/keys":
            tenants = {"rsa": "{tenantid}", "ed": PERSONAL}
            keys = [jwk(key) | {"issuer": f"{url}/{it}/v2.0"} for key, it in tenants.items()]
            self.reply(200, {"keys": keys})
        elif path == "/common/authorize":
            self.authorize(query, {})
        elif path == "/userinfo" and self.headers["Authorization"]:
            self.reply(200, state["userinfo"])
        elif path == "/login/oauth/authorize" and query["scope"] == "user:email":
            self.authorize(query, {"iss": url + "/login/oauth"})
        elif path.startswith("/api/v3/"):
            self.api(path)
        else:
            super().do_GET()

    def authorize(self, query: dict[str, str], more: dict[str, str]) -> None:
        logins["code"] = query
        answer = urlencode({"code": "code", "state": query["state"]} | more)
        self.reply(302, "", query["redirect_uri"] + "?" + answer)

    def api(self, path: str) -> None:
        if self.headers["Authorization"] != "Bearer gho_1" or not self.headers["User-Agent"]:
            self.reply(401, {})
        elif path == "/api/v3/user":
            self.reply(200, {"id": 5000000000, "login": "ada", "name": None, "email": "a@b.test"})
        elif state["emails"].isdigit():
            self.reply(int(state["emails"]), {})
        else:
            self.reply(200, json.loads(state["emails"]))

    def do_POST(self) -> None:
        if self.path != "/login/oauth/access_token":
            super().do_POST()
            return
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        challenge = b64(hashlib.sha256(form["code_verifier"].encode()).digest())
        answer = {"access_token": "gho_1", "token_type": "bearer"}
        if (form.get("client_id"), form.get("client_secret")) != CLIENT:
            answer = {"error": "incorrect_client_credentials"}
        elif logins.pop(form["code"], {}).get("code_challenge") != challenge:
            answer = {"error": "bad_verification_code"}
        is_json = self.headers["Accept"] == "application/json"
        self.reply(200, answer if is_json else urlencode(answer))


serve(Vendors)
