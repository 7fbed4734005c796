"""Describes a handler's exception, for the job's history.

The first line is `Type: message`. The application's frames follow, the innermost first, then those
of libraries, and then each cause and group member in the same form.
"""

import linecache
import os
import sysconfig
import traceback
from collections.abc import Iterator

from .._base.outcomes import Discard, Retry
from .._base.strict import PACKAGE

# The engine stores 4,096 bytes, and may put a sentence in front.
BYTES_MAX = 3900
LINE_MAX = 500
ERRORS_MAX = 8

STANDARD_LIBRARY = (f"{sysconfig.get_path('stdlib')}{os.sep}", "<frozen ")
LIBRARY_FOLDERS = (f"{os.sep}site-packages{os.sep}", f"{os.sep}dist-packages{os.sep}")

# A file, a line in it, and a function.
Frame = tuple[str, int, str]


def describe(error: BaseException) -> str:
    """Returns a first line that names the error, then its stack, causes and group members."""
    if not isinstance(error, Retry | Discard):
        reason, errors = [], list(related("", error, set()))
    elif error.__cause__:
        reason = [cut(str(error).strip(), LINE_MAX)]
        errors = list(related("Caused by ", error.__cause__, {id(error)}))
    else:
        return cut(str(error).strip(), BYTES_MAX)

    # The innermost frames of every cause say more than all frames of the first.
    for depth in (30, 10, 4, 1):
        parts = [f"{label}{summary(each)}{stack(each, depth)}" for label, each in errors]
        text = cut("\n".join(reason + parts), BYTES_MAX)
        if not text.endswith("…"):
            break
    return text


def related(
    label: str, error: BaseException, seen: set[int]
) -> Iterator[tuple[str, BaseException]]:
    """Yields an error, its members and its causes, each with the words that introduce it."""
    if id(error) in seen or len(seen) >= ERRORS_MAX:
        return
    seen.add(id(error))
    yield label, error

    for member in error.exceptions if isinstance(error, BaseExceptionGroup) else ():
        yield from related("Contains ", member, seen)
    if error.__cause__ is not None:
        yield from related("Caused by ", error.__cause__, seen)
    elif error.__context__ is not None and not error.__suppress_context__:
        yield from related("While handling ", error.__context__, seen)


def type_name(error: BaseException) -> str:
    kind = type(error)
    is_bare = str(kind.__module__).split(".")[0] in ("builtins", "__main__", "postrider_client")
    return kind.__qualname__ if is_bare else f"{kind.__module__}.{kind.__qualname__}"


def summary(error: BaseException) -> str:
    name = type_name(error)

    try:
        # A task group's own message says nothing of what went wrong.
        is_group = isinstance(error, BaseExceptionGroup)
        message = f"{error}: {summary(leaves(error)[0])}" if is_group else str(error).strip()
        notes = [cut(str(note), LINE_MAX) for note in getattr(error, "__notes__", ())]
    except Exception:
        message, notes = "(its message cannot be read)", []

    return "\n".join([cut(f"{name}: {message}" if message else name, LINE_MAX), *notes])


def leaves(error: BaseException) -> list[BaseException]:
    """Returns the members of a group and of the groups in it, or else the error itself."""
    if isinstance(error, BaseExceptionGroup):
        return [leaf for member in error.exceptions for leaf in leaves(member)]
    return [error]


def stack(error: BaseException, depth: int) -> str:
    own: list[Frame] = []
    libraries: list[Frame] = []
    for frame, line in reversed(list(traceback.walk_tb(error.__traceback__))):
        file = frame.f_code.co_filename
        if not file.startswith(PACKAGE):
            (libraries if is_library(file) else own).append((file, line, frame.f_code.co_name))

    heading = "\n  In libraries:" if own and libraries else ""
    return listed(own, depth) + heading + listed(libraries, depth)


def is_library(file: str) -> bool:
    return file.startswith(STANDARD_LIBRARY) or any(folder in file for folder in LIBRARY_FOLDERS)


def listed(frames: list[Frame], depth: int) -> str:
    lines = []
    for file, line, function in frames[:depth]:
        lines.append(f'  File "{file}", line {line}, in {function}')
        if source := linecache.getline(file, line or 0).strip():
            lines.append(f"    {source}")
    if len(frames) > depth:
        lines.append(f"  ({len(frames) - depth} more)")
    return "".join(f"\n{cut(line, LINE_MAX)}" for line in lines)


def cut(text: str, bytes_max: int) -> str:
    """Shortens a text, and replaces lone surrogates, which JSON parsers reject."""
    encoded = text[: bytes_max + 1].encode(errors="replace")
    if len(encoded) <= bytes_max:
        return encoded.decode()
    return encoded[: bytes_max - 3].decode(errors="ignore") + "…"
