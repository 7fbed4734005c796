"""Ends the programs that handlers have started, when their worker ends before them.

Only the worker's process group counts. A program in a session of its own is meant to live on, as
the engine is. On Windows, these functions do nothing.
"""

import contextlib
import multiprocessing
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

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
    """Has this process's group killed at its end, unless the body has ended by then.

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
    try:
        yield
    finally:
        with guard:
            guard.kill()
        os.close(write_end)


class Listed(NamedTuple):
    id: int
    parent: int
    group: int
    started_by: float
    """The latest time of `time.monotonic` at which it may have started."""


def kill_descendants(since: float) -> None:
    """Kills the children that have started since a time of `time.monotonic`, and all of theirs.

    Spares the rest of the group, which may be a helper, a server's other processes or a pipeline.
    """
    if sys.platform == "win32":
        return

    members: list[Listed] = []
    with contextlib.suppress(OSError, ValueError, subprocess.SubprocessError):
        members = [each for each in list_processes() if each.group == os.getpgrp()]

    # The parent of these may be a fork server, which is older than they are.
    started_here = {each.pid for each in multiprocessing.active_children()}
    own = [each for each in members if each.parent == os.getpid() or each.id in started_here]

    # Parents first, so that a script cannot go on to its next command.
    doomed = [each.id for each in own if each.started_by >= since]
    for process in doomed:
        doomed.extend(each.id for each in members if each.parent == process)
        with contextlib.suppress(OSError):
            os.kill(process, signal.SIGKILL)


def list_processes() -> Iterator[Listed]:
    if sys.platform == "linux":
        # Many images have no `ps`. The start is given in whole ticks since the boot.
        tick = 1 / os.sysconf("SC_CLK_TCK")
        boot = time.monotonic() - time.clock_gettime(time.CLOCK_BOOTTIME)
        for folder in Path("/proc").iterdir():
            with contextlib.suppress(OSError, ValueError):
                process = int(folder.name)
                _, parent, group, *rest = (folder / "stat").read_bytes().rpartition(b")")[2].split()
                yield Listed(process, int(parent), int(group), boot + (int(rest[16]) + 1) * tick)
    else:
        yield from list_with_ps()


def list_with_ps() -> Iterator[Listed]:
    command = ["ps", "-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "etime="]
    listed = subprocess.check_output(command, timeout=LIST_WITHIN, start_new_session=True)
    now = time.monotonic()

    for process, parent, group, elapsed in map(bytes.split, listed.splitlines()):
        # The age has the form `[[days-]hours:]minutes:seconds`, and may be a second too high.
        parts = reversed(elapsed.replace(b"-", b":").split(b":"))
        age = sum(int(part) * unit for part, unit in zip(parts, (1, 60, 3600, 86400), strict=False))
        yield Listed(int(process), int(parent), int(group), now - age + 1)
