"""What an app declares beside its handlers, and what follows when it drops or renames something."""

import pytest
from conftest import Project
from postrider_client import App, EngineError, InvalidError, JobKind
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


def test_mistakes_name_their_declaration(project: Project) -> None:
    app = App(schema=project.schema)
    with pytest.raises(InvalidError, match="columns: must be a list"):
        app.watch("orders", "declared.changed", "order:{id}", columns="state")

    app.watch("no_orders", app.event("declared.changed"), "order:{id}")
    with pytest.raises(EngineError, match=r"the watch on no_orders for .*: there is no table"):
        app.declare()
