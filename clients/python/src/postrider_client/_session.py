"""One run of an app: starts the engine as a child process, and runs the jobs that it sends.

Two threads serve the pipes, so a blocked event loop holds up only the handlers that run on it.
`docs/reference/worker-protocol.md` describes the lines.
"""

import asyncio
import contextlib
import contextvars
import io
import json
import re
import threading
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from queue import SimpleQueue
from typing import IO, Any, TypeVar, cast

from ._call import STOPS, Call, Handler, Hooks, log
from ._channel import ENDED, Reply, Waiter, wake
from ._drivers import quote
from ._errors import EngineError
from ._fleet import Database, to_database
from ._json import Encode, loads
from ._lease import Lease
from ._messages import Batch, Delivery, Job, to_delivery, to_job
from ._outcomes import Snooze, Suspended
from ._program import Program, failure
from ._report import cut, describe
from ._threads import Threads

M = TypeVar("M", Job, Delivery)

READ_BYTES = 256 * 1024
# For all errors of a batch. A line may have 16 MiB, and JSON writes a byte as up to six.
ERRORS_BYTES_MAX = 2_500_000
# The seconds that handlers get to end after the engine was killed.
CLEANUP = 5
REASONS = {
    "timeout": "it timed out",
    "cancelled": "it was cancelled",
    "shutdown": "the worker is stopping",
    "lease_lost": "its lease was lost",
}
JOB_ID = re.compile(rb'\{"type":"\w+","id":(\d+|"[^"]+")')
REPLY_IDS = re.compile(rb'\{"type":"reply","id":(\d+|"[^"]+"),"call":(\d+)')


@dataclass(frozen=True)
class Work:
    """What a session runs."""

    program: Program
    flags: list[str]
    start: str
    handlers: Mapping[str, Handler]
    hooks: Hooks
    parse_float: Callable[[str], object]
    encode: Encode | None
    on_end: Callable[[Call], None] | None = None
    """Learns of each call that has ended, in its thread."""


