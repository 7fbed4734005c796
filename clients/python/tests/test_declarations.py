"""What an app declares beside its handlers, and what follows when it drops or renames something."""

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pytest
from conftest import Project
from postrider_client import App, EngineError, InvalidError, Job, JobKind
from postrider_client.testing import Testing

PAUSED = "select name from periodic where paused_at is not null"


def shop(project: Project, *, has_schedule: bool, name: str | None = None) -> App:
    app = App(name=name, schema=project.schema, strict=True)
    app.job("declared.mail", queue="mail")(lambda job: None)
    purge: JobKind[object, None] = app.job("declared.purge")(lambda job: None)
    if has_schedule:
        app.periodic(purge, "0 3 * * *", {})
    return app


def test_a_schedule_pauses_when_its_own_app_drops_it(project: Project) -> None:
    shop(project, has_schedule=True, name="shop").declare()
    shop(project, has_schedule=False, name="other").declare()
    assert project.rows(PAUSED) == []

    shop(project, has_schedule=False, name="shop").declare()
    assert project.rows(PAUSED) == [("declared.purge",)]

    # The worker of one queue drops nothing of the others.
    shop(project, has_schedule=True, name="shop").run_once(queues={"mail": 1})
    assert project.rows(PAUSED) == []
    assert project.rows("select name from dropped_declarations() where app_name = 'shop'") == []


def test_a_renamed_kind_gets_the_jobs_of_its_former_name(project: Project) -> None:
    before = App(schema=project.schema)
    former: JobKind[int, str] = before.job("declared.former")(lambda job: "old")
    before.declare()
    former.enqueue(project.db, 1)

    after = App(schema=project.schema)
    after.job("declared.current")(lambda job: job.arguments)
    after.rename("declared.former", "declared.current")
    after.declare()
    former.enqueue(project.db, 2)

    Testing(after).run_due()
    assert project.rows("select output from job_history order by id") == [(1,), (2,)]


def test_a_test_keeps_the_events_that_the_app_forwards(project: Project) -> None:
    app = App(schema=project.schema)
    placed = app.event("declared.placed", external=True)
    settings = {"url": "nats://127.0.0.1:9", "subject": "orders"}
    app.forward("declared.out", placed, sink="nats", settings=settings, max_attempts=3)
    app.declare()
    placed.record(project.db, "order:1")

    Testing(app).run_due()
    jobs = "select s.sink, j.attempt from job j join subscription s on s.id = j.subscription_id"
    assert project.rows(jobs) == [("nats", 0)]
    project.db.execute("update subscription set deleted_at = now() where name = 'declared.out'")


@dataclass
class Appointment:
    id: int


def test_a_timer_follows_its_rows(project: Project) -> None:
    table, day = f"public.{project.schema}_appointments", timedelta(days=1)
    app, now, reminded = App(schema=project.schema, strict=True), datetime.now(UTC), []

    @app.job("declared.remind")
    def remind(job: Job[Appointment]) -> None:
        reminded.append((job.arguments, datetime.fromisoformat(job.headers["postrider-timer"])))

    app.timer(
        remind,
        table,
        "starts_at",
        before=day,
        expires_after=timedelta(hours=1),
        key="appointment:{id}",
        tenant="{clinic}",
    )
    columns = "id bigint primary key, starts_at timestamptz, clinic text not null default 'north'"
    project.db.execute(f"create table {table} ({columns})")
    try:
        insert = f"insert into {table} values (%s, %s)"
        project.db.execute(insert, [1, now + 2 * day])
        app.declare()
        assert remind.find(project.db, "appointment:1", tenant="north")

        project.db.cursor().executemany(insert, [(row, now + 2 * day) for row in (2, 3, 4)])
        project.db.execute(f"update {table} set starts_at = %s where id = 3", [now + 9 * day])
        project.db.execute(f"delete from {table} where id = 4")

        project.db.execute(insert, [5, now - timedelta(hours=2)])
        assert not remind.find(project.db, "appointment:5", tenant="north")

        testing = Testing(app)
        testing.advance(day)
        testing.run_due()
        assert reminded == [(Appointment(1), now + 2 * day), (Appointment(2), now + 2 * day)]
        waiting = [job for job in testing.enqueued(project.db, remind) if job.state == "pending"]
        assert [job.arguments for job in waiting] == [Appointment(3)]

        wrong = App(schema=project.schema)
        wrong.timer(wrong.job("declared.wrong")(remind.function), table, "start_at")
        with pytest.raises(EngineError, match=r"timer .*declared\.wrong.*start_at"):
            wrong.declare()
    finally:
        project.db.execute("select delete_timer('declared.remind')")
        project.db.execute(f"drop table {table}")


def test_a_timer_refuses_mistakes_at_once() -> None:
    app = App()
    remind: JobKind[object, None] = app.job("remind")(lambda job: None)

    with pytest.raises(InvalidError, match="kind: must be a handler"):
        app.timer("remind", "appointments", "starts_at")  # type: ignore[arg-type]
    with pytest.raises(InvalidError, match="after: cannot be combined"):
        app.timer(remind, "appointments", "starts_at", before=1, after=1)
    with pytest.raises(InvalidError, match="before: must be between"):
        app.timer(remind, "appointments", "starts_at", before=-1)
    with pytest.raises(InvalidError, match="expires_after: must be between 1 and"):
        app.timer(remind, "appointments", "starts_at", expires_after=0.5)

    app.timer(remind, "appointments", "starts_at")
    with pytest.raises(InvalidError, match="remind already has a timer"):
        app.timer(remind, "appointments", "ends_at")


def test_mistakes_name_their_declaration(project: Project) -> None:
    app = App(schema=project.schema)
    with pytest.raises(InvalidError, match="columns: must be a list"):
        app.watch("orders", "declared.changed", "order:{id}", columns="state")

    app.watch("no_orders", app.event("declared.changed"), "order:{id}")
    with pytest.raises(EngineError, match=r"the watch on no_orders for .*: there is no table"):
        app.declare()
