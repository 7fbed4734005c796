"""Ends the programs that handlers have started, when their worker ends before them.

Only the worker's process group counts. A program in a session of its own is meant to live on, as
the engine is. On Windows, these functions do nothing.
"""

import contextlib
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

# The input ends with the worker, unless a process that it has forked holds that open.
GUARD = """
import os, select, signal, sys
worker = int(sys.argv[1])
while os.getppid() == worker and not select.select([0], [], [], 0.1)[0]:
    pass
os.killpg(worker, signal.SIGKILL)
"""
LIST_WITHIN = 5


@contextlib.contextmanager
def guarding_group() -> Iterator[None]:
    """Has this process's group killed at its end, unless the body has returned by then.

    Another process does that, so it works after a SIGKILL, and without the supervisor.
    """
    if sys.platform == "win32" or os.getpgrp() != os.getpid():
        yield
        return

    # Not a file object, which would close while the interpreter is still exiting.
    read_end, write_end = os.pipe()
    guard = subprocess.Popen(
        [sys.executable, "-I", "-S", "-c", GUARD, str(os.getpid())],
        stdin=read_end,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    os.close(read_end)
    yield

    with guard:
        guard.kill()
    os.close(write_end)


def kill_descendants() -> None:
    """Spares the rest of the group, which may be a server's other processes or a pipeline."""
    if sys.platform == "win32":
        return

    children: dict[int, list[int]] = {}
    with contextlib.suppress(OSError, subprocess.SubprocessError):
        for process, parent, group in list_processes():
            if group == os.getpgrp():
                children.setdefault(parent, []).append(process)

    # Parents first, so that a script cannot go on to its next command.
    doomed = children.pop(os.getpid(), [])
    for process in doomed:
        doomed.extend(children.pop(process, ()))
        with contextlib.suppress(OSError):
            os.kill(process, signal.SIGKILL)


def list_processes() -> Iterator[tuple[int, ...]]:
    """Yields the ids of each process, its parent and its group."""
    if sys.platform == "linux":
        # Many images have no `ps`.
        for folder in Path("/proc").iterdir():
            with contextlib.suppress(OSError, ValueError):
                process = int(folder.name)
                _, parent, group, *_ = (folder / "stat").read_bytes().rpartition(b")")[2].split()
                yield process, int(parent), int(group)
    else:
        command = ["ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid="]
        listed = subprocess.check_output(command, timeout=LIST_WITHIN, start_new_session=True)
        yield from (tuple(map(int, line.split())) for line in listed.splitlines())
