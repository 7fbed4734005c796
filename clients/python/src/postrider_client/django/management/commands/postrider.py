"""`manage.py postrider`"""

from django.core.management.base import BaseCommand, CommandError
from postrider_client._app.program import starting_program
from postrider_client._base.errors import PostriderError
from postrider_client._base.platform import replace_process
from postrider_client.django import app


class Command(BaseCommand):
    help = "Runs the program `postrider` on the project's database, as in `postrider doctor`."

    def run_from_argv(self, argv: list[str]) -> None:
        variables = app._program().variables()
        try:
            with starting_program() as program:
                replace_process([program, *argv[2:]], variables)
        except PostriderError as error:
            raise SystemExit(f"error: {error}") from error

    def handle(self, *_: object, **__: object) -> None:
        raise CommandError("this command replaces the process, so run it through manage.py")
