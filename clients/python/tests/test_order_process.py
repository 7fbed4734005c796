"""The example of an order process, killed at every step."""

import asyncio
import signal
import subprocess
from pathlib import Path

import pytest
from conftest import PATIENCE, Project, finished
from postrider_client import App

EXAMPLE = Path(__file__).parents[3] / "examples/python/order_process.py"

# Runs the example unchanged, and kills it before or after the commit of a new effect.
KILLER = """
    import os, runpy, signal, sys
    import psycopg

    example, moment = sys.argv[1:]
    commit = psycopg.Connection.commit

    def deadly_commit(db):
        new = "select effect from order_effect where xmin = pg_current_xact_id()::xid"
        [effect] = db.execute(new).fetchone() or [None]
        if moment == f"before {effect}":
            os.kill(os.getpid(), signal.SIGKILL)
        commit(db)
        if moment == f"after {effect}":
            os.kill(os.getpid(), signal.SIGKILL)

    psycopg.Connection.commit = deadly_commit
    runpy.run_path(example, run_name="__main__")
"""


def test_each_effect_happens_once(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    app, db = App(schema=project.schema), project.db
    app.job("order.fulfil")(print)
    app.declare()
    monkeypatch.setenv("PGOPTIONS", f"-c search_path={project.schema}")
    project.write("killer.py", KILLER)

    def start(moment: str) -> "subprocess.Popen[str]":
        # Skips the backoff of a killed attempt.
        db.execute("update job set due_at = now() where last_error is not null")
        return project.start("killer.py", str(EXAMPLE), moment)

    def effects(order: int) -> list[str]:
        query = f"select effect from order_effect where order_id = {order} order by 1"
        return [effect for (effect,) in project.rows(query)]

    def kill_around(effect: str, order: int) -> None:
        for moment, count in [("before", 0), ("after", 1)]:
            finished(start(f"{moment} {effect}"), -signal.SIGKILL)
            assert effects(order).count(effect) == count

    def wait_for(query: str, count: int) -> None:
        asyncio.run(asyncio.wait_for(project.has(query, [(count,)]), PATIENCE))

    db.execute("select enqueue('order.fulfil', '1')")
    kill_around("charged", 1)

    # Order 1 is shipped, order 2 has no address, and order 3 is never packed.
    db.execute("insert into shop_order values (1, 'Main Street'), (2, ''), (3, 'Side Street')")
    db.execute("select enqueue('order.fulfil', '2'), enqueue('order.fulfil', '3')")
    worker = start("never")
    wait_for("select count(*) from job, job_status(id) s where s.waits_in = 'packed'", 3)
    worker.kill()
    finished(worker, -signal.SIGKILL)

    db.execute("select record('parcel.packed', 'order:1', '{}')")
    kill_around("shipped", 1)
    db.execute("select record('parcel.packed', 'order:2', '{}')")
    kill_around("refunded", 2)

    db.execute("update shop_order set address = 'Too Late Lane' where id = 2")
    db.execute("select advance_time('1 hour')")
    worker = start("never")
    wait_for("select count(*) from job_history where state = 'completed'", 3)
    worker.terminate()
    finished(worker)
    assert effects(1) == ["charged", "shipped"]
    assert effects(2) == effects(3) == ["charged", "refunded"]
