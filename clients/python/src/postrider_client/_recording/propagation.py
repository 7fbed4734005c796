"""Adds the active OpenTelemetry span to events and jobs, as W3C trace headers."""

import json
import sys
from collections.abc import Mapping

HEADERS_BYTES_MAX = 8192


def has_opentelemetry() -> bool:
    """An application that has not imported OpenTelemetry has neither spans nor a provider."""
    return "opentelemetry.trace" in sys.modules


def add_trace(batch: list[dict[str, object]]) -> None:
    """Adds the headers to the elements of `record_many` or `enqueue_many`."""
    if not has_opentelemetry():
        return

    # Not the global propagator: baggage would count as an event's content, and reach webhooks.
    from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

    trace: dict[str, str] = {}
    TraceContextTextMapPropagator().inject(trace)
    if not trace:
        return

    only_trace = with_trace({}, trace)
    for fields in batch:
        given = fields.get("headers")
        fields["headers"] = only_trace if given is None else with_trace(given, trace)


def with_trace(given: object, trace: dict[str, str]) -> object:
    """Adds only what fits, so that tracing never causes a refusal."""
    if not isinstance(given, Mapping) or "traceparent" in (str(name).lower() for name in given):
        return given

    for added in (trace, {"traceparent": trace["traceparent"]}):
        headers = {**added, **given}
        if len(json.dumps(headers, default=str, skipkeys=True)) <= HEADERS_BYTES_MAX:
            return headers
    return given
