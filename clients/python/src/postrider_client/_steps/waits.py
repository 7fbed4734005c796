"""Runs one sleep or wait of a handler. In each function, `obey` raises after an interruption."""

from collections.abc import Callable, Iterable
from typing import Any

from . import requests
from .channel import Reply
from .lease import Lease
from .open_call import OpenCall
from .work import StepWork

Obey = Callable[[], None]


def wait(lease: Lease, name: str, lines: Iterable[str], obey: Obey) -> Any:
    """Sends requests for as long as the engine asks for more, and returns the wait's output."""
    with OpenCall(lease.channel, name) as call:
        for request in lines:
            reply = call.ask(call.placed(request))
            if reply["result"] != "run":
                break
            obey()
    return reply.get("output")


async def wait_async(lease: Lease, name: str, lines: Iterable[str], obey: Obey) -> Any:
    with OpenCall(lease.channel, name, is_async=True) as call:
        for request in lines:
            reply = await call.ask_async(call.placed(request))
            if reply["result"] != "run":
                break
            obey()
    return reply.get("output")


def wait_until(lease: Lease | None, check: StepWork, request: str, obey: Obey) -> Any:
    """The check runs only after the engine has opened the wait, so that no change is missed."""
    if lease is None:
        value = check.call("wait_until_async")
        return check.read(check.written(value)) if value else None

    with OpenCall(lease.channel, check.name) as call:
        reply = call.ask(call.placed(request))
        if reply["result"] != "run":
            return stored_value(check, reply)

        obey()
        if not (value := check.call("wait_until_async")):
            return stored_value(check, call.ask(requests.not_yet(check.name)))

        result = check.written(value)
        call.ask(requests.save(check.name, result))
        return check.read(result)


async def wait_until_async(lease: Lease | None, check: StepWork, request: str, obey: Obey) -> Any:
    if lease is None:
        value = await check.call_async()
        return check.read(check.written(value)) if value else None

    with OpenCall(lease.channel, check.name, is_async=True) as call:
        reply = await call.ask_async(call.placed(request))
        if reply["result"] != "run":
            return stored_value(check, reply)

        obey()
        if not (value := await check.call_async()):
            return stored_value(check, await call.ask_async(requests.not_yet(check.name)))

        result = check.written(value)
        await call.ask_async(requests.save(check.name, result))
        return check.read(result)


def stored_value(check: StepWork, reply: Reply) -> Any:
    """A condition that has timed out has null, which need not fit its model."""
    output = reply.get("output")
    return None if output is None else check.parsed(output)
