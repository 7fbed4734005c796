"""With `strict`, a value arrives as it was sent, or is refused when it is sent."""

import itertools
import json
import os
import pickle
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from datetime import date, datetime
from decimal import Decimal
from enum import StrEnum
from types import GenericAlias
from typing import Annotated, Any, Generic, Literal, NotRequired, TypeVar
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import postrider_client
import psycopg
import pydantic
import pytest
from conftest import DATABASE_URL, Project
from hypothesis import HealthCheck, Phase, configuration, given, seed, settings
from postrider_client import App, InvalidError, Job, JobKind, dumps, loads
from postrider_client.testing import Testing
from pydantic.alias_generators import to_camel
from typing_extensions import ReadOnly, TypeAliasType, TypedDict
from value_cases import CASES, PLAIN_JSON, Case, is_same

configuration.set_hypothesis_home_dir(f"{tempfile.gettempdir()}/postrider-hypothesis")

IS_LONG = "POSTRIDER_TEST_LONG" in os.environ
SEED = int(os.environ.get("POSTRIDER_TEST_SEED", "1"))
GENERATED = settings(database=None, deadline=None, suppress_health_check=list(HealthCheck))

T = TypeVar("T")


@pytest.fixture(scope="module")
def db() -> Iterator[psycopg.Connection]:
    with psycopg.connect(DATABASE_URL, autocommit=True) as connection:
        yield connection


def kind_of(app: App, name: str, model: Any, function: Any = None) -> JobKind[Any, Any]:
    def handler(job: Any) -> Any:
        return function(job)

    handler.__annotations__["job"] = GenericAlias(Job, model)
    return app.job(name, max_attempts=1)(handler)


def arrival(db: psycopg.Connection, model: Any, value: object, *, strict: bool = True) -> Any:
    """Does to the arguments what `enqueue`, the database and the worker do."""
    kind = kind_of(App(strict=strict), "any", model)
    text = kind._codec.dumps(kind._checked(value, "arguments"))
    try:
        [(stored,)] = db.execute("select %s::text::jsonb::text", [text])
    except psycopg.DataError as error:
        raise InvalidError(str(error)) from error
    return kind._parse(loads(stored), "arguments")


@pytest.mark.filterwarnings("ignore:Pydantic serializer warnings")
@seed(SEED)
@settings(GENERATED, max_examples=5000 if IS_LONG else 200)
@given(case=CASES)
def test_a_typed_value_arrives_or_is_refused(db: psycopg.Connection, case: Case) -> None:
    try:
        arrived = arrival(db, case.shape.model, case.value)
    except InvalidError:
        assert case.shape.may_be_refused
    else:
        assert is_same(case.value, arrived), arrived


@seed(SEED)
@settings(GENERATED, max_examples=2000 if IS_LONG else 100)
@given(value=PLAIN_JSON)
def test_plain_json_arrives(db: psycopg.Connection, value: object) -> None:
    assert is_same([value, 1e16], arrival(db, Any, [value, 1e16]))


def examples(strategy: Any, count: int) -> list[Any]:
    found: list[Any] = []

    @seed(SEED)
    @settings(GENERATED, max_examples=count, phases=[Phase.generate])
    @given(strategy)
    def collect(example: object) -> None:
        found.append(example)

    collect()
    return found


