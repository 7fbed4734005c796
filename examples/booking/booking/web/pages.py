"""Renders the pages. Jinja escapes every value."""

import os
from datetime import datetime, timedelta
from pathlib import Path
from urllib.parse import urlencode

from fastapi import Request, Response
from fastapi.responses import RedirectResponse
from fastapi.templating import Jinja2Templates

from .. import forms, jobs, store, venue

FOLDER = Path(__file__).parent
PANEL_URL = os.environ.get("PANEL_URL", "http://127.0.0.1:8340").rstrip("/")
DIGEST_KEY = "digest"


def timeline_url(customer: str, booking_id: int) -> str:
    query = urlencode({"subject": f"booking:{booking_id}", "tenant": customer})
    return f"{PANEL_URL}/timeline?{query}"


templates = Jinja2Templates(FOLDER / "templates")
templates.env.globals.update(forms=forms, venue=venue, timeline_url=timeline_url)


def render(request: Request, template: str, status: int, **values: object) -> Response:
    headers = {"Content-Security-Policy": "default-src 'self'; img-src data:"}
    return templates.TemplateResponse(request, template, values, status, headers)


def redirect(path: str) -> Response:
    return RedirectResponse(path, 303)


async def overview(
    request: Request,
    customer: str,
    *,
    typed: forms.Form | None = None,
    error: forms.FormError | None = None,
    cancelled_id: int | None = None,
) -> Response:
    async with store.transaction() as db:
        bookings = await store.next_bookings(db, customer)
        messages = await store.latest_messages(db, customer)
        schedules = await jobs.digest.schedules_async(db, tenant=customer, key=DIGEST_KEY)

    digest = forms.digest_fields(schedules[0].cron, schedules[0].time_zone) if schedules else None
    defaults = {
        "guests": "2",
        "day": str(datetime.now(venue.TIME_ZONE).date() + timedelta(days=3)),
        "at": "08:00",
        "time_zone": venue.TIME_ZONE.key,
    }

    return render(
        request,
        "overview.html",
        422 if error else 200,
        customer=customer,
        bookings=bookings,
        messages=messages,
        digest=digest,
        cancelled_id=cancelled_id,
        form={**defaults, **(digest or {}), **(typed or {})},
        error=error,
    )


async def booking(
    request: Request,
    booking: store.Booking,
    *,
    typed: forms.Form | None = None,
    error: forms.FormError | None = None,
) -> Response:
    # No table of ours has the id of a job: the booking's key finds it.
    tenant = booking.customer
    async with store.transaction() as db:
        job_id = await jobs.remind.find_async(db, booking.key, tenant=tenant)
        reminder = await jobs.remind.status_async(db, job_id, tenant=tenant) if job_id else None

    start = booking.starts_at.astimezone(venue.TIME_ZONE)
    return render(
        request,
        "booking.html",
        422 if error else 200,
        customer=booking.customer,
        booking=booking,
        reminder=reminder,
        form=typed or {"day": str(start.date()), "hour": str(start.hour)},
        error=error,
    )
