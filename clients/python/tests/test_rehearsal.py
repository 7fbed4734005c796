"""What a rehearsal says about jobs without steps. The conformance suite has those with steps."""

from collections.abc import Iterator
from dataclasses import dataclass

from conftest import Project
from postrider_client import App, Batch, Delivery, Job, JobKind, Snooze
from postrider_client.testing import Testing


@dataclass
class Order:
    amount: int


def postpone(_: object) -> None:
    raise Snooze(3600)


def test_a_rehearsal_reads_payloads_without_calling_handlers(project: Project) -> None:
    before = App(name="rehearsed", schema=project.schema)
    placed = before.event("rehearsed.placed")
    bill: JobKind[object, None] = before.job("rehearsed.bill")(postpone)
    before.subscription("rehearsed.mail", placed)(postpone)
    before.batch_subscription("rehearsed.index", placed, batch=10)(postpone)
    before.declare()

    bill.enqueue(project.db, {"amount": 1})
    unreadable = bill.enqueue(project.db, {"total": 1})
    placed.record(project.db, "order:1", {"amount": 1})
    placed.record(project.db, "order:2", {"total": 1})
    Testing(before).run_due()

    after = App(name="rehearsed", schema=project.schema)
    called: list[object] = []

    @after.around
    def note(message: Job | Delivery) -> Iterator[None]:
        called.append(message)
        yield

    @after.job("rehearsed.bill")
    def send_bill(job: Job[Order]) -> None:
        called.append(job)

    @after.subscription("rehearsed.mail", placed.name)
    async def send_mail(delivery: Delivery[Order]) -> None:
        called.append(delivery)

    @after.batch_subscription("rehearsed.index", placed.name, batch=10)
    def index(batch: Batch[Order]) -> None:
        called.append(batch)

    rehearsal = after.rehearse()
    assert called == []
    assert (rehearsal.is_safe, rehearsal.jobs, rehearsal.affected) == (False, 0, 3), rehearsal.text

    findings = {finding.name: finding for finding in rehearsal.findings}
    assert {finding.forecast for finding in rehearsal.findings} == {"fails"}
    assert findings["rehearsed.bill"].job_ids == [unreadable.id]
    assert "arguments.amount: is missing" in findings["rehearsed.bill"].action
    assert "data.amount: is missing" in findings["rehearsed.mail"].action
    assert "data.amount: is missing" in findings["rehearsed.index"].action