@pytest.mark.filterwarnings("ignore:Pydantic serializer warnings")
def test_values_take_every_way_through_the_engine(project: Project) -> None:
    count = 150 if IS_LONG else 15
    cases = [each for each in examples(CASES, count) if not each.shape.may_be_refused]
    plain = itertools.cycle([1e16, *examples(PLAIN_JSON, count)])
    app = App(DATABASE_URL, schema=project.schema)
    arrivals: list[tuple[Any, Any]] = []

    def declare(number: int, case: Case, report: object) -> Any:
        def handle(job: Job) -> object:
            arrivals.append((case.value, job.arguments))
            result = job.step("step", lambda: case.value, model=case.shape.model)
            arrivals.append((case.value, result))
            job.sleep("replay", 0.001)
            job.report_progress([report] if len(dumps(report)) < 500 else [])
            status = kind.status(project.db, job.id)
            assert status and (not status.progress or is_same([report], status.progress))
            return [report]

        kind = kind_of(app, f"job.n{number}", case.shape.model, handle)
        event = app.event(f"event.n{number}", case.shape.model)
        app.subscription(f"reader-{number}", event)(
            lambda delivery: arrivals.append((case.value, delivery.event.data))
        )
        return kind, event, case.value, report

    declared = [declare(number, case, next(plain)) for number, case in enumerate(cases)]
    app.declare()
    for kind, event, value, _ in declared:
        kind.enqueue(project.db, value)
        event.record(project.db, "subject", value)

    testing = Testing(app)
    testing.run_due()
    testing.advance(1)
    testing.run_due()

    assert len(arrivals) >= 3 * len(cases) > 0
    assert [pair for pair in arrivals if not is_same(*pair)] == []
    outputs = [job.output for job in testing.enqueued(project.db)]
    assert is_same([[report] for *_, report in declared], outputs)


class Camel(pydantic.BaseModel, extra="forbid"):
    model_config = pydantic.ConfigDict(
        alias_generator=pydantic.AliasGenerator(serialization_alias=to_camel)
    )


class Refund(Camel):
    kind: Literal["refund"] = "refund"
    amount_cents: int | None = None
    line_ids: pydantic.Json[list[int]] = []
    next_refunds: Sequence["Refund"] = []


class Credit(Camel):
    kind: Literal["credit"] = "credit"
    cents: int = pydantic.Field(0, serialization_alias="amountCents")


class Decision(pydantic.BaseModel):
    payment: Refund | Credit = pydantic.Field(discriminator="kind")
    session: object = pydantic.Field(default=None, exclude=True)


class Loose(pydantic.BaseModel):
    anything: Any = None
    cents: Annotated[int, pydantic.AfterValidator(lambda euros: euros * 100)] = 1
    secret: pydantic.SecretStr | None = None


@dataclass
class Approve:
    id: int


@dataclass
class Reject:
    id: int


@dataclass
class Urgent(Approve):
    reason: str = ""


@dataclass
class Stamped:
    id: UUID = field(init=False, default_factory=uuid4)


@dataclass
class Page(Generic[T]):
    items: list[T]


@dataclass
class Days(Page[date]):
    pass


class Note(TypedDict):
    text: ReadOnly[str]
    day: "ReadOnly[NotRequired[date]]"


class Status(StrEnum):
    PAID = "paid"


Pair = TypeAliasType("Pair", tuple[T, T], type_params=(T,))
Tree = TypeAliasType("Tree", "date | list[Tree]")  # type: ignore[misc, unused-ignore]

DAY = date(2027, 1, 2)
REFUND = Refund.model_validate({"amount_cents": 5, "line_ids": "[1]"})
MASKED = Loose(cents=0, secret=pydantic.SecretStr("*" * 10))
# This hour occurs twice.
REPEATED = datetime(2027, 10, 31, 2, 30, fold=1, tzinfo=ZoneInfo("Europe/Berlin"))


@pytest.mark.parametrize(
    ("model", "value"),
    [
        (Refund, Refund(next_refunds=[REFUND])),
        (Decision, Decision(payment=REFUND)),
        (Decision, Decision(payment=Credit(cents=5))),
        (list[datetime | date], [DAY, datetime(2027, 1, 2)]),
        (list[float] | list[int], [1]),
        (Urgent | Approve, Approve(1)),
        (Stamped, Stamped()),
        (Days, Days([DAY])),
        (list[Note], [{"text": ""}, {"text": "", "day": DAY}]),
        (Pair[date], (DAY, DAY)),
        (Tree, [DAY, [[DAY]]]),
    ],
)
def test_these_arrive(db: psycopg.Connection, model: Any, value: object) -> None:
    assert is_same(value, arrival(db, model, value))


