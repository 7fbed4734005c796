"""Finds the `postrider` program, and runs it for a database."""

import json
import os
import shutil
import subprocess
import sysconfig
from dataclasses import dataclass, field, replace

from ._errors import EngineError
from ._fleet import Fleet, fleet_variables


def find_program() -> str:
    """Prefers the program of this environment, which need not be activated, to one on the PATH."""
    if chosen := os.environ.get("POSTRIDER_PROGRAM"):
        if found := shutil.which(chosen):
            return found
        raise EngineError(f"POSTRIDER_PROGRAM is {chosen}, which is not an executable file")
    path = os.pathsep.join([sysconfig.get_path("scripts"), *os.get_exec_path()])
    if found := shutil.which("postrider", path=path):
        return found
    hint = "Install the package postrider-server, or set POSTRIDER_PROGRAM."
    raise EngineError("cannot find the program `postrider`", hint=hint)


def failure(code: int) -> EngineError:
    how = f"was killed by signal {-code}" if code < 0 else f"exited with code {code}"
    return EngineError(f"the engine {how}", hint="Its standard error may say why.")


@dataclass(frozen=True)
class Program:
    schema: str
    database_url: str | None = field(repr=False)
    fleet: Fleet | None = None

    def without_fleet(self) -> "Program":
        return replace(self, fleet=None)

    def variables(self) -> dict[str, str]:
        # The URL stays out of the arguments, which every user of the machine can read.
        url = {"DATABASE_URL": self.database_url} if self.database_url else {}
        variables = {**os.environ, "POSTRIDER_SCHEMA": self.schema, **url}
        if self.fleet:
            self.fleet._apply(variables)
        else:
            for name in fleet_variables():
                variables.pop(name, None)
        return variables

    def first_line(self, start: str) -> str:
        """Asks for a fleet only if there is one, because an older program refuses the field."""
        return f'{start[:-1]},"fleet":true}}' if self.fleet else start

    def start(self, *arguments: str) -> "subprocess.Popen[bytes]":
        # In a session of its own, the engine gets no Ctrl-C before the worker has decided.
        return subprocess.Popen(
            [find_program(), *arguments],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env=self.variables(),
            start_new_session=True,
        )

    def run(self, *arguments: str) -> None:
        """Runs a command to its end, and raises what it says if it fails."""
        command = [find_program(), *arguments]
        ended = subprocess.run(
            command, env=self.variables(), capture_output=True, text=True, check=False
        )
        if ended.returncode:
            raise EngineError(ended.stderr.strip().removeprefix("error: "))

    def declare(self, start: str, *, migrate: bool) -> None:
        with self.start("pipe", "--declare-only", *(["--migrate"] if migrate else [])) as process:
            output, _ = process.communicate(f"{self.first_line(start)}\n".encode())
        if output:
            error = json.loads(output)
            raise EngineError(error["message"], hint=error["hint"])
        if process.returncode:
            raise failure(process.returncode)
