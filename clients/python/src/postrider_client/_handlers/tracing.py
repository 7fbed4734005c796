"""An OpenTelemetry span around each handler. It is imported only after OpenTelemetry itself."""

import contextlib
from collections.abc import Iterator, Mapping
from functools import partial

from opentelemetry import trace
from opentelemetry.context import Context
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from .._base.fleet import MAIN
from .._values.report import type_name
from .messages import Batch, Delivery, Job
from .monitor import Failure, Given, Listener, Monitor

# It tracks the global provider, also one that is set later.
TRACER = trace.get_tracer("postrider_client")
PROPAGATOR = TraceContextTextMapPropagator()


def is_wanted(given: Given) -> bool:
    """Without a global provider, the handler's own spans can still continue a trace."""
    provider = trace.get_tracer_provider()
    if not isinstance(provider, trace.ProxyTracerProvider | trace.NoOpTracerProvider):
        return True
    return not isinstance(given, Batch) and bool(headers_of(given))


@contextlib.contextmanager
def traced(given: Given) -> Iterator[Listener]:
    # Never the span that was active when the worker started.
    parent, links = Context(), []
    if isinstance(given, Batch):
        producers = (trace.get_current_span(producer_of(each)) for each in given._all)
        contexts = (producer.get_span_context() for producer in producers)
        links = [trace.Link(context) for context in contexts if context.is_valid]
    else:
        parent = producer_of(given)

    name = given.kind if isinstance(given, Job) else given.subscription
    span = TRACER.start_span(
        f"process {name}", parent, trace.SpanKind.CONSUMER, attributes_of(given, name), links
    )

    current = span if span.get_span_context().is_valid else trace.get_current_span(parent)
    with trace.use_span(current, record_exception=False, set_status_on_exception=False):
        yield partial(end, span)


def headers_of(message: Job | Delivery) -> Mapping[str, str]:
    return message.headers if isinstance(message, Job) else message.event.headers


def producer_of(message: Job | Delivery) -> Context:
    headers = {name.lower(): value for name, value in headers_of(message).items()}
    return PROPAGATOR.extract(headers, Context())


def attributes_of(given: Given, name: str) -> dict[str, str | int]:
    attributes: dict[str, str | int] = {
        "messaging.system": "postrider",
        "messaging.operation.name": "process",
        "messaging.operation.type": "process",
        "messaging.destination.name": name,
    }
    if given.database.name != MAIN:
        attributes["postrider.database"] = given.database.name

    if isinstance(given, Batch):
        return attributes | {"messaging.batch.message_count": len(given._all)}
    if isinstance(given, Delivery):
        attributes["postrider.event_type"] = given.event.type

    message_id = given.id if isinstance(given, Job) else given.event.id
    return attributes | {
        "messaging.message.id": str(message_id),
        "postrider.attempt": given.attempt,
    }


def end(span: trace.Span, failures: list[Failure]) -> None:
    if failures:
        # If a whole batch has failed, that comes after the failures of its deliveries.
        error = failures[-1].error
        span.set_attribute("error.type", type_name(error))
        span.set_status(trace.StatusCode.ERROR)
        span.record_exception(error)
    span.end()


def flush() -> None:
    if force_flush := getattr(trace.get_tracer_provider(), "force_flush", None):
        force_flush()


MONITOR = Monitor(traced, flush, is_wanted)
