"""aiosmtpd on loopback, for the stories of mail.

Usage: smtp_server.py starttls|tls|plain PASSWORD. It works in the current folder. It writes its
port to `port`, each recipient that it is offered to `offered`, and each mail to `mails`, as Python
has parsed it. The start of a recipient's address says what the server does:

  unknown  550 to RCPT        busy  450 to RCPT, until the file `open` exists
  spam     554 to the data    grey  451 to the data, once
  slow     no answer to the data until the file `open` exists
  hang     no answer to RCPT until the file `open` exists
  remote   the reply in the file `relay` to RCPT, while that exists

It adds a line to `connections` for each one. If the file `places` has a number, it greets further
clients with 421, and each mail takes a while.

While the file `unverified` exists, it answers 550 to MAIL. The file `mode` may have a word for all
mail: `down` is 421 to the login, `fails` is 450 to RCPT, and `stalls` is no answer to the data.
"""

import asyncio
import email
import email.policy
import hashlib
import json
import ssl
import sys
from pathlib import Path
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

MODE, PASSWORD = sys.argv[1:]


def append(name: str, line: str) -> None:
    with Path(name).open("a", encoding="utf-8") as file:
        print(line, file=file)


def is_in_mode(word: str) -> bool:
    return Path("mode").exists() and Path("mode").read_text(encoding="utf-8").strip() == word


def describe(content: bytes) -> dict[str, object]:
    mail: Any = email.message_from_bytes(content, policy=email.policy.strict)
    result: dict[str, object] = {name.lower(): str(value) for name, value in mail.items()}
    for name in ("from", "to", "cc", "reply-to"):
        if name in mail:
            result[name] = [f"{it.display_name}|{it.addr_spec}" for it in mail[name].addresses]
    for kind in ("plain", "html"):
        if body := mail.get_body((kind,)):
            result[kind] = body.get_content().replace("\r\n", "\n")
    result["types"] = " ".join(part.get_content_type() for part in mail.walk())
    result["files"] = {
        part.get_filename(): hashlib.sha256(part.get_payload(decode=True)).hexdigest()
        for part in mail.walk()
        if part.get_filename()
    }
    return result


class Handler:
    def __init__(self) -> None:
        self.has_deferred = False

    async def handle_MAIL(
        self, _server: SMTP, _session: Session, envelope: Envelope, address: str, _options: object
    ) -> str:
        if Path("unverified").exists():
            return "550 the sender is not verified"
        envelope.mail_from = address
        return "250 OK"

    async def handle_RCPT(
        self, _server: SMTP, _session: Session, envelope: Envelope, address: str, _options: object
    ) -> str:
        append("offered", address)
        while address.startswith("hang") and not Path("open").exists():
            await asyncio.sleep(0.5)
        if address.startswith("unknown"):
            return "550-5.1.1 no such user\r\n550 5.1.1 check the address"
        if address.startswith("remote") and Path("relay").exists():
            return Path("relay").read_text(encoding="utf-8").strip()
        if address.startswith("quoted"):
            return f"450 4.2.1 <{address}> is busy"
        if is_in_mode("fails") or (address.startswith("busy") and not Path("open").exists()):
            return "450 4.2.1 try later"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, _server: SMTP, _session: Session, envelope: Envelope) -> str:
        first = envelope.rcpt_tos[0]
        mail = describe(envelope.original_content or b"")
        append("ids", f"{first} {mail['message-id']}")
        if first.startswith("spam"):
            return "554 5.7.1 no thanks"
        if first.startswith("grey") and not self.has_deferred:
            self.has_deferred = True
            return "451 4.7.1 try later"
        while is_in_mode("stalls") or (first.startswith("slow") and not Path("open").exists()):
            await asyncio.sleep(0.05)
        if Path("places").exists():
            await asyncio.sleep(0.3)
        append("mails", json.dumps(mail | {"envelope": envelope.rcpt_tos}))
        return "250 OK"


class Server(SMTP):
    n_clients = 0

    async def _handle_client(self) -> None:
        append("connections", "")
        places = Path("places")
        if places.exists() and Server.n_clients >= int(places.read_text(encoding="utf-8")):
            await self.push("421 4.7.0 too many connections")
            assert self.transport
            self.transport.close()
            return
        Server.n_clients += 1
        try:
            await super()._handle_client()
        finally:
            Server.n_clients -= 1


def log_in(*arguments: object) -> AuthResult:
    if is_in_mode("down"):
        return AuthResult(success=False, handled=False, message="421 4.3.2 the service is down")
    wanted = LoginPassword(b"apikey", PASSWORD.encode())
    return AuthResult(success=arguments[-1] == wanted, handled=False)


async def main() -> None:
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain("cert.pem", "key.pem")
    handler = Handler()
    starts_tls = MODE == "starttls"
    server = await asyncio.get_running_loop().create_server(
        lambda: Server(
            handler,
            hostname="localhost",
            tls_context=context if starts_tls else None,
            require_starttls=starts_tls,
            authenticator=log_in,
            auth_required=MODE != "plain",
            auth_require_tls=starts_tls,
        ),
        "127.0.0.1",
        0,
        ssl=context if MODE == "tls" else None,
    )
    append("port", str(server.sockets[0].getsockname()[1]))
    await server.serve_forever()


asyncio.run(main())
