"""The result of a rehearsal."""

from dataclasses import dataclass, field
from typing import Any, Literal

from .._base.errors import EngineError


@dataclass(frozen=True, kw_only=True)
class RehearsalFinding:
    """A set of jobs or schedules for which a rehearsal has found the same problem."""

    name: str
    """The name of the jobs' kind or subscription."""
    database: str | None
    """The name of the jobs' database in a fleet, or None for the app's own database."""
    forecast: Literal["differs", "needs_higher_version", "fails", "unknown"]
    """What would happen to these jobs under the rehearsed code.

    - `differs`: The handler's steps do not match what the job has stored, so a strict worker would
      hold the job. Or the job waits for other events than the code would.
    - `needs_higher_version`: Code with a higher `Policy.version` has run the job, so every worker
      with this code would hold it.
    - `fails`: The handler raises an error before its next step, the code cannot read the arguments
      or the payload, or the app no longer has a handler for the kind or subscription.
    - `unknown`: A failed step has to run again first, so the rest could not be checked.
    """
    action: str
    """What the jobs would do, in words that follow "would", such as "skip `charge`"."""
    jobs: int
    """How many jobs have this finding."""
    job_ids: list[int]
    """The ids of up to five of the jobs, to look at with `postrider jobs show`.

    A finding for schedules has none.
    """


@dataclass(frozen=True, kw_only=True)
class Rehearsal:
    """What `App.rehearse` has found. Print it to get a report for people."""

    jobs: int
    """How many unfinished jobs have steps, so that their handlers were run."""
    affected: int
    """How many jobs would differ from their stored steps, fail, or need a higher workflow version.

    Jobs without steps count too, so this can be more than `jobs`.
    """
    unknown: int
    """How many jobs could not be checked, because a failed step has to run again first."""
    findings: list[RehearsalFinding]
    """The affected and the unchecked jobs, grouped by what they would do."""
    text: str = field(repr=False)
    """The report for people, which `str` returns too."""

    @property
    def is_safe(self) -> bool:
        """Whether no job is `affected`. The jobs that could not be checked do not count."""
        return self.affected == 0

    def __str__(self) -> str:
        return self.text


def to_rehearsal(line: dict[str, Any] | None) -> Rehearsal:
    if line is None:
        raise EngineError("the rehearsal was stopped before its end")

    names = RehearsalFinding.__dataclass_fields__
    findings = [RehearsalFinding(**{n: each[n] for n in names}) for each in line["findings"]]
    fields = {name: line[name] for name in Rehearsal.__dataclass_fields__}
    fields["findings"] = findings
    return Rehearsal(**fields)
