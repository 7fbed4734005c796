"""The ways to say that workflows continue after a rollback."""

import pytest
from conftest import DATABASE_URL, Project
from postrider_client import App, EngineError, InvalidError, Job
from postrider_client.testing import Testing

VARIABLE = "POSTRIDER_CONTINUE_AFTER_ROLLBACK"


def order(job: Job[None]) -> None:
    job.step("reserve", lambda: 1)
    job.sleep("rest", 3600)


def test_the_variable_decides_unless_the_code_does(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    def states_after_run(version: int, *, continues: bool | None = None) -> list[object]:
        app = App(DATABASE_URL, schema=project.schema, continue_after_rollback=continues)
        kind = app.job("order", version=version)(order)
        app.declare()
        if version == 2:
            kind.enqueue(project.db)

        project.rows("select advance_time('1 day')")
        Testing(app).run_due()
        return [state for (state,) in project.rows("select state::text from job_history")]

    assert states_after_run(2) == []
    monkeypatch.setenv(VARIABLE, "1")
    assert states_after_run(1, continues=False) == []
    assert states_after_run(1) == ["completed"]

    monkeypatch.setenv(VARIABLE, "please")
    with pytest.raises((EngineError, InvalidError), match=f"{VARIABLE}: must be 1 or 0"):
        states_after_run(1)
    with pytest.raises(InvalidError, match="continue_after_rollback: must be True or False"):
        App(continue_after_rollback="yes")  # type: ignore[arg-type]


def test_django_passes_on_its_setting(project: Project) -> None:
    script = """if True:
        from django.conf import settings
        settings.configure(POSTRIDER={"CONTINUE_AFTER_ROLLBACK": True})
        from postrider_client.django import app
        print(app._start_line({}))"""
    assert '"continue_after_rollback":true' in project.run("-c", script).replace(" ", "")
