"""One attempt of a worker over HTTP: its handler's call, its timeout and its outcome.

The outcome is reported only after the handler has ended. A job therefore never runs twice at once,
even if its handler ignores an interruption, until the worker gives up on it.
"""

import asyncio
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

from .._base.outcomes import STOPS, Snooze
from .._handlers.call import Call
from .._handlers.messages import Delivery

STOPPING = "the worker is stopping"


class Outcome(NamedTuple):
    action: Literal["acknowledge", "refuse", "snooze"]
    fields: dict[str, object]


DONE = Outcome("acknowledge", {})
RETURNED = Outcome("snooze", {"delay_ms": 0})


@dataclass(eq=False, slots=True)
class Attempt:
    session: str
    pulled: dict[str, Any]
    call: Call
    """The attempts of a batch share one."""
    timer: asyncio.TimerHandle | None = None
    interruption: str | None = None
    outcome: Outcome | None = None
    """Set once the handler has ended, or the worker has given up on it."""

    @property
    def receipt(self) -> str:
        return str(self.pulled["receipt"])

    @property
    def is_in_lane(self) -> bool:
        return bool(self.pulled["is_in_lane"])

    def interrupt(self, reason: str, *, is_timeout: bool = False) -> None:
        if self.outcome is None:
            self.interruption = self.interruption or reason
            self.call.interrupt(reason, is_timeout=is_timeout)

    def result(self, error: BaseException | None, of: Delivery | None = None) -> Outcome:
        """Returns the outcome for the error of the call, or of this delivery in its batch."""
        if error is None:
            return DONE
        if isinstance(error, Snooze):
            return Outcome("snooze", {"delay_ms": round(error.delay * 1000)})
        if self.call.was_crowded_out(error, of):
            return RETURNED

        is_obeying = self.interruption and isinstance(error, STOPS)
        if self.call.is_timed_out or not is_obeying:
            self.call.note_failure(error, of)
        return self.stopped() if is_obeying else Outcome("refuse", self.call.failure(error, of))

    def stopped(self) -> Outcome:
        """Returns the outcome of an attempt that was interrupted."""
        if self.interruption == STOPPING:
            return RETURNED
        return Outcome("refuse", {"error": self.interruption})
