"""Turns what a customer has typed into values, or says what is wrong with it."""

from collections.abc import Mapping
from datetime import date, datetime, time, timedelta

from . import venue
from .store import NewBooking

TITLE_LENGTH_MAX = 60
DAYS_AHEAD_MAX = 365
# The keys are the last field of a cron expression.
DIGEST_DAYS = {"*": "Every day", "MON-FRI": "Monday to Friday", "MON": "Mondays", "FRI": "Fridays"}

Form = Mapping[str, str]


class FormError(Exception):
    """The page shows the message below the field."""

    def __init__(self, field: str, message: str) -> None:
        super().__init__(message)
        self.field = field


def new_booking(form: Form) -> NewBooking:
    title = " ".join(form.get("title", "").split())
    if not 0 < len(title) <= TITLE_LENGTH_MAX:
        raise FormError("title", f"Enter a title of up to {TITLE_LENGTH_MAX} characters.")

    room = form.get("room", "")
    if room not in venue.SEATS_BY_ROOM:
        raise FormError("room", "Choose one of the rooms.")

    seats = venue.SEATS_BY_ROOM[room]
    guests = number(form, "guests", range(1, seats + 1), f"The {room} takes 1 to {seats} guests.")
    return NewBooking(title=title, room=room, guests=guests, starts_at=starts_at(form))


def starts_at(form: Form) -> datetime:
    try:
        day = date.fromisoformat(form.get("day", ""))
    except ValueError:
        raise FormError("day", "Enter a day, such as 2030-12-31.") from None

    hour = number(form, "hour", venue.OPENING_HOURS, "Choose one of the opening hours.")
    start = datetime.combine(day, time(hour), venue.TIME_ZONE)

    now = datetime.now(venue.TIME_ZONE)
    if not now < start < now + timedelta(days=DAYS_AHEAD_MAX):
        raise FormError("day", f"Choose a time in the next {DAYS_AHEAD_MAX} days.")
    return start


def digest_cron(form: Form) -> str:
    days = form.get("days", "")
    if days not in DIGEST_DAYS:
        raise FormError("days", "Choose the days from the list.")

    try:
        at = time.fromisoformat(form.get("at", ""))
    except ValueError:
        raise FormError("at", "Enter a time, such as 08:30.") from None
    return f"{at.minute} {at.hour} * * {days}"


def digest_fields(cron: str, time_zone: str) -> Form:
    """The reverse of `digest_cron`, so that the schedule needs no table of ours."""
    minute, hour, _, _, days = cron.split()
    return {"days": days, "at": f"{hour:0>2}:{minute:0>2}", "time_zone": time_zone}


def number(form: Form, field: str, allowed: range, message: str) -> int:
    try:
        value = int(form.get(field, ""))
    except ValueError:
        raise FormError(field, message) from None

    if value not in allowed:
        raise FormError(field, message)
    return value
