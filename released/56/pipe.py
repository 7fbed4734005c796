"""A worker that speaks the worker protocol itself, as one in any language would.

It sends every kind of line, and prints the documented fields of those that it gets. Needs
`postrider` on the PATH, DATABASE_URL of a test database, and FLEET_FILE.
"""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from typing import Any

import psycopg

Line = dict[str, Any]

HOUR_MS = 3_600_000
JOB = "attempt is_last_attempt kind tenant key tick_at arguments"
DELIVERY = "attempt is_last_attempt subscription is_replay replay_id"
EVENT = "type subject key tenant data headers"
ORDER = {"description": "An order.", "exposure": "external", "schema": {}, "check": "warn"}
START = {
    "type": "start",
    "protocol": 1,
    "name": "office:1 shop",
    "types": [
        {"name": "order.placed", "version": 2, **ORDER},
        {"name": "page.viewed"},
        {"name": "parcel.packed"},
    ],
    "kinds": [{"name": "mail", "policy": {"max_attempts": 2}}],
    "subscriptions": [
        {"name": "ledger", "globs": ["order.*"]},
        {"name": "search", "globs": ["page.*"], "batch": 10},
    ],
    "periodic": [],
    "backfills": {},
    "batch_handlers": ["search"],
    "concurrency": 1,
    "queues": {"default": 1},
    "grace_ms": 60_000,
    "stuck_after_ms": 600_000,
}

db = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)


class Engine:
    """`postrider pipe`, as a child process."""

    def __init__(self, *flags: str, **start: object) -> None:
        command = ["postrider", "pipe", *flags]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.calls = 0
        self.send(**(START | start))

    def send(self, **line: object) -> None:
        assert self.process.stdin
        self.process.stdin.write(json.dumps(line).encode() + b"\n")
        self.process.stdin.flush()

    def read(self, wanted: str) -> Line:
        """Returns the next line of a type, and ignores the others."""
        assert self.process.stdout
        for text in self.process.stdout:
            line: Line = json.loads(text)
            if line["type"] == wanted:
                assert "token" not in line or list(line)[:2] == ["type", "id"], line
                return line
            assert line["type"] != "error", line
        raise EOFError(f"the engine sent no {wanted}")

    def answer(self, job: Line, outcome: str, **fields: object) -> None:
        self.send(type=outcome, id=job["id"], **fields)

    def ask(self, job: Line, request: str, **fields: object) -> Line:
        self.calls += 1
        self.send(type=request, id=job["id"], call=self.calls, **fields)
        reply = self.read("reply")
        assert reply["call"] == self.calls, reply
        print(request, fields.get("name"), reply["result"])
        return reply

    def end(self) -> None:
        assert self.process.stdout
        self.process.stdout.read()
        assert self.process.wait() == 0


@contextlib.contextmanager
def due() -> Iterator[Engine]:
    """Runs an engine until no job is due."""
    engine = Engine("--until-idle")
    yield engine
    engine.end()


def show(line: Line, fields: str) -> Line:
    print(json.dumps({name: line[name] for name in fields.split()}))
    return line


def sql(query: str, *values: object) -> Any:
    return db.execute(f"select {query}", values).fetchall()[0][0]


def enqueue(arguments: object) -> Any:
    call = "job_id from postrider.enqueue('mail', %s, tenant => 'acme', key => 'order:1')"
    return sql(call, json.dumps(arguments))


def show_status(job_id: int) -> None:
    status = sql("to_jsonb(s) from postrider.job_status(%s, 'acme') s", job_id)
    show(status, "state attempt progress waits_in output error")


def outcomes() -> None:
    first = enqueue({"to": "Jürgen"})
    with due() as engine:
        engine.answer(show(engine.read("job"), JOB), "snoozed", delay_ms=HOUR_MS)
    sql("postrider.advance_time('2 hours')")
    with due() as engine:
        engine.answer(show(engine.read("job"), JOB), "failed", error="busy", delay_ms=HOUR_MS)
    sql("postrider.advance_time('2 hours')")
    second = enqueue("nobody")
    with due() as engine:
        engine.answer(show(engine.read("job"), JOB), "done", output={"sent": True})
        engine.answer(engine.read("job"), "failed", error="no address", permanent=True)
    show_status(first)
    show_status(second)


