"""An order process whose effects each happen once, wherever it is killed.

See ../../docs/application/steps.md.

Start it with a DATABASE_URL. Then place an order and pack it, in SQL:

    insert into shop_order values (42, '1 Main Street');
    select postrider.enqueue('order.fulfil', '42');
    select postrider.record('parcel.packed', 'order:42', '{}');
    select * from order_effect;
"""

import os

import psycopg
from postrider_client import App, Job

CHARGE = """with new as (insert into payment values (%s) on conflict do nothing returning true)
    insert into order_effect select %s, 'charged' from new"""
SHIP = "insert into order_effect select id, 'shipped' from shop_order where id=%s and address <> ''"
REFUND = "insert into order_effect values (%s, 'refunded')"

app = App()
parcel_packed = app.event("parcel.packed")


@app.job("order.fulfil")
def fulfil(job: Job[int]) -> None:
    job.step("charge", lambda: charge(job.arguments, job.step_idempotency_key("charge")))
    packed = job.wait_for_event("packed", parcel_packed, f"order:{job.arguments}", timeout=3600)
    # A failure to ship is stored as a result, so that no later run ships a refunded order.
    if not (packed and write(job, "ship", SHIP)):
        write(job, "refund", REFUND)


def charge(order: int, idempotency_key: str) -> None:
    """Stands for a payment service, which cannot commit with the step, but pays once per key."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as service:
        service.execute(CHARGE, [idempotency_key, order])


def write(job: Job[int], name: str, sql: str) -> bool:
    """Commits a statement together with its step, and returns whether it wrote a row."""
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        rows = job.step(name, lambda: db.execute(sql, [job.arguments]).rowcount, connection=db)
    return bool(rows)


if __name__ == "__main__":
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        db.execute("create table if not exists shop_order (id bigint primary key, address text)")
        db.execute("create table if not exists order_effect (order_id bigint, effect text)")
        db.execute("create table if not exists payment (idempotency_key uuid primary key)")
    app.run()
