"""Calls the function of a step or a condition, and converts its result to and from JSON."""

import inspect
from collections.abc import Callable
from typing import Any

from .._base.errors import InvalidError, TooLargeError
from .._base.outcomes import Unstorable
from .._values.arrival import check_result
from .._values.json import DEFAULT_CODEC
from .._values.models import parser
from . import requests
from .lease import Lease


class StepWork:
    __slots__ = ("_codec", "_function", "_parse", "misuse", "name")

    def __init__(
        self, lease: Lease | None, name: str, function: Callable[[], object], model: Any
    ) -> None:
        self.name, self._function = name, function
        self._parse = None if model is Any else parser(model)
        self._codec = lease.codec if lease else DEFAULT_CODEC
        self.misuse: Exception | None = None
        """An error about how the step was called, which is no failure of its work."""

    def call(self, async_method: str) -> object:
        value = self._function()
        if inspect.iscoroutine(value):
            value.close()
            problem = f"step `{self.name}`: its function is async, so use `{async_method}`"
            self.misuse = TypeError(problem)
            raise self.misuse
        return value

    async def call_async(self) -> object:
        value = self._function()
        return await value if inspect.isawaitable(value) else value

    def written(self, value: object) -> str:
        try:
            result = requests.output(value, self._codec)
            if self._parse:
                check_result(self._parse, value, result, self._codec)
        except (InvalidError, TooLargeError) as error:
            raise self.unstorable(error) from error
        return result

    def unstorable(self, error: Exception) -> Unstorable:
        """A retry would repeat the work, and fail in the same way."""
        return Unstorable(f"step `{self.name}`: cannot store its result: {error}")

    def read(self, result: str) -> Any:
        return self.parsed(self._codec.loads(result))

    def parsed(self, value: object) -> Any:
        return self._parse(value, f"step `{self.name}`: result") if self._parse else value
