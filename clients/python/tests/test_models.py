"""Payloads with types, and the texts of errors."""

import asyncio
from dataclasses import dataclass, field
from datetime import UTC, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any, Generic, Literal, NotRequired, TypedDict, TypeVar
from uuid import UUID, uuid4

import pydantic
import pytest
from postrider_client import InvalidError, Retry, dumps, loads
from postrider_client._values.models import parser
from postrider_client._values.report import describe


class Size(Enum):
    SMALL = "s"


class Address(pydantic.BaseModel, strict=True):
    zip_code: int = pydantic.Field(alias="zip")
    since: datetime


class Note(TypedDict):
    text: str
    at: "NotRequired[time]"


@dataclass
class Order:
    id: UUID
    price: Decimal
    sizes: dict[int, Size] = field(default_factory=dict)
    tags: frozenset[Literal["gift", 1]] = frozenset()
    place: tuple[float, float] | None = None
    wait: timedelta = timedelta()
    address: Address | None = None
    note: Note | None = None
    parts: "list[Order]" = field(default_factory=list)


def test_a_model_comes_back_as_it_was_written() -> None:
    order = Order(
        uuid4(),
        Decimal("0.10000000000000000001"),
        {-7: Size.SMALL},
        frozenset(["gift", 1]),
        (1.5, 2),
        timedelta(minutes=1, microseconds=1),
        Address(zip=10115, since=datetime.now(UTC)),
        {"text": "é", "at": time(9, 30)},
        [Order(uuid4(), Decimal("19.99"), note={"text": ""})],
    )
    assert parser(Order)({**loads(dumps(order)), "added later": 1}, "data") == order


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        ({"id": "secret"}, "data.id: must be UUID"),
        ({"price": True}, "data.price: must be Decimal"),
        ({"sizes": {"1": "secret"}}, "data.sizes.*: must be one of ['s']"),
        ({"tags": [True]}, "data.tags[0]: must be one of ['gift', 1]"),
        ({"place": [1, "secret"]}, "data.place[1]: must be float"),
        ({"address": {"zip": "secret"}}, "data.address.zip: Input should be a valid integer"),
        ({"note": {}}, "data.note.text: is missing"),
        ({"parts": [{"price": 1}]}, "data.parts[0].id: is missing"),
    ],
)
def test_a_mismatch_names_its_place_and_not_its_value(change: Any, problem: str) -> None:
    with pytest.raises(InvalidError) as refused:
        parser(Order)({"id": str(uuid4()), "price": 1, **change}, "data")
    assert str(refused.value).startswith(problem) and "secret" not in describe(refused.value)


T = TypeVar("T")


@dataclass
class Paid:
    id: int


@dataclass
class Refund:
    id: int
    amount: float | int


@dataclass
class Page(Generic[T]):
    items: list[T]
    next: "Page[T] | None" = None


def test_a_union_keeps_all_that_it_can_and_type_arguments_count() -> None:
    page = Page[Paid | Refund]([Paid(1)], Page([Refund(2, 2**60 + 1)]))
    assert parser(Page[Paid | Refund])(loads(dumps(page)), "data") == page


def test_other_types_are_refused_or_encoded() -> None:
    with pytest.raises(InvalidError, match=r"cannot read .*Path"):
        parser(list[Path])
    with pytest.raises(InvalidError, match="must be str or int"):
        parser(dict[UUID, int])
    with pytest.raises(InvalidError, match="pass `encode`"):
        dumps([Path("a")])
    assert dumps([Path("a")], encode=str) == '["a"]'


async def test_an_error_keeps_its_stack_causes_and_group_members() -> None:
    def deep(levels: int) -> None:
        if not levels:
            raise KeyError(levels)
        deeper(levels)

    def deeper(levels: int) -> None:
        deep(levels - 1)

    async def member() -> None:
        try:
            deep(100)
        except KeyError as error:
            raise ValueError("x" * 20_000_000) from error

    with pytest.raises(ExceptionGroup) as raised:
        async with asyncio.TaskGroup() as group:
            group.create_task(member())
    text = describe(raised.value)
    assert text.startswith("ExceptionGroup: unhandled errors") and len(text.encode()) <= 3900
    assert all(words in text for words in ["KeyError: 0", "in deep", "ValueError: xxx"]), text
    retry = Retry("later")
    assert describe(retry) == "later"
    retry.__cause__ = raised.value
    assert describe(retry).startswith("later\n") and "KeyError: 0" in describe(retry)
