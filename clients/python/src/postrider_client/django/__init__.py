"""The Django app. Declare jobs on its `app`, in a module `jobs` of any installed app."""

from ._aliases import current_alias, use_alias
from ._app import app
from ._request import current_job, use_headers

__all__ = ["app", "current_alias", "current_job", "use_alias", "use_headers"]
