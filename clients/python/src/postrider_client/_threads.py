"""Threads for handlers. Unlike those of an executor, a stuck one cannot keep the process alive."""

import logging
import threading
from collections.abc import Callable
from queue import SimpleQueue

# What a framework has to release in each thread before it ends.
CLEANUPS: list[Callable[[], object]] = []


class Threads:
    """Reuses threads, so that their connections are too.

    A thread whose work failed ends, because it may hold a broken connection or a session with
    half of that work.
    """

    def __init__(self) -> None:
        self._tasks: SimpleQueue[tuple[Callable[[], bool], Callable[[], object]] | None]
        self._tasks = SimpleQueue()
        self._lock = threading.Lock()
        self._idle = 0

    def submit(self, work: Callable[[], bool], then: Callable[[], object]) -> None:
        """Calls `work`, which returns whether it succeeded, and `then` in the same thread."""
        with self._lock:
            if self._idle:
                self._idle -= 1
            else:
                threading.Thread(target=self._run, name="postrider-handler", daemon=True).start()
        self._tasks.put((work, then))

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
