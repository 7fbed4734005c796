"""A clean place to install a package into: a new home directory and a nearly empty PATH."""

import contextlib
import http.client
import json
import os
import pwd
import select
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

from project import DIST, VERSION, TaskError, require, run

# The limit for each wait, in seconds.
TIMEOUT = 300
# Installers keep the variables that they need to reach their registries.
NETWORK_VARIABLES = ("PIP_", "NPM_CONFIG_", "SSL_CERT_", "NODE_EXTRA_CA_CERTS", "_PROXY")


def packaged(pattern: str) -> Path:
    paths = list(DIST.glob(pattern))
    require(len(paths) == 1, f"expected one {pattern} in {DIST}: run `cargo xtask package`")
    return paths[0]


def tool(name: str) -> Path:
    path = shutil.which(name)
    if path is None:
        raise TaskError(f"this test needs `{name}` on the PATH")
    return Path(path)


class Sandbox:
    def __init__(self, root: Path) -> None:
        self.home, self.bin, self.temp = root / "home", root / "bin", root / "temp"
        # Like root's real home, this one is closed to the account that runs PostgreSQL for root.
        modes = {root: 0o755, self.home: 0o700, self.bin: 0o755, self.temp: 0o1777}
        for directory, mode in modes.items():
            directory.mkdir(exist_ok=True)
            directory.chmod(mode)
        self.env = {"HOME": str(self.home), "PATH": str(self.bin), "TMPDIR": str(self.temp)}
        for name, value in os.environ.items():
            if any(part in name.upper() for part in NETWORK_VARIABLES):
                self.env[name] = value

    def add_to_path(self, *programs: Path) -> None:
        for program in programs:
            (self.bin / program.name).symlink_to(program)

    def run(self, *command: str | Path) -> str:
        return run(*command, cwd=self.home, env=self.env)

    def demo(self, postgres: str = "") -> None:
        """Runs the demo, whose PostgreSQL must come from a path that contains `postgres`.

        Root runs it twice: as itself, and as an unprivileged user.
        """
        version = self.run("postrider", "--version").strip()
        require(version == f"postrider {VERSION}", f"the installed program is {version}")
        self.demo_as(None, postgres)
        if os.geteuid() == 0:
            nobody = pwd.getpwnam("nobody")
            run("chown", "-hR", str(nobody.pw_uid), self.home)
            self.demo_as(nobody, postgres)

    def demo_as(self, user: pwd.struct_passwd | None, postgres: str) -> None:
        done = subprocess.run(
            ["postrider", "demo", "--events=100", "--rate=100", f"--give-up-after={TIMEOUT}"],
            cwd=self.home,
            env=self.env,
            user=user.pw_uid if user else None,
            group=user.pw_gid if user else None,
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
        print(f"the demo passed as {user.pw_name if user else 'the current user'}")

    @contextlib.contextmanager
    def up(self, *postrider: str | Path) -> Iterator[str]:
        """Runs `postrider up`, yields its database URL, and stops it as Ctrl-C would."""
        data = self.temp / "up"
        command = [*postrider, "up", "--json", f"--data-dir={data}", "--listen=127.0.0.1:0"]
        process = subprocess.Popen(
            command, cwd=self.home, env=self.env, stdout=subprocess.PIPE, process_group=0
        )
        try:
            assert process.stdout is not None
            readable, _, _ = select.select([process.stdout], [], [], TIMEOUT)
            line = process.stdout.readline() if readable else b""
            require(line, "`postrider up` did not become ready")
            ready = json.loads(line)
            address = ready["http_url"].removeprefix("http://")
            with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT)) as panel:
                panel.request("GET", "/")
                require(b"Postrider" in panel.getresponse().read(), "`up` serves no panel")
            yield ready["database_url"]
            os.killpg(process.pid, signal.SIGINT)
            process.communicate(timeout=TIMEOUT)
            # `npx` ends with the signal that it got.
            ended = process.returncode
            require(ended in (0, -signal.SIGINT, 130), f"`postrider up` ended with {ended}")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            # After a kill, the watchdog needs the data directory until it has stopped PostgreSQL.
            pid_file, deadline = data / "data/postmaster.pid", time.monotonic() + 30
            while pid_file.exists() and time.monotonic() < deadline:
                time.sleep(0.05)
        require(not pid_file.exists(), "`postrider up` did not stop PostgreSQL cleanly")
