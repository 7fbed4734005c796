"""Lets pickles from before version 0.3.0 load. A pickle names the module of each class."""

import sys

from ._app import run_report
from ._base import errors, fleet, outcomes
from ._handlers import messages
from ._recording import event, recorder, status


def register() -> None:
    for module in (errors, event, fleet, messages, outcomes, recorder, run_report, status):
        name = module.__name__.rpartition(".")[2]
        sys.modules[f"{__package__}._{name}"] = module
