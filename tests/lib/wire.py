"""What tests need of a network, and the shell has not.

echo                       send back what comes, UDP and TCP; prints the address first
ask ADDRESS TEXT [FROM]    a datagram and its answer, or "silence" after 0.3 s
stream ADDRESS BYTES       so many through an echo; "same" if they come back as they were
again FILE ADDRESS         send the datagrams of a recording (cell chaos --record) to its target
                           once more, from elsewhere; prints how many were answered
flood ADDRESS SECONDS      bytes that mean nothing, as datagrams and as connections
announce NODE KEY ADDRESS  tell gateways on this machine that a node is there, signed by nobody
"""

import base64
import errno
import os
import socket
import struct
import sys
import threading
import time


def end(text):
    host, port = text.rsplit(":", 1)
    return host, int(port)


def echo_stream(client):
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    try:
        while data := client.recv(65536):
            client.sendall(data)
    except OSError:
        pass
    client.close()


def bind_both():
    """A TCP and a UDP socket with one port. A port that is free for TCP may be taken for UDP."""
    datagrams = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    while True:
        stream = socket.create_server(("127.0.0.1", 0))
        try:
            datagrams.bind(stream.getsockname())
            return stream, datagrams
        except OSError as error:
            stream.close()
            if error.errno != errno.EADDRINUSE:
                raise


def echo():
    stream, datagrams = bind_both()
    print("%s:%d" % stream.getsockname(), flush=True)

    def accept():
        while True:
            client, _ = stream.accept()
            threading.Thread(target=echo_stream, args=(client,), daemon=True).start()

    threading.Thread(target=accept, daemon=True).start()
    while True:
        datagrams.sendto(*datagrams.recvfrom(65536))


def ask(address, text, source="0.0.0.0"):
    client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    client.bind((source, 0))
    client.settimeout(0.3)
    client.sendto(text.encode(), end(address))
    try:
        print(client.recv(65536).decode(errors="replace"))
    except TimeoutError:
        print("silence")


def stream(address, size):
    sent, got = os.urandom(int(size)), bytearray()
    client = socket.create_connection(end(address))

    def send():
        client.sendall(sent)
        client.shutdown(socket.SHUT_WR)

    threading.Thread(target=send).start()
    while data := client.recv(1 << 20):
        got += data
    print("same" if got == sent else "%d of %d bytes, or others" % (len(got), len(sent)))


def datagrams_to(path, port):
    """The UDP payloads of a recording that went to PORT."""
    data, at = open(path, "rb").read(), 24
    while at < len(data):
        size = struct.unpack_from("=I", data, at + 8)[0]
        packet = data[at + 16 : at + 16 + size]
        at += 16 + size
        if packet[0] >> 4 == 4 and packet[9] == 17 and struct.unpack_from("!H", packet, 22)[0] == port:
            yield packet[28:]


def again(path, address):
    client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    client.settimeout(0.3)
    answers = 0
    for packet in datagrams_to(path, end(address)[1]):
        client.sendto(packet, end(address))
    try:
        while client.recv(65536):
            answers += 1
    except TimeoutError:
        print(answers)


def flood(address, seconds):
    client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    until = time.monotonic() + float(seconds)
    while time.monotonic() < until:
        for size in range(1, 1400, 100):
            # The first byte decides what a QUIC server takes it for.
            client.sendto(bytes([size * 7 % 256]) + os.urandom(size), end(address))
        try:
            with socket.create_connection(end(address), 1) as stream:
                stream.sendall(os.urandom(2000))
        except OSError:
            pass


def announce(node, key, address):
    client = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    client.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton("127.0.0.1"))
    packet = b"cell\1\2" + struct.pack("<Q", int(time.time() * 1000))
    packet += base64.urlsafe_b64decode(key.removeprefix("ed25519:") + "=") + bytes(16)
    packet += bytes([len(node)]) + node.encode() + bytes([1, len(address)]) + address.encode()
    client.sendto(packet + bytes(64), ("239.255.206.17", 7410))


commands = {"echo": echo, "ask": ask, "stream": stream, "again": again, "flood": flood, "announce": announce}
commands[sys.argv[1]](*sys.argv[2:])
