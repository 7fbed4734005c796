"""Durations, given as a `timedelta` or in seconds."""

import math
from datetime import timedelta

from .errors import invalid

Duration = timedelta | float

HOUR = 3600
DAY = 24 * HOUR


def seconds(field: str, duration: Duration, low: float = 0, high: float = 366 * DAY) -> float:
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if not isinstance(value, int | float) or not low <= value <= high:
        raise invalid(field, f"must be between {low} and {high} seconds, got {value!r}")
    return value


def seconds_left(field: str, duration: Duration) -> float:
    """For a sleep or wait. The time until a date is negative in each run after that date."""
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    has_passed = isinstance(value, int | float) and -math.inf < value < 0
    return 0 if has_passed else seconds(field, value)
