"""Decides the outcome of a call that has ended, and writes the answer for the engine."""

import json
from typing import Any

from .._base.outcomes import STOPS, Interrupted, Snooze, StepFailed, Suspended
from .._handlers.call import BATCH_HAS_NO_OUTPUT, Call, log
from .._handlers.messages import Delivery
from .._steps.failures import FailedAttempt
from .._values.json import Codec
from .._values.report import cut

# For all errors of a batch. A line may have 16 MiB, and JSON writes a byte as up to six.
ERRORS_BYTES_MAX = 2_500_000


def answer_line(call: Call, codec: Codec) -> str:
    lease = call.message._held()
    if lease.opened:
        note_failed_steps(call, lease.opened.failed_attempts)

    if lease.opened and lease.opened.is_suspended:
        # Whatever the handler made of it. The engine chooses the delay.
        retried = (each.error for each in lease.opened.failed_attempts if not each.is_last)
        call.output, call.error = None, next(retried, Suspended())
        renew = ',"renew":true' if lease.can_renew else ""
        return f'{{"type":"snoozed","id":{lease.id_json},"delay_ms":0{renew}}}'

    if (lease.opened or lease.is_cut) and (error := hidden_error(call)) is not None:
        call.output, call.error = None, error
    if call.error is None and lease.completes_itself and not lease.is_used:
        call.output = None
        call.error = RuntimeError("the handler returned, but its `complete` had not succeeded")

    if call.error is None and call.output is None and not lease.is_used and not call.batch:
        return f'{{"type":"done","id":{lease.id_json}}}'

    fields: dict[str, Any] = {"id": lease.id, "in_transaction": lease.is_used}
    if call.batch and (failures := call.batch.failures):
        fields["except"] = [
            {"id": each._held().id, **unfinished(call, error, each)} for each, error in failures
        ]
        for entry in fields["except"]:
            if "error" in entry:
                entry["error"] = cut(entry["error"], ERRORS_BYTES_MAX // len(failures))

    if call.error is not None:
        fields |= unfinished(call, call.error)
        if lease.can_renew and not call.batch:
            fields["renew"] = True
        return json.dumps(fields)

    head = json.dumps({**fields, "type": "done"})
    if call.batch:
        call.warn_of_dropped_output(BATCH_HAS_NO_OUTPUT)
        return head
    if call.output is lease.given_output:
        return head
    return f'{head[:-1]},"output":{call.output_json(codec)}}}'


def note_failed_steps(call: Call, attempts: list[FailedAttempt]) -> None:
    """Tells the monitors of each, unless they get it as the cause of an uncaught `StepFailed`."""
    uncaught = call.error.__cause__ if isinstance(call.error, StepFailed) else None
    for attempt in attempts:
        if attempt.error is not uncaught:
            call.note_failure(attempt.error)


def hidden_error(call: Call) -> BaseException | None:
    """Returns why a step was not done, if the handler has caught that or never looked."""
    lease = call.message._held()
    flow = lease.opened.flow if lease.opened else None

    if flow and flow.mistake:
        return flow.mistake
    if lease.is_cut and not isinstance(call.error, STOPS):
        interrupted = Interrupted("a step was stopped, so the job's work is not done")
        interrupted.__context__ = call.error
        return interrupted
    return None


def unfinished(call: Call, error: BaseException, of: Delivery | None = None) -> dict[str, Any]:
    """Returns the answer for an error of the call, or of one of its deliveries."""
    if isinstance(error, Snooze):
        return {"type": "snoozed", "delay_ms": round(error.delay * 1000)}
    if call.was_crowded_out(error, of):
        log.warning("%s did not get its time, and uses no attempt", call)
        return {"type": "snoozed", "delay_ms": 0}

    # After any other interruption than a timeout, the engine ignores the answer.
    is_interrupted = call.message.interrupted.is_set()
    if call.is_timed_out or not is_interrupted:
        call.note_failure(error, of)

    if is_interrupted and isinstance(error, STOPS):
        return {"type": "failed", "error": call.describe(error)}
    return {"type": "failed", **call.failure(error, of)}
