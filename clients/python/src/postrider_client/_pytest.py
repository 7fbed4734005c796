"""The pytest plugin: a test database, and the fixture `postrider`. It is idle until configured."""

import contextlib
import os
import pkgutil
import sys

import pytest

from ._app.app import App
from ._base.errors import EngineError
from ._base.fleet import fleet_variables
from .testing import Testing, temporary_database


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("postrider_app", "the application's App, as in shop:app; not for Django")
    explanation = "point DATABASE_URL to a new database while the tests run (true)"
    parser.addini("postrider_create_database", explanation, type="bool", default=True)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Runs before a conftest.py can import the application, which may read DATABASE_URL."""
    config, given = early_config, early_config.known_args_namespace
    is_wanted = config.getini("postrider_app") and config.getini("postrider_create_database")
    if not is_wanted or given.help or given.version:
        return
    cleanup = contextlib.ExitStack()
    config.add_cleanup(cleanup.close)
    try:
        url = cleanup.enter_context(temporary_database())
    except EngineError as error:
        raise pytest.UsageError(f"cannot create a database for the tests: {error}") from error
    patch = cleanup.enter_context(pytest.MonkeyPatch.context())
    patch.setitem(os.environ, "DATABASE_URL", url)
    for name in fleet_variables():
        patch.delenv(name)


@pytest.fixture
def postrider(request: pytest.FixtureRequest) -> Testing:
    """The helpers of `postrider_client.testing`, with no events or jobs from earlier tests."""
    if name := request.config.getini("postrider_app"):
        app = pkgutil.resolve_name(name if ":" in name else f"{name}:app")
    elif "postrider_client.django" in sys.modules and "pytest_django" in sys.modules:
        request.getfixturevalue("db")
        app = pkgutil.resolve_name("postrider_client.django:app")
    else:
        raise pytest.UsageError("set postrider_app in pytest's settings, or use pytest-django")
    if not isinstance(app, App):
        raise pytest.UsageError(f"postrider_app: {name} is not an App")
    testing = Testing(app)
    testing.reset()
    # Its connection would keep the test's database from being dropped.
    request.addfinalizer(app._follower.release)
    return testing
