"""The worker command with several processes, their limits, and reloading."""

import argparse
import os
import signal
import subprocess
import time
from pathlib import Path

import pytest
from conftest import Project, finished, said, until
from postrider_client._base.subprocesses import list_processes, list_with_ps
from postrider_client._command.command import size
from postrider_client._command.reload import python_files

SHOP = """
    import os, subprocess, sys, threading, time
    from postrider_client import App
    app, kept = App(), []

    if "--reload" in sys.argv:
        threading.Thread(target=threading.Event().wait, name="endless").start()

    @app.job(os.environ["KIND"], timeout=0.1 if "--stuck-after=1" in sys.argv else 600)
    def handle(job):
        if job.arguments == "grow":
            kept.append(b"x" * 150 * 2**20)
        sys.stdout.write(f"version 1 ran in {os.getpid()}\\n")
        while job.arguments == "long" and not os.path.exists("gate"):
            time.sleep(0.01)
        if job.arguments in ("convert", "detach") and job.attempt == 1:
            # The shell leaves an orphan, as a converter's wrapper may.
            rest = "sleep 600 >&- 2>&-"
            script = f"({rest} & echo orphan $!); echo program $$; exec {rest}"
            program = subprocess.Popen(["sh", "-c", script])
            job.arguments == "detach" or program.wait()
        if job.arguments == "long":
            assert not any(each.was_stopped for each in app._sessions)
        while job.arguments == "drain" and not all(each.was_stopped for each in app._sessions):
            time.sleep(0.01)
"""


class Command:
    def __init__(self, project: Project, kind: str, *flags: str) -> None:
        self.project, self.kind = project, kind
        project.write("shop.py", SHOP)
        command = ["-m", "postrider_client", "shop", "--no-migrate", "--no-relay", *flags]
        self.process: subprocess.Popen[str] = project.start(*command, KIND=kind)
        self.says("handling")

    def says(self, words: str) -> str:
        return said(self.process, words)

    def run_job(self, arguments: str = "") -> int:
        """Returns the id of the process that runs it."""
        self.project.rows(f"""select enqueue('{self.kind}', '"{arguments}"')""")
        return int(self.says("ran in").split()[-1])

    def outcomes(self) -> list[tuple[object, ...]]:
        own = f"subscription_id = (select id from subscription where name = '{self.kind}')"
        return self.project.rows(f"select state::text, attempt from job_history where {own}")


def test_a_crashed_process_is_replaced_and_ctrl_c_drains_all(quick_project: Project) -> None:
    command = Command(quick_project, "processes.two", "--processes=2", "--concurrency=1")
    children = ["pgrep", "-P", str(command.process.pid)]
    command.says("handling")

    crashed = int(subprocess.check_output(children).split()[0])
    os.kill(crashed, signal.SIGKILL)
    command.says(f"the worker process {crashed} was killed by signal 9; starting another in")
    command.says("handling")
    assert len({crashed, command.run_job("drain"), command.run_job("drain")}) == 3

    os.killpg(command.process.pid, signal.SIGINT)
    finished(command.process)
    assert command.outcomes() == [("completed", 1)] * 2


def test_a_process_is_replaced_at_its_limits_and_ends_with_its_supervisor(
    quick_project: Project,
) -> None:
    flags = ["--max-jobs=2", "--max-memory=140MiB"]
    command = Command(quick_project, "processes.limits", *flags)
    first = command.run_job("long")
    assert command.run_job() == command.run_job() == first
    command.says(f"{first}, because it has run 2 jobs")
    command.says("or pass --no-overlap")
    (quick_project.folder / "gate").touch()
    command.says("handling")

    second = command.run_job("grow")
    command.says(f"{second}, because it uses")
    command.says("handling")
    assert len({first, second, command.run_job("drain")}) == 3

    command.process.kill()
    finished(command.process, -signal.SIGKILL)
    assert command.outcomes() == [("completed", 1)] * 5


def test_successors_start_at_once_up_to_a_bound(quick_project: Project) -> None:
    command = Command(quick_project, "processes.retiring", "--max-jobs=1")
    first = command.run_job("long")
    assert command.run_job() == first
    command.says("handling")

    second = command.run_job("long")
    assert command.run_job() == second != first
    command.says(f"{second}, because it has run")

    # The next has to wait for one of the two, which a crash ends like anything else.
    os.kill(first, signal.SIGKILL)
    assert "another" not in command.says(f"{first} was killed")
    command.says("handling")

    (quick_project.folder / "gate").touch()
    command.process.terminate()
    finished(command.process)


def test_without_overlap_a_successor_waits_for_its_predecessor(quick_project: Project) -> None:
    command = Command(quick_project, "processes.alone", "--max-jobs=1", "--no-overlap")
    first = command.run_job("long")
    assert command.run_job() == first
    command.says(f"{first}, because it has run")

    # Only a process that still has its slot is replaced after a crash.
    os.kill(first, signal.SIGKILL)
    assert "starting another" in command.says(f"{first} was killed")
    command.says("handling")

    (quick_project.folder / "gate").touch()
    command.process.terminate()
    finished(command.process)


def is_alive(process: int) -> bool:
    state = subprocess.run(
        ["ps", "-o", "stat=", "-p", str(process)], capture_output=True, check=False
    )
    return state.stdout.strip()[:1] not in (b"", b"Z")


