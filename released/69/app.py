"""A travel agency written against the Python package's workflows, headers and single runs.

Needs `postrider` on the PATH, and DATABASE_URL of a test database.
"""

import os
from dataclasses import dataclass
from datetime import timedelta

import psycopg
from postrider_client import App, ChildFailed, Delivery, Discard, Job, Recorder, StepFailed
from postrider_client.testing import Testing

URL = os.environ["DATABASE_URL"]
WEEK = timedelta(days=7)


@dataclass
class Visa:
    days: int


app = App()
visa_granted = app.event("visa.granted", Visa)
visa_refused = app.event("visa.refused")
payment_made = app.event("payment.made", int)
paid: list[int] = []
keys: set[str] = set()


@app.job("trip.leg")
def price_leg(job: Job[int]) -> int:
    if job.arguments == 0:
        raise Discard("no such leg")
    return job.arguments * int(job.headers.get("rate", "10"))


def book_hotel() -> str:
    print("asking the hotel")
    raise RuntimeError("no room")


@app.job("trip.book", backoff=[3600])
def book(job: Job[list[int]]) -> str:
    keys.update([str(job.idempotency_key), str(job.step_idempotency_key("hotel"))])
    try:
        room = job.step("hotel", book_hotel, max_attempts=2, timeout=300)
    except StepFailed as failure:
        room = f"a hostel after {failure.attempts} attempts of {failure.step}"

    legs = job.map("legs", price_leg, job.arguments)
    prices = ["failed" if isinstance(each, ChildFailed) else each for each in legs]
    back = job.call("back", price_leg, 4, headers={"rate": "100"}, detached=True)
    visa = job.wait_for_event(
        "visa",
        [visa_granted, visa_refused],
        "trip",
        timeout=WEEK,
        filter="$.data.days > 7",
        without_tenant=True,
    )
    amount = job.wait_until("paid", lambda: sum(paid), "payment.*", "trip", timeout=WEEK)
    answer = visa and visa.data
    return f"{job.headers['locale']}: {room}, {prices} {legs.failed}, {back}, {answer}, {amount}"


@app.subscription("ledger", payment_made, completes_in_transaction=True)
def enter(delivery: Delivery[int]) -> None:
    with psycopg.connect(URL) as db:
        delivery.complete(db)


def travel(db: psycopg.Connection) -> None:
    testing = Testing(app)
    testing.reset()
    trip = book.enqueue(db, [1, 0, 2], headers={"locale": "de"}).id

    def run_due() -> None:
        testing.run_due(raise_errors=False)
        status = book.status(db, trip)
        assert status
        print(status.state, status.waits_in, status.output)

    run_due()
    testing.advance(timedelta(hours=2))
    run_due()
    for days in (3, 30):
        visa_granted.record(db, "trip", Visa(days))
    run_due()
    paid.append(430)
    payment_made.record(db, "trip", 430)
    run_due()
    print(len(keys), "keys")


def run_once(db: psycopg.Connection) -> None:
    price_leg.enqueue(db, 5, group="dropped")
    print(Recorder().cancel_group(db, "dropped"), Recorder().cancel_group(db, "unknown"))
    price_leg.enqueue(db, 6)
    price_leg.enqueue(db, 7, delay=WEEK)
    report = app.run_once(deadline=240)
    print(report.is_finished, report.completed, report.failed, report.next_due_at is not None)


with psycopg.connect(URL, autocommit=True) as database:
    travel(database)
    run_once(database)
