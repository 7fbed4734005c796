"""A shop written against the Python package: it records, enqueues and works off what it gets.

Needs DATABASE_URL, POSTRIDER_URL and POSTRIDER_TOKEN; the external type `order.placed`; and the
subscription `ledger` and the job kind `mail`, both with the sink `pull`.
"""

import asyncio
import os
from datetime import timedelta
from decimal import Decimal
from typing import TypedDict

import asyncpg
import psycopg
from postrider_client import (
    AsyncInbox,
    AsyncRecorder,
    Delivery,
    Discard,
    IdTakenError,
    Inbox,
    Job,
    NewJob,
    PostriderError,
    Recorder,
    RejectedError,
    Retry,
    Snooze,
    UndeclaredTypeError,
    Worker,
    dumps,
    loads,
)

URL = os.environ["DATABASE_URL"]
ID = "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f"


class Mail(TypedDict):
    server: str


def sell(db: psycopg.Connection) -> None:
    recorder = Recorder(schema="postrider")
    with db.transaction(force_rollback=True):
        recorder.record(db, "order.placed", "order:0")
    with db.transaction():
        key = recorder.lock_key(db, "customer:7")
        amount = {"amount": Decimal("12345678901234567890.10")}
        recorder.record(db, "order.placed", "order:1", amount, id=ID, key=key, headers={"a": "b"})
    try:
        recorder.record(db, "order.placed", "order:1", {}, id=ID)
    except IdTakenError as error:
        print("taken:", error.code)
    try:
        recorder.record_many(db, [{"type": "order.palced", "subject": "order:1"}])
    except UndeclaredTypeError as error:
        print("undeclared:", error.code, error.field, isinstance(error, PostriderError))
    hour = timedelta(hours=1)
    for _ in range(2):
        print(recorder.enqueue(db, "mail", {"to": 1}, delay=hour, unique_by=["to"]).result)
    servers = ["up", "busy", "down", "gone"]
    jobs: list[NewJob] = [{"kind": "mail", "arguments": {"server": name}} for name in servers]
    print([job.result for job in recorder.enqueue_many(db, jobs)])


async def main(db: psycopg.Connection) -> None:
    connection = await asyncpg.connect(URL)
    async with connection.transaction():
        image = await AsyncRecorder().record(
            connection, "order.placed", "order:2", body=b"\0\xff", content_type="image/png"
        )
        print([await AsyncInbox("scanner").first_time(connection, image) for _ in range(2)])
    await connection.close()

    worker = Worker(lease=timedelta(seconds=30), grace=20, parse_float=Decimal)
    story: list[str] = []

    def tell(line: str) -> None:
        story.append(line)
        if len(story) >= 8:
            worker.stop()

    @worker.subscription("ledger", concurrency=1, timeout=60)
    def book(delivery: Delivery) -> None:
        delivery.raise_if_interrupted()
        event = delivery.event
        with db.transaction():
            is_new = Inbox("ledger").first_time(db, event, replay=delivery.replay_id)
        tell(f"{event.subject} {event.key} {event.data} {event.body!r} {event.headers} {is_new}")

    @worker.job("mail", concurrency=2)
    async def mail(job: Job[Mail]) -> None:
        server = job.arguments["server"]
        line = f"{job.kind} to {server}, attempt {job.attempt}"
        is_repeat = line in story
        tell(line)
        if server == "busy" and not is_repeat:
            raise Snooze(0.01)
        if server == "down" and job.attempt == 1:
            raise Retry("no answer", delay=timedelta(milliseconds=10))
        if server == "gone":
            raise Discard("no such server")

    await asyncio.wait_for(worker.serve(), 120)
    print(*sorted(story), sep="\n")

    stranger = Worker(token="postrider_unknown")
    stranger.job("mail")(print)
    try:
        await stranger.serve()
    except RejectedError as error:
        print("rejected:", error.code)


with psycopg.connect(URL, autocommit=True) as database:
    sell(database)
    asyncio.run(main(database))
print(dumps(loads("[123456789012345678901234567890.123, 0.5]")))
