"""The example of an order process, killed at every point.

Each order stops at a point of its own, so that one kill serves all points.
"""

import asyncio
import contextlib
import json
import os
import runpy
import signal
from collections.abc import Callable
from pathlib import Path

import psycopg
import pytest
from conftest import PATIENCE, Project, finished, until
from postrider_client.testing import Testing

EXAMPLE = Path(__file__).parents[3] / "examples/python/order_process.py"
SEATS = 50 if os.environ.get("POSTRIDER_TEST_LONG") else 2

# Runs the example unchanged. An order stays before or after the call that `points` names for it.
STOPPER = """
    import contextvars, json, logging, sys, threading
    from postrider_client._steps.channel import Channel

    sys.path.insert(0, sys.argv[1])
    import order_process as example

    points, order = json.loads(sys.argv[2]), contextvars.ContextVar("order")

    @example.app.around
    def note_order(job):
        order.set(job.arguments.get("order_id") or job.arguments["id"])
        yield

    def reach(point):
        if points[order.get() - 1] == point:
            open(f"reached-{order.get()}", "w").close()
            threading.Event().wait()

    def stopping(function, name_of):
        def wrapped(*arguments):
            reach(f"before {name_of(*arguments)}")
            try:
                return function(*arguments)
            finally:
                reach(f"after {name_of(*arguments)}")
        return wrapped

    def name_of_request(channel, request):
        return "{type} {name}".format_map(json.loads(request))

    example.ask_service = stopping(example.ask_service, lambda order, effect, key: effect)
    Channel.exchange = stopping(Channel.exchange, name_of_request)
    logging.disable()
    example.app.run(concurrency=len(points) + 2, migrate=False)
"""

TICKETS = [f"ticket {number}" for number in range(1, SEATS + 1)]
SHIPPED = f"shipped {SEATS} tickets"
EFFECTS = {
    "shipped": ["charged", *TICKETS, SHIPPED],
    "no address": ["charged", *TICKETS, "refunded"],
    "declined": ["charged", "cancelled"],
    "unanswered": ["charged", "cancelled"],
}
# The effects, and the requests to the engine, that are new on each way.
CALLS = {
    "shipped": [
        *["charged", "save charge", "wait payment"],
        *["children tickets", "ticket 2", "results tickets"],
        *[SHIPPED, "save ship"],
    ],
    "no address": ["fail ship", "step refund", "refunded", "save refund"],
    "declined": ["cancelled", "save cancel"],
    "unanswered": ["wait payment", "cancelled"],
}
CASES = [
    (way, f"{when} {call}") for way in CALLS for call in CALLS[way] for when in ("before", "after")
]


def test_each_effect_happens_once(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("POSTRIDER_SCHEMA", project.schema)
    monkeypatch.setenv("PGOPTIONS", f"-c search_path={project.schema}")
    example, db = runpy.run_path(str(EXAMPLE)), project.db
    testing = Testing(example["app"])
    testing.app.declare()
    example["create_table"]()

    for order, (way, _) in enumerate(CASES, 1):
        address = "" if way == "no address" else "1 Main Street"
        example["fulfil"].enqueue(db, {"id": order, "seats": SEATS, "address": address})
        if way != "unanswered":
            example["declined" if way == "declined" else "paid"].record(db, f"order:{order}")

    def pass_time_until(condition: Callable[[], bool]) -> None:
        def is_met() -> bool:
            # The worker is running, and may lock the same rows in another order.
            with contextlib.suppress(psycopg.errors.DeadlockDetected):
                db.execute("select advance_time('1 day')")
            return condition()

        asyncio.run(asyncio.wait_for(until(is_met), PATIENCE * SEATS))

    project.write("stopper.py", STOPPER)
    worker = project.start("stopper.py", str(EXAMPLE.parent), json.dumps([p for _, p in CASES]))
    pass_time_until(lambda: len(list(project.folder.glob("reached-*"))) == len(CASES))
    worker.kill()
    finished(worker, -signal.SIGKILL)

    # Shipping has three attempts, and a wait that was not begun needs its day.
    for _ in range(3):
        testing.advance(example["DAY"])
        testing.run_due(raise_errors=False)

    assert {job.state for job in testing.enqueued(db)} == {"completed"}
    for order, (way, point) in enumerate(CASES, 1):
        effects = project.rows(f"select effect from order_effect where order_id = {order}")
        assert sorted(effect for (effect,) in effects) == sorted(EFFECTS[way]), (way, point)
