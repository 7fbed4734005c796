"""Options, errors and numbers."""

from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import postrider_client as client
import psycopg
import pytest
from conftest import SCHEMA, Server, postrider
from postrider_client import Inbox, InvalidError, NewJob, Recorder, dumps, loads

recorder, inbox = Recorder(schema=SCHEMA), Inbox("ledger", schema=SCHEMA)


def test_jobs_can_be_scheduled_unique_and_debounced(server: Server) -> None:
    unique: NewJob = {"kind": "mail", "arguments": {"n": 1}, "unique_by": ["n"]}
    jobs: list[NewJob] = [unique, unique, {**unique, "debounce": timedelta(hours=1)}]
    ids, results = zip(*recorder.enqueue_many(server.db, jobs), strict=True)
    assert results == ("inserted", "exists", "replaced")
    hours = f"select round(extract(epoch from due_at - now()) / 3600) from job where id = {ids[0]}"
    assert server.rows(hours) == [(1,)]
    at = datetime.now(UTC) + timedelta(days=1)
    job = recorder.enqueue(server.db, "mail", run_at=at)
    assert server.rows(f"select due_at, arguments from job where id = {job.id}") == [(at, {})]
    assert recorder.enqueue_many(server.db, []) == []


def test_each_refusal_has_its_own_error(server: Server) -> None:
    db, taken = server.db, uuid4()
    assert recorder.record(db, "order.placed", "a", id=taken) == taken
    with pytest.raises(client.IdTakenError):
        recorder.record(db, "order.placed", "b", id=taken)
    with pytest.raises(client.TooLargeError):
        recorder.record(db, "order.placed", "a", "x" * 300_000)
    with pytest.raises(client.UndeclaredKindError, match="job 2 of the batch"):
        recorder.enqueue_many(db, [{"kind": "mail"}, {"kind": "male"}])
    with pytest.raises(client.SchemaError, match="postrider migrate"):
        Recorder(schema="missing").enqueue(db, "mail")
    # The server's first housekeeping, which starts the inbox's retention, may not have run yet.
    while server.rows("select forget_inbox(now(), 1000)") == [("busy",)]:
        pass
    with pytest.raises(client.ForgottenError), db.transaction():
        inbox.first_time(db, taken, occurred_at=datetime(2001, 1, 1, tzinfo=UTC))
    for payload in ["\0", "\ud800", float("nan"), Decimal("inf"), b"1"]:
        with pytest.raises(InvalidError):
            recorder.enqueue(db, "mail", payload)
    with pytest.raises(InvalidError, match=r"such as \['id'\]"):
        recorder.enqueue(db, "mail", unique_by="id")
    with pytest.raises(InvalidError, match="time zone"):
        recorder.enqueue(db, "mail", run_at=datetime.now())
    with pytest.raises(psycopg.errors.ReadOnlySqlTransaction), db.transaction():
        db.execute("set transaction read only")
        recorder.enqueue(db, "mail")


def test_a_full_backlog_refuses_events(server: Server) -> None:
    postrider("subscriptions create idle --type order.placed --tenant full --sink pull")
    recorder.record(server.db, "order.placed", "a", tenant="full")
    postrider("backpressure set --tenant full --backlog-max 1")
    with pytest.raises(client.BackpressureError) as refused:
        recorder.record(server.db, "order.placed", "a", tenant="full")
    assert refused.value.field == "tenant"


def test_the_inbox_writes_nothing_outside_a_transaction(server: Server) -> None:
    event = recorder.record(server.db, "order.placed", "a")
    with pytest.raises(InvalidError, match="not in a transaction"):
        inbox.first_time(server.db, event)
    with server.db.transaction():
        assert inbox.first_time(server.db, event)


def test_json_keeps_every_digit() -> None:
    @dataclass
    class Order:
        day: date
        price: Decimal

    assert dumps(Order(date(2027, 1, 2), Decimal("1.50"))) == '{"day": "2027-01-02", "price": 1.50}'
    text = f"[0.1, 9007199254740993, 0.10000000000000000001, {'9' * 5000}]"
    assert [type(number) for number in loads(text)] == [float, int, Decimal, Decimal]
    assert dumps(loads(text)) == text
