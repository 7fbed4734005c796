"""What the runner does in the database, and sees there.

It uses the public SQL functions and commands, and Postrider's tables only where nothing public does
the work.
"""

import contextlib
import json
import os
import subprocess
from collections.abc import Iterator
from typing import Any

import psycopg
from psycopg.rows import dict_row
from psycopg.types.json import Jsonb
from table import Fields

PROGRAM = os.environ.get("POSTRIDER_PROGRAM", "postrider")

# The value joins as text, which keeps all of its digits.
PAYLOAD = "%(payload)s || jsonb_build_object('value', %(value)s::jsonb)"

ENQUEUE = f"""select job_id from postrider.enqueue_many(jsonb_build_array(
    %(options)s || jsonb_build_object('arguments', {PAYLOAD})))"""

RECORD = f"""select postrider.record_many(jsonb_build_array(
    %(options)s || jsonb_build_object('data', {PAYLOAD})))"""

ENQUEUED = """select * from jsonb_to_recordset(postrider.enqueued())
    as (id bigint, tenant text, arguments jsonb, due_at timestamptz)"""

JOBS = f"""select arguments ->> 'name' as name, id, tenant,
    round(extract(epoch from due_at - now()) / 3600)::int as due_in_hours from ({ENQUEUED}) job"""

STATUS = """select state, attempt, progress::text, waits_in, output::text, error
    from postrider.job_status(%(id)s, %(tenant)s)"""

SUBJECTS = "select subject from jsonb_to_recordset(postrider.recorded()) as (subject text)"


def command(*arguments: str) -> Any:
    return json.loads(subprocess.check_output([PROGRAM, "--json", *arguments]))