@pytest.mark.parametrize(
    ("model", "value", "problem"),
    [
        (Approve | Reject, Reject(1), "arguments: this Reject would arrive as Approve"),
        (list[Approve], [Urgent(1)], "arguments[0]: this Urgent would arrive as Approve"),
        (Page[str | date], Page([DAY]), "arguments.items[0]: this date would arrive as str"),
        (dict[str, float | Decimal], {"a": Decimal("1.5")}, "arguments.*: this Decimal would"),
        (float, 2**60 + 1, "arguments: this int would arrive as float"),
        (Note, {"text": "", "dya": 1}, "arguments.dya: would be lost"),
        (Loose, Loose(cents=5), "arguments.cents: would arrive with another value"),
        (Loose, Loose(anything=[float("nan")]), "arguments.anything[0]: this float would"),
        (Any, {1: "a", "1": "b"}, "cannot write JSON: two keys"),
    ],
)
def test_these_are_refused(db: psycopg.Connection, model: Any, value: object, problem: str) -> None:
    with pytest.raises(InvalidError) as refused:
        arrival(db, model, value)
    assert str(refused.value).startswith(problem)


@pytest.mark.parametrize(
    ("model", "value", "expected"),
    [
        (dict[str, Any], {"a": DAY, 1: (Approve(1),)}, {"a": "2027-01-02", "1": [{"id": 1}]}),
        (Approve, {"id": 1, "other": 2}, Approve(1)),
        (list[str], (UUID(int=0),), [str(UUID(int=0))]),
        (Sequence[float], (1, Decimal("0.1")), [1.0, 0.1]),
        (Status | str, Status.PAID, "paid"),
        (set[datetime], {REPEATED}, {datetime.fromisoformat(REPEATED.isoformat())}),
        (Decision, Decision(payment=REFUND, session=1), Decision(payment=REFUND)),
        (Approve | None, None, None),
        (Approve | None, {}, None),
    ],
)
def test_conversions_stay(db: psycopg.Connection, model: Any, value: object, expected: Any) -> None:
    assert is_same(expected, arrival(db, model, value))


class Salary(pydantic.Secret[str]):
    def _display(self) -> str:
        return "(hidden)"


class Login(pydantic.BaseModel):
    revealed: Annotated[
        pydantic.SecretStr,
        pydantic.PlainSerializer(lambda secret: secret.get_secret_value(), when_used="json"),
    ]
    excluded: pydantic.SecretStr | None = pydantic.Field(None, exclude=True)
    salary: Salary | None = None
    note: str = "*" * 10


@pytest.mark.parametrize("model", [Loose, Any])
def test_a_secret_that_would_be_masked_is_refused(db: psycopg.Connection, model: Any) -> None:
    secret = pydantic.SecretStr("hidden")
    with pytest.raises(InvalidError, match=r"Loose\.secret: this secret would be stored as"):
        arrival(db, model, Loose(cents=0, secret=secret))
    with pytest.raises(InvalidError, match=r"Loose\.anything\.\*\.\*: this secret"):
        arrival(db, model, Loose(cents=0, anything={"ada": [pydantic.SecretBytes(b"a")]}))


def test_a_secret_arrives_only_through_a_serializer(db: psycopg.Connection) -> None:
    secret = pydantic.SecretStr("hidden")
    assert arrival(db, Login, Login(revealed=secret, excluded=secret)).revealed == secret
    with pytest.raises(InvalidError, match=r"arguments\.salary: this secret would arrive masked"):
        arrival(db, Login, Login(revealed=secret, excluded=None, salary=Salary("1")))


@pytest.mark.parametrize(
    ("model", "value", "expected", "warning"),
    [
        (Approve, Urgent(1, "late"), Approve(1), "arguments: this Urgent would arrive as Approve"),
        (Note, {"text": "", "dya": 1}, {"text": ""}, "arguments.dya: would be lost"),
        (
            Loose,
            Loose(cents=0, secret=pydantic.SecretStr("a")),
            MASKED,
            "Loose.secret: this secret",
        ),
    ],
)
def test_without_strict_a_lost_field_is_logged_once(
    db: psycopg.Connection,
    caplog: pytest.LogCaptureFixture,
    model: Any,
    value: object,
    expected: object,
    warning: str,
) -> None:
    for _ in range(2):
        assert arrival(db, model, value, strict=False) == expected

    [logged] = caplog.messages
    assert logged.startswith(__file__)
    assert f"with `strict=True`, this would be refused: {warning}" in logged


