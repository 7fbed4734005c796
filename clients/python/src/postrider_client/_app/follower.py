"""Lets all threads and event loops of a process wait for an app's jobs, through one engine."""

import asyncio
import contextlib
import copy
import os
import queue
import threading
import time
from collections.abc import Callable
from functools import partial

from .._base.errors import EngineError, InvalidError
from .._base.greenlets import new_queue, refuse_unfit_patches
from .._steps.channel import Reply, refuse_on_event_loop
from .._values.json import Codec
from .follower_process import Ended, FollowerProcess, Request
from .program import ELSEWHERE, Program

# How many engines one request is sent to, if they keep dying.
TRIES_MAX = 4
# The failures that a new engine may not have, because it reads the settings again.
STALE_SETTINGS = ("configuration", "unreachable")


class Follower:
    """Starts the engine at the first request, and again if it has ended or after a fork."""

    def __init__(
        self, program: Callable[[], Program], destination: Callable[[], object], codec: Codec
    ) -> None:
        self._program, self._destination, self._codec = program, destination, codec
        self._process: FollowerProcess | None = None
        # By process, because a fork may inherit a lock that is held.
        self._locks: dict[int, threading.Lock] = {}

    def __del__(self) -> None:
        self.release()

    def release(self) -> None:
        """Ends the engine and its connection once nobody waits. A later request starts another."""
        if self._process:
            self._process.retire()

    def ask(self, text: str, timeout: float) -> Reply:
        refuse_on_event_loop("use `result_async` or `follow_async`")
        tries = Tries(timeout, self._codec)
        while True:
            process, answers = self._usable_process(), new_queue()
            request = Request(text, tries.deadline, answers.put)
            try:
                process.send(request)
                answer = answers.get(timeout=request.patience())
            except queue.Empty:
                process.give_up(request)
                answer = answers.get()
            finally:
                process.forget(request)

            if reply := tries.reply_in(answer, process):
                return reply

    async def ask_async(self, text: str, timeout: float) -> Reply:
        loop, tries = asyncio.get_running_loop(), Tries(timeout, self._codec)
        while True:
            process, answered = self._usable_process(), loop.create_future()
            request = Request(text, tries.deadline, partial(resolve_from_thread, answered))
            backstop = loop.call_later(request.patience(), process.give_up, request)
            try:
                process.send(request)
                answer = await answered
            finally:
                backstop.cancel()
                process.forget(request)

            if reply := tries.reply_in(answer, process):
                return reply

    def _usable_process(self) -> FollowerProcess:
        # A test runner can change the database after the first request.
        earlier, destination = self._process, self._destination()
        if earlier and earlier.is_usable() and earlier.destination == destination:
            return earlier

        refuse_unfit_patches(is_in_thread=True, subject="the engine that follows jobs")
        new = FollowerProcess(self._program().without_fleet(), destination)
        with self._locks.setdefault(os.getpid(), threading.Lock()):
            # Another thread may have been faster.
            if self._process is None or self._process is earlier:
                self._process = new
            process = self._process

        if process is new:
            new.start()
            if earlier:
                earlier.retire()
        return process


class Tries:
    """Decides whether one request is sent again."""

    def __init__(self, timeout: float, codec: Codec) -> None:
        self._began, self._codec, self._count = time.monotonic(), codec, 0
        self.deadline = self._began + timeout

    def reply_in(self, answer: bytes | Ended, process: FollowerProcess) -> Reply | None:
        """Returns None if the request should go to another engine."""
        self._count += 1
        if isinstance(answer, bytes):
            reply = self._parsed(answer)
            if reply["result"] != "failed":
                return reply

            if ELSEWHERE not in reply["message"]:
                # Only an idle one, or a database that is down would make engines pile up.
                if reply["code"] in STALE_SETTINGS and process.is_idle():
                    process.retire()
                return reply

            process.retire()
            error = EngineError(reply["message"], code=reply["code"], hint=reply["hint"])
            answer = Ended(process.program.explained(error), is_refusal=True)

        # An older engine may have been refused for the identity from before a failover.
        is_final = answer.is_refusal and process.created_at >= self._began
        if is_final or self._count >= TRIES_MAX:
            # A copy, because each caller that raises an error adds to its traceback.
            raise copy.copy(answer.error) from answer.error.__cause__
        return None

    def _parsed(self, line: bytes) -> Reply:
        try:
            reply: Reply = self._codec.loads(line)
        except RecursionError:
            raise InvalidError("the job's output or log is nested too deeply for Python") from None
        return reply


def resolve_from_thread(future: asyncio.Future[bytes | Ended], answer: bytes | Ended) -> None:
    def resolve() -> None:
        if not future.done():
            future.set_result(answer)

    with contextlib.suppress(RuntimeError):  # The loop is closed.
        future.get_loop().call_soon_threadsafe(resolve)
