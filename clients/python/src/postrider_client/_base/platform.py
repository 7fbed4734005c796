"""What differs between Linux, macOS and Windows."""

import asyncio
import contextlib
import importlib.util
import mmap
import os
import selectors
import signal
import socket
import subprocess
import sys
from collections.abc import Coroutine
from pathlib import Path
from typing import Any, NoReturn, Self

# `APART_FROM_TERMINAL` has the options of `Popen` that keep Ctrl-C from a child. `STOPPED_CODE` is
# the exit code of a process that a stop has reached before it handled signals.
APART_FROM_TERMINAL: dict[str, Any]
if sys.platform == "win32":
    PROGRAM_FILE = "postrider.exe"
    STOP_SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGBREAK]
    STOPPED_CODE = 0xC000013A
    APART_FROM_TERMINAL = {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP}
else:
    PROGRAM_FILE = "postrider"
    STOP_SIGNALS = [signal.SIGINT, signal.SIGTERM]
    STOPPED_CODE = -signal.SIGTERM
    APART_FROM_TERMINAL = {"start_new_session": True}

# How often `keep_waking` wakes the loop, in seconds. On Windows, every signal waits for that.
WAKE_EVERY = 0.1 if sys.platform == "win32" else 1
LINK_BYTES = 64 * 1024


def new_runner() -> asyncio.Runner:
    """Returns a runner for async handlers."""
    runner = asyncio.Runner(loop_factory=windows_loop if sys.platform == "win32" else None)
    keep_waking(runner.get_loop())
    return runner


def keep_waking(loop: asyncio.AbstractEventLoop) -> None:
    """Lets the handlers of signals run, which they do only once the loop's `select` has returned.

    A signal does not interrupt that call if it comes just before it, or goes to another thread. On
    Windows it never does.
    """
    loop.call_later(WAKE_EVERY, keep_waking, loop)


def run_on_new_loop[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Like `asyncio.run`, on the kind of event loop that a worker has."""
    if sys.platform == "win32":
        with new_runner() as runner:
            return runner.run(coroutine)

    return asyncio.run(coroutine)


def windows_loop() -> asyncio.AbstractEventLoop:
    """psycopg refuses the default loop of Windows, but only that loop can run subprocesses."""
    has_psycopg = "psycopg" in sys.modules or importlib.util.find_spec("psycopg")
    return asyncio.SelectorEventLoop() if has_psycopg else asyncio.new_event_loop()


def terminate_self() -> None:
    """Sends this process a SIGTERM that its handler gets."""
    if sys.platform == "win32":
        # `os.kill` would end the process at once.
        signal.raise_signal(signal.SIGTERM)
    else:
        os.kill(os.getpid(), signal.SIGTERM)


def die_of(number: int) -> NoReturn:
    """Ends this process so that its parent sees which signal was the cause."""
    if sys.platform != "win32":
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    # Also for the first process of a container, which gets no signal that it does not handle.
    os._exit(128 + number)


def replace_process(command: list[str], variables: dict[str, str]) -> NoReturn:
    """Gives a command this process's terminal and signals, and exits with its code."""
    if sys.platform == "win32":
        # `execve` would return to the prompt at once. The console signals the command itself.
        for number in STOP_SIGNALS:
            signal.signal(number, lambda *_: None)
        sys.exit(subprocess.call(command, env=variables, close_fds=False))
    else:
        os.execve(command[0], command, variables)


def reap_orphans(own_children: set[int]) -> None:
    """The first process of a container inherits the engine of each worker that crashes."""
    if sys.platform == "linux":
        with contextlib.suppress(ChildProcessError):
            while os.getpid() == 1:
                ended = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOHANG | os.WNOWAIT)
                if ended is None or ended.si_pid in own_children:
                    return
                os.waitpid(ended.si_pid, 0)


