"""The worker command's health probe, which has the routes of `postrider serve`."""

import argparse
import contextlib
import json
import os
import socket
import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from .._base.errors import invalid
from .._handlers.call import log

ADDRESS_VARIABLE = "POSTRIDER_HEALTH_ADDRESS"
# The seconds after which an engine's last report no longer counts. It sends one every second.
SILENCE_MAX = 10
# The seconds that a client may be silent, and how many are served at once.
CLIENT_TIMEOUT = 5
CLIENTS_MAX = 32

Troubles = Callable[[], list[str]]


class Address(NamedTuple):
    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def address(text: str) -> Address:
    host, _, port = text.rpartition(":")
    if not host or not port.isdecimal() or int(port) > 65535:
        raise argparse.ArgumentTypeError(f"must be like 0.0.0.0:8080 or [::]:8080, got {text!r}")
    return Address(host.removeprefix("[").removesuffix("]"), int(port))


def address_of_environment() -> Address | None:
    try:
        return address(text) if (text := os.environ.get(ADDRESS_VARIABLE)) else None
    except argparse.ArgumentTypeError as error:
        raise invalid(ADDRESS_VARIABLE, str(error)) from error


class EngineHealth:
    """The last report of one engine."""

    def __init__(self) -> None:
        self._last: tuple[list[str], float] | None = None

    def note(self, troubles: list[str]) -> None:
        self._last = (troubles, time.monotonic())

    def troubles(self) -> list[str]:
        if self._last is None:
            return ["starting"]

        troubles, noted_at = self._last
        return ["engine"] if time.monotonic() - noted_at > SILENCE_MAX else troubles


def answer(target: str, troubles: Troubles) -> tuple[int, dict[str, object]]:
    match target.partition("?")[0]:
        case "/health/live":
            return 200, {"status": "live"}
        case "/health/ready" if found := troubles():
            return 503, {"status": "not ready", "troubles": found}
        case "/health/ready":
            return 200, {"status": "ready"}
        case _:
            return 404, {"detail": "the routes are /health/live and /health/ready"}


@contextlib.contextmanager
def serving_health(where: Address | None, troubles: Troubles) -> Iterator[None]:
    if where is None:
        yield
        return

    # Most workers have no probe, and these take long to import.
    from http.server import BaseHTTPRequestHandler
    from socketserver import ThreadingTCPServer

    clients = threading.Semaphore(CLIENTS_MAX)

    class Handler(BaseHTTPRequestHandler):
        timeout = CLIENT_TIMEOUT

        def handle(self) -> None:
            if clients.acquire(blocking=False):
                try:
                    with contextlib.suppress(OSError):  # The client has gone.
                        super().handle()
                finally:
                    clients.release()

        def do_GET(self) -> None:
            code, fields = answer(self.path, troubles)
            body = json.dumps(fields, separators=(",", ":")).encode()

            self.send_response_only(code)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            if self.command == "GET":
                self.wfile.write(body)

        do_HEAD = do_GET  # noqa: N815

        def log_message(self, *_: object) -> None:
            pass

    family = socket.AF_INET6 if ":" in where.host else socket.AF_INET

    class Server(ThreadingTCPServer):
        address_family = family
        # On Windows, this option would let two workers share the port.
        allow_reuse_address = os.name == "posix"
        daemon_threads = True
        request_queue_size = CLIENTS_MAX

    try:
        server = Server(where, Handler)
    except OSError as error:
        raise invalid("--health-address", f"cannot listen on {where}: {error}") from error

    log.info("health probes at http://%s", Address(where.host, server.server_address[1]))
    with server:
        threading.Thread(target=server.serve_forever, name="postrider", daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
