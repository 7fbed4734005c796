"""Lets the concurrent steps of one run go on in an order that every later run repeats.

Results reach the handler one by one, in the order in which they were stored, so a race has the
same winner on every run. New work comes last, so a step that lost a race does not start again.
"""

import asyncio
import heapq
import itertools
import sys
from collections.abc import Awaitable, Sized
from typing import Any

# A result needs up to three turns of the event loop to pass each `gather` or task around it.
QUIET_TURNS = 20

# These ranks follow those of the results that earlier runs have stored.
NEW_RESULT = sys.maxsize - 1
NEW_WORK = sys.maxsize


class Turns:
    """Serves the steps on one event loop. `running` has the run's current steps on all loops."""

    def __init__(self, loop: asyncio.AbstractEventLoop, running: Sized) -> None:
        self._loop, self._running = loop, running
        self._held: list[tuple[int, int, asyncio.Future[None]]] = []
        self._arrivals = itertools.count()
        self._asking = 0
        self._is_pausing = False

    async def after_asking(self, question: Awaitable[dict[str, Any]]) -> dict[str, Any]:
        """Returns the engine's reply to whether a step must run, once it is that step's turn."""
        self._asking += 1
        try:
            reply = await question
        finally:
            self._asking -= 1
            if self._held:
                self._loop.call_soon(self._advance)

        if self._is_contested():
            await self._take(NEW_WORK if reply["result"] == "run" else reply.get("order", 0))
        return reply

    async def after_saving(self) -> None:
        if self._is_contested():
            await self._take(NEW_RESULT)

    def _is_contested(self) -> bool:
        return bool(self._held or self._asking or self._is_pausing or len(self._running) > 1)

    async def _take(self, rank: int) -> None:
        turn = self._loop.create_future()
        heapq.heappush(self._held, (rank, next(self._arrivals), turn))
        self._advance()
        await turn

    def _advance(self) -> None:
        # A reply that is still to come may have a lower rank.
        while self._held and not self._asking and not self._is_pausing:
            rank, _, turn = heapq.heappop(self._held)
            if not turn.cancelled():
                turn.set_result(None)
                if rank != NEW_WORK and len(self._running) > 1:
                    self._pause(QUIET_TURNS)

    def _pause(self, turns: int) -> None:
        """Gives the handler time to act on one result before the next."""
        self._is_pausing = turns > 0
        if turns:
            self._loop.call_soon(self._pause, turns - 1)
        else:
            self._advance()
