"""The text that is stored for a handler's exception."""

import re
from collections.abc import Callable
from json import loads as parse_json

from postrider_client import Discard, dumps
from postrider_client._values.report import BYTES_MAX, describe


def raised(function: Callable[[], object]) -> Exception:
    try:
        function()
    except Exception as error:
        return error
    raise AssertionError("nothing was raised")


def outline(error: BaseException) -> list[str]:
    """Returns the lines without source code, and with only the function of each frame."""
    lines = [line for line in describe(error).splitlines() if not line.startswith("    ")]
    return [re.sub(r'  File ".*", line \d+, in ', "", line) for line in lines]


def read() -> None:
    parse_json("")


def test_the_applications_frames_come_first_and_causes_follow() -> None:
    def handle() -> None:
        try:
            read()
        except ValueError as error:
            raise KeyError("email") from error

    assert outline(raised(handle)) == [
        "KeyError: 'email'",
        *["handle", "raised"],
        "Caused by json.decoder.JSONDecodeError: Expecting value: line 1 column 1 (char 0)",
        *["read", "handle", "  In libraries:", "raw_decode", "decode", "loads"],
    ]


def test_the_package_leaves_no_frames() -> None:
    error = raised(lambda: dumps(object()))
    assert describe(error).startswith("InvalidError: ")
    assert "postrider_client" not in describe(error)


def test_the_first_line_names_what_went_wrong() -> None:
    syntax = raised(lambda: compile("def (", "shop.py", "exec"))
    assert outline(syntax)[0] == "SyntaxError: invalid syntax (shop.py, line 1)"

    group = ExceptionGroup("tasks", [KeyError(1), OSError()])
    assert outline(group) == [
        "ExceptionGroup: tasks (2 sub-exceptions): KeyError: 1",
        *["Contains KeyError: 1", "Contains OSError"],
    ]

    discard = Discard("no such user")
    discard.__cause__ = KeyError(7)
    assert outline(discard) == ["no such user", "Caused by KeyError: 7"]


def test_a_long_or_circular_error_still_fits_with_its_cause() -> None:
    def recurse() -> None:
        recurse()

    error, cause = raised(recurse), ValueError("x" * 10_000)
    error.__cause__, cause.__cause__ = cause, error
    assert len(describe(error).encode()) <= BYTES_MAX
    assert "Caused by ValueError: xxx" in describe(error)
