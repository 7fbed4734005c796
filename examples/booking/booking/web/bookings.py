"""Makes, moves and cancels bookings. Their reminders follow without a line of code here."""

from fastapi import APIRouter, Request, Response
from psycopg.errors import UniqueViolation

from .. import forms, jobs, store
from . import pages
from .inputs import Customer, OwnBooking, PostedForm

router = APIRouter(prefix="/{customer}")

TAKEN = forms.FormError("hour", "The room is taken then. Choose another hour or day.")


@router.get("")
async def show_all(request: Request, customer: Customer, cancelled: int | None = None) -> Response:
    return await pages.overview(request, customer, cancelled_id=cancelled)


@router.post("/bookings")
async def book(request: Request, customer: Customer, form: PostedForm) -> Response:
    try:
        new = forms.new_booking(form)

        # The booking and its job commit together.
        async with store.transaction() as db:
            booking = await store.add_booking(db, customer, new)
            await jobs.confirm.enqueue_async(
                db, jobs.BookingRef(booking.id), key=booking.key, tenant=customer
            )
    except forms.FormError as error:
        return await pages.overview(request, customer, typed=form, error=error)
    except UniqueViolation:
        return await pages.overview(request, customer, typed=form, error=TAKEN)

    return pages.redirect(f"/{customer}/bookings/{booking.id}")


@router.get("/bookings/{booking_id}")
async def show(request: Request, booking: OwnBooking) -> Response:
    return await pages.booking(request, booking)


@router.post("/bookings/{booking_id}/move")
async def move(request: Request, booking: OwnBooking, form: PostedForm) -> Response:
    try:
        starts_at = forms.starts_at(form)
        async with store.transaction() as db:
            await store.move_booking(db, booking, starts_at)
    except forms.FormError as error:
        return await pages.booking(request, booking, typed=form, error=error)
    except UniqueViolation:
        return await pages.booking(request, booking, typed=form, error=TAKEN)

    return pages.redirect(f"/{booking.customer}/bookings/{booking.id}")


@router.post("/bookings/{booking_id}/cancel")
async def cancel(booking: OwnBooking) -> Response:
    async with store.transaction() as db:
        await store.delete_booking(db, booking)

    return pages.redirect(f"/{booking.customer}?cancelled={booking.id}")
