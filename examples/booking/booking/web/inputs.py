"""What the routes take from a request."""

from typing import Annotated

from fastapi import Depends, HTTPException, Request

from .. import forms, store, venue


async def current_customer(customer: str) -> str:
    """A real service takes the customer from the session, not from the address."""
    if customer not in venue.CUSTOMERS:
        raise HTTPException(404, "There is no such customer")
    return customer


Customer = Annotated[str, Depends(current_customer)]


async def own_booking(customer: Customer, booking_id: int) -> store.Booking:
    async with store.transaction() as db:
        booking = await store.find_booking(db, customer, booking_id)

    if booking is None:
        raise HTTPException(404, "You have no such booking")
    return booking


OwnBooking = Annotated[store.Booking, Depends(own_booking)]


async def posted_form(request: Request) -> forms.Form:
    async with request.form(max_files=0, max_fields=10, max_part_size=1024) as form:
        fields = {name: str(value) for name, value in form.items()}

    if any("\0" in value for value in fields.values()):
        raise HTTPException(400, "The form has a null character, which we cannot store")
    return fields


PostedForm = Annotated[forms.Form, Depends(posted_form)]
