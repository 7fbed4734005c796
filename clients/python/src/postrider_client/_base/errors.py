"""The package's errors, and their translation from driver errors."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any, Literal, cast

EndReason = Literal[
    "failed",
    "timed_out",
    "crashed",
    "unreachable",
    "snoozed",
    "suspended",
    "held",
    "stopped",
    "cancelled",
    "expired",
    "skipped",
    "replaced",
    "obsolete",
    "disabled",
    "deleted",
    "moved",
    "erased",
]


class PostriderError(Exception):
    """The base class of Postrider's errors. Its text is the message, followed by the hint.

    Other errors of your driver, such as a serialization failure, pass through unchanged.

    When the database refuses a call, PostgreSQL aborts your whole transaction. Roll it back, or
    make the call in a savepoint; see `RolledBackError`. A check that fails in Python leaves the
    transaction as it was.
    """

    def __init__(
        self,
        message: str,
        *,
        code: str | None = None,
        field: str | None = None,
        hint: str | None = None,
    ) -> None:
        super().__init__(f"{message}\nhint: {hint}" if hint else message)
        self.code = code
        """The SQLSTATE of a refusal by the database, such as `PR002`.

        A `RejectedError` has the HTTP status here, and a failed wait for a job has a word such as
        `busy`. It is None if the package itself found the problem.
        """
        self.field = field
        """The name of the argument at fault, such as `delay`, or None if there is no single one."""
        self.hint = hint
        """Advice on what to do, or None."""


class InvalidError(PostriderError, ValueError):
    """An argument is invalid, or a payload does not fit its type or its JSON Schema.

    `field` names the argument. If the database refused it, `code` is `PR002`, or PostgreSQL's own
    code for data that it cannot store, such as text with NUL. Repeating the call does not help.
    """


class UndeclaredTypeError(PostriderError):
    """The database does not know the event type (`PR001`). The hint suggests similar names.

    `App.event` declares a type only in memory. The database learns of it when a worker starts, or
    when you call `App.declare`.
    """


class UndeclaredKindError(PostriderError):
    """The database does not know the job kind, or the name belongs to a subscription (`PR007`).

    `App.job` declares a kind only in memory. The database learns of it when a worker starts, or
    when you call `App.declare`.
    """


class TooLargeError(PostriderError):
    """A payload, an output or a step's result is too large (`PR003`).

    The limit is the database's setting `data_bytes_max`, which is 256 KiB by default. Store the
    data elsewhere, and send a reference to it.
    """


class IdTakenError(PostriderError):
    """An event with this id was already recorded, with different content (`PR004`).

    See `EventOptions.id`.
    """


class BackpressureError(PostriderError):
    """An event was refused, because the backlog of its tenant or type is at its limit (`PR010`).

    This happens only where an operator has set such a limit. Roll the transaction back, and repeat
    it later.
    """


class ForgottenError(PostriderError):
    """The event is too old for the inbox to tell whether it was applied (`PR009`).

    `Inbox.first_time` raises this for an event that is older than the database's setting
    `inbox_retention`, which is 30 days by default. You must decide whether to apply the event.
    """


class SchemaError(PostriderError):
    """Postrider's schema, or a function that this package needs, is missing from the database.

    Run `postrider migrate` or `App.declare` on that database, or check the name of the schema.
    """


class RejectedError(PostriderError):
    """The server rejected a request of a `Worker`, and repeating the request would not help.

    `code` is the HTTP status as a string, for example for a token that has expired.
    """


class StaleError(PostriderError):
    """The job's lease was lost, so another worker has the job or has finished it (`PR005`).

    `Job.complete`, `Delivery.complete`, `Batch.complete` and a step with a `connection` raise this.
    The transaction then cannot commit, which keeps the work from being done twice. Let the error
    end the handler.
    """


class RolledBackError(PostriderError):
    """A commit stored nothing, because a call earlier in the transaction had failed.

    Your driver's commit raises this if you caught the error of a call, such as a
    `BackpressureError`, and went on. That error is its `__cause__`. To keep your own writes after
    such an error, make the call in a savepoint:

    ```python
    with connection.transaction():
        save_order(connection, order)
        try:
            with connection.transaction():  # A savepoint, in psycopg 3.
                order_placed.record(connection, f"order:{order.id}", order)
        except BackpressureError:
            logger.warning("no event for order %s", order.id)
    ```

    On a plain connection of psycopg2, the commit raises the driver's own error instead.
    """


class StepError(PostriderError):
    """The engine refused a step, a sleep, a wait or a progress report, or could not store it.

    For example, a run has used the same name for two steps. An error of the step's own function is
    not wrapped in this; see `Job.step` and `StepFailed`.
    """


class EngineError(PostriderError):
    """The engine, which is the program `postrider`, could not start or has failed.

    For example, the program is not installed, the database is unreachable at the start, or a
    declaration is invalid. If `JobKind.result` or `JobKind.follow` raises this with the `code`
    `busy`, too many calls are waiting in this process. The limit is 10,000.
    """


class JobNotFoundError(PostriderError):
    """`JobKind.result` or `JobKind.follow` found no job with this id, kind and tenant.

    Usually the transaction that enqueued the job has not committed, or `tenant` was left out.
    Retention also deletes finished jobs: by default a completed one after a day, and any other
    after seven days. So do a purge, an erasure with `--delete`, and the move of the job's tenant.
    """


class OutputLostError(PostriderError):
    """The job has completed, but what its handler returned is lost.

    The value was too large, was not JSON, or has been erased; the message says which. The job's
    work is done. `JobKind.result` and `JobStatus.typed_output` raise this.
    """


class JobFailedError(PostriderError):
    """The job that `JobKind.result` waited for was discarded or cancelled."""

    def __init__(
        self,
        message: str,
        *,
        job_id: int = 0,
        state: Literal["discarded", "cancelled"] = "discarded",
        error: str | None = None,
        reason: EndReason | None = None,
    ) -> None:
        super().__init__(message)
        self.job_id = job_id
        """The id of the job that was awaited."""
        self.state = state
        """How the job ended: `discarded` or `cancelled`."""
        self.error = error
        """The stored text of the job's last error, with its stack, or None if it has none."""
        self.reason = reason
        """Why the job ended, such as `failed` or `expired`; see `JobStatus.reason`."""


class WaitTimeoutError(PostriderError, TimeoutError):
    """`JobKind.result` or `JobKind.follow` ran out of time. It is also a `TimeoutError`.

    The job is not affected, so you can wait for it again.
    """


NO_OUTPUT_HINT = "If its handler calls `complete`, it must give the output to that call."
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
    if fields := fields_of_pg8000(error):
        return fields["C"], fields["M"], fields.get("c"), fields.get("H")
    return diagnostics(error.__cause__)


def fields_of_pg8000(error: BaseException) -> Mapping[str, str]:
    """Returns the fields of a server's error by the protocol's letters, as pg8000 has them."""
    match error.args:
        case [{"S": str(), "C": str(), "M": str()}]:
            return cast(Mapping[str, str], error.args[0])
        case _:
            return {}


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
