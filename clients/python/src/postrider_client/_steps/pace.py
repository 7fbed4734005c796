"""Lets a handler on an event loop act on each result before it gets the next."""

import asyncio
from collections import deque
from collections.abc import Callable

# A result needs up to three turns of the event loop to pass each `gather` or task around it.
QUIET_TURNS = 20


class Pace:
    """Only the loop's thread may use it."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._actions: deque[Callable[[], bool]] = deque()
        self._is_pausing = False

    def add(self, action: Callable[[], bool]) -> None:
        """Calls `action` after the earlier ones. It returns whether a pause must follow it."""
        self._actions.append(action)
        if not self._is_pausing:
            self._go_on(0)

    def _go_on(self, turns: int) -> None:
        while self._actions and not turns:
            turns = QUIET_TURNS if self._actions.popleft()() else 0

        self._is_pausing = turns > 0
        if turns:
            self._loop.call_soon(self._go_on, turns - 1)
