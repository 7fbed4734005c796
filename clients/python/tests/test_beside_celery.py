"""An application that is moving over from Celery."""

import os
import subprocess
import sys
from unittest.mock import Mock

import pytest
from conftest import compiled_package
from postrider_client import App, InvalidError, Job

DISCOVERY = """
import sys
sys.modules["django_tasks"] = sys.modules["django.tasks"] = None

import django
from django.conf import settings
from django.utils.module_loading import autodiscover_modules

settings.configure(INSTALLED_APPS=["postrider_client.django"])
django.setup()
autodiscover_modules("tasks")
assert "postrider_client.django.tasks" in sys.modules
"""


def test_another_queue_can_discover_tasks_without_django_tasks() -> None:
    variables = os.environ | {"PYTHONPATH": compiled_package()}
    subprocess.run([sys.executable, "-c", DISCOVERY], env=variables, check=True)


def test_an_argument_that_is_passed_as_a_keyword_is_named() -> None:
    @App().job("user.subscribe")
    def subscribe(job: Job[int]) -> None: ...

    with pytest.raises(InvalidError, match="user_id: is no option"):
        subscribe.enqueue(Mock(), user_id=7)  # type: ignore[call-arg]
