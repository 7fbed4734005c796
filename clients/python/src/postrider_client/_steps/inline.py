"""Runs the children of a job that a unit test has built: each once, and without an engine.

Arguments and outputs pass through JSON, so the handlers get what they would get from a worker.
"""

import asyncio
import inspect
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from .._base.platform import run_on_new_loop
from .._recording.definitions import Kind
from .._values.report import describe
from .children import Page


@dataclass(frozen=True)
class InlineChildren:
    kind: Kind[Any, Any]
    tenant: str
    key: str | None
    headers: Mapping[str, str]

    def run(self, items: list[object]) -> Page:
        page: Page = []
        for job in self._jobs(items):
            try:
                output = self.kind._call_directly(**job)
                if inspect.iscoroutine(output):
                    output = run_on_new_loop(output)
            except Exception as error:
                page.append({"job_id": job["id"], "error": describe(error)})
            else:
                page.append({"job_id": job["id"], "output": self._as_json(output)})
        return page

    async def run_async(self, items: list[object]) -> Page:
        page: Page = []
        for job in self._jobs(items):
            try:
                output = await asyncio.to_thread(self.kind._call_directly, **job)
                if inspect.isawaitable(output):
                    output = await output
            except Exception as error:
                page.append({"job_id": job["id"], "error": describe(error)})
            else:
                page.append({"job_id": job["id"], "output": self._as_json(output)})
        return page

    def _jobs(self, items: list[object]) -> Iterator[dict[str, Any]]:
        """Yields the fields of each child."""
        for number, item in enumerate(items, 1):
            sent = self.kind._checked(item, "arguments")
            arguments = self.kind._parse({} if sent is None else self._as_json(sent), "arguments")
            yield {
                "id": number,
                "arguments": arguments,
                "tenant": self.tenant,
                "key": self.key,
                "headers": self.headers,
            }

    def _as_json(self, value: object) -> Any:
        return self.kind._codec.loads(self.kind._codec.dumps(value))
