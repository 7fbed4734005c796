"""`manage.py postrider_worker`"""

import sys
from pathlib import Path
from typing import Any

from django.core.management.base import BaseCommand, CommandError, CommandParser
from django.db import connections
from postrider_client._base.errors import PostriderError
from postrider_client._command.command import add_options, work
from postrider_client.django import app


class Command(BaseCommand):
    help = "Runs the project's jobs and subscriptions until SIGTERM or Ctrl-C."

    def add_arguments(self, parser: CommandParser) -> None:
        add_options(parser)

    def handle(self, *_: object, **options: Any) -> None:
        # The event loop may not use the connections that the start-up opened in its thread.
        connections.close_all()
        try:
            project = [Path(sys.argv[0]).parent] if sys.argv[0].endswith("manage.py") else []
            work(options, lambda: app, project)
        except PostriderError as error:
            raise CommandError(str(error)) from error
