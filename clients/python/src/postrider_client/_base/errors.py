"""The package's errors, and their translation from driver errors."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Literal


class PostriderError(Exception):
    """A refusal by Postrider. `code` is a SQLSTATE or HTTP status, and `field` the bad argument."""

    def __init__(
        self,
        message: str,
        *,
        code: str | None = None,
        field: str | None = None,
        hint: str | None = None,
    ) -> None:
        super().__init__(f"{message}\nhint: {hint}" if hint else message)
        self.code, self.field, self.hint = code, field, hint


class InvalidError(PostriderError, ValueError):
    """An argument is invalid, or a payload violates its type's schema."""


class UndeclaredTypeError(PostriderError):
    """The event type is not declared."""


class UndeclaredKindError(PostriderError):
    """The job kind is not declared."""


class TooLargeError(PostriderError):
    """The payload exceeds the limit."""


class IdTakenError(PostriderError):
    """The event id was recorded with different content."""


class BackpressureError(PostriderError):
    """The backlog of the tenant or type is at its limit. Retry the transaction later."""


class ForgottenError(PostriderError):
    """The event is older than the inbox's retention, so it may have been applied already."""


class SchemaError(PostriderError):
    """Postrider's schema is missing from this database."""


class RejectedError(PostriderError):
    """The server rejected a request, and repeating it would not help."""


class StaleError(PostriderError):
    """The job's lease was lost, so another worker has the job or has settled it."""


class RolledBackError(PostriderError):
    """A commit has stored nothing, because an earlier call had failed. That error is its cause."""


class StepError(PostriderError):
    """The engine refused a step, sleep, wait or progress report, or could not store it."""


class EngineError(PostriderError):
    """The engine could not start, or ended with a failure."""


class JobNotFoundError(PostriderError):
    """No job has this id, kind and tenant. Its transaction may not have committed."""


class JobFailedError(PostriderError):
    """The awaited job was discarded or cancelled. `error` is its last error, if it has one."""

    def __init__(
        self,
        message: str,
        *,
        job_id: int = 0,
        state: Literal["discarded", "cancelled"] = "discarded",
        error: str | None = None,
    ) -> None:
        super().__init__(message)
        self.job_id, self.state, self.error = job_id, state, error


class WaitTimeoutError(PostriderError, TimeoutError):
    """The time to wait for a job's result, or for an entry of its log, is over. The job goes on."""


SCHEMA_HINT = "Run `postrider migrate` on this database, or check the schema's name."

# By SQLSTATE, or else by its class: the first two characters.
BY_CODE: dict[str, type[PostriderError]] = {
    "PR001": UndeclaredTypeError,
    "PR002": InvalidError,
    "PR003": TooLargeError,
    "PR004": IdTakenError,
    "PR005": StaleError,
    "PR007": UndeclaredKindError,
    "PR009": ForgottenError,
    "PR010": BackpressureError,
    "PR": PostriderError,
    "22": InvalidError,
    "54001": InvalidError,
    "3F000": SchemaError,
    "42883": SchemaError,
}


def invalid(field: str, problem: str) -> InvalidError:
    return InvalidError(f"{field}: {problem}", field=field)


def reject_unknown(options: Mapping[str, object], known: Any) -> None:
    for name in options.keys() - known.__optional_keys__:
        raise invalid(name, f"is no option; use {', '.join(sorted(known.__optional_keys__))}")


def diagnostics(error: BaseException | None) -> tuple[str, str, str | None, str | None]:
    """Returns the SQLSTATE, message, column and hint of a driver error, which an ORM may wrap."""
    if error is None:
        return "", "", None, None
    if diag := getattr(error, "diag", None):  # psycopg
        return diag.sqlstate or "", diag.message_primary, diag.column_name, diag.message_hint
    if as_dict := getattr(error, "as_dict", None):  # asyncpg
        get = as_dict().get
        return get("sqlstate", ""), get("message", ""), get("column_name"), get("hint")
    return diagnostics(error.__cause__)


@contextmanager
def translated(*, is_batch: bool) -> Iterator[None]:
    """Raises Postrider's refusals as typed errors, and leaves other errors unchanged."""
    try:
        yield
    except Exception as error:
        code, message, field, hint = diagnostics(error)
        kind = BY_CODE.get(code) or BY_CODE.get(code[:2])
        if kind is None:
            raise
        if kind is SchemaError:
            hint = SCHEMA_HINT
        elif kind in (UndeclaredKindError, UndeclaredTypeError):
            hint = f"{hint or ''} An `App` declares its own in `run` or `declare`.".strip()
        if not is_batch:
            message = re.sub(r"^\w+ 1 of the batch: ", "", message)
        raise kind(message, code=code, field=field, hint=hint) from error
