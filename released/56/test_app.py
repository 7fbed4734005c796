"""A test of `app.py` with the package's pytest plugin, which needs `postrider_app = app:app`."""

import os

import psycopg
from app import report
from postrider_client.testing import Testing


def test_a_delayed_report_is_built(postrider: Testing) -> None:
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        report.enqueue(db, 1, delay=3600)
        assert [job.arguments for job in postrider.enqueued(db, report)] == [1]
    postrider.advance(3600)
    assert [(run.name, run.output) for run in postrider.run_due()] == [("report.build", 2)]