class Session:
    def __init__(self, work: Work) -> None:
        self._work, self._schema = work, quote(work.program.schema)
        self._outbox: SimpleQueue[str | None] = SimpleQueue()
        self._outbox.put(work.program.first_line(work.start))
        self._main = Database(url=work.program.variables().get("DATABASE_URL", ""))
        self._threads = Threads()
        self._tasks: set[asyncio.Task[None]] = set()
        self._replies: list[tuple[Waiter, Reply]] = []
        self._error: BaseException | None = None
        self._is_over = False
        self._ended, self._idle = asyncio.Event(), asyncio.Event()
        self.ready = asyncio.Event()
        self.was_stopped = False
        self.running: dict[int | str, Call] = {}

    def stop(self) -> None:
        """Begins a graceful stop. Any thread or signal handler may call this."""
        self.was_stopped = True
        self._outbox.put('{"type":"stop"}')

    async def serve(self) -> None:
        self._loop, self._context = asyncio.get_running_loop(), contextvars.copy_context()
        self._process = process = self._work.program.start("pipe", *self._work.flags)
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
                has_interrupted = self._hang_up()
            if has_interrupted and self.running:
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(self._idle.wait(), CLEANUP)
        if self._error:
            raise self._error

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
                stream.write("".join(f"{line}\n" for line in lines if line).encode())
                stream.flush()
                if None in lines:
                    return

    def _read(self, stream: IO[bytes]) -> None:
        try:
            with stream:
                self._read_lines(cast(io.BufferedReader, stream))
            if not self._error and self._process.wait():
                self._error = failure(self._process.returncode)
        except BaseException as error:
            self._error = error
        self._on_loop(self._ended.set)
        self._process.wait()

    def _read_lines(self, stream: io.BufferedReader) -> None:
        while not self._error and (chunk := stream.read1(READ_BYTES)):
            if not chunk.endswith(b"\n"):
                chunk += stream.readline()
            # What follows the last line break was cut off by the engine's death.
            lines = chunk.split(b"\n")[:-1]
            try:
                messages = loads(b"[%b]" % b",".join(lines), parse_float=self._work.parse_float)
            except RecursionError:
                messages = [self._parse(line) for line in lines]
            coroutines = [call for message in messages if (call := self._take(message))]
            if coroutines:
                self._on_loop(self._start, coroutines)
            if self._replies:
                wake(self._replies)
                self._replies.clear()

    def _parse(self, line: bytes) -> Any:
        try:
            return loads(line, parse_float=self._work.parse_float)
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
                handler = self._work.handlers[name]
                call = Call(handler, self._given(fields), self._work.hooks, self._loop)
                self.running[fields["id"]] = call
                if handler.is_async:
                    return call
                work = partial(self._context.copy().run, call.run)
                self._threads.submit(work, partial(self._answer, call))
            case "reply" if running := self.running.get(fields["id"]):
                channel = running.message._held().opened
                if channel and (waiter := channel.take(fields)):
                    self._replies.append((waiter, fields))
            case "interrupt" if running := self.running.get(fields["id"]):
                running.interrupt(REASONS.get(fields["reason"], fields["reason"]))
            case "ready":
                log.info("handling %s", ", ".join(self._work.handlers) or "no jobs")
                self._on_loop(self.ready.set)
            case "error":
                self._error = EngineError(fields["message"], hint=fields["hint"])
        return None

    def _given(self, fields: dict[str, Any]) -> Job | Delivery | Batch:
        if fields["type"] == "job":
            return self._leased(to_job(fields), fields)
        if fields["type"] == "delivery":
            return self._leased(to_delivery(fields), fields)
        return Batch(self._leased(to_delivery(each), each) for each in fields["deliveries"])

    def _leased(self, message: M, fields: dict[str, Any]) -> M:
        work, database = self._work, fields.get("database")
        message.database = to_database(database, self._main) if database else self._main
        message._lease = Lease(
            self._schema,
            work.encode,
            work.parse_float,
            fields["id"],
            fields.get("job_id", fields["id"]),
            database and database["name"],
            fields["token"],
            self._outbox.put,
        )
        return message

    def _start(self, calls: list[Call]) -> None:
        for call in calls:
            # The loop keeps only a weak reference to a task.
            self._tasks.add(self._loop.create_task(self._run(call)))

    async def _run(self, call: Call) -> None:
        await call.run_async()
        self._answer(call)
        self._tasks.discard(cast("asyncio.Task[None]", asyncio.current_task()))

    def _answer(self, call: Call) -> None:
        lease = call.message._held()
        if lease.opened and lease.opened.defers(partial(self._answer, call)):
            return
        lease.close(ENDED)
        if lease.opened and lease.opened.is_suspended:
            # Whatever the handler made of it. The engine chooses the delay.
            call.output, call.error = None, Suspended()
            line = f'{{"type":"snoozed","id":{lease.id_json},"delay_ms":0}}'
        elif call.error is None and call.output is None and not lease.is_used and not call.batch:
            line = f'{{"type":"done","id":{lease.id_json}}}'
        else:
            fields = {"id": lease.id, "in_transaction": lease.is_used}
            line = self._outcome(call, fields)
        if self._work.on_end:
            self._work.on_end(call)
        # Before the answer, after which the engine may send the job again.
        del self.running[lease.id]
        self._outbox.put(line)
        if self._is_over and not self.running:
            self._on_loop(self._idle.set)

    def _outcome(self, call: Call, fields: dict[str, Any]) -> str:
        if call.batch and (failures := call.batch.failures):
            fields["except"] = [
                {"id": each._held().id, **unfinished(call, error, each)} for each, error in failures
            ]
            for entry in fields["except"]:
                if "error" in entry:
                    entry["error"] = cut(entry["error"], ERRORS_BYTES_MAX // len(failures))
        if call.error is not None:
            return json.dumps({**fields, **unfinished(call, call.error)})
        head = json.dumps({**fields, "type": "done"})
        if call.batch:
            return head
        return f'{head[:-1]},"output":{call.output_json(self._work.encode)}}}'


def unfinished(call: Call, error: BaseException, of: Delivery | None = None) -> dict[str, Any]:
    """Returns the answer for an error of the call, or of one of its deliveries."""
    if isinstance(error, Snooze):
        return {"type": "snoozed", "delay_ms": round(error.delay * 1000)}
    if isinstance(error, STOPS) and call.message.interrupted.is_set():
        return {"type": "failed", "error": describe(error)}
    return {"type": "failed", **call.failure(error, of)}
