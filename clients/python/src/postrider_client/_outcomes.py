"""The exceptions with which a handler chooses its outcome."""

import asyncio
from concurrent import futures

from ._duration import Duration, seconds


class Retry(Exception):
    """Fails the attempt. The next one follows after `delay`, or else after the backoff."""

    def __init__(self, reason: str, *, delay: Duration | None = None) -> None:
        super().__init__(reason)
        self.delay = None if delay is None else seconds("delay", delay)


class Snooze(Exception):
    """Postpones the job without using an attempt."""

    def __init__(self, delay: Duration) -> None:
        super().__init__(delay)
        self.delay = seconds("delay", delay)


class Discard(Exception):
    """Fails the job without further attempts."""


class Interrupted(Exception):
    """The handler had to stop: after a timeout, a cancellation, a lost lease or a shutdown."""


class Suspended(BaseException):
    """A sleep or wait ends the handler's run. The job is suspended even if this is caught.

    It is no `Exception`, so that `except Exception` does not take it for a failure.
    """


class Unstorable(Discard):
    """A step's result cannot be stored. Discards the job even from within an exception group."""


# What a handler raises when it obeys an interruption.
STOPS = (Interrupted, asyncio.CancelledError, futures.CancelledError)
