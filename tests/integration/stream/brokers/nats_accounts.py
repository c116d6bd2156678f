"""Print the settings of a NATS server with an operator. Write user.creds and stranger.creds."""

import base64
import binascii
import ctypes
import ctypes.util
import json
from pathlib import Path

sodium = ctypes.CDLL(ctypes.util.find_library("sodium"))
UNLIMITED = {"subs": -1, "data": -1, "payload": -1}


def nkey(data):
    checked = data + binascii.crc_hqx(data, 0).to_bytes(2, "little")
    return base64.b32encode(checked).decode().rstrip("=")


def url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=")


class Key:
    def __init__(self, kind):
        letter = ord(kind[0]) - ord("a")
        public = ctypes.create_string_buffer(32)
        self.secret = ctypes.create_string_buffer(64)
        sodium.crypto_sign_keypair(public, self.secret)
        self.kind = kind
        self.name = nkey(bytes([letter << 3]) + public.raw)
        prefix = (ord("s") - ord("a")) << 11 | letter << 6
        self.seed = nkey(prefix.to_bytes(2, "big") + self.secret.raw[:32])

    def token(self, subject, **rights):
        header = {"typ": "JWT", "alg": "ed25519-nkey"}
        rights.update(type=subject.kind, version=2)
        claims = {"iss": self.name, "sub": subject.name, "nats": rights}
        text = b".".join(url(json.dumps(part).encode()) for part in (header, claims))
        signature = ctypes.create_string_buffer(64)
        size = ctypes.c_ulonglong(len(text))
        sodium.crypto_sign_detached(signature, None, text, size, self.secret)
        return (text + b"." + url(signature.raw)).decode()


def block(title, text):
    return f"-----BEGIN {title}-----\n{text}\n------END {title}------\n\n"


def write_user(path, issuer):
    user = Key("user")
    token = issuer.token(user, **UNLIMITED)
    Path(path).write_text(block("NATS USER JWT", token) + block("USER NKEY SEED", user.seed))


operator, system, account = Key("operator"), Key("account"), Key("account")
limits = {**UNLIMITED, "conn": -1}
storage = dict.fromkeys(["mem_storage", "disk_storage", "streams", "consumer"], -1)
accounts = {
    system.name: operator.token(system, limits=limits),
    account.name: operator.token(account, limits=limits | storage),
}
write_user("user.creds", account)
write_user("stranger.creds", Key("account"))
print(f"operator: {operator.token(operator)}")
print(f"system_account: {system.name}")
print(f"resolver: MEMORY\nresolver_preload: {json.dumps(accounts)}")
