"""The hooks of OpenTelemetry and Sentry, which run around those of the application.

A handler's exception does not say whether its attempt has failed: a cancellation may be a timeout
or a shutdown, and a handler that returns may have hidden a failed step. Such a hook therefore
yields a listener, which learns the outcome once the worker has decided it.
"""

import contextlib
import contextvars
import functools
import logging
import sys
import threading
import traceback
from collections.abc import Iterator
from types import FrameType, TracebackType
from typing import Any

from .._recording.propagation import has_opentelemetry
from .monitor import Failure, Given, Listener, Monitor

log = logging.getLogger("postrider_client")

# The seconds for which a worker that ends waits until its spans and errors are sent.
FLUSH_WITHIN = 2

# The monitors that the application has set up, for all workers of the process.
MONITORS: list[Monitor] = []


def all_monitors() -> list[Monitor]:
    return [tracing(), *MONITORS] if has_opentelemetry() else MONITORS


@functools.cache
def tracing() -> Monitor:
    from .tracing import MONITOR

    return MONITOR


def monitors_of(given: Given) -> list[Monitor]:
    if not MONITORS and not has_opentelemetry():
        return MONITORS
    return [each for each in all_monitors() if each.is_wanted(given)]


class Monitoring:
    """The monitors of one call. It is made in the handler's thread or task."""

    def __init__(
        self,
        monitors: list[Monitor],
        given: Given,
        hooks: contextlib.ExitStack | contextlib.AsyncExitStack,
    ) -> None:
        self._listeners: list[Listener] = []
        for monitor in monitors:
            with logging_errors():
                self._listeners.append(hooks.enter_context(monitor.hook(given)))

        self._context = contextvars.copy_context()
        self._lock = threading.Lock()
        self.thread = threading.get_ident()
        self.failures: list[Failure] = []

    def end(self) -> None:
        """Tells the listeners once, in the context that their hooks made. Any thread may call."""
        with self._lock:
            listeners, self._listeners = self._listeners, []

        for listener in reversed(listeners):
            with logging_errors():
                self._context.run(listener, self.failures)


@contextlib.contextmanager
def logging_errors() -> Iterator[None]:
    """A fault of an exporter must not change a job's outcome."""
    try:
        yield
    except Exception:
        log.exception("cannot report to OpenTelemetry or Sentry")


def flush() -> None:
    """Sends what the monitors hold, because many processes end without running `atexit`."""

    def send(monitor: Monitor) -> None:
        with logging_errors():
            monitor.flush()

    # In threads, because an exporter may retry for much longer than it is told.
    threads = [
        threading.Thread(target=send, args=[monitor], name="postrider", daemon=True)
        for monitor in all_monitors()
    ]
    with contextlib.suppress(RuntimeError):  # The interpreter is exiting, so `atexit` will flush.
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join(FLUSH_WITHIN / len(threads))


def stack_of_thread(thread: int) -> TracebackType | None:
    innermost = sys._current_frames().get(thread)
    return as_traceback(
        [frame for frame, _ in traceback.walk_stack(innermost)] if innermost else []
    )


def stack_of_coroutine(coroutine: Any) -> TracebackType | None:
    frames: list[FrameType] = []
    while frame := getattr(coroutine, "cr_frame", None):
        frames.insert(0, frame)
        coroutine = coroutine.cr_await
    return as_traceback(frames)


def as_traceback(innermost_first: list[FrameType]) -> TracebackType | None:
    stack = None
    for frame in innermost_first:
        stack = TracebackType(stack, frame, frame.f_lasti, frame.f_lineno or 0)
    return stack
