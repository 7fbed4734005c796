"""Exports the backend for Django's tasks.

Celery and other queues import the module `tasks` of every installed app. So this one loads the
backend only on use, because that needs Django 6 or the package `django-tasks`.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from ._backend import PostriderBackend

__all__ = ["PostriderBackend"]


def __getattr__(name: str) -> object:
    if name not in __all__:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")

    from ._backend import PostriderBackend

    return PostriderBackend
