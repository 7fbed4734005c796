"""Lets a worker run where gevent has turned threads into greenlets, and refuses eventlet."""

import asyncio
import functools
import queue
import sys
from typing import Any
from weakref import WeakKeyDictionary, WeakSet

from .errors import EngineError

OWN_LOOPS: WeakSet[asyncio.AbstractEventLoop] = WeakSet()


def new_queue() -> queue.SimpleQueue[Any]:
    """Looks the class up anew, because under `--preload` gevent's patches follow our import."""
    return queue.SimpleQueue()


def is_patched(module: str) -> bool:
    gevent = sys.modules.get("gevent.monkey")
    return bool(gevent and gevent.is_module_patched(module))


def refuse_unfit_patches(*, is_in_thread: bool, subject: str = "a worker") -> None:
    """Refuses the patches under which a worker would block the process, or never start."""
    eventlet = sys.modules.get("eventlet.patcher")
    if eventlet and any(map(eventlet.is_monkey_patched, ("thread", "subprocess"))):
        raise EngineError(
            f"{subject} cannot run in a process that eventlet has patched",
            hint="Run it in a process of its own, without the patches, or use gevent.",
        )

    if is_patched("threading"):
        missing = [each for each in ("queue", "select", "subprocess") if not is_patched(each)]
    else:
        # gevent starts a subprocess only from the main thread.
        missing = ["threading"] if is_in_thread and is_patched("subprocess") else []

    if missing:
        raise EngineError(
            f"{subject} cannot run here, because gevent has left {', '.join(missing)} unpatched",
            hint="Patch all modules, or run it in a process of its own.",
        )


def hide_from_greenlets(loop: asyncio.AbstractEventLoop) -> None:
    """Keeps the other greenlets from seeing a worker's event loop as their own.

    asyncio knows one running loop for each real thread. So Django would refuse the queries of all
    views, and plain handlers could run no steps.
    """
    if is_patched("threading"):
        OWN_LOOPS.add(loop)
        follow_switches()


@functools.cache
def follow_switches() -> None:
    hub_class = sys.modules["gevent.hub"].Hub
    set_aside: WeakKeyDictionary[object, asyncio.AbstractEventLoop] = WeakKeyDictionary()

    def on_switch(event: str, greenlets: tuple[object, object]) -> None:
        origin, target = greenlets
        if (running := asyncio._get_running_loop()) is None:
            asyncio._set_running_loop(set_aside.pop(target, None))
        elif running in OWN_LOOPS and isinstance(target, hub_class):
            # Only a switch to the hub leaves the loop. SQLAlchemy's greenlets run inside its tasks.
            set_aside[origin] = running
            asyncio._set_running_loop(None)

        if earlier:
            earlier(event, greenlets)

    earlier = sys.modules["greenlet"].settrace(on_switch)
