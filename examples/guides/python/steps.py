"""The examples of docs/application/steps.md."""

# [start workflow]
from dataclasses import dataclass

from postrider_client import App, Job

# [end workflow]
from postrider_client.testing import Testing
from support import Connection, connect

# [start workflow]
app = App(strict=True)


@dataclass
class Order:
    id: int


@app.job("order.fulfil")
def fulfil(job: Job[Order]) -> None:
    order = job.arguments.id
    print(f"attempt {job.attempt}")

    key = job.step_idempotency_key("charge")
    payment = job.step("charge", charge_card, order, key)
    parcel = job.step("ship", book_parcel, order)
    job.step("receipt", send_receipt, payment, parcel)
    # [end workflow]


# [start transaction]
def add_points(db: Connection, order: int) -> None:
    db.execute("insert into bonus (order_id, points) values (%s, 10)", [order])


@app.job("order.reward")
def reward(job: Job[Order]) -> None:
    with connect() as db, db.transaction():
        job.step("points", add_points, db, job.arguments.id, connection=db)
        # [end transaction]


carrier_errors = [ConnectionError("the carrier does not answer")]


def charge_card(order: int, key: object) -> str:
    print(f"charged order {order}")
    return "pay_81"


def book_parcel(order: int) -> str:
    if carrier_errors:
        raise carrier_errors.pop()
    print(f"booked a parcel for order {order}")
    return "parcel_5"


def send_receipt(payment: str, parcel: str) -> None:
    print(f"sent a receipt for {payment} and {parcel}")


def declare() -> None:
    app.declare()


def work() -> None:
    Testing(app).run_due(raise_errors=False)


def work_twice() -> None:
    work()
    Testing(app).advance(60)
    work()
