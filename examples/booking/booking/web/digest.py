"""Each customer sets, changes and deletes the schedule of their own digest."""

from fastapi import APIRouter, Request, Response
from postrider_client import InvalidError

from .. import forms, jobs, store
from . import pages
from .inputs import Customer, PostedForm

router = APIRouter(prefix="/{customer}/digest")

UNKNOWN_ZONE = forms.FormError("time_zone", "Enter a time zone, such as America/New_York.")


@router.post("")
async def save(request: Request, customer: Customer, form: PostedForm) -> Response:
    try:
        cron = forms.digest_cron(form)
        async with store.transaction() as db:
            await jobs.digest.set_schedule_async(
                db, pages.DIGEST_KEY, cron, time_zone=form.get("time_zone", ""), tenant=customer
            )
    except forms.FormError as error:
        return await pages.overview(request, customer, typed=form, error=error)
    except InvalidError as error:
        if error.field != "time_zone":
            raise
        return await pages.overview(request, customer, typed=form, error=UNKNOWN_ZONE)

    return pages.redirect(f"/{customer}#digest")


@router.post("/delete")
async def delete(customer: Customer) -> Response:
    async with store.transaction() as db:
        await jobs.digest.delete_schedule_async(db, pages.DIGEST_KEY, tenant=customer)

    return pages.redirect(f"/{customer}#digest")
