"""One session of an app: starts the engine as a child process, and runs the jobs that it sends.

Two threads serve the pipes, so a blocked event loop delays only the handlers that run on it.
`docs/reference/worker-protocol.md` describes the lines.
"""

import asyncio
import contextlib
import io
import json
import math
import re
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from queue import SimpleQueue
from typing import IO, Any, cast

from .._base.fleet import Database, to_database
from .._base.greenlets import new_queue
from .._base.outcomes import Interrupted
from .._base.platform import STOPPED_CODE
from .._base.threads import Threads, start_thread
from .._handlers.call import Call, Handler, Hooks, log
from .._handlers.loop import Watch, Watched
from .._handlers.messages import Batch, Delivery, Job, to_delivery, to_job
from .._handlers.monitoring import flush
from .._recording.drivers import quote
from .._steps.channel import Handover, wake
from .._steps.flow import ENDED
from .._steps.job_log import LogLines
from .._steps.lease import Lease
from .._values.json import Codec
from .passwords import Passwords
from .program import Program, failure
from .reading import reading_answer
from .verdict import answer_line

READ_BYTES = 256 * 1024
# The seconds that handlers get to end after the engine was killed.
CLEANUP = 5
# How often a call that goes on after its timeout is checked, in seconds.
CHECK_EVERY = 0.1
REASONS = {
    "timeout": "it timed out",
    "cancelled": "it was cancelled",
    "shutdown": "the worker is stopping",
    "lease_lost": "its lease was lost",
}
JOB_ID = re.compile(rb'\{"type":"\w+","id":(-?\d+|"[^"]+")')
REPLY_IDS = re.compile(rb'\{"type":"reply","id":(\d+|"[^"]+"),"call":(\d+)')


@dataclass(frozen=True)
class Work:
    """What a session runs."""

    program: Program
    flags: list[str]
    start: str
    handlers: Mapping[str, Handler]
    hooks: Hooks
    codec: Codec
    on_end: Callable[[Call], None] | None = None
    """Learns of each call that has ended, in its thread."""
    on_ready: Callable[[], None] | None = None
    on_health: Callable[[list[str]], None] | None = None
    """Learns the engine's troubles, if the start line asks for them."""
    stuck_after: float = 600


