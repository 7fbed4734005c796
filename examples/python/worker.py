"""Pulls jobs over HTTP and runs them. Needs Python 3.11. See ../../docs/workers.md."""

import asyncio
import json
import logging
import os
import signal
import sys
import urllib.error
import urllib.request
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from typing import Any, TypedDict

URL = os.environ.get("POSTRIDER_URL", "http://127.0.0.1:8340").rstrip("/")
TOKEN = os.environ.get("POSTRIDER_TOKEN")
LEASE_SECONDS = 30
# A pull is never abandoned, since it may already have leased a job. Short pulls keep stops quick.
POLL_SECONDS = 2

log = logging.getLogger("worker")


class Job(TypedDict):
    id: int
    kind: str
    arguments: Any
    attempt: int
    tenant: str
    key: str | None
    tick_at: str | None
    receipt: str
    timeout_ms: int


class PermanentError(Exception):
    """Discards the job. Any other exception causes a retry."""


class RejectedError(Exception):
    """The server rejected a request, for example because the token was revoked."""


Handler = Callable[[Job], Coroutine[Any, Any, None]]


async def handle(job: Job) -> None:
    """Your code. It must not block the event loop, and is cancelled if the job must stop."""
    if "order_id" not in job["arguments"]:
        raise PermanentError("order_id is missing")
    await asyncio.sleep(0.1)
    log.info("sent the receipt for order %s", job["arguments"]["order_id"])


def post(path: str, body: dict[str, object]) -> Any:
    """Returns the response, or None if the request should be repeated later."""
    request = urllib.request.Request(f"{URL}/v1/{path}", json.dumps(body).encode())
    request.add_header("Content-Type", "application/json")
    if TOKEN:
        request.add_unredirected_header("Authorization", f"Bearer {TOKEN}")
    try:
        with urllib.request.urlopen(request, timeout=10) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        if error.code < 500 and error.code not in (408, 429):
            raise RejectedError(f"{path}: {error.code} {error.read().decode()}") from None
        log.warning("%s failed: %s", path, error)
    except (OSError, HTTPException) as error:
        log.warning("%s failed: %s", path, error)
    return None


async def report(action: str, job: Job, **fields: object) -> bool:
    """Submits a receipt, retrying for half a lease. Returns whether it was accepted."""
    body = {"receipts": [job["receipt"]], **fields}
    clock = asyncio.get_running_loop().time
    deadline = clock() + LEASE_SECONDS / 2
    while clock() < deadline:
        if results := await asyncio.to_thread(post, f"pull/{action}", body):
            return bool(results[0] == "taken")
        await asyncio.sleep(1)
    return False


async def attempt(job: Job, handler: Handler) -> None:
    """Runs the handler and keeps the job's lease alive."""
    work = asyncio.create_task(asyncio.wait_for(handler(job), job["timeout_ms"] / 1000))
    try:
        while True:
            await asyncio.wait([work], timeout=POLL_SECONDS)
            is_held = work.done() or await report("extend", job, lease_ms=LEASE_SECONDS * 1000)
            if work.done():
                return work.result()
            if not is_held:
                raise RuntimeError("the job was cancelled or its lease was lost")
    finally:
        work.cancel()
        await asyncio.wait([work])


async def process(job: Job, handler: Handler) -> None:
    """Runs a job and reports its outcome."""
    try:
        await attempt(job, handler)
    except Exception as error:
        log.exception("job %s failed", job["id"])
        permanent = isinstance(error, PermanentError)
        await report("refuse", job, error=repr(error)[:2000], permanent=permanent)
    else:
        if not await report("acknowledge", job):
            log.warning("job %s was not acknowledged and may run again", job["id"])


async def run(kind: str, handler: Handler, concurrency: int = 4) -> None:
    """Runs jobs until SIGTERM or Ctrl-C, then finishes them. A second signal exits at once."""
    loop, stopping = asyncio.get_running_loop(), asyncio.Event()
    # Every slot needs a thread for its requests, and its handler may want another.
    loop.set_default_executor(ThreadPoolExecutor(2 * concurrency))

    def stop() -> None:
        if stopping.is_set():
            os._exit(130)
        stopping.set()
        log.warning("stopping after the running jobs")

    async def slot() -> None:
        body: dict[str, object] = {"lease_ms": LEASE_SECONDS * 1000, "wait_ms": POLL_SECONDS * 1000}
        try:
            while not stopping.is_set():
                jobs = await asyncio.to_thread(post, f"kinds/{kind}/pull", body)
                if jobs is None:
                    await asyncio.sleep(POLL_SECONDS)
                elif jobs:
                    await process(jobs[0], handler)
        finally:
            stopping.set()

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stop)
    log.info("pulling %s from %s", kind, URL)
    slots = [slot() for _ in range(concurrency)]
    for error in await asyncio.gather(*slots, return_exceptions=True):
        if error:
            raise error


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    try:
        asyncio.run(run("mail.receipt", handle))
    except RejectedError as rejected:
        sys.exit(str(rejected))
