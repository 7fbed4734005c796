"""Names, paths and helpers shared by the package builder and the installation tests."""

import hashlib
import shlex
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Mapping, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
# The files of a release.
DIST = ROOT / "target/dist"
# This machine's program and its licences, for the image.
PORTABLE = ROOT / "target/portable"

MANIFEST = tomllib.loads((ROOT / "Cargo.toml").read_text("utf-8"))
VERSION: str = MANIFEST["workspace"]["package"]["version"]
LICENSE: str = MANIFEST["workspace"]["package"]["license"]
REPOSITORY: str = MANIFEST["workspace"]["package"]["repository"]
AUTHOR: str = MANIFEST["workspace"]["package"]["authors"][0]
SUMMARY = "Transactional outbox, event bus and delivery engine on PostgreSQL"
LICENSE_FILES = ("LICENSE-APACHE", "LICENSE-MIT")

# The program's name in every registry. `postrider` is our library on crates.io, and an unrelated
# project on PyPI.
PACKAGE = "postrider-server"
# The compiler flag that puts OpenSSL into the program; see the manifest of postrider-sinks.
PORTABLE_CFG = "--cfg=postrider_portable"


class TaskError(Exception):
    """A failure that is reported without a traceback."""


def require(condition: object, message: str) -> None:
    if not condition:
        raise TaskError(message)


def require_utf8() -> None:
    require(sys.flags.utf8_mode, "start Python with -Xutf8, because the project's files are UTF-8")


def tool(name: str | Path, env: Mapping[str, str] | None = None) -> Path:
    """Finds a program. Windows itself would miss `npm.cmd`, and ignore the PATH in `env`."""
    names = [f"{name}.exe", f"{name}.cmd", name] if sys.platform == "win32" else [name]
    for candidate in names:
        if path := shutil.which(candidate, path=env.get("PATH") if env else None):
            return Path(path)
    raise TaskError(f"`{name}` is not executable, or not on the PATH")


def announce(step: str) -> None:
    print(f"\n==> {step}", file=sys.stderr, flush=True)


def run(*command: str | Path, cwd: Path = ROOT, env: Mapping[str, str] | None = None) -> str:
    """Runs a command and returns its standard output. Standard error passes through."""
    command = (tool(command[0], env), *command[1:])
    done = subprocess.run(command, cwd=cwd, env=env, stdout=subprocess.PIPE, text=True, check=False)
    shown = shlex.join(map(str, command))
    require(done.returncode == 0, f"`{shown}` exited with {done.returncode}\n{done.stdout}")
    return done.stdout


def sha256(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def select(named: Sequence[str], known: Sequence[str]) -> list[str]:
    """Returns the parts named on the command line in their usual order, or all of them."""
    for name in named:
        require(name in known, f"unknown part {name!r}: choose from {', '.join(known)}")
    return [name for name in known if name in named or not named]
