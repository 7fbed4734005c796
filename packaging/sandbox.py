"""A clean place to install a package into: a new home directory and a nearly empty PATH."""

import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from platforms import PLATFORMS, Platform, host
from project import DIST, VERSION, require, run, tool

# The limit for each wait, in seconds.
TIMEOUT = 300
# Installers keep the variables that they need to reach their registries.
NETWORK_VARIABLES = ("PIP_", "NPM_CONFIG_", "SSL_CERT_", "NODE_EXTRA_CA_CERTS", "_PROXY")
# Programs for Windows do not start, or find no commands, without these.
WINDOWS_VARIABLES = ("COMSPEC", "PATHEXT", "PROCESSOR_ARCHITECTURE", "SYSTEMDRIVE", "SYSTEMROOT")


def packaged(pattern: str) -> Path:
    paths = list(DIST.glob(pattern))
    require(len(paths) == 1, f"expected one {pattern} in {DIST}: run `cargo xtask package`")
    return paths[0]


def packaged_platforms() -> list[Platform]:
    found = [platform for platform in PLATFORMS if (DIST / f"{platform.stem}.cdx.json").exists()]
    require(found, f"{DIST} has no program: run `cargo xtask package`")
    return found


def next_line(process: subprocess.Popen[str]) -> str:
    """Returns a line of output, or nothing once every process that shares the pipe has ended."""
    assert process.stdout is not None
    # Windows has no `select` for pipes.
    reader = ThreadPoolExecutor(1)
    try:
        return str(reader.submit(process.stdout.readline).result(TIMEOUT)).strip()
    except TimeoutError:
        raise subprocess.TimeoutExpired(process.args, TIMEOUT) from None
    finally:
        reader.shutdown(wait=False)


def kill(process: subprocess.Popen[str]) -> None:
    if sys.platform == "win32":
        process.kill()
    else:
        # macOS denies permission for a group that has only ended processes.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def eventually(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + 30
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.05)
    return condition()


def is_listening(url: str) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", urllib.parse.urlsplit(url).port)) == 0


class Sandbox:
    def __init__(self, root: Path) -> None:
        # Names with a space are common on Windows.
        home = "Ada Lovelace" if host().is_windows else "home"
        self.home, self.bin, self.temp = root / home, root / "bin", root / "temp"
        # Like root's real home, this one is closed to the account that runs PostgreSQL for root.
        modes = {root: 0o755, self.home: 0o700, self.bin: 0o755, self.temp: 0o1777}
        for directory, mode in modes.items():
            directory.mkdir(exist_ok=True)
            directory.chmod(mode)
        self.env = {"HOME": str(self.home), "PATH": str(self.bin), "TMPDIR": str(self.temp)}
        for name, value in os.environ.items():
            if any(part in name.upper() for part in NETWORK_VARIABLES):
                self.env[name] = value

        self.env |= {f"NPM_CONFIG_{name}": "false" for name in ("AUDIT", "FUND", "UPDATE_NOTIFIER")}

        if host().is_windows:
            self.inherit(*WINDOWS_VARIABLES)
            self.env |= dict.fromkeys(["USERPROFILE", "APPDATA", "LOCALAPPDATA"], str(self.home))
            self.env |= dict.fromkeys(["TEMP", "TMP"], str(self.temp))
            self.env["PATH"] = str(Path(os.environ["SYSTEMROOT"], "System32"))

    def inherit(self, *names: str) -> None:
        self.env |= {name: os.environ[name] for name in names if name in os.environ}

    def add_to_path(self, *programs: Path) -> None:
        for program in programs:
            if host().is_windows:
                # A symbolic link needs a privilege there.
                self.env["PATH"] = f"{program.parent};{self.env['PATH']}"
            else:
                (self.bin / program.name).symlink_to(program)

    def add_node(self) -> None:
        self.add_to_path(tool("node"), tool("npm"), tool("npx"))
        if not host().is_windows:
            # npm itself looks for `sh` on the PATH.
            self.add_to_path(tool("sh"))

    def run(self, *command: str | Path) -> str:
        return run(*command, cwd=self.home, env=self.env)

    def start(self, program: str | Path, *words: str | Path) -> subprocess.Popen[str]:
        """Starts a command in a process group of its own, as a shell does."""
        return subprocess.Popen(
            [tool(program, self.env), *words],
            cwd=self.home,
            env=self.env,
            stdout=subprocess.PIPE,
            text=True,
            process_group=None if host().is_windows else 0,
        )

    def demo(self, postgres: str = "") -> None:
        """Runs the demo, whose PostgreSQL must come from a path that contains `postgres`.

        Root runs it twice: as itself, and as an unprivileged user.
        """
        version = self.run("postrider", "--version").strip()
        require(version == f"postrider {VERSION}", f"the installed program is {version}")
        self.demo_as(None, postgres)
        if sys.platform != "win32" and os.geteuid() == 0:
            run("chown", "-hR", "nobody", self.home)
            self.demo_as("nobody", postgres)

    def demo_as(self, user: str | None, postgres: str) -> None:
        options = ["--events=100", "--rate=100", f"--give-up-after={TIMEOUT}"]
        done = subprocess.run(
            [tool("postrider", self.env), "demo", *options],
            cwd=self.home,
            env=self.env,
            user=user,
            group=int(run("id", "-g", user)) if user else None,
            extra_groups=[] if user else None,
            capture_output=True,
            text=True,
            timeout=2 * TIMEOUT,
            check=False,
        )
        output = done.stdout + done.stderr
        require(done.returncode == 0, f"the demo exited with {done.returncode}:\n{output}")
        require(postgres in output, f"the demo did not use PostgreSQL from {postgres}:\n{output}")
        require(not list(self.temp.glob("postrider-*")), "the demo left temporary files behind")
        print(f"the demo passed as {user or 'the current user'}")

    @contextlib.contextmanager
    def up(self, program: str | Path, *words: str | Path) -> Iterator[str]:
        """Runs `postrider up`, yields its database URL, and stops it as Ctrl-C would.

        On Windows it is killed, because Ctrl-C would reach every process of the console.
        """
        data = self.temp / "up"
        options = ["--json", f"--data-dir={data}", "--listen=127.0.0.1:0"]
        process = self.start(program, *words, "up", *options)
        try:
            line = next_line(process)
            require(line, "`postrider up` did not become ready")
            ready = json.loads(line)
            address = ready["http_url"].removeprefix("http://")
            with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT)) as panel:
                panel.request("GET", "/")
                require(b"Postrider" in panel.getresponse().read(), "`up` serves no panel")
            yield ready["database_url"]

            if sys.platform != "win32":
                os.killpg(process.pid, signal.SIGINT)
                process.communicate(timeout=TIMEOUT)
                # `npx` ends with the signal that it got.
                ended = process.returncode
                require(ended in (0, -signal.SIGINT, 130), f"`postrider up` ended with {ended}")
        finally:
            kill(process)
            # After a kill, the watchdog needs the data directory until it has stopped PostgreSQL.
            # Windows kills PostgreSQL together with the program, so the file stays.
            pid_file = data / "data/postmaster.pid"
            is_clean = host().is_windows or eventually(lambda: not pid_file.exists())

        require(is_clean, "`postrider up` did not stop PostgreSQL cleanly")
        is_gone = eventually(lambda: not is_listening(ready["database_url"]))
        require(is_gone, "PostgreSQL outlived `postrider up`")
