"""Puts TLS and SCRAM in front of a Kafka broker that has neither.

Tansu's own cannot be used: it refuses a certificate together with its key, and creating its first
user takes a login. The gateway checks a login as RFC 5802 says, and only then passes requests on.
"""

import base64
import contextlib
import hashlib
import hmac
import secrets
import socket
import socketserver
import ssl
import struct
import threading
from collections.abc import Iterator
from pathlib import Path

USER, PASSWORD = "app", "s3cret"
HASHES = {b"SCRAM-SHA-256": "sha256", b"SCRAM-SHA-512": "sha512"}
ITERATIONS = 4096
# The numbers of Kafka's requests and of its error for a wrong login.
SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
AUTHENTICATION_FAILED = 58


def receive(peer: socket.socket, count: int) -> bytes:
    data = b""
    while len(data) < count:
        if not (part := peer.recv(count - len(data))):
            raise ConnectionResetError
        data += part
    return data


def read_frame(peer: socket.socket) -> bytes:
    return receive(peer, int.from_bytes(receive(peer, 4)))


def sized(data: bytes, width: int = 4) -> bytes:
    return len(data).to_bytes(width) + data


class Request:
    def __init__(self, client: socket.socket) -> None:
        self.client, self.frame = client, read_frame(client)
        self.key, self.version, self.id, name_bytes = struct.unpack_from(">hh4sh", self.frame)
        self.body = self.frame[10 + max(name_bytes, 0) :]

    def forward(self, broker: socket.socket) -> None:
        broker.sendall(sized(self.frame))
        self.client.sendall(sized(read_frame(broker)))

    def answer(self, error: int, body: bytes) -> None:
        self.client.sendall(sized(self.id + error.to_bytes(2) + body))

    def answer_login(self, error: int, text: bytes, scram: bytes) -> None:
        session_lifetime = bytes(8 if self.version else 0)
        self.answer(error, sized(text, 2) + sized(scram) + session_lifetime)


def log_in(client: socket.socket, algorithm: str) -> bool:
    """Runs the two rounds of SCRAM, and returns whether the client knows the password."""
    first = Request(client)
    if first.key != SASL_AUTHENTICATE:
        return False
    greeting = first.body[4:].removeprefix(b"n,,")
    user, client_nonce = greeting.split(b",")
    nonce, salt = client_nonce + secrets.token_hex().encode(), secrets.token_bytes()
    challenge = b"%b,s=%b,i=%d" % (nonce, base64.b64encode(salt), ITERATIONS)
    first.answer_login(0, b"", challenge)

    salted = hashlib.pbkdf2_hmac(algorithm, PASSWORD.encode(), salt, ITERATIONS)
    client_key = hmac.digest(salted, b"Client Key", algorithm)
    reply = b"c=biws," + nonce
    exchange = b",".join([greeting, challenge, reply])
    signature = hmac.digest(hashlib.new(algorithm, client_key).digest(), exchange, algorithm)
    proof = bytes(left ^ right for left, right in zip(client_key, signature, strict=True))
    final = Request(client)
    if (user, final.body[4:]) != (f"n={USER}".encode(), reply + b",p=" + base64.b64encode(proof)):
        final.answer_login(AUTHENTICATION_FAILED, b"wrong user or password", b"")
        return False
    verifier = hmac.digest(hmac.digest(salted, b"Server Key", algorithm), exchange, algorithm)
    final.answer_login(0, b"", b"v=" + base64.b64encode(verifier))
    return True


def converse(client: socket.socket, broker: socket.socket) -> None:
    while (request := Request(client)).key == API_VERSIONS:
        request.forward(broker)
    mechanism = request.body[2:]
    if request.key != SASL_HANDSHAKE or mechanism not in HASHES:
        return
    request.answer(0, (1).to_bytes(4) + sized(mechanism, 2))
    if log_in(client, HASHES[mechanism]):
        while True:
            Request(client).forward(broker)


@contextlib.contextmanager
def gateway(broker_port: int, certificate: Path, key: Path) -> Iterator[int]:
    """Yields the gateway's port, which the broker must advertise as its own."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with (
                contextlib.suppress(OSError),
                tls.wrap_socket(self.request, server_side=True) as client,
                socket.create_connection(("127.0.0.1", broker_port)) as broker,
            ):
                converse(client, broker)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
