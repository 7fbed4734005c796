"""The exceptions that decide the outcome of a handler's run."""

import asyncio
from concurrent import futures

from .duration import Duration, seconds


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
    """Ends the handler's run for a sleep, a wait, or the next of a step's own attempts.

    The job is suspended even if this is caught. It is no `Exception`, so that `except Exception`
    does not take it for a failure.
    """


class Unstorable(Discard):
    """A step's result cannot be stored. Discards the job even from within an exception group."""


class StepFailed(Discard):
    """A step has used up its own attempts. Every later run gets this at the same place.

    It discards the job unless the handler catches it. `error` is the stored text of the last
    failure, with its stack.
    """

    def __init__(self, step: str, error: str, attempts: int = 1) -> None:
        super().__init__(step, error, attempts)
        self.step, self.error, self.attempts = step, error, attempts

    def __str__(self) -> str:
        attempts = "1 attempt" if self.attempts == 1 else f"{self.attempts} attempts"
        return f"step `{self.step}` failed after {attempts}: {first_line(self.error)}"


class ChildFailed(StepFailed):
    """A child job was discarded or cancelled. `attempts` is 0, however many the child had."""

    def __init__(self, step: str, error: str, job_id: int) -> None:
        super().__init__(step, error, 0)
        self.args = (step, error, job_id)
        self.job_id = job_id

    def __str__(self) -> str:
        return f"step `{self.step}`: the child job {self.job_id} failed: {first_line(self.error)}"


def first_line(text: str) -> str:
    return text.partition("\n")[0]


# What a handler raises when it obeys an interruption.
STOPS = (Interrupted, asyncio.CancelledError, futures.CancelledError)
