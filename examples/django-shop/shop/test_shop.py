from datetime import timedelta

import pytest
from django.core import mail
from django.db import connection
from django.test import Client
from postrider_client.testing import Testing

from .jobs import OrderRef, expire, order_placed


def place(client: Client) -> int:
    return int(client.post("/orders", {"email": "ada@example.com"}).json()["id"])


def test_an_order_records_its_event_and_its_deadline(client: Client, postrider: Testing) -> None:
    """Runs in a transaction that is rolled back."""
    order = OrderRef(place(client))
    assert [event.data for event in postrider.recorded(connection, order_placed)] == [order]
    assert [job.arguments for job in postrider.enqueued(connection, expire)] == [order]


@pytest.mark.django_db(transaction=True)
def test_only_an_unpaid_order_expires_after_a_day(client: Client, postrider: Testing) -> None:
    unpaid, paid = place(client), place(client)
    client.post(f"/orders/{paid}/pay")
    assert [run.name for run in postrider.run_due()] == ["mail", "mail"]

    postrider.advance(timedelta(hours=23))
    assert postrider.run_due() == []

    postrider.advance(timedelta(hours=1))
    postrider.run_due()
    assert [message.subject for message in mail.outbox[2:]] == [f"Order {unpaid}: expired"]
