"""Five patterns of workflows: an approval, a saga, a fan-out, a race, and a wait for a row.

See ../../docs/application/steps.md.

Start it with a DATABASE_URL. Then try each, in SQL, and watch what the worker prints:

    select postrider.enqueue('expense.review', '7');
    select postrider.record('expense.approved', 'expense:7', '{}');

    select postrider.enqueue('trip.book', '"Atlantis"');

    select postrider.enqueue('album.publish', '["a.jpg", "b.txt", "c.jpg"]');

    select postrider.enqueue('parcel.price', '3');

    insert into invoice values (42, 'open');
    select postrider.enqueue('invoice.collect', '42');
    update invoice set state = 'paid' where id = 42;
"""

import os
from datetime import timedelta

import psycopg
from postrider_client import App, ChildFailed, Discard, Job, Snooze, StepFailed

WEEK = timedelta(weeks=1)
LIST_PRICE = 50

app = App(strict=True)
approved = app.event("expense.approved")
rejected = app.event("expense.rejected")
changed = app.event("invoice.changed")


@app.job("expense.review")
def review_expense(job: Job[int]) -> None:
    expense = f"expense:{job.arguments}"
    job.step("ask", lambda: ask_manager(expense))

    answer = job.wait_for_event("answer", [approved, rejected], expense, timeout=WEEK)
    if answer and answer.type == approved.name:
        job.step("pay", lambda: reimburse(expense))


@app.job("trip.book")
def book_trip(job: Job[str]) -> None:
    flight = job.step("flight", lambda: book_flight(job.arguments))
    try:
        job.step("hotel", lambda: book_hotel(job.arguments), max_attempts=3)
    except StepFailed:
        job.step("cancel flight", lambda: cancel_flight(flight))


@app.job("photo.resize")
def resize_photo(job: Job[str]) -> str:
    return make_thumbnail(job.arguments)


@app.job("album.publish")
def publish_album(job: Job[list[str]]) -> None:
    results = job.map("resize", resize_photo, job.arguments)
    thumbnails = [each for each in results if not isinstance(each, ChildFailed)]
    job.step("publish", lambda: publish(thumbnails))


@app.job("carrier.quote")
def ask_carrier(job: Job[int]) -> int:
    if job.arguments > 30:
        raise Snooze(WEEK)  # The carrier takes its time with heavy parcels.
    return 2 * job.arguments


@app.job("parcel.price")
def price_parcel(job: Job[int]) -> None:
    price = job.race(
        "price",
        {
            "quoted": lambda: job.call("quote", ask_carrier, job.arguments),
            "late": lambda: job.sleep("patience", timedelta(minutes=10)),
        },
    )
    job.step("bill", lambda: send_bill(price.value or LIST_PRICE))


@app.job("invoice.collect")
def collect_invoice(job: Job[int]) -> None:
    number = job.arguments
    if job.wait_until("paid", lambda: is_paid(number), changed, f"invoice:{number}", timeout=WEEK):
        job.step("thank", lambda: send_thanks(number))
    else:
        job.step("remind", lambda: send_reminder(number))


def is_paid(number: int) -> bool:
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        row = db.execute("select state from invoice where id = %s", [number]).fetchone()
    return row == ("paid",)


# Every change to an invoice records an event, whichever program writes it.
app.watch("invoice", changed, "invoice:{id}")


def create_table() -> None:
    with psycopg.connect(os.environ["DATABASE_URL"]) as db:
        db.execute("create table if not exists invoice (id bigint primary key, state text)")


# The functions below stand for calls to other systems.


def ask_manager(expense: str) -> None:
    print(f"asked about {expense}")


def reimburse(expense: str) -> None:
    print(f"reimbursed {expense}")


def book_flight(city: str) -> str:
    print(f"booked a flight to {city}")
    return f"the flight to {city}"


def book_hotel(city: str) -> None:
    if city == "Atlantis":
        raise ConnectionError("the hotel does not answer")
    print(f"booked a hotel in {city}")


def cancel_flight(flight: str) -> None:
    print(f"cancelled {flight}")


def make_thumbnail(file: str) -> str:
    if not file.endswith(".jpg"):
        raise Discard(f"{file} is not a photo")
    return f"small-{file}"


def publish(thumbnails: list[str]) -> None:
    print(f"published {', '.join(thumbnails)}")


def send_bill(price: int) -> None:
    print(f"billed {price} EUR")


def send_thanks(number: int) -> None:
    print(f"sent thanks for invoice {number}")


def send_reminder(number: int) -> None:
    print(f"sent a reminder for invoice {number}")


if __name__ == "__main__":
    create_table()
    app.run()
