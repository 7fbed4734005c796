"""A worker whose handler does as the test says. See languages.rs."""

import asyncio
import json
import os
import select
import socket
import sys

from postrider_client import App, Delivery, Snooze

ADDRESS = ("127.0.0.1", int(os.environ["PORT"]))


def obey(line: bytes) -> object:
    reply = json.loads(line)
    if "snooze_ms" in reply:
        raise Snooze(reply["snooze_ms"] / 1000)
    return reply["output"]


def thread(delivery: Delivery[str]) -> object:
    with socket.create_connection(ADDRESS) as test:
        test.sendall(f"{delivery.event.data}\n".encode())
        while not select.select([test], [], [], 0.02)[0]:
            delivery.raise_if_interrupted()
        return obey(test.makefile("rb").readline())


async def coroutine(delivery: Delivery[str]) -> object:
    reader, writer = await asyncio.open_connection(*ADDRESS)
    try:
        writer.write(f"{delivery.event.data}\n".encode())
        return obey(await reader.readline())
    finally:
        writer.close()


settings = json.loads(sys.argv[2])
policy = settings["policy"]
lanes = policy.get("lanes") or {}
app = App()
app.subscription(
    "s",
    app.event("a.b", str),
    max_attempts=policy["max_attempts"],
    timeout=policy["timeout_ms"] / 1000,
    backoff=[settings["backoff_ms"] / 1000],
    **({"batch": settings["batch"]} if settings["batch"] else {}),
    **{"lanes" if key == "by" else key: value for key, value in lanes.items()},
)({"thread": thread, "coroutine": coroutine}[sys.argv[1]])
app.run(grace=settings["grace_ms"] / 1000)
