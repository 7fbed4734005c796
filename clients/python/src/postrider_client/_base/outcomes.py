"""The exceptions that decide the outcome of a handler's run."""

import asyncio
from concurrent import futures

from .duration import Duration, seconds


class Retry(Exception):
    """Raise this in a handler to fail the attempt, and to choose when the next one starts.

    It uses an attempt, as any other exception does. So after the last attempt, the job is
    discarded. It also counts when a `TaskGroup` wraps it.

    ```python
    raise Retry("the provider is busy", delay=60)
    ```

    Args:
        reason: The text to store as the attempt's error.
        delay: The time until the next attempt, up to a year. By default, `Policy.backoff` sets it.

    Raises:
        InvalidError: `delay` is negative or longer than a year.
    """

    def __init__(self, reason: str, *, delay: Duration | None = None) -> None:
        super().__init__(reason)
        self.delay = None if delay is None else seconds("delay", delay)
        """The seconds until the next attempt, or None to use the policy's backoff."""


class Snooze(Exception):
    """Raise this in a handler to run the job again later, without using an attempt.

    Use it when the job cannot be done yet and nothing has failed. The handler then starts again
    from its first line. It also counts when a `TaskGroup` wraps it.

    ```python
    if not export.is_ready():
        raise Snooze(30)
    ```

    Args:
        delay: The time until the job runs again, up to a year.

    Raises:
        InvalidError: `delay` is negative or longer than a year.
    """

    def __init__(self, delay: Duration) -> None:
        super().__init__(delay)
        self.delay = seconds("delay", delay)
        """The seconds until the job runs again."""


class Discard(Exception):
    """Raise this in a handler to give up on the job, whatever attempts it has left.

    Its message is stored as the job's error, and an operator can still retry the job. With
    `Policy.in_order`, that option decides what happens. It also counts when a `TaskGroup` wraps it.

    ```python
    raise Discard("the address does not exist")
    ```
    """


class Interrupted(Exception):
    """The handler has to stop, after a timeout, a cancellation, a lost lease or a shutdown.

    `Job.raise_if_interrupted` raises this, and so does a step or wait that would begin after the
    interruption. Let it end the handler. If it has stopped a step, the job does not complete, even
    if the handler catches it and returns.
    """


class Suspended(BaseException):
    """Ends a run of the handler, because the job has to wait. It is no failure.

    Sleeps, waits and calls of children raise this, and so does a step that has failed with attempts
    of its own left. The handler runs again from its first line when the job can go on.

    The job is suspended even if you catch this. It is no `Exception`, so `except Exception` does
    not catch it. But `finally` and `with` blocks run at each suspension, so put their lasting
    effects into steps. It also rolls back an open transaction, so sleep and wait outside
    transactions.
    """


class Unstorable(Discard):
    """A step's result cannot be stored. Discards the job even from within an exception group."""


class StepFailed(Discard):
    """A step with `max_attempts` or a `timeout` has used up its attempts.

    The failure is stored, so every later run of the handler gets this error at the same place. It
    discards the job unless you catch it. Catch it to undo earlier steps, and do that in a step too:

    ```python
    flight = job.step("flight", book_flight, trip)
    try:
        job.step("hotel", book_hotel, trip, max_attempts=3)
    except StepFailed:
        job.step("cancel flight", cancel_flight, flight)
    ```
    """

    def __init__(self, step: str, error: str, attempts: int = 1) -> None:
        super().__init__(step, error, attempts)
        self.step = step
        """The name of the step that failed."""
        self.error = error
        """The stored text of the last failure, with its stack."""
        self.attempts = attempts
        """How many attempts the step has made. For a `ChildFailed` it is always 0."""

    def __str__(self) -> str:
        attempts = "1 attempt" if self.attempts == 1 else f"{self.attempts} attempts"
        return f"step `{self.step}` failed after {attempts}: {first_line(self.error)}"


class ChildFailed(StepFailed):
    """A child job was discarded or cancelled.

    `Job.call` raises this, and the result of `Job.map` has one in place of each missing output.
    Like any `StepFailed`, it discards the parent if it is raised and not caught.
    """

    def __init__(self, step: str, error: str, job_id: int) -> None:
        super().__init__(step, error, 0)
        self.args = (step, error, job_id)
        self.job_id = job_id
        """The id of the child job."""

    def __str__(self) -> str:
        return f"step `{self.step}`: the child job {self.job_id} failed: {first_line(self.error)}"


def first_line(text: str) -> str:
    return text.partition("\n")[0]


# What a handler raises when it obeys an interruption.
STOPS = (Interrupted, asyncio.CancelledError, futures.CancelledError)
