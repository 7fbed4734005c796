"""The results of a job's children, which the engine sends one page at a time."""

from collections.abc import AsyncIterator, Iterator
from typing import Any

from .._base.errors import StepError
from .._base.outcomes import ChildFailed
from .._values.models import Parser
from .._values.outputs import read_output
from . import requests
from .channel import Channel
from .lease import Lease

Page = list[dict[str, Any]]


class Children[R]:
    """What `Job.map` returns: for each item in order, its child's output or a `ChildFailed`.

    Iterate over it, in a coroutine with `async for`. `len` gives the number of children.

    ```python
    results = job.map("resize", resize_photo, job.arguments)
    thumbnails = [each for each in results if not isinstance(each, ChildFailed)]
    ```

    The results are fetched a page at a time. You can read them until the handler ends, also inside
    a step. After `Job.complete`, reading raises `RuntimeError`.
    """

    def __init__(
        self, _name: str, _total: int, _failed: int, _parse: Parser, _source: Lease | Page
    ) -> None:
        self._name, self._total = _name, _total
        self._parse, self._source = _parse, _source
        self.failed = _failed
        """How many children were discarded or cancelled."""

    def __repr__(self) -> str:
        return f"<Children of `{self._name}`: {self.failed} of {self._total} failed>"

    def __len__(self) -> int:
        return self._total

    def __iter__(self) -> Iterator[R | ChildFailed]:
        first = 0
        while first < self._total:
            if isinstance(page := self._source, Lease):
                page = channel_of(page).ask(requests.results(self._name, first))["output"]

            yield from self._entries(page)
            first += len(page)

    async def __aiter__(self) -> AsyncIterator[R | ChildFailed]:
        first = 0
        while first < self._total:
            if isinstance(page := self._source, Lease):
                reply = await channel_of(page).ask_async(requests.results(self._name, first))
                page = reply["output"]

            for entry in self._entries(page):
                yield entry
            first += len(page)

    def outputs(self) -> list[R]:
        """Returns the outputs of all children, in the order of their items.

        Raises:
            ChildFailed: A child was discarded or cancelled. The error is that of the first such
                item.
            InvalidError: An output does not fit its type.
        """
        return [output_of(entry) for entry in self]

    async def outputs_async(self) -> list[R]:
        """Returns the outputs of all children. It is `outputs` for a coroutine, with the same
        errors.
        """
        return [output_of(entry) async for entry in self]

    def _entries(self, page: Page) -> Iterator[R | ChildFailed]:
        if not page:
            raise StepError(f"step `{self._name}`: the results of its children are gone")

        for row in page:
            if row.get("error") is not None:
                yield ChildFailed(self._name, row["error"], row["job_id"])
            elif row.get("erased"):
                # The child has succeeded, whatever the type of its output allows.
                yield row["output"]
            else:
                child = f"step `{self._name}`: job {row['job_id']}"
                yield read_output(self._parse, row.get("output"), child, f"{child}: output")


def channel_of(lease: Lease) -> Channel:
    # The engine would wait for the handler's transaction, and the handler for the engine.
    if lease.is_used:
        raise RuntimeError("the job is completed: read its children before `complete`")
    return lease.channel


def output_of[R](entry: R | ChildFailed) -> R:
    if isinstance(entry, ChildFailed):
        raise entry
    return entry
