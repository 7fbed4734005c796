"""One attempt of a worker over HTTP: its handler's call, its timeout and its outcome.

The outcome is reported only after the handler has ended. A job therefore never runs twice at once,
even if its handler ignores an interruption, until the worker gives up on it.
"""

import asyncio
from dataclasses import dataclass
from typing import Literal, NamedTuple

from ._call import STOPS, Call
from ._outcomes import Snooze

STOPPING = "the worker is stopping"


class Outcome(NamedTuple):
    action: Literal["acknowledge", "refuse", "snooze"]
    fields: dict[str, object]


DONE = Outcome("acknowledge", {})


@dataclass(eq=False, slots=True)
class Attempt:
    session: str
    receipt: str
    is_in_lane: bool
    call: Call
    timer: asyncio.TimerHandle | None = None
    interruption: str | None = None
    outcome: Outcome | None = None
    """Set once the handler has ended, or the worker has given up on it."""

    def interrupt(self, reason: str) -> None:
        if self.outcome is None:
            self.interruption = self.interruption or reason
            self.call.interrupt(reason)

    def result(self) -> Outcome:
        """Returns the outcome of the handler, which has ended."""
        error = self.call.error
        if error is None:
            return DONE
        if isinstance(error, Snooze):
            return Outcome("snooze", {"delay_ms": round(error.delay * 1000)})
        if self.interruption and isinstance(error, STOPS):
            if self.interruption == STOPPING:
                return Outcome("snooze", {"delay_ms": 0})
            return Outcome("refuse", {"error": self.interruption})
        return Outcome("refuse", self.call.failure(error))
