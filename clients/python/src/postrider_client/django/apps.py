"""Finds the project's jobs, and declares them after each `migrate`."""

from typing import Any

from django.apps import AppConfig
from django.conf import settings
from django.db import connections
from django.db.migrations.recorder import MigrationRecorder
from django.db.models.signals import post_migrate
from django.utils.module_loading import autodiscover_modules, import_string

from ._aliases import MIGRATED
from ._app import app

BACKEND = f"{__package__}.tasks.PostriderBackend"


class PostriderConfig(AppConfig):
    name = "postrider_client.django"
    label = "postrider"
    verbose_name = "Postrider"

    def ready(self) -> None:
        autodiscover_modules("jobs")

        for alias, parameters in getattr(settings, "TASKS", {}).items():
            if backend := our_backend(parameters["BACKEND"]):
                backend(alias, parameters)._declare()

        post_migrate.connect(declare_all, sender=self)


def our_backend(path: str) -> Any:
    """Returns the class at this path if it is the backend for tasks, or a subclass."""
    try:
        backend = import_string(path)
    except ImportError:
        if path == BACKEND:
            raise
        return None  # Django reports it.

    # By name, because our module needs django-tasks before Django 6.
    bases = (f"{base.__module__}.{base.__name__}" for base in getattr(backend, "__mro__", ()))
    return backend if f"{__package__}._backend.PostriderBackend" in bases else None


def declare_all(using: str, **_: object) -> None:
    """Also upgrades the schema, so a new version of the package needs no new Django migration."""
    if using not in MIGRATED:
        return
    applied = MigrationRecorder(connections[using]).applied_migrations()
    # Test runners can turn migrations off, and then create tables without them.
    if ("postrider", "0001_initial") in applied or not applied:
        app._install(using)
