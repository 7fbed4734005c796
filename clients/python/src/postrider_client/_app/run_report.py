"""The result of a single run."""

from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any


@dataclass(frozen=True, kw_only=True)
class RunReport:
    """The result of `App.run_once`."""

    is_finished: bool
    """False if the deadline or a stop came before the end of the work."""
    next_due_at: datetime | None
    """When the next such run has work, or None if nothing is scheduled."""
    fanned_out: int = 0
    completed: int = 0
    failed: int = 0
    """The attempts that failed, whether or not their jobs are retried."""
    has_untaken_work: bool = False
    """Whether work is due that this run cannot take. A warning names it."""


def to_run_report(line: dict[str, Any] | None) -> RunReport:
    """An engine that a signal stops at its very start sends no line."""
    if line is None:
        return RunReport(is_finished=False, next_due_at=datetime.now(UTC))

    fields = {name: line[name] for name in RunReport.__dataclass_fields__ if name in line}
    fields["next_due_at"] = line["next_due_at"] and datetime.fromisoformat(line["next_due_at"])
    return RunReport(**fields)
