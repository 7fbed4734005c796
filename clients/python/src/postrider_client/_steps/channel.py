"""The requests of one running job to the engine, and their replies.

The engine knows a request only by its job's id. One that followed the job's answer could count for
the next attempt, so the channel closes before that answer. Closing ends every open request.
"""

import asyncio
import contextlib
import itertools
import threading
from collections.abc import Callable
from functools import partial
from queue import SimpleQueue
from typing import Any, NamedTuple

from .._base.errors import StepError
from .._base.greenlets import new_queue
from .._base.outcomes import Interrupted, Suspended, Unstorable
from . import requests
from .failures import FailedAttempt, log
from .flow import Flow

Reply = dict[str, Any]
Waiter = asyncio.Future[Reply] | Callable[[Reply], None]

# Shared by all jobs, so that a late reply matches no request of a later attempt.
CALLS = itertools.count(1)
STEP_ADVICE = (
    "await the method that ends in `_async`, such as `step_async`, and read children with "
    "`async for`"
)


class Handover(NamedTuple):
    """A reply on its way to the code that awaits it."""

    flow: Flow
    waiter: Waiter
    reply: Reply


class Channel:
    """Any thread may use it. A request is the text of a JSON object, without `id` and `call`."""

    def __init__(self, id_json: str, write: Callable[[str], None], thread: int | None) -> None:
        self._id_json, self._write = id_json, write
        self._lock = threading.Lock()
        self._open: dict[int, Waiter] = {}
        self._closed_because: str | None = None
        self.flow = Flow(thread)
        self.is_suspended = False
        self.failed_attempts: list[FailedAttempt] = []
        self.cut_steps: list[str] = []
        """The steps with attempts of their own that an interruption has stopped."""

    def expects_another_run(self) -> bool:
        """Returns whether a step with attempts of its own has ended this run, but not the job."""
        is_retried = self.is_suspended and not all(each.is_last for each in self.failed_attempts)
        return is_retried or bool(self.cut_steps)

    def ask(self, request: str) -> Reply:
        """Makes a request that belongs to no call."""
        refuse_on_event_loop()
        return self.checked(self.exchange(request))

    async def ask_async(self, request: str) -> Reply:
        return self.checked(await self.exchange_async(request))

    def exchange(self, request: str) -> Reply:
        replies: SimpleQueue[Reply] = new_queue()
        self._send(request, replies.put)
        return replies.get()

    async def exchange_async(self, request: str) -> Reply:
        waiter: asyncio.Future[Reply] = asyncio.get_running_loop().create_future()
        self._send(request, waiter)
        return await waiter

    def checked(self, reply: Reply) -> Reply:
        """Raises what a reply says, unless the handler can go on."""
        match reply["result"]:
            case "suspended":
                raise Suspended
            case "lost":
                raise asyncio.CancelledError(reply["error"])
            case "closed":
                raise Interrupted(reply["error"])
            case "failed":
                error = (Unstorable if reply["permanent"] else StepError)(reply["error"])
                if reply.get("fails_attempt"):
                    self.flow.mistake = self.flow.mistake or error
                raise error
        return reply

    def tell(self, notice: str) -> None:
        """Sends a request that gets no reply."""
        with self._lock:
            if not self._closed_because:
                self._write(f'{notice[:-1]},"id":{self._id_json}}}')

    def tell_end(self) -> None:
        """Says that the handler has ended or must stop, if the engine may hold a call of it."""
        if self.flow.count():
            self.tell(requests.END)

    def answer_probe(self, *, lingers: bool) -> None:
        self.flow.when_idle(lambda: self.tell(requests.IDLE), lingers=lingers)

    def reports_unawaited(self, then: Callable[[], None]) -> bool:
        """Returns whether a step has failed unseen. `then` follows the engine's verdict on it."""
        failure = self.flow.take_unawaited()
        if failure is None:
            return False

        def take_verdict(reply: Reply) -> None:
            if reply["result"] != "finished":
                self.flow.mistake = self.flow.mistake or failure.error
            else:
                log.warning("nothing awaited the step `%s`", failure.step, exc_info=failure.error)
            then()

        try:
            self._send(requests.unawaited(failure.step), take_verdict)
        except Interrupted:
            return False
        return True

    def take(self, reply: Reply) -> Handover | None:
        """Finds the waiter for a reply. A suspension counts even if that was cancelled."""
        with self._lock:
            waiter = self._open.pop(reply["call"], None)
            if waiter is not None and reply["result"] == "suspended":
                self.is_suspended = True
        return None if waiter is None else Handover(self.flow, waiter, reply)

    def close(self, reason: str) -> None:
        with self._lock:
            self._closed_because = reason
            unanswered, self._open = self._open, {}
        if unanswered:
            closed = {"result": "closed", "error": reason}
            wake([Handover(self.flow, each, closed) for each in unanswered.values()])

    def _send(self, request: str, waiter: Waiter) -> None:
        with self._lock:
            if self._closed_because:
                raise Interrupted(self._closed_because)
            call = next(CALLS)
            self._open[call] = waiter
            self._write(f'{request[:-1]},"id":{self._id_json},"call":{call}}}')


def refuse_on_event_loop(advice: str = STEP_ADVICE) -> None:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return
    raise RuntimeError(f"this call would block the event loop: {advice}")


def wake(handovers: list[Handover]) -> None:
    """Hands replies to their waiters, and wakes each event loop only once."""
    by_loop: dict[asyncio.AbstractEventLoop, list[Handover]] = {}
    for handover in handovers:
        if isinstance(handover.waiter, asyncio.Future):
            by_loop.setdefault(handover.waiter.get_loop(), []).append(handover)
        else:
            handover.waiter(handover.reply)

    for loop, on_loop in by_loop.items():
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            loop.call_soon_threadsafe(resolve_all, on_loop)


def resolve_all(handovers: list[Handover]) -> None:
    for handover in handovers:
        handover.flow.pace().add(partial(resolve, *handover))


def resolve(flow: Flow, waiter: Waiter, reply: Reply) -> bool:
    """Returns whether the handler has got a result, and has other calls open."""
    if not isinstance(waiter, asyncio.Future) or waiter.cancelled():
        return False

    waiter.set_result(reply)
    return reply["result"] in ("finished", "step_failed") and flow.count() > 1