def deliveries() -> None:
    record = "postrider.record('order.placed', 'order:1', %s, headers => %s)"
    sql(record, '{"amount": 12}', '{"a": "b"}')
    with due() as engine:
        delivery = show(engine.read("delivery"), DELIVERY)
        show(delivery["event"], EVENT)
        sql("postrider.complete(%s, %s::bigint, '7')", delivery["id"], delivery["token"])
        engine.answer(delivery, "done", in_transaction=True)

    sql("count(postrider.record('page.viewed', 'page:' || n)) from generate_series(1, 3) n")
    with due() as engine:
        batch = show(engine.read("batch"), "subscription")
        first, second, third = batch["deliveries"]
        show(first, DELIVERY)
        subjects = [each["event"]["subject"] for each in batch["deliveries"]]
        print(batch["id"] == first["id"], subjects)
        exceptions = [
            {"type": "failed", "id": second["id"], "error": "gone", "permanent": True},
            {"type": "snoozed", "id": third["id"], "delay_ms": HOUR_MS},
        ]
        sql("postrider.complete_many(%s::bigint[], %s::bigint)", [first["id"]], batch["token"])
        engine.answer(batch, "done", in_transaction=True, **{"except": exceptions})
    ends = "array_agg(state::text order by id) from postrider.job_history where id >= %s"
    print(sql(ends, first["id"]))


def steps() -> None:
    sql("postrider.clear_work()")
    job_id = enqueue("steps")
    packed = {"event_type": "parcel.packed", "subject": "order:1", "delay_ms": 24 * HOUR_MS}
    with due() as engine:
        job = engine.read("job")
        engine.ask(job, "step", name="charge")
        engine.ask(job, "save", name="charge", output={"paid": 12})
        engine.ask(job, "step", name="book")
        sql("postrider.save_step(%s, %s::bigint, 'book', '1', '1 ms')", job["id"], job["token"])
        engine.ask(job, "progress", output="charged")
        engine.ask(job, "sleep", name="pause", delay_ms=HOUR_MS)
        engine.answer(job, "snoozed", delay_ms=0)
    show_status(job_id)

    sql("postrider.advance_time('2 hours')")
    with due() as engine:
        job = engine.read("job")
        engine.ask(job, "sleep", name="pause", delay_ms=HOUR_MS)
        engine.ask(job, "wait", name="packed", since="2020-01-01T00:00:00Z", **packed)
        engine.answer(job, "snoozed", delay_ms=0)

    sql("postrider.record('parcel.packed', 'order:1', '5', tenant => 'acme')")
    with due() as engine:
        job = engine.read("job")
        print(engine.ask(job, "step", name="charge")["output"])
        print(engine.ask(job, "step", name="book")["output"])
        show(engine.ask(job, "wait", name="packed", **packed)["output"], EVENT)
        show(engine.ask(job, "step", name="charge"), "permanent")
        engine.answer(job, "done")
    show_status(job_id)


def interruption() -> None:
    nightly = {"name": "nightly", "kind": "mail", "cron": "0 0 29 2 *"}
    engine = Engine("--migrate", "--no-relay", periodic=[nightly], backfills={"ledger": "2d"})
    print(type(engine.read("ready")["version"]))
    job_id = enqueue("slow")
    job = engine.read("job")
    sql("postrider.cancel_job(%s, 'acme')", job_id)
    print(show(engine.read("interrupt"), "reason")["id"] == job["id"])
    engine.answer(job, "failed", error="interrupted")
    engine.send(type="stop")
    engine.end()
    print(sql("state from postrider.job_status(%s, 'acme')", job_id))


def refusal(*flags: str, **start: object) -> None:
    engine = Engine(*flags, **start)
    error = engine.read("error")
    print("refused:", type(error["message"]), "hint" in error)
    engine.process.communicate()


def fleet() -> None:
    flags = ["--fleet", os.environ["FLEET_FILE"]]
    refusal(*flags)
    Engine(*flags, "--declare-only", "--migrate", fleet=True).end()
    enqueue_in_acme = ["postrider", "jobs", "enqueue", "mail", "--in", "acme", *flags]
    subprocess.run(enqueue_in_acme, check=True, stdout=subprocess.DEVNULL)
    engine = Engine(*flags, fleet=True)
    job = show(engine.read("job"), "id job_id")
    database = show(job["database"], "name")
    with psycopg.connect(database["url"]) as acme:
        print([database[key] == getattr(acme.info, key) for key in ("host", "port", "dbname")])
        engine.ask(job, "progress", output=1)
        acme.execute("select postrider.complete(%s, %s::bigint)", [job["job_id"], job["token"]])
    engine.answer(job, "done", in_transaction=True)
    engine.send(type="stop")
    engine.end()


Engine("--declare-only").end()
outcomes()
deliveries()
steps()
interruption()
refusal(protocol=0)
fleet()
