"""All that the service declares in Postrider. Each customer is a tenant."""

from dataclasses import dataclass
from datetime import timedelta
from typing import Any

from postrider_client import App, Discard, Job

from . import store, venue

app = App(name="booking", strict=True)


@dataclass
class BookingRef:
    """A timer's job gets the primary key of its row, so the field is named after that column."""

    id: int


@app.job("booking.confirm", max_attempts=5)
async def confirm(job: Job[BookingRef]) -> None:
    """The customer's page shows each `job.log` at once."""
    booking = await booking_of(job)

    job.log(f"Putting “{booking.title}” on the door sign")
    await venue.tell("signs", booking.room)

    job.log("Telling the front desk about your guests")
    await venue.tell("reception", booking.room)

    job.log("Sending your confirmation")
    await send(job, f"Confirmed: {summary(await booking_of(job))}")
    job.log("The confirmation is in your inbox")


@app.job("catering.quote", max_attempts=2)
async def quote(job: Job[BookingRef]) -> venue.Quote:
    """The web process awaits this result, and gets it as a `Quote`."""
    booking = await booking_of(job)
    return await venue.ask_caterer(booking.guests)


@app.job("booking.remind")
async def remind(job: Job[BookingRef]) -> None:
    await send(job, f"Reminder: {summary(await booking_of(job))}")


@app.job("bookings.digest")
async def digest(job: Job[None]) -> None:
    """Runs at the times that each customer has chosen."""
    async with store.transaction() as db:
        bookings = await store.next_bookings(db, job.tenant)

    await send(job, f"Digest: {'; '.join(map(summary, bookings)) or 'nothing is booked'}")


# Whoever inserts, moves or deletes a booking also sets, moves or cancels its reminder.
app.timer(
    remind,
    "public.bookings",
    "starts_at",
    before=timedelta(days=1),
    key="booking:{id}",
    tenant="{customer}",
)

# The subject equals the key of the booking's jobs, so one timeline has them and the row's changes.
app.watch("public.bookings", app.event("booking.changed"), "booking:{id}", tenant="{customer}")


async def booking_of(job: Job[BookingRef]) -> store.Booking:
    async with store.transaction() as db:
        booking = await store.find_booking(db, job.tenant, job.arguments.id)

    if booking is None:
        raise Discard("the booking was cancelled")
    return booking


async def send(job: Job[Any], text: str) -> None:
    """A job can run twice. With its idempotency key, the customer still gets one message."""
    async with store.transaction() as db:
        await store.add_message(db, job.tenant, text, job.idempotency_key)


def summary(booking: store.Booking) -> str:
    return f"{booking.title} in the {booking.room}, {venue.local_time(booking.starts_at)}"
