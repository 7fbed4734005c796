"""Writes the lines that append to a job's log. They get no reply, and never block or fail."""

from typing import Literal

from .._values.json import ESCAPE, Codec
from .failures import log

Level = Literal["debug", "info", "warning", "error"]

VALUE_BYTES_MAX = 1024 * 1024
# With this much unsent, entries lose their values. With twice as much, they are not even counted.
UNSENT_BYTES_MAX = 8 * 1024 * 1024
# About what Python needs for a queued string beside its characters.
LINE_OVERHEAD = 64


class LogLines:
    """Bounds the log lines of one worker that its engine has not taken yet.

    It has no lock, because a finalizer or signal handler may log at any time. So its count may be
    off by a few lines.
    """

    def __init__(self, codec: Codec) -> None:
        self._codec = codec
        self._unsent_bytes = 0
        self._has_warned = False

    def note_sent(self) -> None:
        self._unsent_bytes = 0

    def line(self, id_json: str, value: object, level: Level | None) -> str | None:
        """The engine counts a line without `output` as a dropped entry."""
        if self._unsent_bytes > 2 * UNSENT_BYTES_MAX:
            return None

        fields = f',"level":"{level}"' if level else ""
        try:
            fields += f',"output":{self._written(value)}'
        except Exception as problem:
            self._warn(id_json, problem)

        line = f'{{"type":"log","id":{id_json}{fields}}}'
        self._unsent_bytes += len(line) + LINE_OVERHEAD
        return line

    def _written(self, value: object) -> str:
        if self._unsent_bytes > UNSENT_BYTES_MAX:
            raise ValueError("handlers log faster than the engine reads")

        text = self._codec.dumps(value)
        if len(text) > VALUE_BYTES_MAX:
            raise ValueError(f"it has {len(text)} bytes of JSON; log a reference to it instead")
        if any(ESCAPE.findall(text)):
            raise ValueError("PostgreSQL cannot store NUL or half a surrogate pair")
        return text

    def _warn(self, id_json: str, problem: Exception) -> None:
        if not self._has_warned:
            self._has_warned = True
            message = "an entry for the log of job %s is dropped (this warning comes only once): %s"
            log.warning(message, id_json, problem)
