"""Awaits a job's result and streams a job's log, for the script of a booking's page.

Both give their connection back before they wait, so waiting customers cannot exhaust the pool.
"""

from collections.abc import AsyncIterator
from datetime import timedelta
from typing import Annotated

from fastapi import APIRouter, Header, Response
from fastapi.responses import PlainTextResponse
from fastapi.sse import EventSourceResponse, ServerSentEvent
from postrider_client import JobFailedError, WaitTimeoutError

from .. import jobs, store
from . import pages
from .inputs import OwnBooking

router = APIRouter(prefix="/{customer}/bookings/{booking_id}")

# After this time the customer has given up, and the caterer need not be asked any more.
QUOTE_EXPIRY = timedelta(minutes=1)
# A request ends before a proxy would cut it, and the browser then makes another.
WAIT = timedelta(seconds=25)


@router.post("/quote")
async def ask_for_quote(booking: OwnBooking) -> Response:
    async with store.transaction() as db:
        await jobs.quote.enqueue_async(
            db,
            jobs.BookingRef(booking.id),
            key=booking.key,
            tenant=booking.customer,
            expires_after=QUOTE_EXPIRY,
            unique_by=["id"],
            unique_states=["pending", "running"],
        )

    return pages.redirect(f"/{booking.customer}/bookings/{booking.id}#catering")


@router.get("/quote")
async def await_quote(booking: OwnBooking) -> Response:
    async with store.transaction() as db:
        job_id = await jobs.quote.find_async(db, booking.key, tenant=booking.customer)
    if job_id is None:
        return PlainTextResponse("You have no quote yet.")

    try:
        quote = await jobs.quote.result_async(job_id, tenant=booking.customer, timeout=WAIT)
    except WaitTimeoutError:
        return Response(status_code=202)
    except JobFailedError as failure:
        if failure.error == "expired before it started":
            return PlainTextResponse("Your request expired before we got to it. Please ask again.")
        return PlainTextResponse("The caterer gave no quote. Please ask again.")

    return PlainTextResponse(f"{quote.menu}: €{quote.total_cents / 100:.2f}")


@router.get("/confirmation", response_class=EventSourceResponse)
async def stream_confirmation(
    booking: OwnBooking, last_event_id: Annotated[int, Header(ge=0, lt=2**31)] = 0
) -> AsyncIterator[ServerSentEvent]:
    """A browser that reconnects sends the last id that it got, and the log goes on after that."""
    tenant = booking.customer
    async with store.transaction() as db:
        job_id = await jobs.confirm.find_async(db, booking.key, tenant=tenant)
    if job_id is None:
        # Retention has removed the job, or another program has made the booking.
        yield ServerSentEvent(event="end", data="There is nothing to show.")
        return

    entries = jobs.confirm.follow_async(job_id, after=last_event_id, tenant=tenant, timeout=WAIT)
    try:
        async for entry in entries:
            # Entries with a level come from loggers, and are for operators.
            if entry.level is None and not entry.dropped:
                line = {"attempt": entry.attempt, "text": entry.value}
                yield ServerSentEvent(id=str(entry.number), data=line)

        await jobs.confirm.result_async(job_id, tenant=tenant)
    except WaitTimeoutError:
        return
    except JobFailedError:
        yield ServerSentEvent(event="end", data="We could not confirm this. Please call us.")
    else:
        yield ServerSentEvent(event="end", data="Your booking is confirmed.")
