"""Reads the stored output of a completed job as the type that its handler returns."""

from typing import Any

from .._base.errors import NO_OUTPUT_HINT, InvalidError, OutputLostError
from .models import Parser


def read_output(parse: Parser, output: object, job: str, place: str = "output") -> Any:
    """Raises an error with the true reason if the job lacks its handler's value."""
    match output:
        case {"output_not_stored": str(why), **others} if not others:
            raise OutputLostError(f"{job} has completed, but its output is lost: {why}")

    try:
        return parse(output, place)
    except InvalidError:
        if output is not None:
            raise
        message = f"{job} has completed without an output, but its type needs one"
        raise InvalidError(message, field="output", hint=NO_OUTPUT_HINT) from None
