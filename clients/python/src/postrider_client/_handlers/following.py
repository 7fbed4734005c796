"""The requests with which an application follows a job, and what their replies mean."""

import json
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Protocol

from .._base.duration import DAY, Duration, seconds
from .._base.errors import (
    SCHEMA_HINT,
    EngineError,
    InvalidError,
    JobFailedError,
    JobNotFoundError,
    OutputLostError,
    PostriderError,
    SchemaError,
    WaitTimeoutError,
    invalid,
)
from .._base.fleet import MAIN, Database
from .._steps import requests
from .._steps.channel import Reply
from .._steps.job_log import Level
from .._values.models import Parser
from .._values.outputs import read_output

JOB_ID_MAX = 2**63 - 1
ENTRY_NUMBER_MAX = 2**31 - 1

ERROR_BY_CODE: dict[str, type[PostriderError]] = {
    "not_found": JobNotFoundError,
    "output_lost": OutputLostError,
    "invalid": InvalidError,
    "schema": SchemaError,
}


@dataclass(frozen=True, kw_only=True)
class LogEntry:
    """An entry of a job's log, as `JobKind.follow` yields it."""

    number: int
    """The entry's position in the log. Pass it as `after` to go on with the next entry."""
    at: datetime
    """When the entry was written, with a time zone."""
    attempt: int
    """The attempt that wrote the entry. A retry appends to the same log."""
    level: Level | None
    """The level of an entry from `JobLogHandler`, or None for one from `Job.log`.

    If you show a log to your users, you may want to leave out the entries that have a level.
    """
    value: Any
    """The text or the value that was logged, as plain JSON."""
    dropped: int
    """If above 0, this entry has no value, and stands for that many entries that were dropped."""


def to_log_entry(fields: dict[str, Any]) -> LogEntry:
    known = {name: fields[name] for name in LogEntry.__dataclass_fields__}
    known["at"] = datetime.fromisoformat(fields["at"])
    return LogEntry(**known)


class Asker(Protocol):
    """Gets the engine's reply to a request, which lacks `call` and `timeout_ms`."""

    def ask(self, request: str, timeout: float) -> Reply: ...
    async def ask_async(self, request: str, timeout: float) -> Reply: ...


class FollowedJob:
    """An invalid line would end the engine for all who wait, so each field is checked."""

    def __init__(
        self,
        kind: str,
        job_id: int,
        tenant: str,
        timeout: Duration,
        database: Database | str | None,
    ) -> None:
        if not is_number_up_to(JOB_ID_MAX, job_id):
            problem = f"must be an int, such as the `id` of what `enqueue` returns, got {job_id!r}"
            raise invalid("job_id", problem)

        self._id, self._name = int(job_id), f"job {job_id} of {kind}"
        self.timeout = seconds("timeout", timeout, 0, DAY)
        self._fields = (
            f'"job_id":{self._id},"kind":{json.dumps(kind)},'
            f'"tenant":{requests.text("tenant", tenant)}'
        )

        if isinstance(database, Database):
            database = None if database.name == MAIN else database.url
        if database == "":
            raise invalid("database", "must be the URL of the job's database, or None")
        if database is not None:
            self._fields += f',"database":{requests.text("database", database)}'

    def result_request(self) -> str:
        return f'{{"type":"await",{self._fields}}}'

    def log_request(self, after: int) -> str:
        if not is_number_up_to(ENTRY_NUMBER_MAX, after):
            raise invalid("after", f"must be 0 or the `number` of an entry, got {after!r}")
        return f'{{"type":"read_log",{self._fields},"after":{int(after)}}}'

    def output(self, reply: Reply, parse: Parser) -> Any:
        self._check(reply, "has not ended")
        state, error = reply["state"], reply["error"]
        if state != "completed":
            reason = reply.get("reason")
            message = f"{self._name} was {describe_end(state, reason, error)}"
            raise JobFailedError(message, job_id=self._id, state=state, error=error, reason=reason)
        return read_output(parse, reply["output"], self._name)

    def entries(self, reply: Reply) -> list[LogEntry]:
        self._check(reply, "has logged nothing new")
        return [to_log_entry(each) for each in reply["entries"]]

    def _check(self, reply: Reply, missed: str) -> None:
        if reply["result"] == "timed_out":
            hint = reply.get("hint") or "The job goes on. Wait again, or check that a worker runs."
            raise WaitTimeoutError(f"{self._name} {missed} within {self.timeout:g} s", hint=hint)

        if reply["result"] == "failed":
            error = ERROR_BY_CODE.get(reply["code"], EngineError)
            hint = reply["hint"] or (SCHEMA_HINT if error is SchemaError else None)
            raise error(reply["message"], code=reply["code"], hint=hint)


def describe_end(state: str, reason: str | None, error: str | None) -> str:
    """Says how a job has ended, and gives its error as the cause only if it is that."""
    end = "skipped" if reason == "skipped" else state
    # The other lines of an error are its stack.
    summary = (error or "").partition("\n")[0]
    if not summary:
        return end

    is_cause = end == "discarded" or reason in ("replaced", "obsolete", "moved")
    return f"{end}: {summary}" if is_cause else f"{end} (last error: {summary})"


def is_number_up_to(highest: int, value: object) -> bool:
    return isinstance(value, int) and not isinstance(value, bool) and 0 <= value <= highest
