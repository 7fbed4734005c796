"""The web process. It enqueues jobs and waits for them, but runs no worker."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from fastapi import FastAPI, Request, Response
from fastapi.exceptions import RequestValidationError
from fastapi.responses import RedirectResponse
from fastapi.staticfiles import StaticFiles
from starlette.exceptions import HTTPException

from .. import store, venue
from . import bookings, digest, following, pages


@asynccontextmanager
async def lifespan(_: FastAPI) -> AsyncIterator[None]:
    async with store.pool:
        yield


site = FastAPI(lifespan=lifespan, openapi_url=None)
site.mount("/static", StaticFiles(directory=pages.FOLDER / "static"))
site.include_router(bookings.router)
site.include_router(digest.router)
site.include_router(following.router)


@site.get("/")
async def start() -> Response:
    return RedirectResponse(f"/{next(iter(venue.CUSTOMERS))}")


@site.exception_handler(HTTPException)
async def refusal(request: Request, error: HTTPException) -> Response:
    return pages.render(request, "error.html", error.status_code, message=error.detail)


@site.exception_handler(RequestValidationError)
async def malformed_request(request: Request, _: RequestValidationError) -> Response:
    return pages.render(request, "error.html", 400, message="This is not a valid address")
