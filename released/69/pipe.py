"""A worker that speaks the lines which version 0.2.0 added to the worker protocol.

Needs `postrider` on the PATH, and DATABASE_URL of a test database.
"""

import json
import os
import subprocess
import uuid
from collections.abc import Callable
from typing import Any

import psycopg

Line = dict[str, Any]

WEEK_MS = 604_800_000
START = {
    "type": "start",
    "protocol": 1,
    "types": [{"name": "visa.granted"}, {"name": "payment.made"}],
    "kinds": [{"name": "trip.book"}, {"name": "trip.leg"}],
    "completes_in_transaction": ["trip.leg"],
    "concurrency": 1,
}

db = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
shown: set[str] = set()


class SingleRun:
    """`postrider pipe --once`, as a child process."""

    def __init__(self) -> None:
        command = ["postrider", "pipe", "--once", "--deadline", "4m"]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.calls = 0
        self.send(**START)

    def send(self, **line: object) -> None:
        assert self.process.stdin
        self.process.stdin.write(json.dumps(line).encode() + b"\n")
        self.process.stdin.flush()

    def read(self, *wanted: str) -> Line:
        """Returns the next line of these types, and ignores the others."""
        assert self.process.stdout
        for text in self.process.stdout:
            line: Line = json.loads(text)
            if line["type"] in wanted:
                return line
            assert line["type"] != "error", line
        raise EOFError(f"the engine sent none of {wanted}")

    def ask(self, job: Line, request: str, name: str, **fields: object) -> Line:
        """Sends a request, and prints its reply unless an earlier run got the same."""
        self.calls += 1
        self.send(type=request, id=job["id"], call=self.calls, name=name, **fields)
        reply = self.read("reply")
        assert reply["call"] == self.calls, reply

        known = {key: reply[key] for key in ("result", "attempts", "order") if key in reply}
        if (text := f"{request} {name}: {known}") not in shown:
            shown.add(text)
            print(text)
        return reply

    def work(self, handlers: dict[str, Callable[["SingleRun", Line], Line]]) -> None:
        while (line := self.read("job", "report"))["type"] == "job":
            self.send(id=line["id"], **handlers[line["kind"]](self, line))
        print("report:", line["is_finished"], line["failed"], line["next_due_at"] is not None)
        self.process.communicate()
        assert self.process.returncode == 0


def price_leg(_: SingleRun, job: Line) -> Line:
    complete = "select postrider.complete(%s, %s::bigint, to_jsonb(%s))"
    db.execute(complete, [job["id"], job["token"], job["arguments"] * 10])
    return {"type": "done", "in_transaction": True}


def book(run: SingleRun, job: Line) -> Line:
    suspended = {"type": "snoozed", "delay_ms": 0}
    uuid.UUID(job["idempotency_key"])

    quote = run.ask(job, "step", "quote", timeout_ms=300_000)
    if quote["result"] == "run":
        save = "select postrider.save_step_text(%s, %s::bigint, 'quote', %s)"
        db.execute(save, [job["id"], job["token"], '{"zone": 1, "eur": 2}'])
        run.ask(job, "saved", "quote")

    if run.ask(job, "step", "hotel", max_attempts=3)["result"] == "run":
        run.ask(job, "fail", "hotel", error="no room", permanent=True)

    first, second = ([{"kind": "trip.leg", "arguments": leg}] for leg in (1, 2))
    legs = run.ask(job, "children", "legs", jobs=first, more=True)
    if legs["result"] == "run":
        legs = run.ask(job, "children", "legs", jobs=second, **{"from": 1})
    if legs["result"] == "suspended":
        return suspended
    results = run.ask(job, "results", "legs", **{"from": 0})["output"]

    wait = {"subject": "trip", "delay_ms": WEEK_MS, "without_tenant": True}
    types = ["visa.*", "payment.made"]
    visa = run.ask(job, "wait", "visa", event_types=types, filter="$.data.days > 7", **wait)
    if visa["result"] == "suspended":
        return suspended

    if run.ask(job, "until", "paid", event_type="payment.made", **wait)["result"] == "run":
        if not db.execute("select from postrider.event where type = 'payment.made'").rowcount:
            run.ask(job, "not_yet", "paid")
            return suspended
        run.ask(job, "save", "paid", output=True)

    print(job["headers"], quote["output"], legs["output"]["total"], legs["output"]["failed"])
    print([each["output"] for each in results], visa["output"]["data"])
    return {"type": "done"}


for statement in (
    "select",
    """select postrider.enqueue('trip.book', headers => '{"locale": "de"}')""",
    """select postrider.record('visa.granted', 'trip', '{"days": 30}')""",
    "select postrider.record('payment.made', 'trip')",
):
    db.execute(statement)
    SingleRun().work({"trip.book": book, "trip.leg": price_leg})
