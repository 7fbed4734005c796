"""What the integration of a tracer or an error tracker supplies, and what it is told."""

import contextlib
from collections.abc import Callable
from typing import NamedTuple

from .messages import Batch, Delivery, Job

Given = Job | Delivery | Batch


class Failure(NamedTuple):
    of: Given
    """A batch only if it failed with several deliveries, which uses no attempt."""
    error: BaseException


Listener = Callable[[list[Failure]], None]


class Monitor(NamedTuple):
    hook: Callable[[Given], contextlib.AbstractContextManager[Listener]]
    flush: Callable[[], object]
    is_wanted: Callable[[Given], bool]
