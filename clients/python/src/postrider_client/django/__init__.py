"""The Django app. Declare jobs on its `app`, in a module `jobs` of any installed app."""

from ._app import app

__all__ = ["app"]
