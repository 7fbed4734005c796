"""One process of `postrider pipe --follow`, and the requests that it has not answered.

Two threads serve its pipes, however many callers wait. Both are daemons: the engine exits with us.
"""

import contextlib
import itertools
import json
import math
import os
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from queue import SimpleQueue
from typing import IO

from .._base.errors import EngineError
from .._base.greenlets import new_queue
from .._base.threads import start_thread
from .._handlers.call import log
from .passwords import Passwords
from .program import Program, failure

START = '{"type":"start","protocol":1}'
REPLY_CALL = re.compile(rb'\{"type":"reply","call":(\d+)')
# The seconds after a request's timeout at which an engine that has not replied counts as hung.
# Its last check of a database that hangs can take ten.
BACKSTOP = 15
NO_REPLY = b'{"result":"timed_out","hint":"The engine did not reply. Check the database."}'

CALLS = itertools.count(1)
# The engines of this process, and in a fork also those of its parent.
LIVING: set[FollowerProcess] = set()


@dataclass(frozen=True)
class Ended:
    """Takes the place of a reply if the engine has ended."""

    error: Exception
    is_refusal: bool
    """Whether it could not start, or has said why it ends. Another would do the same."""


@dataclass(frozen=True)
class Request:
    text: str = field(repr=False)
    deadline: float
    deliver: Callable[[bytes | Ended], object]
    """Is called at most once, in any thread. The caller parses the reply, which may be large."""
    call: int = field(default_factory=lambda: next(CALLS))

    def line(self) -> str:
        timeout_ms = max(0, math.ceil((self.deadline - time.monotonic()) * 1000))
        return f'{self.text[:-1]},"call":{self.call},"timeout_ms":{timeout_ms}}}'

    def patience(self) -> float:
        """Returns the seconds until the caller should give up."""
        return max(0, self.deadline - time.monotonic()) + BACKSTOP


class FollowerProcess:
    """Any thread may use it, and no method blocks."""

    def __init__(self, program: Program, destination: object) -> None:
        self.program, self.destination = program, destination
        self.created_at = time.monotonic()
        self._owner = os.getpid()
        self._outbox: SimpleQueue[Request | str | None] = new_queue()
        self._outbox.put(program.first_line(START))
        self._passwords = Passwords(program.password, self._outbox.put)
        self._process: subprocess.Popen[bytes] | None = None
        self._started_at = math.inf

        # Reentrant, because the garbage collector may close a coroutine that waits.
        self._lock = threading.RLock()
        self._open: dict[int, Request] = {}
        self._ended: Ended | None = None
        self._is_retired = False

    def start(self) -> None:
        try:
            if not start_thread(self._run, "postrider-follower"):
                raise EngineError("cannot wait for a job, because this process is exiting")
        except Exception as error:
            self._end(Ended(error, is_refusal=True))

    def is_usable(self) -> bool:
        return self._is_ours() and not self._is_retired and self._ended is None

    def is_idle(self) -> bool:
        return not self._open

    def send(self, request: Request) -> None:
        with self._lock:
            if not (ended := self._ended):
                self._open[request.call] = request
                self._outbox.put(request)
        if ended:
            request.deliver(ended)

    def forget(self, request: Request) -> None:
        """Frees the place of a request in the engine, unless it has been answered."""
        if self._is_ours() and self._take(request.call):
            self._outbox.put(f'{{"type":"forget","call":{request.call}}}')

    def give_up(self, request: Request) -> None:
        """Answers an overdue request, and kills the engine unless that has only just started."""
        if not self._is_ours() or not self._take(request.call):
            return

        if self._process and time.monotonic() - self._started_at >= BACKSTOP:
            log.warning("replacing the engine that follows jobs, because it does not reply")
            self._is_retired = True
            self._process.kill()
        request.deliver(NO_REPLY)

    def retire(self) -> None:
        """Lets the engine exit once it has answered the open requests."""
        if self._is_ours():
            self._is_retired = True
            self._close_if_done()

    def _is_ours(self) -> bool:
        return self._owner == os.getpid()

    def _take(self, call: int) -> Request | None:
        with self._lock:
            request = self._open.pop(call, None)
        self._close_if_done()
        return request

    def _close_if_done(self) -> None:
        if self._is_retired and not self._open:
            self._outbox.put(None)

    def _end(self, ended: Ended) -> None:
        with self._lock:
            self._ended = ended
            unanswered, self._open = self._open, {}

        self._outbox.put(None)
        for request in unanswered.values():
            request.deliver(ended)

    def _run(self) -> None:
        try:
            ended = self._serve()
        except Exception as error:
            ended = Ended(error, is_refusal=True)

        # Under gevent this is a greenlet, which goes on in a fork. It must not end there, because
        # `threading` has forgotten it, and would print a `KeyError`.
        if not self._is_ours():
            threading.Event().wait()

        self._end(ended)
        if self._process:
            self._process.kill()
            self._process.wait()
        LIVING.discard(self)

    def _serve(self) -> Ended:
        self._process = process = self.program.identified().start("pipe", "--follow")
        self._started_at = time.monotonic()
        LIVING.add(self)

        assert process.stdin and process.stdout
        stdin = process.stdin
        with process.stdout:
            if not start_thread(lambda: self._write(stdin), "postrider-follower"):
                raise EngineError("cannot wait for a job, because this process is exiting")
            self._read(process.stdout)

        # A fork cannot wait for its parent's child.
        return Ended(failure(process.wait() if self._is_ours() else 0), is_refusal=False)

    def _write(self, stream: IO[bytes]) -> None:
        # If the engine has exited, the reader finds out why.
        with contextlib.suppress(OSError), stream:
            while (item := self._outbox.get()) is not None:
                if isinstance(item, str):
                    stream.write(f"{item}\n".encode())
                elif item.call in self._open:
                    # Written only now, so that the engine's start counts for the timeout.
                    stream.write(f"{item.line()}\n".encode())
                if self._outbox.empty():
                    stream.flush()

    def _read(self, stream: IO[bytes]) -> None:
        # A line without its break was cut off by the engine's death.
        while (line := stream.readline()).endswith(b"\n") and self._is_ours():
            if reply := REPLY_CALL.match(line):
                if request := self._take(int(reply[1])):
                    request.deliver(line)
                continue

            fields = json.loads(line)
            match fields["type"]:
                case "password":
                    self._passwords.take(fields)
                case "warning":
                    log.warning("%s", fields["message"])
                case "error":
                    raise self.program.explained(self._passwords.engine_error(fields))

    def leave_to_parent(self) -> None:
        """Keeps a fork from taking replies, repeating requests, and holding the input open.

        Closing a stream would flush it, and need a lock that a thread of the parent may have had.
        """
        assert self._process
        with open(os.devnull, "r+b", buffering=0) as nothing:  # noqa: PTH123
            for stream in (self._process.stdin, self._process.stdout):
                if stream and not stream.closed:
                    os.dup2(nothing.fileno(), stream.fileno(), inheritable=False)


def leave_all_to_parent() -> None:
    while LIVING:
        INHERITED.append(LIVING.pop())
        INHERITED[-1].leave_to_parent()


# Kept, because finalizing their streams could wait for those locks too.
INHERITED: list[FollowerProcess] = []

if sys.platform != "win32":
    os.register_at_fork(after_in_child=leave_all_to_parent)
