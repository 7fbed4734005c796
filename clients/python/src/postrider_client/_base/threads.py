"""Threads for handlers. Unlike those of an executor, a stuck one cannot keep the process alive."""

import logging
import threading
from collections.abc import Callable
from queue import SimpleQueue

from .greenlets import new_queue

# What a framework has to release in each thread before it ends.
CLEANUPS: list[Callable[[], object]] = []


def start_thread(target: Callable[[], object], name: str = "postrider") -> bool:
    """Starts a daemon thread. Returns false if the process's exit refuses it."""
    try:
        threading.Thread(target=target, name=name, daemon=True).start()
    except PythonFinalizationError:
        return False
    return True


class LazyEvent(threading.Event):
    """Makes its lock on first use. That took a tenth of a job's time, and few jobs need it."""

    _event: threading.Event | None = None

    def __init__(self) -> None:
        pass

    def __repr__(self) -> str:
        return repr(self._made())

    def is_set(self) -> bool:
        return self._event is not None and self._event.is_set()

    def set(self) -> None:
        self._made().set()

    def clear(self) -> None:
        self._made().clear()

    def wait(self, timeout: float | None = None) -> bool:
        return self._made().wait(timeout)

    def _made(self) -> threading.Event:
        # Atomic, so that all threads get the same one.
        return self._event or vars(self).setdefault("_event", threading.Event())


class Threads:
    """Reuses threads, so that their connections are too.

    A thread whose work failed ends, because it may hold a broken connection or a session with
    half of that work.
    """

    def __init__(self) -> None:
        self._tasks: SimpleQueue[tuple[Callable[[], bool], Callable[[], object]] | None]
        self._tasks = new_queue()
        self._lock = threading.Lock()
        self._idle = 0

    def submit(self, work: Callable[[], bool], then: Callable[[], object]) -> bool:
        """Calls `work`, which returns whether it succeeded, and `then` in the same thread.

        Returns false, and calls neither, if the process's exit refuses a thread.
        """
        with self._lock:
            if self._idle:
                self._idle -= 1
            elif not start_thread(self._run, "postrider-handler"):
                return False

        self._tasks.put((work, then))
        return True

    def close(self) -> None:
        """Ends each thread once it is idle."""
        self._tasks.put(None)

    def _run(self) -> None:
        while task := self._tasks.get():
            is_reused = task[0]()
            if not is_reused:
                clean_up()

            # Before `then`, because that may bring the next job.
            with self._lock:
                self._idle += is_reused
            task[1]()
            if not is_reused:
                return
            del task

        self._tasks.put(None)
        clean_up()


def clean_up() -> None:
    for cleanup in CLEANUPS:
        try:
            cleanup()
        except Exception:  # The job must still be answered.
            logging.getLogger("postrider_client").exception("cannot clean up a handler's thread")
