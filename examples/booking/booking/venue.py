"""The house that rents out the rooms. Its slow calls stand in for those to other systems."""

import asyncio
import logging
from dataclasses import dataclass
from datetime import datetime
from zoneinfo import ZoneInfo

CUSTOMERS = {"acme": "Acme", "globex": "Globex"}
SEATS_BY_ROOM = {"Attic": 4, "Library": 10, "Garden Hall": 40}
OPENING_HOURS = range(8, 19)
TIME_ZONE = ZoneInfo("Europe/Berlin")

logger = logging.getLogger(__name__)


@dataclass
class Quote:
    menu: str
    total_cents: int


def local_time(moment: datetime) -> str:
    local = moment.astimezone(TIME_ZONE)
    return f"{local:%a} {local.day} {local:%b %Y, %H:%M}"


async def ask_caterer(guests: int) -> Quote:
    await asyncio.sleep(0.5)
    return Quote(menu="Coffee and sandwiches", total_cents=1250 * guests)


async def tell(system: str, room: str) -> None:
    await asyncio.sleep(0.7)
    logger.info("the system %s has accepted the order for %s", system, room)
