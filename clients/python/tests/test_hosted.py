"""What a hosted database needs: passwords that change, and runs under a scheduler."""

import json
from collections.abc import Iterator
from datetime import datetime
from uuid import uuid4

import pytest
from conftest import DATABASE_URL, Project
from postrider_client import App, DatabaseLogin, EngineError, Job
from psycopg.conninfo import make_conninfo


@pytest.fixture
def role(project: Project) -> Iterator[str]:
    name = f"iam_{uuid4().hex[:8]}"
    project.db.execute(f"create role {name} login superuser password 'first'")
    yield name
    project.db.execute(f"reassign owned by {name} to current_user; drop role {name}")


async def test_a_run_goes_on_when_the_password_changes(project: Project, role: str) -> None:
    passwords = {role: "first"}
    url = make_conninfo(DATABASE_URL, user=role, password="")
    app = App(url, schema=project.schema, password=lambda login: passwords[login.user])

    @app.job("rotate")
    def rotate(_: Job) -> None:
        passwords[role] = "second"
        project.db.execute(f"alter role {role} password 'second'")
        ending = "select pg_terminate_backend(pid) from pg_stat_activity where usename = %s"
        project.db.execute(ending, [role])

    app.declare(migrate=False)
    project.db.execute("select enqueue('rotate')")
    report = await app.run_once_async(migrate=False)
    assert (report.is_finished, report.next_due_at) == (True, None)
    assert report.has_untaken_work is False
    assert project.rows("select state::text from job_history") == [("completed",)]


def test_the_error_of_a_callback_is_the_cause_and_its_text_is_not_repeated() -> None:
    def password(_: DatabaseLogin) -> str:
        raise KeyError("hunter2")

    with pytest.raises(EngineError, match=r"callback failed .* it raised KeyError") as raised:
        App(make_conninfo(DATABASE_URL, password=""), password=password).declare()
    assert "hunter2" not in str(raised.value)
    assert isinstance(raised.value.__cause__, KeyError)


def test_the_command_runs_a_workflow_up_to_its_sleep(project: Project) -> None:
    source = """
    from postrider_client import App

    app = App()
    child = app.job("once.child")(lambda job: 1)

    @app.job("once.parent")
    def parent(job):
        job.map("children", child, [{}, {}])
        job.sleep("rest", 3600)
    """
    project.write("jobs.py", source)
    command = ["-m", "postrider_client", "jobs", "--no-migrate"]
    project.run(*command, "--declare-only")
    project.db.execute("select enqueue('once.parent')")

    report = json.loads(project.run(*command, "--once").splitlines()[-1])
    assert (report["is_finished"], report["completed"]) == (True, 2)
    next_due_at = datetime.fromisoformat(report["next_due_at"])
    assert project.rows("select due_at from job") == [(next_due_at,)]
    assert report["has_untaken_work"] is False

    other = App(schema=project.schema)
    other.job("once.foreign")(lambda _: None)
    other.declare(migrate=False)
    project.db.execute("select enqueue('once.foreign')")
    assert json.loads(project.run(*command, "--once").splitlines()[-1])["has_untaken_work"] is True
