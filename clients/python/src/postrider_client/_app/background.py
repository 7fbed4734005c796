"""Keeps a worker running in a thread of a synchronous server, for `App.start`."""

import contextlib
import os
import random
import threading
import time
from collections.abc import Callable

from .._base.errors import PostriderError
from .._base.threads import start_thread
from .._handlers.call import log
from .._handlers.signals import stopping_at_exit
from . import servers
from .session import Session, Work

# The seconds before a worker starts again. They double until one has lived for the longest.
BACKOFF_MIN = 0.25
BACKOFF_MAX = 10
CHECK_RELOADER_EVERY = 1

# The workers that were started and not stopped, also those that wait for a fork or a restart.
STARTED: list[Background] = []


class Background:
    def __init__(
        self,
        app: object,
        app_name: str | None,
        work: Work,
        new_session: Callable[[], Session],
        run: Callable[[Session], None],
    ) -> None:
        self._app, self._app_name, self._work = app, app_name, work
        self._new_session, self._run = new_session, run
        self._session: Session | None = None
        self._is_stopped = False
        self._woken: threading.Event | None = None
        self._pid: int | None = None
        """The process that has the worker's thread. A fork has only a copy of this object."""

    @staticmethod
    def of(app: object) -> list[Background]:
        return [each for each in STARTED.copy() if each._app is app and each._is_here()]

    @staticmethod
    def stop_all_of(app: object) -> None:
        for each in Background.of(app):
            each.stop()

    def start(self) -> None:
        # First, so that of two threads that start at once, the later sees the earlier.
        STARTED.append(self)
        started = STARTED.copy()
        for earlier in started[: started.index(self)] if self in started else ():
            if not earlier._is_here():
                continue
            if earlier._app is self._app and earlier._work == self._work:
                self.stop()
                return
            if self._replaces(earlier):
                log.info("stopping an earlier worker of this app, because another starts")
                earlier.stop()

        # uWSGI has only one hook for forks, which the application may still replace.
        if servers.is_uwsgis_master():
            log.warning(
                "the worker runs only in uWSGI's master process, so a stuck handler would end the "
                "whole server: set `lazy-apps`, or call `start` in a function with `@postfork`"
            )

        if servers.is_in_gunicorns_master():
            # Threads do not survive a fork, and a stuck handler must not end the master.
            log.info("the worker will start in each of gunicorn's worker processes")
            servers.call_in_gunicorns_workers(self._begin)
        else:
            self._begin()

    def stop(self) -> None:
        """Any thread or signal handler may call this."""
        self._is_stopped = True
        if self._session:
            self._session.stop()
        if self._woken:
            self._woken.set()

        with contextlib.suppress(ValueError):
            STARTED.remove(self)

    def _is_here(self) -> bool:
        return self._pid in (None, os.getpid())

    def _replaces(self, earlier: Background) -> bool:
        """A reload makes a new app. One app may also have a worker for each of its queues."""
        own, other = self._work, earlier._work
        if own.program.target() != other.program.target():
            return False
        if own.handlers.keys() & other.handlers.keys() or not (own.handlers or other.handlers):
            return True

        is_namesake = self._app_name is not None and self._app_name == earlier._app_name
        return is_namesake and self._app is not earlier._app

    def _begin(self) -> None:
        if self._is_stopped:
            return

        # Made only now, because gevent's patches may have followed the call of `start`.
        self._pid, self._woken = os.getpid(), threading.Event()
        start_thread(self._keep_running)
        start_thread(self._leave_to_reloaded_child)

    def _keep_running(self) -> None:
        assert self._woken
        backoff = BACKOFF_MIN
        with stopping_at_exit(self.stop):
            while not self._is_stopped:
                began = time.monotonic()
                failure = self._run_session()
                if self._is_stopped:
                    break

                if time.monotonic() - began > BACKOFF_MAX:
                    backoff = BACKOFF_MIN
                # The processes of a server fail together, and should not return together.
                delay = backoff * random.uniform(0.5, 1)
                log.error(
                    "the worker has ended, and starts again in %.1f s: %s",
                    delay,
                    failure or "the engine was stopped",
                    exc_info=None if isinstance(failure, PostriderError) else failure,
                )
                self._woken.wait(delay)
                backoff = min(backoff * 2, BACKOFF_MAX)

    def _run_session(self) -> BaseException | None:
        try:
            self._session = session = self._new_session()
            # `stop` does these in the opposite order, so at least one sees the other.
            if not self._is_stopped:
                self._run(session)
        except BaseException as error:
            return error
        return None

    def _leave_to_reloaded_child(self) -> None:
        """A development server loads the application first, and only then starts its child."""
        assert self._woken
        while not self._woken.wait(CHECK_RELOADER_EVERY):
            if servers.has_reloader() and servers.is_parent_of_reloader():
                log.info("leaving the jobs to the process that reloads the code")
                self.stop()
