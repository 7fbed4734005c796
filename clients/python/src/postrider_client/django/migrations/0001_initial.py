"""Installs Postrider's schema. Depend on this in a migration that records or enqueues."""

from typing import Any

from django.db import migrations
from postrider_client.django._aliases import MIGRATED
from postrider_client.django._app import app


def install(_: object, editor: Any) -> None:
    if editor.connection.alias in MIGRATED:
        app._install(editor.connection.alias)


class Migration(migrations.Migration):
    initial = True
    # The program migrates on a connection of its own.
    atomic = False
    # Undoing this leaves the schema, which may contain undelivered events.
    operations = (migrations.RunPython(install, migrations.RunPython.noop),)
