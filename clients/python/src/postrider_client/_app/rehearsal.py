"""The result of a rehearsal."""

from dataclasses import dataclass, field
from typing import Any, Literal

from .._base.errors import EngineError


@dataclass(frozen=True, kw_only=True)
class RehearsalFinding:
    """Jobs that would do the same."""

    name: str
    """That of their kind or subscription."""
    database: str | None
    """Their database in a fleet, unless that is the main one."""
    forecast: Literal["differs", "needs_higher_version", "fails", "unknown"]
    action: str
    """What they would do, in words that follow "would"."""
    jobs: int
    job_ids: list[int]
    """Those of up to five."""


@dataclass(frozen=True, kw_only=True)
class Rehearsal:
    """The result of `App.rehearse`. As a string, it is a report for people."""

    jobs: int
    """The unfinished jobs with steps."""
    affected: int
    """Those that would differ from their records, fail, or need a higher version."""
    unknown: int
    """Those whose way depends on a step that has to run again."""
    findings: list[RehearsalFinding]
    text: str = field(repr=False)

    @property
    def is_safe(self) -> bool:
        return self.affected == 0

    def __str__(self) -> str:
        return self.text


def to_rehearsal(line: dict[str, Any] | None) -> Rehearsal:
    if line is None:
        raise EngineError("the rehearsal was stopped before its end")

    names = RehearsalFinding.__dataclass_fields__
    findings = [RehearsalFinding(**{n: each[n] for n in names}) for each in line["findings"]]
    fields = {name: line[name] for name in Rehearsal.__dataclass_fields__}
    return Rehearsal(**fields | {"findings": findings})
