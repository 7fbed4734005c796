"""The session of a worker over HTTP, which leases all its jobs while the worker renews it."""

import asyncio
import atexit
import contextlib
import importlib.metadata
import threading
import time
from collections.abc import Mapping

from .._base.errors import RejectedError
from .._base.threads import start_thread
from .._handlers.call import log
from .attempt import Attempt
from .client import Api, UnavailableError

# Renewals also discover cancelled jobs, so they are frequent even under a long lease.
RENEW_INTERVAL_MAX = 2
TICK = 0.25
# The server gives up on a job that the worker has not named 30 seconds after its claim.
PULL_AGE_MAX = 15


def client() -> str:
    with contextlib.suppress(importlib.metadata.PackageNotFoundError):
        return f"{importlib.metadata.version('postrider-client')} over HTTP"
    return "unknown, over HTTP"


class Presence:
    def __init__(self, api: Api, lease: float, stuck_after: float) -> None:
        self._api, self._lease, self._stuck_after = api, lease, stuck_after
        self.lease_ms = round(lease * 1000)
        self._interval = min(lease / 3, RENEW_INTERVAL_MAX)
        self._id: str | None = None
        self._opening = asyncio.Lock()
        self._renewed_at = self._ticked_at = time.monotonic()
        self.held: set[Attempt] = set()
        """The attempts whose outcome the server has not confirmed."""
        self.pulls: dict[str, float] = {}
        """When each unanswered pull was sent, by its path."""

    async def open(self, worker: Mapping[str, object]) -> str:
        """Returns the session's id, and opens one if there is none."""
        async with self._opening:
            if self._id is None:
                self._renewed_at = time.monotonic()
                body = {**worker, "client": client(), "lease_ms": self.lease_ms}
                self._id = (await self._api.post("workers", body))["id"]
            return self._id

    def has_ended(self, session: str, error: Exception) -> bool:
        """Returns whether an error says that the session has ended, and then stops its handlers."""
        if not isinstance(error, RejectedError) or (error.code, error.field) != ("404", "worker"):
            return False
        if self._id == session:
            self._id = None
        for attempt in self.held:
            if attempt.session == session:
                attempt.interrupt("the lease expired")
        return True

    async def keep(self) -> None:
        """Renews the session until this is cancelled."""
        over = threading.Event()
        threading.Thread(target=self._stand_in, args=[over], name="postrider", daemon=True).start()
        try:
            await asyncio.gather(self._renew(), self._tick())
        finally:
            over.set()

    def leave(self) -> None:
        """Ends the session: at once, or when its handlers or the process have ended. It blocks."""
        if not (calls := [each.call for each in self.held if not each.call.has_ended]):
            self.close()
            return

        def linger() -> None:
            until = time.monotonic() + self._stuck_after
            while time.monotonic() < until and not all(call.has_ended for call in calls):
                self._keep_alive()
                time.sleep(TICK)
            atexit.unregister(self.close)
            self.close()

        atexit.register(self.close)
        start_thread(linger)

    def close(self) -> None:
        """Returns the jobs that are still leased, without using their attempts."""
        session, self._id = self._id, None
        if session:
            try:
                self._api.send("DELETE", f"workers/{session}")
            except (UnavailableError, RejectedError) as error:
                log.warning("cannot end the worker's session: %s", error)

    async def _renew(self) -> None:
        while True:
            await asyncio.sleep(self._interval)
            if not (session := self._id):
                continue
            attempts, sent_at = [a for a in self.held if a.session == session], time.monotonic()
            body: dict[str, object] = {"lease_ms": self.lease_ms}
            # After the event loop was blocked, jobs may be waiting to be read.
            if all(sent_at - at < PULL_AGE_MAX for at in self.pulls.values()):
                body["receipts"] = [each.receipt for each in attempts]
            try:
                results = await self._api.post(f"workers/{session}/renew", body)
            except (UnavailableError, RejectedError) as error:
                if self._api.is_news("renew", error):
                    log.warning("cannot extend the lease: %s", error)
                self.has_ended(session, error)
                continue
            self._renewed_at = max(self._renewed_at, sent_at)
            for attempt, result in zip(attempts, results, strict=False):
                if result != "taken":
                    attempt.interrupt("the job was cancelled or lost its lease")

    async def _tick(self) -> None:
        """Shows that the loop runs. Without a lease, stops ordered and limited jobs."""
        while True:
            self._ticked_at = time.monotonic()
            if self._ticked_at > self._renewed_at + self._lease:
                for attempt in self.held:
                    if attempt.is_in_lane:
                        attempt.interrupt("the lease expired")
            await asyncio.sleep(TICK)

    def _stand_in(self, over: threading.Event) -> None:
        """Renews the session while a handler blocks the event loop, but not for ever."""
        while not over.wait(TICK):
            if TICK * 2 < time.monotonic() - self._ticked_at < self._stuck_after:
                self._keep_alive()

    def _keep_alive(self) -> None:
        now, session = time.monotonic(), self._id
        if session and now > self._renewed_at + self._interval:
            with contextlib.suppress(UnavailableError, RejectedError):
                self._api.send("POST", f"workers/{session}/renew", {"lease_ms": self.lease_ms})
                self._renewed_at = now
