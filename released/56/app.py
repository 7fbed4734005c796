"""A shop written against the Python package's `App`: steps, waits, batches, a group and a fleet.

It tries itself with the test helpers, and then works for a tenant's database. Needs `postrider` on
the PATH, DATABASE_URL of a test database, and FLEET_FILE.
"""

import os
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

import psycopg
from postrider_client import App, Batch, Delivery, Discard, Fleet, InvalidError, Job, Recorder
from postrider_client.testing import Testing


@dataclass
class Order:
    amount: int


app = App(fleet=Fleet(file=os.environ["FLEET_FILE"], connections=40, sleep_after=60))
order_placed = app.event("order.placed", Order, external=True, description="An order.")
parcel_packed = app.event("parcel.packed", str)
page_viewed = app.event("page.viewed")
order_failed = app.event("order.failed")
orders_ended = app.event("orders.ended")
story: list[str] = []


@app.around
def note(message: Job | Delivery) -> Iterator[None]:
    if isinstance(message, Delivery) and message.subscription == "ledger":
        story.append(f"around {message.event.subject}")
    yield


@app.subscription("ledger", order_placed, in_order="block", filter="$.data.amount > 0")
def book(delivery: Delivery[Order]) -> None:
    with psycopg.connect(delivery.database.url) as db:
        story.append(f"booking {delivery.event.data} {delivery.is_last_attempt}")
        fulfil.enqueue(db, delivery.event.data, group="today")
        delivery.complete(db, "booked")


def charge(order: Order) -> Order:
    story.append(f"charging {order}")
    return order


@app.job("order.fulfil", max_attempts=3, timeout=300, backoff=[60], discard_event=order_failed)
def fulfil(job: Job[Order]) -> str:
    paid = job.step("charge", lambda: charge(job.arguments), model=Order)
    job.report_progress({"paid": paid.amount})
    job.sleep("pause", timedelta(hours=1))
    packed = job.wait_for_event("packed", parcel_packed, f"order:{paid.amount}", timeout=86_400)
    if packed is None:
        raise Discard("never packed")
    with psycopg.connect(job.database.url) as db:
        return str(job.step("ship", lambda: f"shipped by {packed.data}", connection=db))


@app.batch_subscription("search", "page.*", batch=10)
def index(batch: Batch[int]) -> None:
    print(batch.subscription, [delivery.event.data for delivery in batch.deliveries])
    batch.fail(batch.deliveries[0], Discard("no such page"))


@app.job("report.build", queue="reports", priority="low")
async def report(job: Job[int]) -> int:
    print("reporting", job.arguments, "in", job.database.name, job.tick_at is not None)
    if job.database.name != "main":
        app.stop()
    return int(await job.step_async("count", lambda: job.arguments + 1))


def run_due(testing: Testing) -> None:
    runs = testing.run_due(raise_errors=False)
    print(sorted((run.name, run.output or "", type(run.error).__name__) for run in runs))


def try_out(db: psycopg.Connection) -> None:
    testing = Testing(app)
    testing.reset()
    for amount in (1, 2):
        order_placed.record(db, f"order:{amount}", Order(amount), key="customer:7")
    print([event.data for event in testing.recorded(db, order_placed)])
    try:
        order_placed.record(db, "order:3", {"amount": "many"})  # type: ignore[arg-type]
    except InvalidError as error:
        print("refused:", error.field)
    run_due(testing)

    Recorder().close_group(db, "today", orders_ended)
    first = testing.enqueued(db, fulfil)[0]
    status = fulfil.status(db, first.id)
    assert status
    print(first.arguments, status.state, status.progress, status.waits_in)
    testing.advance(timedelta(hours=2))
    run_due(testing)
    parcel_packed.record(db, "order:1", "bike")
    run_due(testing)
    testing.advance(timedelta(days=2))
    run_due(testing)
    print(*sorted(story), sep="\n")
    print([(job.state, job.output) for job in testing.enqueued(db, "order.fulfil")])
    print([event.data for event in testing.recorded(db, order_failed)])
    group = Recorder().group_status(db, "today")
    assert group
    print(group.state, group.total, group.completed, group.discarded)

    with db.transaction():
        for page in (1, 2):
            page_viewed.record(db, f"page:{page}", page)
    run_due(testing)
    print(report.enqueue(db, 1).result)
    print(report.cancel(db, report.enqueue(db, 2, delay=60).id))
    run_due(testing)


def work_for_a_tenant() -> None:
    app.periodic(report, "0 0 29 2 *", 12, name="leap", time_zone="Europe/Berlin")
    app.declare()
    enqueue = ["postrider", "jobs", "enqueue", "report.build", "--arguments", "3", "--in", "acme"]
    subprocess.run([*enqueue, "--fleet", os.environ["FLEET_FILE"]], check=True, capture_output=True)
    app.run(queues={"reports": 2}, grace=60, name="office:1")


if __name__ == "__main__":
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as database:
        try_out(database)
    work_for_a_tenant()
