"""Traces and error reports, from the real SDKs of OpenTelemetry and Sentry to a local receiver."""

import asyncio
import gzip
import json
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from conftest import PATIENCE, SCHEMA, Project, Server, finished, said, until
from test_django import DATABASE, run

Json = dict[str, Any]

MONITORED = Path(__file__).with_name("monitored.py")
PRIVATE = "ada@example.com"
TRACE = f"{1:032x}"
OTHER_TRACE = "0af7651916cd43dd8448eb211c80319c"


class Receiver(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Request)
        self.spans: list[Json] = []
        self.events: list[Json] = []
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def settings(self, way: str) -> dict[str, str]:
        return {
            "RECEIVER": f"127.0.0.1:{self.server_port}",
            "WAY": way,
            "PRIVATE": PRIVATE,
            "TRACEPARENT": f"00-{OTHER_TRACE}-b7ad6b7169203331-01",
        }

    def span(self, name: str) -> Json:
        [span] = [each for each in self.spans if each["name"] == name]
        return span

    def spans_of(self, message_id: object) -> list[Json]:
        name = "messaging.message.id"
        return [each for each in self.spans if each["attributes"].get(name) == str(message_id)]


class Request(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        if self.path == "/spans":
            self.server.spans.append(json.loads(body))
        else:
            _, item, payload, *_ = gzip.decompress(body).splitlines()
            if json.loads(item)["type"] == "event":
                self.server.events.append(json.loads(payload))

        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        pass


@dataclass
class Result:
    """What one run of the monitored application has left."""

    way: str
    received: Receiver
    jobs: dict[str, int]
    """The ids, by a kind and an action, such as `thread fail`."""
    headers: dict[int, Json]

    def failed_attempts(self) -> dict[str, list[str]]:
        """Returns the type of error that each attempt of a job must be reported with."""
        failures = {"slow hang": ["TimeoutError"]}
        for kind in ("thread", "coroutine"):
            failures |= {f"{kind} fail": ["ValueError"] * 2, f"{kind} capture": ["KeyError"] * 2}
        if self.way == "app":
            failures["thread hide"] = ["StepError"] * 2
            failures["thread step"] = ["ZeroDivisionError", "StepFailed"]
        return failures


@pytest.fixture(scope="module", params=["app", "http"])
def result(
    request: pytest.FixtureRequest, server: Server, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Result]:
    way = request.param
    project = Project(tmp_path_factory.mktemp(way), server.db, SCHEMA)
    request.addfinalizer(project.end_processes)

    own = f"join subscription s on s.id = subscription_id where s.name like '{way}.%'"
    columns = "j.id, split_part(s.name, '.', 2) || ' ' || (arguments ->> 'do'), headers"
    busy = f"""select from job j {own} and arguments ->> 'do' is distinct from 'linger'
        and (j.state = 'running' or due_at < now() + '30 min')"""
    deliveries = f"select from job_history {own} and s.name like '%.batch' and state = 'discarded'"

    with closing(Receiver()) as receiver:
        worker = project.start(str(MONITORED), POSTRIDER_URL=server.url, **receiver.settings(way))
        for _ in range(2):
            said(worker, "lingering")

        is_done = until(lambda: server.rows(deliveries) and not server.rows(busy))
        asyncio.run(asyncio.wait_for(is_done, PATIENCE))
        worker.terminate()
        assert "cannot report" not in finished(worker)

        query = f"select {columns} from job j {own} union select {columns} from job_history j {own}"
        rows = [row for row in server.rows(query) if row[1]]
        jobs = {name: job for job, name, _ in rows}
        yield Result(way, receiver, jobs, {job: headers for job, _, headers in rows})


def error_of(event: Json) -> Json:
    return dict(event["exception"]["values"][-1])


def functions_of(event: Json) -> list[str]:
    return [frame["function"] for frame in error_of(event)["stacktrace"]["frames"]]


def test_only_trace_headers_are_added_and_only_where_they_fit(result: Result) -> None:
    span_id = result.received.span("request")["context"]["span_id"].removeprefix("0x")
    trace = {"traceparent": f"00-{TRACE}-{span_id}-01", "tracestate": "k=v"}

    def headers(action: str) -> Json:
        return result.headers[result.jobs[f"thread {action}"]] or {}

    assert headers("fail") == trace and headers("more") == {**trace, "a": "b"}
    assert [list(headers(each)) for each in ("own", "full", "untraced")] == [
        ["TraceParent"],
        ["a"],
        [],
    ]


def test_a_trace_continues_into_handlers_and_the_jobs_that_they_enqueue(result: Result) -> None:
    received, chains = result.received, set()

    for kind in ("thread", "coroutine"):
        job = result.jobs[f"{kind} chain"]
        [span] = received.spans_of(job)
        assert (span["name"], span["kind"]) == (f"process {result.way}.{kind}", "SpanKind.CONSUMER")
        assert span["parent_id"] == received.span("request")["context"]["span_id"]
        assert received.span(f"work {job}")["parent_id"] == span["context"]["span_id"]
        assert span["attributes"]["messaging.system"] == "postrider"
        chains.add(span["context"]["span_id"])

    children = [each for each in received.spans if each["name"] == f"process {result.way}.thread"]
    assert chains <= {each["parent_id"] for each in children}

    if result.way == "app":
        [parent] = received.spans_of(result.jobs["thread call"])
        headers = result.headers[result.jobs["coroutine called"]]
        assert parent["context"]["span_id"].removeprefix("0x") in headers["traceparent"]

    [own] = received.spans_of(result.jobs["thread own"])
    [untraced] = received.spans_of(result.jobs["thread untraced"])
    assert own["context"]["trace_id"] == f"0x{OTHER_TRACE}" and untraced["parent_id"] is None


def test_a_batch_links_to_the_span_of_each_event(result: Result) -> None:
    received = result.received
    passing, failing = (
        received.span(f"record {each}")["context"]["span_id"] for each in ("pass", "fail")
    )
    batches = {
        frozenset(link["context"]["span_id"] for link in span["links"]): span["status"]
        for span in received.spans
        if span["name"] == f"process {result.way}.batch"
    }

    assert {links: status["status_code"] for links, status in batches.items()} == {
        frozenset([passing, failing]): "ERROR",
        frozenset([passing]): "UNSET",
        frozenset([failing]): "ERROR",
    }


def test_only_a_failure_sets_the_status_of_its_span(result: Result) -> None:
    for name, job in result.jobs.items():
        if name == "coroutine called":  # It is not due yet.
            continue

        spans = result.received.spans_of(job)
        errors = result.failed_attempts().get(name, [None])
        assert [span["attributes"].get("error.type") for span in spans] == errors, name
        assert {span["status"]["status_code"] == "ERROR" for span in spans} == {any(errors)}


def test_sentry_gets_each_failed_attempt_once_and_nothing_else(result: Result) -> None:
    expected = Counter(
        (f"{result.way}.{name.split()[0]}", str(result.jobs[name]), str(attempt), error)
        for name, errors in result.failed_attempts().items()
        for attempt, error in enumerate(errors, 1)
    )
    jobs = [event for event in result.received.events if "postrider.kind" in event["tags"]]
    tags = ["postrider.kind", "postrider.job_id", "postrider.attempt"]
    assert Counter((*map(e["tags"].get, tags), error_of(e)["type"]) for e in jobs) == expected

    # The call with both deliveries has used no attempt.
    [delivery] = [event for event in result.received.events if event not in jobs]
    assert delivery["tags"]["postrider.subscription"] == f"{result.way}.batch"
    assert "postrider.event_id" in delivery["tags"] and "index" in functions_of(delivery)
    assert delivery["tags"]["postrider.job_id"].isdecimal()
    assert error_of(delivery)["mechanism"]["handled"] is False


def test_each_attempt_has_its_stack_and_a_scope_of_its_own(result: Result) -> None:
    events = [event for event in result.received.events if "postrider.kind" in event["tags"]]

    for event in events:
        began = [tag for tag in event["tags"] if tag.startswith("job")]
        if not began and error_of(event)["type"] == "TimeoutError":
            continue  # On a busy machine, the time can run out before the handler begins.

        assert began == [f"job{event['tags']['postrider.job_id']}"]
        assert {"begin", "coroutine", "step", "<lambda>"} & set(functions_of(event))
        assert "start of the worker" not in json.dumps(event.get("breadcrumbs"))

    assert len({event["contexts"]["trace"]["trace_id"] for event in events}) == len(events)


def test_no_payload_key_or_subject_is_sent(result: Result) -> None:
    assert PRIVATE not in json.dumps([result.received.spans, result.received.events])


def test_a_stuck_handler_is_reported_before_its_process_is_ended(quick_project: Project) -> None:
    quick_project.write("monitored.py", MONITORED.read_text())
    flags = ["--processes=1", "--stuck-after=0.1", "--no-migrate", "--no-relay"]

    with closing(Receiver()) as receiver:
        settings = receiver.settings("process")
        command = quick_project.start("-m", "postrider_client", "monitored", *flags, **settings)
        said(command, "handling")
        [(job,)] = quick_project.rows("select job_id from enqueue('process.stuck')")
        said(command, "exited with code 1")

    event, span = receiver.events[-1], receiver.spans_of(job)[-1]
    assert error_of(event)["value"] == "the handler timed out, and did not stop"
    assert "stuck" in functions_of(event) and span["status"]["status_code"] == "ERROR"


def test_django_tasks_continue_the_trace_and_are_reported_once(
    quick_project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    quick_project.write("monitored.py", MONITORED.read_text())
    quick_project.write(
        "tasks.py",
        """
        import sentry_sdk
        from django.tasks import task
        from monitored import tracer
        from postrider_client import Snooze
        from postrider_client.django import current_job

        @task
        def plain():
            tracer.start_span(f"plain {current_job().headers.get('a')}").end()
            raise ValueError

        @task
        async def coroutine():
            tracer.start_span("coroutine").end()
            try:
                raise Snooze(3600)
            except Snooze:
                sentry_sdk.capture_exception()
                raise
        """,
    )
    script = """
    import asyncio
    from django.db import transaction
    from monitored import tracer
    from postrider_client.django import use_headers
    from postrider_client.testing import Testing
    import tasks

    app.declare(migrate=False)
    with tracer.start_as_current_span("request"):
        with use_headers({"a": "b"}), transaction.atomic():
            transaction.on_commit(tasks.plain.enqueue)
        asyncio.run(tasks.coroutine.aenqueue())
    Testing(app).run_due(raise_errors=False)
    """
    backend = {"BACKEND": "postrider_client.django.tasks.PostriderBackend"}
    tasks = {"default": {**backend, "OPTIONS": {"max_attempts": 1}}}

    with closing(Receiver()) as receiver:
        for name, value in receiver.settings("django").items():
            monkeypatch.setenv(name, value)
        run(quick_project, script, DATABASES={"default": DATABASE}, TASKS=tasks)

    spans = [receiver.span(name) for name in ("request", "plain b", "coroutine")]
    assert len({span["context"]["trace_id"] for span in spans}) == 1
    [event] = receiver.events
    assert (error_of(event)["type"], event["tags"]["postrider.attempt"]) == ("ValueError", "1")


def test_no_sdk_is_imported_and_its_api_alone_passes_a_trace_on(quick_project: Project) -> None:
    script = f"""
        import os, sys
        import psycopg
        from postrider_client import App
        from postrider_client.testing import Testing

        app, db = App(), psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)

        @app.job("unmonitored")
        def handle(job):
            if job.arguments:
                handle.enqueue(db)
            return job.headers.get("traceparent")

        def passed_on():
            handle.enqueue(db, True, headers=dict(traceparent=TRACEPARENT))
            return Testing(app).run_due()[-1].output

        TRACEPARENT = "00-{OTHER_TRACE}-b7ad6b7169203331-01"
        app.declare(migrate=False)
        assert passed_on() is None
        assert "opentelemetry" not in sys.modules and "sentry_sdk" not in sys.modules

        import opentelemetry.trace
        assert passed_on() == TRACEPARENT
    """
    quick_project.write("script.py", script)
    quick_project.run("script.py")
