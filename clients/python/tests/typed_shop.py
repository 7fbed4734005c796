"""An application with right and wrong uses of the types, for mypy and pyright.

Each wrong use must be an error, because both take an unused `ignore` for one too.
"""

# pyright: reportUnnecessaryTypeIgnoreComment=error, reportUnusedExpression=false
# ruff: noqa: B018

from dataclasses import dataclass
from typing import assert_type

import psycopg
from postrider_client import (
    App,
    ChildFailed,
    Event,
    EventType,
    Job,
    JobStatus,
    LogEntry,
    Schedule,
    Winner,
)

app = App(strict=True)
paid = app.event("order.paid", int)


@dataclass
class Charge:
    id: str


def charge(cents: int, currency: str = "EUR") -> Charge:
    return Charge(f"{cents} {currency}")


async def charge_async(cents: int) -> Charge:
    return charge(cents)


@app.job("receipt")
def receipt(job: Job[int]) -> Charge:
    return charge(job.arguments)


@app.job("ticket")
async def ticket(job: Job[int]) -> str:
    return f"A{job.arguments}"


@app.job("order")
def order(job: Job[int]) -> None:
    assert_type(job.step("charge", charge, job.arguments, "USD", max_attempts=3), Charge)
    assert_type(job.step("again", lambda: charge(1), model=Charge), Charge)
    job.step("field", charge, 1).number  # type: ignore[attr-defined]
    job.step("argument", charge, "1")  # type: ignore[arg-type]

    assert_type(job.call("receipt", receipt, 1), Charge)
    assert_type(job.call("ticket", ticket, 1), str)
    job.call("wrong", ticket, 1).id  # type: ignore[attr-defined]

    for each in job.map("receipts", receipt, [1, 2]):
        assert_type(each, Charge | ChildFailed)
        each.id  # type: ignore[union-attr]

    winner = job.race(
        "payment",
        {
            "card": lambda: job.wait_for_event("card", paid, "card", timeout=60),
            "cash": lambda: job.wait_for_event("cash", paid, "cash", timeout=60),
        },
    )
    assert_type(winner, Winner[Event[int] | None])


@app.job("order.async")
async def order_async(job: Job[int]) -> None:
    assert_type(await job.step_async("charge", charge_async, 1), Charge)
    assert_type(await job.step_async("plain", charge, 1), Charge)
    assert_type(await (await job.map_async("tickets", ticket, [1])).outputs_async(), list[str])

    winner = await job.race_async("quote", {"ticket": lambda: job.call_async("ticket", ticket, 1)})
    assert_type(winner.value, str)


def follow(connection: psycopg.Connection, job_id: int) -> None:
    if status := receipt.status(connection, job_id):
        assert_type(status.typed_output, Charge | None)
        status.typed_output.id  # type: ignore[union-attr]

    if other := ticket.status(connection, job_id):
        assert_type(other.typed_output, str | None)

    assert_type(receipt.result(job_id), Charge)
    assert_type(ticket.result(job_id, timeout=5), str)
    assert_type(next(receipt.follow(job_id)), LogEntry)

    assert_type(receipt.schedules(connection), list[Schedule[int]])
    receipt.set_schedule(connection, "ada", "@daily", "1")  # type: ignore[arg-type]


async def follow_async(job_id: int) -> None:
    assert_type(await receipt.result_async(job_id), Charge)
    assert_type(await ticket.result_async(job_id), str)
    async for entry in ticket.follow_async(job_id):
        assert_type(entry, LogEntry)


def widen(winner: Winner[int], status: JobStatus[int]) -> tuple[Winner[object], JobStatus[object]]:
    return winner, status


def narrow(anything: EventType[object]) -> EventType[int]:
    return anything  # type: ignore[return-value]
