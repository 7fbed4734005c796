"""Reports the failures of handlers to Sentry. It needs the package `sentry-sdk` 2 or 3.

```python
from postrider_client.sentry import PostriderIntegration

sentry_sdk.init(dsn, integrations=[PostriderIntegration()])
```
"""

import contextlib
import contextvars
import threading
from collections.abc import Iterator
from typing import TYPE_CHECKING

import sentry_sdk
from sentry_sdk.integrations import Integration, logging

from ._base.fleet import MAIN
from ._base.outcomes import STOPS, Snooze, Suspended
from ._handlers.call import log
from ._handlers.messages import Batch, Job
from ._handlers.monitor import Failure, Given, Listener, Monitor
from ._handlers.monitoring import MONITORS

if TYPE_CHECKING:
    from sentry_sdk.types import Event, Hint

__all__ = ["PostriderIntegration"]

_CAPTURING = threading.Lock()


class PostriderIntegration(Integration):
    """Sends Sentry one event for each failed attempt of a job, a delivery or a step.

    Each handler gets a scope of its own, with the tags `postrider.kind` or
    `postrider.subscription`, `postrider.job_id` or `postrider.event_id`, and `postrider.attempt`.
    The worker's own log makes no events.

    | The handler | Sentry gets |
    |---|---|
    | raises an exception, also `Retry` or `Discard` | An event with its stack |
    | calls `Batch.fail` | An event for that delivery |
    | times out, or never stops | A `TimeoutError` with the place where it was |
    | snoozes, is suspended, or is interrupted by a stop or a cancellation | Nothing |
    | fails a whole batch of several deliveries | Nothing, until one of them fails alone |
    | crashes the process, or does not commit after `complete` | Nothing: only the engine knows |

    The integration adds no arguments, payloads, keys or subjects to events. The messages of your
    exceptions are sent as they are. So are your own local variables, unless you turn that off in
    Sentry.
    """

    identifier = "postrider"
    """The name under which Sentry lists the integration."""

    @staticmethod
    def setup_once() -> None:
        """Installs the integration for each `App` and `Worker`. Sentry calls this."""
        MONITORS.append(Monitor(_scoped, sentry_sdk.flush, _is_enabled))

        # The worker logs each failure too. The function has its longer name from version 3.
        getattr(logging, "ignore_logger_for_events", logging.ignore_logger)(log.name)


def _is_enabled(_: Given) -> bool:
    return sentry_sdk.get_client().get_integration(PostriderIntegration) is not None


@contextlib.contextmanager
def _scoped(given: Given) -> Iterator[Listener]:
    reporter = _Reporter(given)

    with sentry_sdk.isolation_scope() as scope:
        # Or all jobs would share the breadcrumbs and the trace of the worker's start.
        for each in (scope, sentry_sdk.get_current_scope()):
            each.clear_breadcrumbs()
            each.set_new_propagation_context()

        name = given.kind if isinstance(given, Job) else given.subscription
        sentry_sdk.get_current_scope().set_transaction_name(name, source="task")
        scope.set_tags(_tags(given))
        scope.add_event_processor(reporter.process)
        yield reporter.report


def _tags(given: Given) -> dict[str, str]:
    tags: dict[str, object]
    if isinstance(given, Batch):
        tags = {"subscription": given.subscription, "batch_size": len(given._all)}
    elif isinstance(given, Job):
        tags = {"kind": given.kind, "job_id": given.id, "attempt": given.attempt}
    else:
        tags = {"subscription": given.subscription, "attempt": given.attempt}
        tags |= {"event_type": given.event.type, "event_id": given.event.id}
        if given._job_id is not None:
            tags["job_id"] = given._job_id

    if given.database.name != MAIN:
        tags["database"] = given.database.name
    return {f"postrider.{name}": str(value) for name, value in tags.items()}


class _Reporter:
    """Sees all events of one call, also those that the handler or its framework sends."""

    def __init__(self, given: Given) -> None:
        self._interrupted = given.interrupted
        self._sent: list[BaseException] = []
        self._reported: BaseException | None = None

    def process(self, event: "Event", hint: "Hint") -> "Event | None":  # noqa: UP037
        error = hint["exc_info"][1] if hint.get("exc_info") else None
        if error is None:
            return event

        exceptions = event.get("exception", {}).get("values", [])
        if error is self._reported:
            exceptions[-1]["mechanism"] |= {"type": "postrider", "handled": False}
        elif self._is_no_failure(error):
            return None
        else:
            self._sent.append(error)

        # The variables of the package's own frames contain payloads.
        for exception in exceptions:
            for frame in exception.get("stacktrace", {}).get("frames", []):
                if str(frame.get("module")).startswith("postrider_client."):
                    frame.pop("vars", None)
        return event

    def _is_no_failure(self, error: BaseException) -> bool:
        """Django's tasks, for example, log whatever ends them as an error."""
        is_obeying = isinstance(error, STOPS) and self._interrupted.is_set()
        return is_obeying or isinstance(error, Snooze | Suspended)

    def report(self, failures: list[Failure]) -> None:
        for failure in failures:
            if isinstance(failure.of, Batch):
                continue

            if any(failure.error is sent for sent in self._sent):
                self._sent = [sent for sent in self._sent if sent is not failure.error]
            else:
                self._reported = failure.error
                _capture(failure)


def _capture(failure: Failure) -> None:
    """Several attempts can fail with one exception object, which Sentry would send only once.

    Its version 3 marks the object, and version 2 keeps it in the context.
    """
    with _CAPTURING:
        vars(failure.error).pop("_handled_by_sentry", None)
        capture = sentry_sdk.capture_exception
        contextvars.copy_context().run(capture, failure.error, tags=_tags(failure.of))
