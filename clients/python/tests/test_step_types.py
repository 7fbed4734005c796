"""The types of what steps and jobs return. `typed_shop.py` has what type checkers make of them."""

import dataclasses
import pickle
import socket
from functools import partial

import pytest
from conftest import Project
from postrider_client import App, InvalidError, Job, Snooze
from test_steps import PARCEL, Parcel, declared

PLAIN = {"day": "2027-01-02"}


def pack() -> Parcel:
    return PARCEL


async def pack_many(count: int) -> list[Parcel]:
    return [PARCEL] * count


@pytest.mark.parametrize("strict", [True, False])
def test_a_step_returns_the_type_that_its_function_declares(
    project: Project, caplog: pytest.LogCaptureFixture, strict: bool
) -> None:
    app, seen = App(schema=project.schema, strict=strict), list[object]()

    @app.job("types.step")
    async def handle(job: Job) -> None:
        seen.append(
            [
                await job.step_async("declared", pack),
                await job.step_async("partial", partial(pack_many, 1)),
                await job.step_async("arguments", pack_many, 1),
                await job.step_async("lambda", lambda: PARCEL),
                await job.step_async("plain", pack, model=object),
            ]
        )
        if len(seen) == 1:
            raise Snooze(0)

    testing = declared(app)
    handle.enqueue(project.db)
    testing.run_due()

    one = PARCEL if strict else PLAIN
    assert seen == [[one, [one], [PARCEL], PLAIN, PLAIN]] * 2
    assert caplog.text.count("this step would return a Parcel") == (0 if strict else 1)


def test_a_type_that_json_cannot_give_is_refused_before_the_work() -> None:
    def connect(port: int) -> socket.socket:
        pytest.fail(f"this must not connect to {port}")

    job = Job(id=1, kind="k", arguments=None)
    with pytest.raises(InvalidError, match="model=object"):
        job.step("connect", connect, 1)
    with pytest.raises(InvalidError, match="a lambda declares no type"):
        job.step("lambda", lambda port: connect(port + 1), 1)


def test_a_kind_reads_the_output_of_its_job(project: Project) -> None:
    app = App(schema=project.schema)

    @app.job("types.output")
    def handle(_: Job) -> Parcel:
        return PARCEL

    testing = declared(app)
    job = handle.enqueue(project.db).id
    status = handle.status(project.db, job)
    assert status and status.typed_output is None

    testing.run_due()
    status = handle.status(project.db, job)
    assert status and (status.output, status.typed_output) == (PLAIN, PARCEL)
    assert vars(status) == dataclasses.asdict(status)
    assert pickle.loads(pickle.dumps(status)) == status
