"""Recognizes the processes of web servers that load an application, but must not run its jobs."""

import os
import sys
import threading
import traceback
from collections.abc import Callable
from types import FrameType
from typing import Any

# Flask's and Django's development servers wait in this function of these modules.
RELOADERS = ("werkzeug._reloader", "django.utils.autoreload")
RELOADER_FUNCTION = "restart_with_reloader"


def functions_of(frame: FrameType | None) -> list[tuple[str, str]]:
    """Returns the module and the name of each function on a stack."""
    frames = traceback.walk_stack(frame) if frame else ()
    return [(str(each.f_globals.get("__name__")), each.f_code.co_name) for each, _ in frames]


def is_in_gunicorns_master() -> bool:
    """Returns whether the caller runs before gunicorn's worker does, as under `--preload`."""
    modules = [module for module, _ in functions_of(sys._getframe())]
    is_in_worker = any(module.startswith("gunicorn.workers.") for module in modules)
    return "gunicorn.arbiter" in modules and not is_in_worker


def call_in_gunicorns_workers(function: Callable[[], None]) -> None:
    """Calls a function where each worker would load the application, after gevent's patches."""
    worker_class = sys.modules["gunicorn.workers.base"].Worker
    load = worker_class.load_wsgi

    def load_and_call(worker: Any) -> None:
        load(worker)
        function()

    worker_class.load_wsgi = load_and_call


def is_uwsgis_master() -> bool:
    """Returns whether this process supervises uWSGI's workers, which it forks after the loading."""
    master_pid = getattr(sys.modules.get("uwsgi"), "masterpid", None)
    return master_pid is not None and master_pid() == os.getpid()


def has_reloader() -> bool:
    return any(module in sys.modules for module in RELOADERS)


def is_parent_of_reloader() -> bool:
    """Returns whether this process only restarts a child with new code, and keeps the old."""
    functions = functions_of(sys._current_frames().get(threading.main_thread().ident or 0))
    return any((module, RELOADER_FUNCTION) in functions for module in RELOADERS)
