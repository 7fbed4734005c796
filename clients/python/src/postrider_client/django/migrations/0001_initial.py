"""Installs Postrider's schema. Depend on this in a migration that records or enqueues."""

from typing import Any

from django.db import migrations
from postrider_client.django._app import DATABASE, app


def install(_: object, editor: Any) -> None:
    if editor.connection.alias == DATABASE:
        app.declare()


class Migration(migrations.Migration):
    initial = True
    # The program migrates on a connection of its own.
    atomic = False
    # Undoing this leaves the schema, which may hold undelivered events.
    operations = (migrations.RunPython(install, migrations.RunPython.noop),)