if sys.platform == "win32":
    import ctypes
    from ctypes import wintypes
    from multiprocessing.connection import Pipe, PipeConnection

    KERNEL = ctypes.WinDLL("kernel32", use_last_error=True)
    THIS_PROCESS = wintypes.HANDLE(-1)

    class MemoryCounters(ctypes.Structure):
        """The layout of `PROCESS_MEMORY_COUNTERS`."""

        _fields_ = (
            ("size", wintypes.DWORD),
            ("page_faults", wintypes.DWORD),
            ("peak_working_set", ctypes.c_size_t),
            ("working_set", ctypes.c_size_t),
            ("pools_and_page_file", ctypes.c_size_t * 6),
        )

    def memory_used() -> int:
        """Returns the size of the working set in bytes."""
        counters = MemoryCounters(size=ctypes.sizeof(MemoryCounters))
        if not KERNEL.K32GetProcessMemoryInfo(THIS_PROCESS, ctypes.byref(counters), counters.size):
            raise ctypes.WinError(ctypes.get_last_error())
        return int(counters.working_set)

    class Link:
        """One end of a pipe to a parent or child. Windows does not reliably pass on a socket."""

        def __init__(self, end: PipeConnection[Any, Any]) -> None:
            self._end = end

        @classmethod
        def start(cls, command: list[str], variable: str) -> tuple[Self, subprocess.Popen[bytes]]:
            ours, theirs = Pipe()
            with theirs:
                os.set_handle_inheritable(theirs.fileno(), True)
                variables = {**os.environ, variable: str(theirs.fileno())}
                return cls(ours), subprocess.Popen(command, env=variables, close_fds=False)

        @classmethod
        def inherited(cls, number: int) -> Self:
            os.set_handle_inheritable(number, False)
            return cls(PipeConnection(number))

        def send(self, line: bytes) -> None:
            self._end.send_bytes(line)

        def receive(self) -> bytes:
            with contextlib.suppress(EOFError):
                return self._end.recv_bytes() if self._end.poll() else b""
            return b""

        def await_close(self) -> None:
            with contextlib.suppress(EOFError):
                self._end.recv_bytes()

        def close(self) -> None:
            self._end.close()

else:
    import resource

    def memory_used() -> int:
        """Returns the resident size in bytes, or its peak on a system without /proc."""
        with contextlib.suppress(OSError):
            return int(Path("/proc/self/statm").read_text().split()[1]) * mmap.PAGESIZE

        peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
        return peak if sys.platform == "darwin" else peak * 1024

    class Link:
        """One end of a socket to a parent or child. A broken one raises `OSError`."""

        def __init__(self, end: socket.socket) -> None:
            end.setblocking(False)
            self._end = end

        @classmethod
        def start(cls, command: list[str], variable: str) -> tuple[Self, subprocess.Popen[bytes]]:
            """Starts a child, which finds the number of its end in an environment variable.

            It leads a group of its own. In a mere group, a debugger could not read the terminal.
            """
            ours, theirs = socket.socketpair()
            with theirs:
                variables = {**os.environ, variable: str(theirs.fileno())}
                child = subprocess.Popen(
                    command, env=variables, pass_fds=[theirs.fileno()], start_new_session=True
                )
            return cls(ours), child

        @classmethod
        def inherited(cls, number: int) -> Self:
            end = socket.socket(fileno=number)
            end.set_inheritable(False)
            return cls(end)

        def send(self, line: bytes) -> None:
            """Raises rather than wait for a supervisor that has long stopped reading."""
            self._end.send(line)

        def receive(self) -> bytes:
            """Returns what has arrived, without waiting."""
            return self._end.recv(LINK_BYTES)

        def await_close(self) -> None:
            # Unlike the socket, which is older than the application, this has gevent's patches.
            with selectors.DefaultSelector() as selector:
                selector.register(self._end, selectors.EVENT_READ)
                selector.select()

        def close(self) -> None:
            self._end.close()
