"""Schedules that are set at run time, jobs that expire, and jobs that are found by their key."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import Any

import asyncpg
import pytest
from conftest import DATABASE_URL, Project
from postrider_client import (
    App,
    ChildFailed,
    InvalidError,
    Job,
    JobFailedError,
    Recorder,
    UndeclaredKindError,
)
from postrider_client.testing import Testing


@dataclass
class Digest:
    email: str


def digest(job: Job[Digest]) -> None:
    pass


def test_a_schedule_is_set_ticks_and_is_deleted(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    kind, testing = app.job("schedules.digest")(digest), Testing(app)
    app.declare(migrate=False)

    def set_to(cron: str, **options: Any) -> str:
        return kind.set_schedule(db, "ada", cron, Digest("a@b.c"), tenant="acme", **options)

    with db.transaction(force_rollback=True):
        set_to("@daily")
    assert [set_to("@daily"), set_to("@daily")] == ["created", "unchanged"]
    assert set_to("0 8 1 1 *", time_zone="Europe/Berlin") == "changed"

    wrong: dict[str, Any]
    for wrong in [{"time_zone": "Mars"}, {"catch_up": "never"}, {"timezone": "UTC"}]:
        with pytest.raises(InvalidError, match=next(iter(wrong))):
            set_to("@daily", **wrong)
    with pytest.raises(InvalidError, match="cron"):
        set_to("every day")
    with pytest.raises(InvalidError, match="arguments"):
        kind.set_schedule(db, "ada", "@daily", 1)  # type: ignore[arg-type]
    with pytest.raises(UndeclaredKindError):
        Recorder(schema=app.schema).set_schedule(db, "schedules.unknown", "ada", "@daily")

    testing.advance(timedelta(days=366))
    [run] = testing.run_due()
    assert isinstance(job := run.message, Job) and job.tick_at
    assert (job.tenant, job.key, job.arguments) == ("acme", "ada", Digest("a@b.c"))

    [schedule] = kind.schedules(db, tenant="acme")
    assert (schedule.arguments, schedule.time_zone) == (Digest("a@b.c"), "Europe/Berlin")
    assert (schedule.last_job_id, schedule.last_tick_at) == (job.id, job.tick_at)
    assert kind.schedules(db) == kind.schedules(db, tenant="acme", key="bob") == []
    assert [kind.delete_schedule(db, "ada", tenant="acme") for _ in range(2)] == [True, False]


async def test_schedules_are_listed_beyond_a_page_and_jobs_are_found(project: Project) -> None:
    app = App(schema=project.schema)
    kind = app.job("schedules.many")(digest)
    app.declare(migrate=False)

    db = await asyncpg.connect(DATABASE_URL)
    try:
        await db.execute(f"begin; set local search_path = {app.schema}")
        await db.execute(
            """select set_schedule('schedules.many', n::text, '@daily', '{"email": ""}')
            from generate_series(1, 1000) n"""
        )
        assert await kind.set_schedule_async(db, "last", "@daily", Digest("")) == "created"
        keys = [each.key for each in await kind.schedules_async(db)]
        assert keys == [*map(str, range(1, 1001)), "last"]
        assert await kind.delete_schedule_async(db, "last")

        job = await kind.enqueue_async(db, Digest(""), key="ada", tenant="acme")
        assert await kind.find_async(db, "ada", tenant="acme") == job.id
        assert await kind.find_async(db, "ada") is None
    finally:
        await db.close()


def test_jobs_and_children_expire_unless_they_start_in_time(project: Project) -> None:
    app, db = App(schema=project.schema), project.db
    testing = Testing(app)

    @app.job("expiry.code")
    def code(_: Job) -> None:
        pass

    @app.job("expiry.parent")
    def parent(job: Job) -> str | None:
        try:
            job.call("code", code, expires_at=datetime(2020, 1, 1, tzinfo=UTC))
        except ChildFailed as failure:
            return str(failure)
        return None

    app.declare(migrate=False)
    [(now,)] = project.rows("select now()")
    late = code.enqueue(db, key="late", expires_after=timedelta(hours=1))
    timely = code.enqueue(db, expires_at=now + timedelta(days=1))
    waiting = parent.enqueue(db)
    assert testing.enqueued(db, code)[1].expires_at == now + timedelta(days=1)
    with pytest.raises(InvalidError, match="expires_at: must be a datetime with a time zone"):
        code.enqueue(db, expires_at=datetime(2030, 1, 1))

    testing.advance(timedelta(hours=2))
    [job] = [run.message for run in testing.run_due() if run.name == code.name]
    assert isinstance(job, Job) and job.id == timely.id
    assert job.enqueued_at and abs(job.enqueued_at - now) < timedelta(hours=3)

    assert code.find(db, "late") == late.id
    with pytest.raises(JobFailedError, match="was discarded: expired before it started"):
        code.result(late.id)
    assert "expired before it started" in str(parent.result(waiting.id))