class Database:
    def __init__(self, url: str) -> None:
        self.connection = psycopg.connect(url, autocommit=True, row_factory=dict_row)
        self.connection.execute(
            "create table public.written (name text, text text check (text <> 'REFUSED'))"
        )

        self._jobs: dict[str, Fields] = {}
        self._deliveries: dict[str, Fields] | None = None
        self._delivery_ids: dict[str, int] = {}

    def enqueue(self, payload: Fields, value: str, options: Fields) -> None:
        parameters = {"payload": Jsonb(payload), "value": value, "options": Jsonb(options)}
        [job] = self.connection.execute(ENQUEUE, parameters)
        self._jobs[payload["name"]] = {"id": job["job_id"], "tenant": options.get("tenant", "")}

    def record(self, payload: Fields, value: str, options: Fields) -> None:
        parameters = {"payload": Jsonb(payload), "value": value, "options": Jsonb(options)}
        self.connection.execute(RECORD, parameters)

    def signal(self, subject: str, data: str, type: str = "test.signal", tenant: str = "") -> None:
        statement = "select postrider.record(%s, %s, %s, tenant => %s)"
        self.connection.execute(statement, [type, subject, data, tenant])

    def declare(self, declarations: Fields) -> None:
        """Stores declarations, as a worker does whose `start` line has these fields."""
        start = json.dumps({"type": "start", "protocol": 1, **declarations})
        subprocess.check_output([PROGRAM, "pipe", "--declare-only"], input=f"{start}\n", text=True)

    def cancel(self, name: str) -> None:
        if job := self._jobs.get(name):
            self.connection.execute("select postrider.cancel_job(%(id)s, %(tenant)s)", job)
        else:
            command("jobs", "cancel", str(self.id_of(name)))

    def retry(self, name: str) -> None:
        command("jobs", "retry", str(self._jobs[name]["id"]))

    def replay(self, key: str) -> None:
        command("replay", "--subscription=test.deliveries", "--since=beginning", f"--key={key}")

    @contextlib.contextmanager
    def paused(self, subscription: str) -> Iterator[None]:
        command("subscriptions", "pause", subscription)
        try:
            yield
        finally:
            command("subscriptions", "resume", subscription)

    def pass_a_day(self) -> None:
        self.connection.execute("select postrider.advance_time('1 day')")

    def pass_short_delays(self) -> bool:
        """Ends the backoffs and the sleeps of a few hours. Returns whether there was one."""
        statement = """select postrider.advance_time('3 hours') where exists (
            select from postrider.job where state = 'pending' and due_at < now() + '3 hours')"""
        try:
            return self.connection.execute(statement).rowcount > 0
        except psycopg.errors.DeadlockDetected:  # A job was being woken.
            return True

    def unfinished(self) -> list[str]:
        query = "select arguments ->> 'name' as name from postrider.job order by id"
        return [job["name"] for job in self.connection.execute(query)]

    def active(self) -> list[tuple[str, str]]:
        """Returns the name and the state of each `test.job` that is due or runs."""
        query = """select j.arguments ->> 'name' as name, j.state::text from postrider.job j
            join postrider.subscription s on s.id = j.subscription_id and s.name = 'test.job'
            where j.state = 'running' or (j.state = 'pending' and j.due_at <= now())"""
        return [(job["name"], job["state"]) for job in self.connection.execute(query)]

    def rests(self, but: list[str]) -> bool:
        """Whether no `test.job` is due, and none runs apart from those with these names."""
        return all(state == "running" and name in but for name, state in self.active())

    def finished_steps(self, names: list[str]) -> set[str]:
        query = f"""select s.name from ({JOBS}) job join postrider.job_step s on s.job_id = job.id
            where job.name = any(%s) and s.finished_at is not null"""
        return {step["name"] for step in self.connection.execute(query, [names])}

    def held(self) -> set[str]:
        query = f"""select job.name from ({JOBS}) job join postrider.job_step s on s.job_id = job.id
            where s.hold is not null"""
        return {job["name"] for job in self.connection.execute(query)}

    def has_dropped_output(self, name: str) -> bool:
        query = "select from postrider.job_step where job_id = %s and has_dropped_output"
        return self.connection.execute(query, [self.id_of(name)]).rowcount > 0

    def id_of(self, name: str) -> int:
        """Returns the id of a job, or of a delivery whose status was read."""
        return int(self._jobs[name]["id"] if name in self._jobs else self._delivery_ids[name])

    def records(self) -> list[Fields]:
        """Returns all that is stored about unfinished jobs."""
        query = """select j::text as job, s::text as step from postrider.job j
            left join postrider.job_step s on s.job_id = j.id order by j.id, s.name"""
        return self.connection.execute(query).fetchall()

    def cancel_unfinished(self, names: list[str]) -> None:
        for name in self._jobs.keys() & names:
            self.cancel(name)

    def status(self, name: str) -> Fields:
        """Returns what is stored of a job, or of the delivery of an event."""
        if name not in self._jobs and self._is_recorded(name):
            return self._delivery(name)

        if name not in self._jobs:
            self._list_jobs()
        if name not in self._jobs:
            return {"state": "absent"}

        [status] = self.connection.execute(STATUS, self._jobs[name])
        return status

    def due_in_hours(self, name: str) -> int | None:
        self._list_jobs()
        return self._jobs.get(name, {}).get("due_in_hours")

    def written(self, name: str) -> list[str]:
        query = "select text from public.written where name = %s order by text"
        return [row["text"] for row in self.connection.execute(query, [name])]

    def forget_deliveries(self) -> None:
        """Lets the next look at a delivery list them anew. Each listing starts a process."""
        self._deliveries = None

    def has_session(self) -> bool:
        """Whether an engine has stored its declarations, and takes jobs."""
        query = "select from postrider.session where ended_at is null"
        return self.connection.execute(query).rowcount > 0

    def expire_sessions(self) -> None:
        """Ends the sessions of dead engines, as the next engine would after a whole lease."""
        self.connection.execute(
            "update postrider.session set ended_at = now(), end_reason = 'lost'"
            " where ended_at is null"
        )

    def set_idempotency_key(self, name: str, key: str) -> None:
        statement = "update postrider.job set idempotency_key = %s where id = %s"
        self.connection.execute(statement, [key, self._jobs[name]["id"]])

    def _list_jobs(self) -> None:
        self._jobs |= {job["name"]: job for job in self.connection.execute(JOBS)}

    def _is_recorded(self, name: str) -> bool:
        return self.connection.execute(f"{SUBJECTS} where subject = %s", [name]).rowcount > 0

    def _delivery(self, name: str) -> Fields:
        if self._deliveries is None:
            listed = command("jobs", "list", "--limit=1000")["items"]
            self._deliveries = {job["subject"]: job for job in listed}

        if not (delivery := self._deliveries.get(name)):
            return {"state": "recorded"}

        self._delivery_ids[name] = delivery["id"]
        is_pending = delivery["state"] in ("scheduled", "retryable")
        return {
            "state": "pending" if is_pending else delivery["state"],
            "attempt": delivery["attempt"],
            "error": delivery["last_error"],
        }
