"""Runs a worker as the process's main task."""

import asyncio
import os
import signal
import threading
from collections.abc import Callable, Coroutine
from typing import Any


def run_until_signal(
    serve: Callable[[], Coroutine[Any, Any, None]], stop: Callable[[], None]
) -> None:
    """Calls `stop` on SIGTERM or Ctrl-C. A second signal ends the process."""
    is_main = threading.current_thread() is threading.main_thread()
    numbers = [signal.SIGINT, signal.SIGTERM] if is_main else []
    own_pid = os.getpid()

    def on_signal(received: int, _: object) -> None:
        for number in numbers:
            signal.signal(number, signal.SIG_DFL)
        if os.getpid() == own_pid:
            stop()
        else:
            # A process that a handler has forked has no worker to stop.
            signal.raise_signal(received)

    def in_child() -> None:
        # A handler in Python would miss a signal that comes just before a blocking call.
        for number in numbers:
            if signal.getsignal(number) is on_signal:
                signal.signal(number, signal.SIG_DFL)

    if hasattr(os, "register_at_fork"):
        os.register_at_fork(after_in_child=in_child)
    previous = {number: signal.signal(number, on_signal) for number in numbers}
    try:
        asyncio.run(serve())
    finally:
        for number, handler in previous.items():
            signal.signal(number, handler)
