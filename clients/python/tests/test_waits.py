"""Waits for the first of several events, and for a condition."""

import asyncio
import math
from datetime import date, timedelta
from functools import partial
from typing import assert_type

import pytest
from conftest import Project
from postrider_client import App, InvalidError, Job, Snooze, StepError
from test_steps import PARCEL, Parcel, declared, never

HOUR = 3600


def test_a_wait_hears_lists_globs_filters_and_events_without_a_tenant(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    sent, lost = app.event("post.sent", Parcel), app.event("post.lost", int)

    @app.job("waits.several")
    def several(job: Job) -> object:
        events = [
            job.wait_for_event("first", [lost, sent], "list", timeout=HOUR),
            job.wait_for_event("second", (sent, "post.lost"), "list", timeout=HOUR),
            job.wait_for_event("glob", "post.*", "filter", timeout=HOUR, filter="$.data > 2"),
            job.wait_for_event("shared", lost, "shared", timeout=HOUR, without_tenant=True),
        ]
        return [event and (event.type, event.data) for event in events]

    @app.job("waits.refused")
    async def refused(job: Job) -> None:
        for count in (0, 21):
            with pytest.raises(InvalidError, match="1 to 20"):
                await job.wait_for_event_async("a", [sent] * count, "a", timeout=1)
        with pytest.raises(StepError, match="strpe"):
            await job.wait_for_event_async("b", "incoming.strpe.paid", "a", timeout=1)
        with pytest.raises(StepError, match="filter"):
            await job.wait_for_event_async("c", sent, "a", timeout=1, filter="$$")

    testing = declared(app)
    refused.enqueue(db)
    several.enqueue(db, tenant="acme")
    testing.run_due()

    sent.record(db, "list", PARCEL, tenant="acme")
    for number, subject in enumerate(["list", "filter", "filter"], 1):
        lost.record(db, subject, number, tenant="acme")
    lost.record(db, "shared", 4, tenant="other")
    lost.record(db, "shared", 5)
    heard = testing.run_due()[-1].output
    assert heard == [(sent.name, PARCEL), (lost.name, 1), (lost.name, 3), (lost.name, 5)]


def test_a_time_that_has_passed_means_no_wait(project: Project) -> None:
    app = App(schema=project.schema)
    changed, left = app.event("row.changed"), HOUR

    @app.job("waits.past")
    def past(job: Job) -> object:
        for mistake in (math.nan, -math.inf, timedelta.max):
            with pytest.raises(InvalidError, match="duration"):
                job.sleep("mistake", mistake)

        job.sleep("begun", left)
        job.sleep("new", timedelta(seconds=left))
        return [
            job.wait_for_event("event", changed, "past", timeout=left),
            job.wait_until("condition", lambda: False, changed, "past", timeout=left),
        ]

    testing = declared(app)
    past.enqueue(project.db)
    testing.run_due()

    testing.advance(2 * HOUR)
    left = -HOUR
    assert testing.run_due()[-1].output == [None, None]


def test_a_condition_is_checked_after_each_event_and_at_its_deadline(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    changed, rows = app.event("row.changed"), dict[str, Parcel]()
    seen = dict[str, list[Parcel | None]]()

    def check(subject: str) -> Parcel | None:
        row = rows.get(subject)
        if subject.endswith("during the check") and row is None:
            rows[subject] = PARCEL
            changed.record(db, subject)
        return row

    @app.job("waits.thread", max_attempts=1)
    def thread(job: Job[str]) -> None:
        name = job.arguments
        row = job.wait_until("row", lambda: check(name), changed, name, timeout=HOUR, model=Parcel)
        seen.setdefault(name, []).append(assert_type(row, Parcel | None))
        again(name)

    @app.job("waits.coroutine", max_attempts=1)
    async def coroutine(job: Job[str]) -> None:
        name = job.arguments
        look = partial(asyncio.to_thread, check, name)
        row = await job.wait_until_async("row", look, ["row.*"], name, timeout=HOUR, model=Parcel)
        seen.setdefault(name, []).append(row)
        again(name)

    def again(name: str) -> None:
        """The next run must get the stored value, although the row has changed."""
        rows[name] = Parcel(date.max)
        if len(seen[name]) == 1:
            raise Snooze(0)

    def both(*cases: str) -> list[str]:
        return [f"{kind} {case}" for kind in ("thread", "coroutine") for case in cases]

    def ended() -> object:
        seen.clear()
        testing.run_due()
        return seen

    testing = declared(app)
    rows |= dict.fromkeys(both("at once"), PARCEL)
    for name in both("at once", "during the check", "later", "silently", "never"):
        (thread if name.startswith("thread") else coroutine).enqueue(db, name)
    assert ended() == {name: [PARCEL] * 2 for name in both("at once", "during the check")}

    rows |= dict.fromkeys(both("later", "silently"), PARCEL)
    for name in both("later", "never"):
        changed.record(db, name)
    assert ended() == {name: [PARCEL] * 2 for name in both("later")}

    testing.advance(HOUR)
    expected = {name: [rows.get(name)] * 2 for name in both("silently", "never")}
    assert ended() == expected


def test_the_error_of_a_check_reaches_the_handler(project: Project) -> None:
    app = App(schema=project.schema)
    changed = app.event("row.changed")

    @app.job("waits.failing")
    def failing(job: Job) -> object:
        with pytest.raises(ZeroDivisionError):
            job.wait_until("a", lambda: 1 / 0, changed, "a", timeout=HOUR)
        with pytest.raises(TypeError, match="wait_until_async"):
            job.wait_until("b", lambda: asyncio.sleep(0), changed, "a", timeout=HOUR)
        with pytest.raises(StepError, match="declared"):
            job.wait_until("c", never, "undeclared", "a", timeout=HOUR)
        return job.wait_until("a", lambda: 7, changed, "a", timeout=HOUR)

    testing = declared(app)
    failing.enqueue(project.db)
    assert testing.run_due()[-1].output == 7


async def test_a_job_built_by_hand_checks_a_condition_once() -> None:
    job = Job(id=1, kind="k", arguments=None)
    assert job.wait_until("a", lambda: (1, 2), "changed", "a", timeout=HOUR) == [1, 2]
    assert await job.wait_until_async("b", list, "changed", "a", timeout=HOUR) is None
    assert job.wait_for_event("c", ["paid", "declined"], "a", timeout=HOUR) is None
