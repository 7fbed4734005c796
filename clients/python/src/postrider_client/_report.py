"""Describes a handler's exception, for the job's history."""

import traceback
from pathlib import Path

from ._outcomes import Discard, Retry

# The engine stores 4,096 bytes, and may put a sentence in front.
BYTES_MAX = 3900
LINE_MAX = 500
PACKAGE = str(Path(__file__).parent)


def describe(error: BaseException) -> str:
    """Returns a first line that names the error, then its stack, causes and group members."""
    if not isinstance(error, Retry | Discard):
        return with_stack("".join(traceback.format_exception_only(error)), error)
    return with_stack(str(error), error.__cause__)


def with_stack(summary: str, error: BaseException | None) -> str:
    text = summary = cut(summary.strip(), BYTES_MAX if error is None else LINE_MAX)
    if error is None:
        return summary
    frames = error.__traceback__
    while frames and frames.tb_next and frames.tb_frame.f_code.co_filename.startswith(PACKAGE):
        frames = frames.tb_next
    # The innermost frames of every cause say more than all frames of the first.
    for depth in (30, 10, 4, 1):
        parts = traceback.format_exception(type(error), error, frames, limit=-depth)
        lines = [line for part in parts for line in part[:BYTES_MAX].splitlines()]
        # The marks under an expression take room, and only line up in some fonts.
        stack = "\n".join(cut(line, LINE_MAX) for line in lines if set(line) - set(" |^~"))
        text = f"{summary}\n\n{stack}"
        if len(text.encode()) <= BYTES_MAX:
            break
    return cut(text, BYTES_MAX)


def cut(text: str, bytes_max: int) -> str:
    """Shortens a text, and replaces lone surrogates, which JSON parsers reject."""
    encoded = text[: bytes_max + 1].encode(errors="replace")
    if len(encoded) <= bytes_max:
        return encoded.decode()
    return encoded[: bytes_max - 3].decode(errors="ignore") + "…"
