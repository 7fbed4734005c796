"""An order of 50 tickets, whose effects each happen once, wherever the process is killed.

See ../../docs/application/steps.md.

Start it with a DATABASE_URL. Then place an order and pay for it, in SQL:

    select postrider.enqueue('order.fulfil', '{"id": 42, "seats": 50, "address": "1 Main Street"}');
    select postrider.record('payment.succeeded', 'order:42', '{}');
    select * from order_effect;

An order with an empty address is refunded. One that gets `payment.declined` is cancelled.
"""

import os
from dataclasses import dataclass
from datetime import timedelta

import psycopg
from postrider_client import App, Job, StepFailed

DAY = timedelta(days=1)


@dataclass
class Order:
    id: int
    seats: int
    address: str


@dataclass
class Seat:
    order_id: int
    number: int


app = App(strict=True)
paid = app.event("payment.succeeded")
declined = app.event("payment.declined")


@app.job("ticket.issue", max_attempts=5)
def issue_ticket(job: Job[Seat]) -> str:
    seat = job.arguments
    ask_service(seat.order_id, f"ticket {seat.number}", job.idempotency_key)
    return f"{seat.order_id}-{seat.number}"


@app.job("order.fulfil")
def fulfil(job: Job[Order]) -> None:
    order, key = job.arguments, job.step_idempotency_key
    job.step("charge", lambda: charge(order, key("charge")))

    payment = job.wait_for_event("payment", [paid, declined], f"order:{order.id}", timeout=DAY)
    if payment is None or payment.type == declined.name:
        job.step("cancel", lambda: cancel(order, key("cancel")))
        return

    try:
        tickets = job.map("tickets", issue_ticket, seats_of(order)).outputs()
        job.step("ship", lambda: ship(order, tickets, key("ship")), max_attempts=3)
    except StepFailed:
        job.step("refund", lambda: refund(order, key("refund")))


def seats_of(order: Order) -> list[Seat]:
    return [Seat(order.id, number) for number in range(1, order.seats + 1)]


def charge(order: Order, key: str) -> None:
    ask_service(order.id, "charged", key)


def cancel(order: Order, key: str) -> None:
    ask_service(order.id, "cancelled", key)


def ship(order: Order, tickets: list[str], key: str) -> None:
    if not order.address:
        raise ValueError("the carrier does not know this address")
    ask_service(order.id, f"shipped {len(tickets)} tickets", key)


def refund(order: Order, key: str) -> None:
    ask_service(order.id, "refunded", key)


def ask_service(order_id: int, effect: str, idempotency_key: str) -> None:
    """Stands for another system, which cannot commit with a step, but acts once per key."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as service:
        insert = "insert into order_effect values (%s, %s, %s) on conflict do nothing"
        service.execute(insert, [order_id, effect, idempotency_key])


def create_table() -> None:
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        columns = "order_id bigint, effect text, idempotency_key uuid primary key"
        db.execute(f"create table if not exists order_effect ({columns})")


if __name__ == "__main__":
    create_table()
    app.run()
