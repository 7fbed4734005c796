"""The service's own tables. No statement here knows of Postrider."""

import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime

from psycopg import AsyncConnection
from psycopg.rows import class_row
from psycopg_pool import AsyncConnectionPool

DATABASE_URL = os.environ.get("DATABASE_URL") or sys.exit(
    "Set DATABASE_URL, such as postgres://user:password@localhost/booking"
)

pool = AsyncConnectionPool(DATABASE_URL, open=False, check=AsyncConnectionPool.check_connection)


@dataclass
class NewBooking:
    title: str
    room: str
    guests: int
    starts_at: datetime


@dataclass
class Booking(NewBooking):
    id: int
    customer: str

    @property
    def key(self) -> str:
        return f"booking:{self.id}"


@dataclass
class Message:
    text: str
    sent_at: datetime


@asynccontextmanager
async def transaction() -> AsyncIterator[AsyncConnection]:
    await pool.open()  # Only the first call has anything to do.
    async with pool.connection() as db, db.transaction():
        yield db


async def add_booking(db: AsyncConnection, customer: str, new: NewBooking) -> Booking:
    cursor = await db.cursor(row_factory=class_row(Booking)).execute(
        """insert into public.bookings (customer, title, room, guests, starts_at)
           values (%s, %s, %s, %s, %s) returning *""",
        [customer, new.title, new.room, new.guests, new.starts_at],
    )
    [booking] = await cursor.fetchall()
    return booking


async def move_booking(db: AsyncConnection, booking: Booking, starts_at: datetime) -> None:
    await db.execute(
        "update public.bookings set starts_at = %s where id = %s", [starts_at, booking.id]
    )


async def delete_booking(db: AsyncConnection, booking: Booking) -> None:
    await db.execute("delete from public.bookings where id = %s", [booking.id])


async def find_booking(db: AsyncConnection, customer: str, booking_id: int) -> Booking | None:
    cursor = await db.cursor(row_factory=class_row(Booking)).execute(
        "select * from public.bookings where customer = %s and id = %s", [customer, booking_id]
    )
    return await cursor.fetchone()


async def next_bookings(db: AsyncConnection, customer: str) -> list[Booking]:
    cursor = await db.cursor(row_factory=class_row(Booking)).execute(
        """select * from public.bookings
           where customer = %s and starts_at > now() - interval '1 hour'
           order by starts_at limit 50""",
        [customer],
    )
    return await cursor.fetchall()


async def add_message(db: AsyncConnection, customer: str, text: str, idempotency_key: str) -> None:
    await db.execute(
        """insert into public.messages (idempotency_key, customer, text)
           values (%s, %s, %s) on conflict do nothing""",
        [idempotency_key, customer, text],
    )


async def latest_messages(db: AsyncConnection, customer: str) -> list[Message]:
    cursor = await db.cursor(row_factory=class_row(Message)).execute(
        """select text, sent_at from public.messages
           where customer = %s order by sent_at desc limit 10""",
        [customer],
    )
    return await cursor.fetchall()
