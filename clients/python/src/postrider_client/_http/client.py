"""Requests to the pull API, over reused connections."""

import asyncio
import random
import re
import ssl
import threading
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any
from urllib.parse import urlsplit

from .._base.errors import RejectedError, invalid
from .._values.json import dumps, loads

TIMEOUT = 10
# A connection that was idle for longer is replaced, because the server may have closed it.
IDLE_MAX = 4
# The server's limit on connections. Threads start only when needed.
THREADS_MAX = 512
# The seconds between two warnings about the same failure.
QUIET_FOR = 60


class UnavailableError(Exception):
    """A request failed, but may succeed later."""


def backoff(failures: int) -> float:
    """Returns the seconds to wait after consecutive failures: at most five, with jitter."""
    return min(5, 0.1 * 2.0 ** min(failures, 6)) * random.uniform(0.5, 1)


class Api:
    def __init__(self, url: str, token: str, parse_float: Callable[[str], object]) -> None:
        parts = urlsplit(url)
        if parts.scheme not in ("http", "https") or not parts.hostname or "@" in parts.netloc:
            raise invalid("url", "must be an http or https URL without a user or password")
        if not re.fullmatch(r"[!-~]*", token):
            raise invalid("token", "must be a token from `postrider tokens create`")
        connect: Callable[..., HTTPConnection] = HTTPConnection
        if parts.scheme == "https":
            connect = partial(HTTPSConnection, context=ssl.create_default_context())
        port = parts.port or (443 if parts.scheme == "https" else 80)
        self._connect = partial(connect, parts.hostname, port, timeout=TIMEOUT)
        self._host, self._base = parts.netloc, parts.path.rstrip("/")
        self._headers = {"Content-Type": "application/json"}
        if token:
            self._headers["Authorization"] = f"Bearer {token}"
        self._parse_float = parse_float
        # Not the loop's executor: handlers could fill that one, and leases would then expire.
        self._threads = ThreadPoolExecutor(THREADS_MAX, "postrider-http")
        self._local = threading.local()
        self._connections: list[HTTPConnection] = []
        self._warned_at: dict[tuple[str, str], float] = {}

    def is_news(self, request: str, error: Exception) -> bool:
        """Returns whether to warn of a failure. An outage would repeat it for each try and job."""
        now = time.monotonic()
        self._warned_at = {key: at for key, at in self._warned_at.items() if now - at < QUIET_FOR}

        failure = (request, str(error))
        is_new = failure not in self._warned_at
        self._warned_at.setdefault(failure, now)
        return is_new

    async def post(self, path: str, body: Mapping[str, object]) -> Any:
        return await self.in_thread(partial(self.send, "POST", path, body))

    async def in_thread(self, requests: Callable[[], Any]) -> Any:
        return await asyncio.wrap_future(self._threads.submit(requests))

    def close(self) -> None:
        self._threads.shutdown(cancel_futures=True)
        for connection in self._connections:
            connection.close()

    def _connection(self) -> HTTPConnection:
        """Returns this thread's connection, which reopens by itself once it is closed."""
        connection: HTTPConnection | None = getattr(self._local, "connection", None)
        if connection is None:
            connection = self._local.connection = self._connect()
            self._connections.append(connection)
        elif time.monotonic() - self._local.used_at > IDLE_MAX:
            connection.close()
        self._local.used_at = time.monotonic()
        return connection

    def send(self, method: str, path: str, body: Mapping[str, object] | None = None) -> Any:
        """Makes a request in the calling thread."""
        connection = self._connection()
        try:
            text = None if body is None else dumps(body)
            connection.request(
                method, f"{self._base}/v1/{path}", text and text.encode(), self._headers
            )
            response = connection.getresponse()
            content, media_type = response.read(), response.headers.get_content_type()
            is_json = media_type.endswith("json")
            result = loads(content, parse_float=self._parse_float) if is_json else None
        except (OSError, HTTPException, ValueError) as error:
            connection.close()
            raise UnavailableError(f"{self._host}: {error}") from error
        status = response.status
        if status == 204 or (status in (200, 201) and is_json):
            return result
        # A proxy may respond with anything while the server restarts.
        if media_type != "application/problem+json" or not isinstance(result, dict):
            raise UnavailableError(f"{self._host}: unexpected response with status {status}")
        detail, field, hint = result.get("detail"), result.get("field"), result.get("hint")
        if status >= 500 or status in (408, 429):
            raise UnavailableError(f"{self._host}: {detail}")
        if (path, status, field) == ("workers", 404, None) and not hint:
            hint = "Check the URL, and upgrade `postrider serve` before its workers."
        raise RejectedError(f"{path}: {detail}", code=str(status), field=field, hint=hint)