class Session:
    def __init__(self, work: Work) -> None:
        self.work, self._schema = work, quote(work.program.schema)
        self._outbox: SimpleQueue[str | None] = new_queue()
        self._outbox.put(work.program.first_line(work.start))
        self._main = Database(url=work.program.variables().get("DATABASE_URL", ""))
        self._passwords = Passwords(work.program.password, self._outbox.put)
        self._log_lines = LogLines(work.codec)
        self._threads = Threads()
        self._tasks: set[asyncio.Task[None]] = set()
        self._unstarted: dict[Call, bool] = {}
        self._replies: list[Handover] = []
        self._is_over = self._is_retiring = False
        self._ended, self._idle = asyncio.Event(), threading.Event()
        self.ready = asyncio.Event()
        self.was_stopped = False
        self.given_back_since = math.inf
        """When the oldest call began that the stop has interrupted."""
        self.error: BaseException | None = None
        self.report_line: dict[str, Any] | None = None
        self.running: dict[int | str, Call] = {}
        self.on_abandon: Callable[[], None] | None = None
        """Learns that handlers outlast the engine. It is called even if one blocks the loop."""

    def stop(self) -> None:
        """Begins a graceful stop. Any thread or signal handler may call this."""
        self.was_stopped = True
        self._outbox.put('{"type":"stop"}')

    def retire(self) -> None:
        """Takes no more jobs, and stops after the running ones. Call it from `Work.on_end`."""
        self._is_retiring = True
        self._outbox.put('{"type":"quiet"}')

    async def serve(self) -> None:
        self._loop, self._context = asyncio.get_running_loop(), self.work.hooks.context()
        self._watch = Watch.of_running_loop()

        program = self.work.program
        if program.origin:
            program = await asyncio.to_thread(program.identified)

        self._process = process = program.start("pipe", *self.work.flags)
        for target, stream in [(self._write, process.stdin), (self._read, process.stdout)]:
            threading.Thread(target=target, args=[stream], name="postrider", daemon=True).start()
        try:
            await self._ended.wait()
        finally:
            if not self._ended.is_set():
                self.stop()
            try:
                await self._ended.wait()
            finally:
                # Also after a second cancellation, which allows no more waiting.
                self._hang_up()
        if self.error:
            raise self.error

    def _hang_up(self) -> bool:
        """Closes the engine's input. Returns whether that interrupts a handler."""
        self._is_over = True
        self._outbox.put(None)
        self._threads.close()
        calls = [c for c in self.running.copy().values() if not c.message.interrupted.is_set()]
        for call in calls:
            call.interrupt("the engine has ended")
        for call in self.running.copy().values():
            call.message._held().close("the engine has ended")
        return bool(calls)

    def _on_loop(self, function: Callable[..., object], *arguments: object) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            self._loop.call_soon_threadsafe(function, *arguments, context=self._context)

    def _write(self, stream: IO[bytes]) -> None:
        # If the engine has exited, the reader finds out why.
        with contextlib.suppress(OSError), stream:
            while True:
                lines = [self._outbox.get()]
                lines += [self._outbox.get() for _ in range(self._outbox.qsize())]
                self._log_lines.note_sent()
                stream.write("".join(f"{line}\n" for line in lines if line).encode())
                stream.flush()
                if None in lines:
                    return

    def _read(self, stream: IO[bytes]) -> None:
        try:
            with stream:
                self._read_lines(cast(io.BufferedReader, stream))
            # A stop that goes to all processes can reach the engine before it handles signals.
            if not self.error and self._process.wait() not in (0, STOPPED_CODE):
                self.error = failure(self._process.returncode)
        except BaseException as error:
            self.error = error

        for call in self.running.copy().values():
            call.report_abandoned()

        if self._hang_up() and self.running:
            self._idle.wait(CLEANUP)
        if self.running and self.on_abandon:
            self.on_abandon()

        flush()
        self._on_loop(self._ended.set)
        self._process.wait()

    def _read_lines(self, stream: io.BufferedReader) -> None:
        while not self.error and (chunk := stream.read1(READ_BYTES)):
            if not chunk.endswith(b"\n"):
                chunk += stream.readline()
            # What follows the last line break was cut off by the engine's death.
            lines = chunk.split(b"\n")[:-1]
            try:
                messages = self.work.codec.loads(b"[%b]" % b",".join(lines))
            except RecursionError:
                messages = [self._parse(line) for line in lines]
            coroutines = [call for message in messages if (call := self._take(message))]
            if coroutines:
                self._on_loop(self._start, coroutines)
            self._wake()

    def _wake(self) -> None:
        if self._replies:
            wake(self._replies)
            self._replies.clear()

    def _parse(self, line: bytes) -> Any:
        try:
            return self.work.codec.loads(line)
        except RecursionError:
            error = "the payload is nested too deeply for Python"
            if ids := REPLY_IDS.match(line):
                failed = {"result": "failed", "error": error, "permanent": False}
                return {"type": "reply", "id": json.loads(ids[1]), "call": int(ids[2]), **failed}
            if job := JOB_ID.match(line):
                failed = {"type": "failed", "id": json.loads(job[1]), "error": error}
                self._outbox.put(json.dumps(failed))
            return {"type": None}

    def _take(self, fields: dict[str, Any]) -> Call | None:
        """Acts on a line from the engine. Returns a call that belongs on the event loop."""
        match fields["type"]:
            case "job" | "delivery" | "batch" if not self._is_over:
                name = fields["kind" if fields["type"] == "job" else "subscription"]
                handler = self.work.handlers[name]
                if fields.get("read_only"):
                    self._read_payload(fields, handler)
                    return None

                call = Call(handler, self._given(fields, handler), self.work.hooks, self._watch)
                self.running[fields["id"]] = call
                if handler.is_async:
                    self._unstarted[call] = True
                    return call
                work = partial(self._context.copy().run, call.run)
                if not self._threads.submit(work, partial(self._answer, call)):
                    self._give_back(call, "the process exited before it began")
            case "reply" if running := self.running.get(fields["id"]):
                channel = running.message._held().opened
                if channel and (handover := channel.take(fields)):
                    self._replies.append(handover)
            case "probe" if running := self.running.get(fields["id"]):
                self._wake()
                if channel := running.message._held().opened:
                    channel.answer_probe(lingers=fields["linger"])
            case "warning":
                log.warning("%s", fields["message"])
            case "interrupt" if running := self.running.get(fields["id"]):
                self._interrupt(running, fields["reason"])
            case "ready":
                log.info("handling %s", ", ".join(self.work.handlers) or "no jobs")
                self._on_loop(self.ready.set)
                if self.work.on_ready:
                    self.work.on_ready()
            case "health" if self.work.on_health:
                self.work.on_health(["stopping"] if self.was_stopped else fields["troubles"])
            case "password":
                self._passwords.take(fields)
            case "report" | "rehearsal":
                self.report_line = fields
            case "error":
                self.error = self.work.program.explained(self._passwords.engine_error(fields))
        return None

    def _read_payload(self, fields: dict[str, Any], handler: Handler) -> None:
        """Parses a payload where its handler would run, because a model's validator may block."""

        def answer() -> bool:
            self._outbox.put(reading_answer(fields, handler))
            return True

        if handler.is_async:
            self._on_loop(answer)
        elif not self._threads.submit(partial(self._context.copy().run, answer), lambda: None):
            answer()

    def _give_back(self, call: Call, reason: str) -> None:
        """Answers for a call that has not begun, so that it uses no attempt."""
        call.interrupt(reason)
        call.error, call.is_crowded_out, call.has_ended = Interrupted(), True, True
        self._answer(call)

    def _interrupt(self, call: Call, reason: str) -> None:
        if reason == "shutdown":
            self.given_back_since = min(self.given_back_since, call.usage.began)
        timeout = time.monotonic() - call.usage.began

        if self._unstarted.pop(call, False):
            # The event loop is blocked, and its answer could come too late.
            self._give_back(call, "the event loop was blocked before it began")
        elif reason == "timeout" and call.time_left(timeout):
            if not start_thread(partial(self._extend, call, timeout)):
                # The worker is stopping, so this does not wait.
                self._extend(call, timeout)
        else:
            call.interrupt(REASONS.get(reason, reason), is_timeout=reason == "timeout")

    def _extend(self, call: Call, timeout: float) -> None:
        """Gives a call the time that others took by blocking the loop, while the engine waits."""
        until = time.monotonic() + self.work.stuck_after / 2
        while (left := call.time_left(timeout)) and not call.has_ended:
            if self.was_stopped or time.monotonic() >= until:
                call.is_crowded_out = True
                call.interrupt("other jobs block the event loop")
                return
            time.sleep(min(left, CHECK_EVERY))

        if not call.has_ended:
            call.interrupt(REASONS["timeout"], is_timeout=True)

    def _given(self, fields: dict[str, Any], handler: Handler) -> Job | Delivery | Batch:
        if fields["type"] == "job":
            return self._leased(to_job(fields), fields)
        if fields["type"] == "delivery":
            return self._leased(to_delivery(fields), fields)

        deliveries = (self._leased(to_delivery(each), each) for each in fields["deliveries"])
        return Batch(deliveries, pipelined=handler.is_pipelined)

    def _leased[M: (Job, Delivery)](self, message: M, fields: dict[str, Any]) -> M:
        work, database = self.work, fields.get("database")
        message.database = to_database(database, self._main) if database else self._main
        message._lease = Lease(
            self._schema,
            work.codec,
            fields["id"],
            fields.get("job_id", fields["id"]),
            database and database["name"],
            fields["token"],
            self._outbox.put,
            self._log_lines,
            fields.get("can_renew", False),
        )
        if "first_version" in fields:
            message.first_version = fields["first_version"]
            message._lease.has_steps = fields["has_steps"]
        return message

    def _start(self, calls: list[Call]) -> None:
        for call in calls:
            # The loop keeps only a weak reference to a task.
            self._tasks.add(self._loop.create_task(Watched(self._run(call), call.usage)))

    async def _run(self, call: Call) -> None:
        # The reader may have given the job back.
        if self._unstarted.pop(call, False):
            await call.run_async()
            if isinstance(call.error, asyncio.CancelledError):
                await self._after_cancellation(call)
            self._answer(call)
        self._tasks.discard(cast("asyncio.Task[None]", asyncio.current_task()))

    async def _after_cancellation(self, call: Call) -> None:
        """A loop that closes cancels all its tasks, the worker's too. That is no job's fault."""
        if not call.message.interrupted.is_set():
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.sleep(0)
            call.is_crowded_out = self.was_stopped

    def _answer(self, call: Call) -> None:
        lease = call.message._held()
        if channel := lease.opened:
            again = partial(self._answer, call)
            if channel.flow.defers(again, channel.tell_end):
                return
            if call.error is None and not channel.is_suspended and channel.reports_unawaited(again):
                return

        lease.close(ENDED)
        line = answer_line(call, self.work.codec)
        call.report()
        if self.work.on_end:
            self.work.on_end(call)

        # Before the answer, after which the engine may send the job again.
        del self.running[lease.id]
        self._outbox.put(line)
        if self._is_retiring and not self.running:
            self.stop()
        if self._is_over and not self.running:
            self._idle.set()