@pytest.mark.parametrize("end", ["stuck", "killed", "killed with its supervisor", "stuck alone"])
async def test_a_process_takes_its_handlers_programs_along(
    quick_project: Project, end: str
) -> None:
    flags = ["--stuck-after=1", "--grace=0"] if "stuck" in end else []
    flags += [] if "alone" in end else ["--processes=1"]
    command = Command(quick_project, f"processes.{end.replace(' ', '_')}", *flags)
    worker = command.run_job("convert")
    orphan, program = (int(command.says(word).split()[-1]) for word in ("orphan", "program"))

    if "supervisor" in end:
        command.process.kill()
    if "killed" in end:
        os.kill(worker, signal.SIGKILL)

    await until(lambda: not is_alive(program))
    await until(lambda: "alone" in end or not is_alive(orphan))


WITH_HELPER = """
    import logging, os, subprocess, sys, threading, time
    from postrider_client import App
    from postrider_client._base.subprocesses import list_processes
    app, closed = App(), logging.NullHandler()
    closed.close = lambda: print("flushed while the program lives:", app.program.poll() is None)

    def start(name):
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        process = subprocess.Popen(["sleep", "600"], **quiet)
        print(name, process.pid)
        return process

    @app.job(os.environ["KIND"])
    def handle(job):
        app.program = start("program")
        threading.Thread(target=threading.Event().wait, daemon=False).start()
        (job.interrupted if job.arguments == "thread" else threading.Event()).wait()
        job.raise_if_interrupted()

    helper = start("helper")
    while any(p.id == helper.pid and p.started_by >= time.monotonic() for p in list_processes()):
        time.sleep(0.01)
"""


@pytest.mark.parametrize("outlasting", ["handler", "thread"])
async def test_a_worker_that_gives_up_spares_older_programs(
    quick_project: Project, outlasting: str
) -> None:
    kind = f"processes.outlasting_{outlasting}"
    quick_project.write("shop.py", WITH_HELPER)
    flags = ["--no-migrate", "--no-relay", "--grace=0"]
    worker = quick_project.start("-m", "postrider_client", "shop", *flags, KIND=kind)
    helper = int(said(worker, "helper").split()[-1])
    said(worker, "handling")
    quick_project.rows(f"""select enqueue('{kind}', '"{outlasting}"')""")
    program = int(said(worker, "program").split()[-1])

    worker.terminate()
    assert "flushed while the program lives: True" in finished(worker)
    await until(lambda: not is_alive(program))
    assert is_alive(helper)


def test_a_program_outlives_an_error_without_unfinished_handlers(quick_project: Project) -> None:
    quick_project.write("shop.py", f"{WITH_HELPER}\n    closed.close = int\n    raise OSError")
    worker = quick_project.start("-m", "postrider_client", "shop", "--processes=1", KIND="unused")
    helper = int(said(worker, "helper").split()[-1])

    finished(worker, 1)
    assert is_alive(helper)
    os.kill(helper, signal.SIGKILL)


def test_the_start_of_a_process_is_never_listed_too_early() -> None:
    before = time.monotonic()
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        for listed in (list_processes(), list_with_ps()):
            starts = {each.id: each.started_by for each in listed}
            assert starts[os.getpid()] <= starts[process.pid] >= before


def test_a_program_outlives_a_graceful_end(quick_project: Project) -> None:
    command = Command(quick_project, "processes.detached", "--processes=1")
    worker = command.run_job("detach")
    program = int(command.says("program").split()[-1])

    command.process.terminate()
    finished(command.process)
    assert is_alive(program)
    os.killpg(worker, signal.SIGKILL)


def test_a_change_reloads_the_code_also_after_a_mistake(quick_project: Project) -> None:
    command = Command(quick_project, "processes.reload", "--reload", "--grace=0")

    def save(code: str) -> None:
        quick_project.write("draft", code)
        (quick_project.folder / "draft").replace(quick_project.folder / "shop.py")

    save("def (")
    command.says("exiting while these still run: the thread endless")
    command.says("waiting for a change")
    save(SHOP.replace("version 1", "version 2"))
    command.says("handling")

    quick_project.rows("select enqueue('processes.reload')")
    command.says("version 2 ran")
    command.process.terminate()
    finished(command.process)


def test_a_command_that_cannot_start_says_so_once(quick_project: Project) -> None:
    output = quick_project.run("-m", "postrider_client", "missing", "--processes=3", code=2)
    assert output.count("cannot find the module missing") == 1


def test_only_the_applications_files_are_watched(tmp_path: Path) -> None:
    for name in ["a/b.py", "a/b.txt", "a/.#b.py", ".git/c.py", "env/pyvenv.cfg", "env/lib/d.py"]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    assert list(python_files(tmp_path)) == [tmp_path / "a/b.py"]


def test_a_size_needs_a_unit() -> None:
    assert [size(text) for text in ("512MiB", "1.5 GiB", "2gb")] == [2**29, 3 * 2**29, 2 * 10**9]
    for text in ("512", "0MiB", "-1GiB", "1 miles"):
        with pytest.raises(argparse.ArgumentTypeError, match="such as 512MiB"):
            size(text)
