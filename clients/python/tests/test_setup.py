"""Finding the program, and noticing a handler that cannot be called."""

import functools
import sys
import sysconfig
from pathlib import Path
from typing import Any

import pytest
from postrider_client import App, EngineError, Worker
from postrider_client._app.program import Program, find_program
from postrider_client._base.platform import PROGRAM_FILE


def test_the_program_is_in_the_environment_or_on_the_path_or_among_the_users_scripts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def scripts(_: str, scheme: str = "") -> str:
        return str(tmp_path / ("user" if scheme.endswith("_user") else "environment"))

    monkeypatch.setattr(sysconfig, "get_path", scripts)
    monkeypatch.setenv("PATH", str(tmp_path / "on path"))
    monkeypatch.delenv("POSTRIDER_PROGRAM", raising=False)
    monkeypatch.chdir(tmp_path)

    (tmp_path / PROGRAM_FILE).touch(0o700)
    with pytest.raises(EngineError, match="cannot find the program"):
        find_program()

    for folder in ("user", "on path", "environment"):
        program = tmp_path / folder / PROGRAM_FILE
        program.parent.mkdir()
        program.touch(0o700)
        assert find_program() == str(program)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows has no loader files")
def test_a_program_without_its_loader_is_not_called_missing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / PROGRAM_FILE
    file.touch(0o700)
    file.write_text("#!/absent/ld-linux.so.2\n")
    monkeypatch.setenv("POSTRIDER_PROGRAM", str(file))

    program = Program("postrider", None)
    for start in (program.start, program.run):
        with pytest.raises(EngineError, match=r"needs glibc.*musllinux wheel"):
            start("--version")


def send(job: object, address: str) -> str:
    return f"{job} to {address}"


class Mailer:
    def right(self, job: object, address: str = "") -> None: ...
    def wrong(self, job: object, *, address: str) -> None: ...


@pytest.mark.parametrize("handler", [send, Mailer().wrong])
def test_a_handler_that_needs_a_second_argument_is_reported_when_it_is_declared(
    handler: Any, caplog: pytest.LogCaptureFixture
) -> None:
    App().job("mail")(handler)
    App().subscription("mail", "order.*")(handler)
    Worker().job("mail")(handler)

    assert len(caplog.messages) == 3
    for message in caplog.messages:
        assert f"{handler.__qualname__} will fail" in message
        assert "'address'" in message


def test_a_handler_whose_second_argument_is_supplied_is_not_reported(
    caplog: pytest.LogCaptureFixture,
) -> None:
    @functools.wraps(send)
    def injected(job: object) -> str:
        return send(job, "ada")

    handlers: list[Any] = [injected, functools.partial(send, address="ada"), Mailer().right]
    for handler in handlers:
        App().job("mail")(handler)
    assert caplog.messages == []
