"""What an exception means for the attempts of a job or of a step."""

import logging
from dataclasses import dataclass
from typing import Any

from .._base.outcomes import Discard, Retry, Snooze, StepFailed, Unstorable, first_line
from .._values.report import leaves

log = logging.getLogger("postrider_client")


@dataclass
class FailedAttempt:
    """A failure of a step that has attempts of its own."""

    step: str
    error: BaseException
    is_last: bool = False


def unwrapped(error: BaseException) -> BaseException:
    """Returns the outcome that the tasks of a group have chosen, or else the error itself."""
    first, *others = leaves(error)
    is_unanimous = all(type(other) is type(first) for other in others)
    return first if is_unanimous and isinstance(first, Discard | Retry | Snooze) else error


def logged_failure(name: str, error: BaseException, text: str) -> dict[str, Any]:
    """Logs that the job or step `name` has failed, and returns the fields for the engine."""
    if isinstance(error, Retry | Discard):
        log.error("%s failed: %s", name, text)
    else:
        log.error("%s failed: %s", name, first_line(text), exc_info=error)

    delay = error.delay if isinstance(error, Retry) else None
    delay_ms = None if delay is None else round(delay * 1000)
    is_permanent = isinstance(error, Discard) or any(
        isinstance(each, Unstorable | StepFailed) for each in leaves(error)
    )
    return {"error": text, "delay_ms": delay_ms, "permanent": is_permanent}
