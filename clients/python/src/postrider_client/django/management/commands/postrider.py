"""`manage.py postrider`"""

import sys

from django.core.management.base import BaseCommand, CommandError
from postrider_client._app.program import Program, starting_program
from postrider_client._base.errors import EngineError, PostriderError
from postrider_client._base.platform import replace_process
from postrider_client.django import app

# With these, a command asks for no database, or the user says which.
UNCHECKED = ("-h", "--help", "-V", "--version", "--database-url", "--fleet", "--fleet-query")


def program_for(arguments: list[str]) -> Program:
    program = app._program()
    if not arguments or any(each.partition("=")[0] in UNCHECKED for each in arguments):
        return program

    try:
        return program.identified()
    except EngineError as error:
        # Also under `strict`, because commands such as `doctor` are for a database in trouble.
        sys.stderr.write(f"warning: {error}\n")
        return program


class Command(BaseCommand):
    help = "Runs the program `postrider` on the project's database, as in `postrider doctor`."

    def run_from_argv(self, argv: list[str]) -> None:
        variables = program_for(argv[2:]).variables()
        try:
            with starting_program() as program:
                replace_process([program, *argv[2:]], variables)
        except PostriderError as error:
            raise SystemExit(f"error: {error}") from error

    def handle(self, *_: object, **__: object) -> None:
        raise CommandError("this command replaces the process, so run it through manage.py")