def test_a_warning_of_dumps_names_the_variable_because_no_app_reaches_it(
    caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("POSTRIDER_STRICT", raising=False)
    dumps(Loose(cents=0, secret=pydantic.SecretStr("a")))

    [logged] = caplog.messages
    assert logged.endswith("set POSTRIDER_STRICT=1)")


def test_without_strict_a_changed_value_is_still_refused(db: psycopg.Connection) -> None:
    with pytest.raises(InvalidError, match="this Reject would arrive as Approve"):
        arrival(db, Approve | Reject, Reject(1), strict=False)


def test_a_step_may_return_a_secret_only_without_strict(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    def connect(job: Job[None]) -> int:
        account = Loose(cents=0, anything=7, secret=pydantic.SecretStr("hidden"))
        return int(job.step("account", lambda: account, model=Loose).anything)

    for variable in ("", "1"):
        monkeypatch.setenv("POSTRIDER_STRICT", variable)
        app = App(DATABASE_URL, schema=project.schema)
        kind = app.job("connect")(connect)
        app.declare()
        kind.enqueue(project.db)
        Testing(app).run_due(raise_errors=False)

    ended = project.rows("select state::text, output from job_history order by id")
    assert ended == [("completed", 7), ("discarded", None)]

    monkeypatch.setenv("POSTRIDER_STRICT", "please")
    with pytest.raises(InvalidError, match="POSTRIDER_STRICT: must be 1 or 0"):
        App()


def test_other_readers_get_aliases_and_further_fields() -> None:
    app = App()
    written = dumps(app.event("refunded", Refund)._checked(REFUND, "data"))
    assert json.loads(written)["amountCents"] == 5

    written = dumps(app.event("approved", Approve)._checked(Urgent(1, "late"), "data"))
    assert json.loads(written) == {"id": 1, "reason": "late"}


def test_results_are_checked_but_no_text_discards_finished_work(project: Project) -> None:
    app = App(DATABASE_URL, schema=project.schema)

    @app.job("complete", max_attempts=1)
    def complete(job: Job[None]) -> None:
        with psycopg.connect(DATABASE_URL) as connection:
            job.complete(connection, "a\0\ud800")

    @app.job("decide")
    def decide(job: Job[Approve | None]) -> None:
        assert job.arguments is None
        assert job.step("picks", lambda: Urgent(1), model=Approve) == Approve(1)
        job.step("changes", lambda: Reject(1), model=Approve | Reject)

    app.declare()
    complete.enqueue(project.db)
    decide.enqueue(project.db)
    Testing(app).run_due(raise_errors=False)

    ended = project.rows("select state::text, output, last_error from job_history order by id")
    assert ended[0][0] == "completed" and "output_not_stored" in ended[0][1]
    assert ended[1][0] == "discarded" and "this Reject would arrive as Approve" in ended[1][2]


def test_a_pickle_of_an_earlier_version_loads() -> None:
    for module, name in [("_event", "Event"), ("_errors", "InvalidError"), ("_messages", "Job")]:
        loaded = pickle.loads(f"cpostrider_client.{module}\n{name}\n.".encode())
        assert loaded is getattr(postrider_client, name)


@pytest.mark.parametrize(
    ("options", "amount", "warnings"),
    [({}, "49.90", 1), ({}, "49.95", 0), ({}, "1E+2", 0), ({"parse_float": Decimal}, "49.90", 0)],
)
def test_a_decimal_that_would_lose_its_trailing_zeros_is_warned_of_once(
    project: Project,
    caplog: pytest.LogCaptureFixture,
    options: dict[str, Any],
    amount: str,
    warnings: int,
) -> None:
    app = App(schema=project.schema, **options)

    @app.job("prices")
    def prices(job: Job[list[Decimal]]) -> None: ...

    app.declare(migrate=False)
    prices.enqueue(project.db, [Decimal(amount)] * 2)
    assert caplog.text.count("would arrive without its trailing zeros") == warnings
