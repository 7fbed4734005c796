"""Calls the function of a step or a condition, and converts its result to and from JSON."""

import contextlib
import inspect
from collections.abc import Callable
from typing import Any

from .._base.errors import InvalidError, TooLargeError, invalid
from .._base.outcomes import Unstorable
from .._base.strict import is_strict, warn_of_strict
from .._values.annotations import result_type
from .._values.arrival import check_result
from .._values.json import DEFAULT_CODEC
from .._values.models import Parser, parser
from . import requests
from .lease import Lease

SCALARS = (type(None), bool, int, str)


class StepWork:
    """Without a `model`, the result has the type that the function declares, if that is given
    `arguments` or the app is strict.
    """

    __slots__ = ("_arguments", "_codec", "_function", "_parse", "misuse", "name")

    def __init__(
        self,
        lease: Lease | None,
        name: str,
        function: Callable[..., object],
        model: Any,
        arguments: tuple[object, ...] = (),
    ) -> None:
        self.name, self._function, self._arguments = name, function, arguments
        self._codec = lease.codec if lease else DEFAULT_CODEC
        self._parse = None if model is Any else parser(model)
        if model is Any and (arguments or is_strict(self._codec.strict)):
            self._parse = self._declared_parser()

        self.misuse: Exception | None = None
        """An error about how the step was called, which is no failure of its work."""

    def call(self, async_method: str) -> object:
        value = self._function(*self._arguments)
        if inspect.iscoroutine(value):
            value.close()
            problem = f"step `{self.name}`: its function is async, so use `{async_method}`"
            self.misuse = TypeError(problem)
            raise self.misuse
        return value

    async def call_async(self) -> object:
        value = self._function(*self._arguments)
        return await value if inspect.isawaitable(value) else value

    def written(self, value: object) -> str:
        try:
            result = requests.output(value, self._codec)
            if self._parse:
                check_result(self._parse, value, result, self._codec)
        except (InvalidError, TooLargeError) as error:
            raise self.unstorable(error) from error

        if not self._parse and type(value) not in SCALARS:
            self._warn_of_lost_type(value, result)
        return result

    def unstorable(self, error: Exception) -> Unstorable:
        """A retry would repeat the work, and fail in the same way."""
        return Unstorable(f"step `{self.name}`: cannot store its result: {error}")

    def read(self, result: str) -> Any:
        return self.parsed(self._codec.loads(result))

    def parsed(self, value: object) -> Any:
        return self._parse(value, f"step `{self.name}`: result") if self._parse else value

    def _declared_parser(self) -> Parser | None:
        # A type checker would promise the type of its value.
        if self._arguments and getattr(self._function, "__name__", "") == "<lambda>":
            raise invalid("function", "a lambda declares no type; pass no arguments, or a `model`")

        try:
            model = result_type(self._function)
            return None if model is Any else parser(model)
        except InvalidError as error:
            hint = f"The function of `{self.name}` returns this. `model=object` gives plain JSON."
            raise InvalidError(str(error), field="model", hint=hint) from None

    def _warn_of_lost_type(self, value: object, result: str) -> None:
        # Neither an annotation nor a comparison of the application may fail the step.
        with contextlib.suppress(Exception):
            if result_type(self._function) is not Any and self._codec.loads(result) != value:
                warn_of_strict(f"this step would return a {type(value).__name__}, not plain JSON")
