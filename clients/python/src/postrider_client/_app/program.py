"""Finds the `postrider` program, and runs it for a database."""

import contextlib
import json
import os
import shutil
import subprocess
import sysconfig
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from pathlib import Path

from .._base.duration import DAY, Duration, seconds
from .._base.errors import EngineError
from .._base.fleet import Fleet, fleet_variables
from .._base.platform import APART_FROM_TERMINAL, PROGRAM_FILE
from .passwords import PasswordCallback, Passwords

IDENTITY_VARIABLE = "POSTRIDER_DATABASE_IDENTITY"
# The words of the program's error if its database has another identity.
ELSEWHERE = "another database than the application"


def find_program() -> str:
    """Prefers the program of this environment, which need not be activated, to one on the PATH."""
    if chosen := os.environ.get("POSTRIDER_PROGRAM"):
        if found := shutil.which(chosen):
            return found
        raise EngineError(f"POSTRIDER_PROGRAM is {chosen}, which is not an executable file")

    # `pip install --user` uses a folder that is seldom on the PATH of macOS and Windows.
    of_user = sysconfig.get_path("scripts", sysconfig.get_preferred_scheme("user"))
    for folder in [sysconfig.get_path("scripts"), *os.get_exec_path(), of_user]:
        # With a bare name, Windows would look in the working directory first.
        if found := shutil.which(str(Path(folder, PROGRAM_FILE).absolute())):
            return found

    hint = "Install the package postrider-server, or set POSTRIDER_PROGRAM."
    raise EngineError("cannot find the program `postrider`", hint=hint)


@contextlib.contextmanager
def starting_program() -> Iterator[str]:
    """Yields the program's path, and explains the error of a start that does not find the file."""
    program = find_program()
    try:
        yield program
    except FileNotFoundError as error:
        message = f"cannot start {program}: the file exists, but its loader does not"
        hint = (
            "It needs glibc. On Alpine, install the musllinux wheel of postrider-server, "
            "or set POSTRIDER_PROGRAM to the program from the archive for linux-musl."
        )
        raise EngineError(message, hint=hint) from error


def failure(code: int) -> EngineError:
    how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
    return EngineError(f"the engine {how}", hint="Its standard error may say why.")


@dataclass(frozen=True)
class Origin:
    """The settings of a framework, from which the program's URL was derived."""

    identify: Callable[[], str | None]
    """Asks the framework's database for its identity, which a failover changes."""
    cure: str
    """What to do if the program reaches another database."""


@dataclass(frozen=True)
class Program:
    schema: str
    database_url: str | None = field(repr=False)
    fleet: Fleet | None = None
    password: PasswordCallback | None = field(default=None, repr=False)
    fallback_password: str | None = field(default=None, repr=False)
    """For the commands other than `pipe`, which cannot ask the callback."""
    origin: Origin | None = field(default=None, compare=False)
    identity: str | None = None

    def identified(self) -> Program:
        """Returns a program that refuses any other database than its origin's. This may block."""
        if self.origin is None or self.fleet:
            return self
        return replace(self, identity=self.origin.identify())

    def explained(self, error: EngineError) -> EngineError:
        """Names the framework's settings if the program has reached another database."""
        if self.origin is None or ELSEWHERE not in str(error):
            return error
        return EngineError(str(error).partition("\nhint: ")[0], hint=self.origin.cure)

    def target(self) -> tuple[str, str | None]:
        """Returns the schema and the URL of the main database."""
        return self.schema, self.database_url or os.environ.get("DATABASE_URL")

    def without_fleet(self) -> Program:
        return replace(self, fleet=None)

    def variables(self) -> dict[str, str]:
        # The URL stays out of the arguments, which every user of the machine can read.
        url = {"DATABASE_URL": self.database_url} if self.database_url else {}
        variables = {**os.environ, "POSTRIDER_SCHEMA": self.schema, **url}
        if self.fallback_password:
            variables["PGPASSWORD"] = self.fallback_password
        if self.origin:
            # One that this process has inherited may be old, or that of another alias.
            variables.pop(IDENTITY_VARIABLE, None)
        if self.identity:
            variables[IDENTITY_VARIABLE] = self.identity

        if self.fleet:
            self.fleet._apply(variables)
        else:
            for name in fleet_variables():
                variables.pop(name, None)
        return variables

    def first_line(self, start: str) -> str:
        if self.password:
            start = f'{start[:-1]},"password_callback":true}}'
        return f'{start[:-1]},"fleet":true}}' if self.fleet else start

    def start(self, *arguments: str) -> subprocess.Popen[bytes]:
        variables = self.variables()
        with starting_program() as program:
            # The engine must get no Ctrl-C before the worker has decided.
            return subprocess.Popen(
                [program, *arguments],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                env=variables,
                **APART_FROM_TERMINAL,
            )

    def run(self, *arguments: str) -> None:
        """Runs a command to its end, and raises what it says if it fails."""
        variables = self.identified().variables()
        with starting_program() as program:
            command = [program, *arguments]
            ended = subprocess.run(command, env=variables, capture_output=True, check=False)

        if ended.returncode:
            message = ended.stderr.decode(errors="replace").strip().removeprefix("error: ")
            raise self.explained(EngineError(message))

    def declare(self, start: str, *, migrate: bool) -> None:
        flags = ["--migrate"] if migrate else []
        process = self.identified().start("pipe", "--declare-only", *flags)

        def write(line: str) -> None:
            assert process.stdin
            # If the engine has exited, its output or its code says why.
            with contextlib.suppress(OSError, ValueError):
                process.stdin.write(f"{line}\n".encode())
                process.stdin.flush()

        passwords, error = Passwords(self.password, write), None
        # Closing a broken pipe raises EINVAL on Windows, and not `BrokenPipeError`.
        with contextlib.suppress(OSError), process:
            write(self.first_line(start))
            for line in map(json.loads, process.stdout or ()):
                if line["type"] == "password":
                    passwords.take(line)
                elif line["type"] == "error":
                    error = self.explained(passwords.engine_error(line))

        if error or process.returncode:
            raise error or failure(process.returncode)


def once_flags(deadline: Duration) -> list[str]:
    return ["--once", f"--deadline={round(seconds('deadline', deadline, 0.001, DAY) * 1000)}ms"]
