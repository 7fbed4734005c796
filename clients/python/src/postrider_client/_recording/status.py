"""What an application can learn about its jobs and groups."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, Literal, Self, cast

from .._values.models import Parser

if TYPE_CHECKING:
    # `typing` supports defaults only from Python 3.13.
    from typing_extensions import TypeVar

    R_co = TypeVar("R_co", covariant=True, default=Any)
else:
    from typing import TypeVar

    R_co = TypeVar("R_co", covariant=True)

JobState = Literal["pending", "running", "completed", "discarded", "cancelled"]
Cancellation = Literal["cancelled", "asked_to_stop", "already_finished", "not_found"]
GroupCancellation = Literal["cancelled", "already_finished", "not_found"]


@dataclass(frozen=True, kw_only=True)
class JobStatus(Generic[R_co]):
    """The state of an enqueued job."""

    # The parser has a slot, so that it is no part of `vars`, `asdict` or a pickle.
    __slots__ = ("__dict__", "__weakref__", "_parser")

    state: JobState
    attempt: int
    progress: Any
    """The last value that its handler reported."""
    waits_in: str | None
    """The name of the step in which it sleeps or waits."""
    output: Any
    """As plain JSON."""
    error: str | None
    """Its last error, unless it has completed."""

    @property
    def typed_output(self) -> R_co | None:
        """The output as the type that its kind's handler returns, or None while it has none."""
        parser = getattr(self, "_parser", None)
        output = self.output
        if parser and output is not None:
            output = parser()(output, "output")
        return cast("R_co | None", output)

    def __getstate__(self) -> dict[str, Any]:
        return vars(self)

    def _read_by(self, parser: Callable[[], Parser]) -> Self:
        object.__setattr__(self, "_parser", parser)
        return self


@dataclass(frozen=True, kw_only=True)
class GroupStatus:
    """The state of a group, and the counts of its jobs."""

    state: Literal["open", "closed", "finished"]
    total: int
    unfinished: int
    completed: int
    discarded: int
    cancelled: int
