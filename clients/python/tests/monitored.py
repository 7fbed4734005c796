"""An application with OpenTelemetry and Sentry, which both send to the test's RECEIVER.

WAY says how it works: as an `App`, over HTTP, or in a worker process of the command.
"""

import asyncio
import contextlib
import io
import os
import subprocess
import threading
from http.client import HTTPConnection
from typing import Any

import psycopg
import sentry_sdk
from opentelemetry import baggage, context, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor, ConsoleSpanExporter
from postrider_client import App, Batch, Job, Snooze, StepError, Worker
from postrider_client._handlers import monitoring
from postrider_client.sentry import PostriderIntegration

WAY, RECEIVER = os.environ["WAY"], os.environ["RECEIVER"]
HOUR = 3600


class Upload(io.StringIO):
    def write(self, span: str) -> int:
        with contextlib.closing(HTTPConnection(RECEIVER)) as connection:
            connection.request("POST", "/spans", span)
            connection.getresponse().read()
        return len(span)


# Spans leave only when the worker flushes them, and it has all the time for that.
monitoring.FLUSH_WITHIN = HOUR
provider = TracerProvider(shutdown_on_exit=False)
exporter = ConsoleSpanExporter(out=Upload())
provider.add_span_processor(BatchSpanProcessor(exporter, schedule_delay_millis=HOUR * 1000))
trace.set_tracer_provider(provider)
tracer = trace.get_tracer("shop")

sentry_sdk.init(
    f"http://key@{RECEIVER}/1",
    integrations=[PostriderIntegration()],
    auto_enabling_integrations=False,
    shutdown_timeout=HOUR,
    http_proxy="",
)

app = App(strict=True)
placed = app.event(f"{WAY}.placed")
# A job's attempts raise the same object, which Sentry would send only once.
failures: dict[int, Exception] = {}


def begin(job: Job) -> None:
    """Does what threads and coroutines do alike."""
    sentry_sdk.set_tag(f"job{job.id}", "began")
    action = job.arguments["do"]
    tracer.start_span(f"work {job.id}").end()

    if action == "chain":
        with psycopg.connect(os.environ["DATABASE_URL"]) as db:
            thread.enqueue(db, {"do": "child"})
    elif action == "fail":
        raise failures.setdefault(job.id, ValueError("as told"))
    elif action == "capture":
        try:
            raise KeyError("as told")
        except KeyError:
            sentry_sdk.capture_exception()
            raise
    elif action == "snooze":
        raise Snooze(HOUR)
    elif action == "linger":
        os.write(1, b"lingering\n")


@app.job(f"{WAY}.thread", max_attempts=2, backoff="1ms", timeout=HOUR)
def thread(job: Job) -> None:
    begin(job)
    if job.arguments["do"] == "sleep":
        job.sleep("rest", HOUR)
    elif job.arguments["do"] == "step":
        job.step("divide", lambda: 1 / 0, max_attempts=2)
    elif job.arguments["do"] == "call":
        job.call("child", coroutine, {"do": "called"}, delay=HOUR)
    elif job.arguments["do"] == "hide":
        with contextlib.suppress(StepError):
            job.step("outer", lambda: job.sleep("inner", 0))
    elif job.arguments["do"] in ("linger", "hang"):
        job.interrupted.wait()
        job.raise_if_interrupted()


@app.job(f"{WAY}.coroutine", max_attempts=2, backoff="1ms", timeout=HOUR)
async def coroutine(job: Job) -> None:
    await asyncio.sleep(0)
    begin(job)
    if job.arguments["do"] in ("linger", "hang"):
        await asyncio.Future()


slow = app.job(f"{WAY}.slow", max_attempts=1, timeout=0.3)(coroutine.function)


@app.job(f"{WAY}.stuck", backoff="1ms", timeout=3)
def stuck(_: Job) -> None:
    threading.Event().wait()


@app.batch_subscription(f"{WAY}.batch", placed, batch=10, max_attempts=1)
def index(batch: Batch) -> None:
    if any(each.event.data["do"] == "fail" for each in batch.deliveries):
        raise ValueError("as told")


def payload(action: str) -> dict[str, Any]:
    return {"do": action, "private": os.environ["PRIVATE"]}


def produce(db: psycopg.Connection) -> None:
    for action in ["chain", "fail", "capture", "snooze", "linger"]:
        for kind in (thread, coroutine):
            kind.enqueue(db, payload(action), key=os.environ["PRIVATE"])
    slow.enqueue(db, payload("hang"))

    if WAY == "app":
        thread.enqueue_many(db, map(payload, ["sleep", "hide", "step", "call"]))

    for action in ["pass", "fail"]:
        with tracer.start_as_current_span(f"record {action}"):
            placed.record(db, os.environ["PRIVATE"], payload(action))


def produce_with_headers(db: psycopg.Connection) -> None:
    own = {"TraceParent": os.environ["TRACEPARENT"]}
    for action, headers in [("own", own), ("full", {"a": "x" * 8180}), ("more", {"a": "b"})]:
        thread.enqueue(db, payload(action), headers=headers)


def pull() -> None:
    names = [thread.name, coroutine.name, slow.name, f"{WAY}.batch"]
    create = ["postrider", "tokens", "create", "monitored", "--role=consumer"]
    token = subprocess.check_output([*create, *(f"--handles={name}" for name in names)], text=True)

    worker = Worker(token=token, grace=0)
    for kind in (thread, coroutine, slow):
        worker.job(kind.name, concurrency=10)(kind.function)
    worker.batch_subscription(f"{WAY}.batch", batch=10)(index)
    worker.run()


if __name__ == "__main__":
    app.declare(migrate=False)

    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        thread.enqueue(db, payload("untraced"))

        remote = trace.SpanContext(1, 1, True, trace.TraceFlags(1), trace.TraceState([("k", "v")]))
        caller = trace.set_span_in_context(trace.NonRecordingSpan(remote))
        with tracer.start_as_current_span("request", caller):
            token = context.attach(baggage.set_baggage("user", "ada"))
            produce(db)
            produce_with_headers(db)
            context.detach(token)

    with tracer.start_as_current_span("start of the worker"):
        sentry_sdk.add_breadcrumb(message="start of the worker")
        pull() if WAY == "http" else app.run(migrate=False, grace=0)

    # Many processes end without `atexit`, such as uvicorn's after a signal.
    os._exit(0)
