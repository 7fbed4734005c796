"""The examples of docs/application/batches.md."""

# [start handler]
from dataclasses import dataclass

from postrider_client import App, Batch, Discard

# [end handler]
from postrider_client.testing import Testing
from support import connect

# [start handler]
app = App(strict=True)


@dataclass
class Product:
    name: str


product_changed = app.event("product.changed", Product)


@app.batch_subscription("search", product_changed, batch=200)
def index(batch: Batch[Product]) -> None:
    names = []
    for delivery in batch:
        if delivery.event.data.name:
            names.append(delivery.event.data.name)
        else:
            batch.fail(delivery, Discard("the product has no name"))
    add_to_index(names)
    # [end handler]


# [start pipelined]
@dataclass
class Move:
    amount: int


stock_moved = app.event("stock.moved", Move)


@app.batch_subscription("stock", stock_moved, pipelined=True)
def book(batch: Batch[Move]) -> None:
    with connect() as db, db.transaction():
        for delivery in batch:
            event = delivery.event
            moved = db.execute(MOVE, {"item": event.key, "amount": event.data.amount})
            if moved.rowcount == 0:
                batch.fail(delivery, ValueError("not enough in stock"))
        batch.complete(db)


MOVE = """update stock set count = count + %(amount)s
          where item = %(item)s and count + %(amount)s >= 0"""
# [end pipelined]


def add_to_index(names: list[str]) -> None:
    print(f"one request indexes {', '.join(names)}")


def declare() -> None:
    app.declare()


def work() -> None:
    Testing(app).run_due(raise_errors=False)
