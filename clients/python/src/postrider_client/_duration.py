"""Durations, given as a `timedelta` or in seconds."""

from datetime import timedelta

from ._errors import invalid

Duration = timedelta | float

HOUR = 3600
DAY = 24 * HOUR


def seconds(field: str, duration: Duration, low: float = 0, high: float = 366 * DAY) -> float:
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if not isinstance(value, int | float) or not low <= value <= high:
        raise invalid(field, f"must be between {low} and {high} seconds, got {value!r}")
    return value
