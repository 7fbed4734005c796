"""A job kind together with its handler."""

from collections.abc import Callable
from typing import Any, TypeVar

from .._recording.definitions import Kind
from .._values.annotations import output_type
from .messages import Job

T = TypeVar("T")
R = TypeVar("R")


class JobKind(Kind[T, R]):
    """A job kind and its handler, from `App.job`. Calling it calls the handler."""

    function: Callable[[Job[T]], R]

    def __call__(self, job: Job[T]) -> R:
        return self.function(job)

    def _output_type(self) -> Any:
        return output_type(self.function)

    def _call_directly(self, **fields: Any) -> R:
        return self(Job(kind=self.name, **fields))
