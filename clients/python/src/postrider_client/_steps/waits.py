"""Runs one sleep or wait of a handler. In each function, `obey` raises after an interruption."""

import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator, Callable, Iterable, Iterator
from typing import Any

from . import requests
from .channel import Channel, Reply, raise_stored_failure, refuse_on_event_loop
from .lease import Lease
from .work import StepWork

# The seconds for which a wait in a thread that the handler has started looks out for a second one.
SECOND_WAIT_WITHIN = 0.1

Obey = Callable[[], None]


@contextlib.contextmanager
def only_wait(lease: Lease, name: str, obey: Obey) -> Iterator[Channel]:
    """Surrounds the requests of a wait, and begins once it is known to be the only one."""
    refuse_on_event_loop()
    channel = lease.channel
    with channel.flow.wait(name):
        if threading.get_ident() != lease.thread:
            channel.flow.has_mistake.wait(SECOND_WAIT_WITHIN)
            channel.flow.check()
            obey()
        yield channel


@contextlib.asynccontextmanager
async def only_wait_async(lease: Lease, name: str, obey: Obey) -> AsyncIterator[Channel]:
    channel = lease.channel
    with channel.flow.wait(name, asyncio.current_task()):
        await channel.flow.after_steps()
        channel.flow.check()
        obey()
        yield channel


def wait(lease: Lease, name: str, lines: Iterable[str], obey: Obey) -> Any:
    """Sends requests for as long as the engine asks for more, and returns the wait's output."""
    with only_wait(lease, name, obey) as channel:
        for request in lines:
            reply = channel.ask(request)
            if reply["result"] != "run":
                break
            obey()
    return output_of(name, reply)


async def wait_async(lease: Lease, name: str, lines: Iterable[str], obey: Obey) -> Any:
    async with only_wait_async(lease, name, obey) as channel:
        for request in lines:
            reply = await channel.ask_async(request)
            if reply["result"] != "run":
                break
            obey()
    return output_of(name, reply)


def wait_until(lease: Lease | None, check: StepWork, request: str, obey: Obey) -> Any:
    """The check runs only after the engine has opened the wait, so that no change is missed."""
    if lease is None:
        value = check.call("wait_until_async")
        return check.read(check.written(value)) if value else None

    with only_wait(lease, check.name, obey) as channel:
        reply = channel.ask(request)
        if reply["result"] != "run":
            return stored_value(check, reply)

        obey()
        with channel.flow.step(check.name):
            value = check.call("wait_until_async")
            if value:
                result = check.written(value)
                channel.ask(requests.save(check.name, result))
                return check.read(result)

        channel.flow.check()
        return stored_value(check, channel.ask(requests.not_yet(check.name)))


async def wait_until_async(lease: Lease | None, check: StepWork, request: str, obey: Obey) -> Any:
    if lease is None:
        value = await check.call_async()
        return check.read(check.written(value)) if value else None

    async with only_wait_async(lease, check.name, obey) as channel:
        reply = await channel.ask_async(request)
        if reply["result"] != "run":
            return stored_value(check, reply)

        obey()
        with channel.flow.step(check.name, asyncio.current_task()):
            value = await check.call_async()
            if value:
                result = check.written(value)
                await channel.ask_async(requests.save(check.name, result))
                return check.read(result)

        # The suspension must not cut a step that began during the check.
        await channel.flow.after_steps()
        channel.flow.check()
        return stored_value(check, await channel.ask_async(requests.not_yet(check.name)))


def stored_value(check: StepWork, reply: Reply) -> Any:
    """A condition that has timed out has null, which need not fit its model."""
    output = output_of(check.name, reply)
    return None if output is None else check.parsed(output)


def output_of(name: str, reply: Reply) -> Any:
    raise_stored_failure(name, reply)
    return reply.get("output")
