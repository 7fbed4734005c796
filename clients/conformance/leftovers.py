"""Jobs and deliveries without steps that older code has left for a deployment.

That code had other payloads, and also a kind and a subscription that the worker no longer has.
"""

from dataclasses import dataclass

from database import Database
from table import Fields

DROPPED_KIND, DROPPED_TYPE = "test.dropped", "test.unheard"
KINDS = ["test.job", DROPPED_KIND]
TYPES = ["test.single", "test.batched", DROPPED_TYPE]

# The kind that it shares with the worker makes it an earlier version of the same app.
OLDER_APP: Fields = {
    "app": {},
    "kinds": [{"name": "test.job"}, {"name": DROPPED_KIND}],
    "types": [{"name": DROPPED_TYPE}],
    "subscriptions": [{"name": "test.dropped_deliveries", "types": [DROPPED_TYPE]}],
}


@dataclass(frozen=True)
class Leftover:
    sent_as: str
    """The kind of a job, or the type of an event."""
    is_readable: bool

    @property
    def name(self) -> str:
        return f"{'readable' if self.is_readable else 'unreadable'} {self.sent_as}"

    @property
    def has_handler(self) -> bool:
        return self.sent_as not in (DROPPED_KIND, DROPPED_TYPE)

    def end(self) -> tuple[str, int]:
        """Returns the state and the attempt in which the deployment leaves it."""
        if not self.has_handler:
            return "pending", 0
        return "completed" if self.is_readable else "pending", 1

    def send(self, database: Database) -> None:
        does: object = [] if self.is_readable else 7
        payload = {"name": self.name, "does": does, "batch_does": []}

        if self.sent_as in KINDS:
            database.enqueue(payload, "null", {"kind": self.sent_as, "delay": "1h"})
        else:
            database.record(payload, "null", {"type": self.sent_as, "subject": self.name})


def for_language(language: str) -> list[Leftover]:
    # A Rust handler reads an event's payload by itself, so a rehearsal does not know its type.
    typed = KINDS if language == "rust" else KINDS + TYPES
    readable = [Leftover(sent_as, is_readable=True) for sent_as in KINDS + TYPES]
    return readable + [Leftover(sent_as, is_readable=False) for sent_as in typed]
