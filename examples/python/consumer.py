"""Pays for an order and adds it to the ledger, each exactly once. See ../README.md."""

import os
import sys
import urllib.request

import psycopg
from postrider_client import Inbox, dumps, parse_event

event = parse_event(sys.stdin.readline())

# Make the external call outside the transaction. The idempotency key makes it safe to repeat.
request = urllib.request.Request(
    os.environ["PAYMENTS_URL"],
    data=dumps(event.data).encode(),
    headers={"Content-Type": "application/json", "Idempotency-Key": str(event.id)},
)
urllib.request.urlopen(request, timeout=30).close()

# The inbox row and the ledger row commit together.
with psycopg.connect(os.environ["DATABASE_URL"]) as connection:
    if Inbox("ledger").first_time(connection, event):
        connection.execute(
            "insert into ledger (event_id, amount) values (%s, %s)",
            (event.id, event.data["amount"]),
        )

# The transaction has committed. Exit code 0 acknowledges the event.
