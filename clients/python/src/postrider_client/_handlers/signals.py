"""Runs a worker as the process's main task, and ends the process when its work must not go on."""

import asyncio
import atexit
import contextlib
import logging
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Collection, Coroutine, Iterator
from concurrent.futures import thread as executors
from types import FrameType
from typing import Any, NoReturn

from .._base.greenlets import hide_from_greenlets
from .._base.platform import STOP_SIGNALS, die_of, new_runner
from .._base.subprocesses import kill_descendants
from .call import Call, log
from .monitoring import flush

# One stop can arrive twice: from a terminal or systemd, and again from a wrapper such as uv.
REPEAT_WITHIN = 1
# The seconds that a process gets to exit by itself, while work goes on that it has given back.
EXIT_WITHIN = 1


def stop_signals() -> list[signal.Signals]:
    """Returns the signals that stop a worker, or none if this thread cannot handle them."""
    is_main = threading.current_thread() is threading.main_thread()
    return STOP_SIGNALS if is_main else []


@contextlib.contextmanager
def stopping_on_signal(
    stop: Callable[[], None], force: Callable[[int], None] = die_of
) -> Iterator[None]:
    """Calls `stop` on SIGTERM or Ctrl-C, and `force` on another that is no mere repeat."""
    own_pid, is_over = os.getpid(), False
    first_at: float | None = None

    def is_repeat() -> bool:
        return first_at is not None and time.monotonic() - first_at < REPEAT_WITHIN

    def restore() -> None:
        for number, handler in previous.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def on_signal(received: int, _: object) -> None:
        nonlocal first_at
        if os.getpid() != own_pid:
            # A process that a handler has forked has no worker to stop.
            die_of(received)
        elif is_repeat():
            return
        elif is_over:
            restore()
            signal.raise_signal(received)
        elif first_at is None:
            first_at = time.monotonic()
            stop()
        else:
            force(received)

    def in_child() -> None:
        # A handler in Python would miss a signal that comes just before a blocking call.
        for number in previous:
            if signal.getsignal(number) is on_signal:
                signal.signal(number, signal.SIG_DFL)

    previous = {number: signal.signal(number, on_signal) for number in stop_signals()}
    if previous and hasattr(os, "register_at_fork"):
        os.register_at_fork(after_in_child=in_child)

    try:
        yield
    finally:
        is_over = True
        # After a quick stop the repeat may still come, so the next signal restores the handlers.
        if not is_repeat():
            restore()


@contextlib.contextmanager
def noticing_signals() -> Iterator[list[int]]:
    """Lists the stop signals that the process's own handlers get, such as a web server's."""
    received: list[int] = []
    handlers: dict[int, Any] = {number: signal.getsignal(number) for number in stop_signals()}

    def on_signal(number: int, frame: FrameType | None) -> None:
        received.append(number)
        handlers[number](number, frame)

    for number, handler in handlers.items():
        if callable(handler) and handler is not signal.default_int_handler:
            signal.signal(number, on_signal)

    try:
        yield received
    finally:
        for number, handler in handlers.items():
            if signal.getsignal(number) is on_signal:
                signal.signal(number, handler)


def when_main_thread_ends(function: Callable[[], None]) -> None:
    """Calls a function before executors shut down and the interpreter waits for other threads."""
    if register := getattr(threading, "_register_atexit", None):
        with contextlib.suppress(RuntimeError):  # The main thread has ended already.
            register(function)


@contextlib.contextmanager
def stopping_at_exit(stop: Callable[[], None]) -> Iterator[None]:
    """Drains a worker in a daemon thread before its process exits, as one of gunicorn's does."""
    own_pid, has_ended = os.getpid(), threading.Event()

    def drain() -> None:
        if os.getpid() == own_pid and not has_ended.is_set():
            stop()
            has_ended.wait()

    def drain_unless_process_goes_on() -> None:
        ending = {threading.main_thread(), *getattr(executors, "_threads_queues", ())}
        if all(each.daemon or each in ending for each in threading.enumerate()):
            drain()

    # By the time of `atexit`, executors refuse work, which fails `to_thread` and name lookups.
    if threading.current_thread().daemon:
        when_main_thread_ends(drain_unless_process_goes_on)

    atexit.register(drain)
    try:
        yield
    finally:
        has_ended.set()
        atexit.unregister(drain)


@contextlib.contextmanager
def lasting_runner() -> Iterator[asyncio.Runner]:
    """Makes an event loop that can be closed even at the process's exit."""
    runner = new_runner()
    hide_from_greenlets(runner.get_loop())

    try:
        yield runner
    finally:
        # asyncio wants a thread to wait for the executor, which the exit does too.
        with contextlib.suppress(PythonFinalizationError):
            runner.close()


def run_until_signal(
    serve: Callable[[], Coroutine[Any, Any, None]],
    stop: Callable[[], None],
    on_escape: Callable[[BaseException], None] = lambda _: None,
    *,
    drains_at_exit: bool = True,
) -> None:
    """`on_escape` learns of an exit that a callback raises, before all tasks are cancelled."""
    at_exit = stopping_at_exit(stop) if drains_at_exit else contextlib.nullcontext()
    with stopping_on_signal(stop), at_exit, lasting_runner() as runner:
        try:
            runner.run(serve())
        except (SystemExit, KeyboardInterrupt) as error:
            on_escape(error)
            raise


def exit_now(code: int, running: Collection[Call | str], since: float = math.inf) -> NoReturn:
    """`since` is the start of an unfinished job whose call is not among the `running`."""
    log.error("exiting while these still run: %s", ", ".join(map(str, running)))
    flush()
    logging.shutdown()
    with contextlib.suppress(OSError, ValueError):
        sys.stdout.flush()

    # Their jobs will start elsewhere, so the programs that they run must not go on either. This
    # comes last, because the log may go through one of them.
    starts = [each.usage.began for each in running if isinstance(each, Call)]
    kill_descendants(min([since, *starts]))
    os._exit(code)


def exit_soon(
    code: int,
    running: Callable[[], Collection[Call | str]],
    after: Callable[[], object] = lambda: None,
    since: float = math.inf,
) -> None:
    """Ends the process if anything is still `running` shortly after `after` has returned."""

    def watch() -> None:
        after()
        time.sleep(EXIT_WITHIN)
        if left := running():
            exit_now(code, left, since)

    threading.Thread(target=watch, name="postrider", daemon=True).start()


def exit_despite_threads(
    code: int, earlier: list[threading.Thread], since: float, patience: float = 0
) -> None:
    """Keeps other threads than the `earlier` ones from delaying the interpreter's exit."""
    new = [each for each in threading.enumerate() if each not in earlier]
    is_exiting, has_waited = threading.Event(), threading.Event()

    def left() -> list[str]:
        alive = [each.name for each in threading.enumerate() if each in new]
        names = [f"the thread {name}" for name in alive if not name.startswith("postrider")]
        return [] if has_waited.is_set() else names

    def wait() -> None:
        is_exiting.wait()
        time.sleep(patience)

    if left():
        when_main_thread_ends(is_exiting.set)
        atexit.register(has_waited.set)
        exit_soon(code, left, wait, since)
