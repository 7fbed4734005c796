"""Reports outcomes to the server. The successes that arrive during a request share the next."""

import asyncio
import itertools
from collections.abc import Callable, Coroutine

from .._base.errors import RejectedError
from .._handlers.call import log
from .attempt import DONE, Attempt, Outcome
from .client import Api, UnavailableError, backoff

RECEIPTS_MAX = 500
# With outputs of 256 KiB, this many fit into a request.
OUTPUTS_MAX = 50
REQUESTS_MAX = 8

Answer = tuple[Attempt, object, Callable[[Attempt], None]]


class Answers:
    def __init__(self, api: Api) -> None:
        self._api = api
        self._done: list[Answer] = []
        self._others: list[tuple[Outcome, Answer]] = []
        self._is_acknowledging = False
        self._requests = asyncio.Semaphore(REQUESTS_MAX)
        self._tasks: set[asyncio.Task[None]] = set()

    def add(self, outcome: Outcome, answer: Answer) -> None:
        """Takes an attempt, its output, and what to call once the server has answered."""
        if outcome is not DONE:
            self._others.append((outcome, answer))
            if len(self._others) == 1:
                self._start(self._send_others())
            return
        self._done.append(answer)
        if not self._is_acknowledging:
            self._is_acknowledging = True
            self._start(self._acknowledge())

    def abandon(self) -> None:
        for task in self._tasks:
            task.cancel()

    def _start(self, work: Coroutine[None, None, None]) -> None:
        task = asyncio.create_task(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _acknowledge(self) -> None:
        while answers := self._done[:RECEIPTS_MAX]:
            fields: dict[str, object] = {}
            if any(output is not None for _, output, _ in answers):
                answers = answers[:OUTPUTS_MAX]
                fields["outputs"] = [output for _, output, _ in answers]
            del self._done[: len(answers)]
            await self._send(Outcome("acknowledge", fields), answers)
        self._is_acknowledging = False

    async def _send_others(self) -> None:
        """Equal outcomes in a row, as those of a batch, share a request."""
        others, self._others = self._others, []
        for outcome, equal in itertools.groupby(others, lambda each: each[0]):
            answers = [answer for _, answer in equal]
            for first in range(0, len(answers), RECEIPTS_MAX):
                self._start(self._send(outcome, answers[first : first + RECEIPTS_MAX]))

    async def _send(self, outcome: Outcome, answers: list[Answer]) -> None:
        """Retries until the server answers, because the session may outlast an outage."""
        body = {"receipts": [attempt.receipt for attempt, _, _ in answers], **outcome.fields}
        results: list[object] = []
        for failures in itertools.count():
            try:
                async with self._requests:
                    results = await self._api.post(f"pull/{outcome.action}", body)
                break
            except (UnavailableError, RejectedError) as error:
                more = f" and {len(answers) - 1} more" if answers[1:] else ""
                call = answers[0][0].call
                if isinstance(error, RejectedError) or self._api.is_news(outcome.action, error):
                    log.warning("cannot %s %s%s: %s", outcome.action, call, more, error)
                if isinstance(error, RejectedError):
                    break
            await asyncio.sleep(backoff(failures))
        for (attempt, _, then), result in zip(
            answers, itertools.chain(results, itertools.repeat(None)), strict=False
        ):
            if result != "taken":
                log.warning(
                    "the outcome of %s was not confirmed, so it may run again", attempt.call
                )
            then(attempt)
