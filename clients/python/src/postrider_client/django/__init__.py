"""The Django app. Declare jobs on its `app`, in a module `jobs` of any installed app."""

from ._aliases import current_alias, use_alias
from ._app import app

__all__ = ["app", "current_alias", "use_alias"]
