"""Finds the project's jobs, and declares them after each `migrate`."""

from django.apps import AppConfig
from django.conf import settings
from django.db import connections
from django.db.migrations.recorder import MigrationRecorder
from django.db.models.signals import post_migrate
from django.utils.module_loading import autodiscover_modules

from ._aliases import MIGRATED
from ._app import app

BACKEND = f"{__package__}.tasks.PostriderBackend"


class PostriderConfig(AppConfig):
    name = "postrider_client.django"
    label = "postrider"
    verbose_name = "Postrider"

    def ready(self) -> None:
        autodiscover_modules("jobs")
        backends = getattr(settings, "TASKS", {}).items()
        if ours := {alias: each for alias, each in backends if each["BACKEND"] == BACKEND}:
            from .tasks import declare

            for alias, parameters in ours.items():
                declare(alias, parameters)
        post_migrate.connect(declare_all, sender=self)


def declare_all(using: str, **_: object) -> None:
    """Also upgrades the schema, so a new version of the package needs no new Django migration."""
    if using not in MIGRATED:
        return
    applied = MigrationRecorder(connections[using]).applied_migrations()
    # Test runners can turn migrations off, and then create tables without them.
    if ("postrider", "0001_initial") in applied or not applied:
        app._install(using)
