"""A handler's lease on its job, and the statements that prove it with the lease's token."""

import json
import threading
from collections.abc import Callable
from dataclasses import dataclass

from .._base.fleet import MAIN
from .._base.outcomes import Interrupted
from .._recording.drivers import Call
from .._values.json import Codec, storable_output
from .channel import Channel
from .job_log import Level, LogLines

HELD = "(input ->> 'job')::bigint, (input ->> 'token')::bigint"
# A job in another database of the fleet can have the same id and token.
ONLY_IN_DATABASE = """case when case input ->> 'database'
    when '{main}' then not exists (select from {schema}.fleet_join)
        or exists (select from {schema}.fleet_process p where p.expires_at > now())
    else exists (select from {schema}.fleet_join j where j.name = input ->> 'database') end
then {expression}
else (select true from {schema}.refuse('PR002', 'connection',
    'connection: leads to another database than ' || (input ->> 'database')
        || ', which has the job',
    'Choose the connection by the `database` of the job, delivery or batch.')) end"""
OPENING = threading.Lock()


@dataclass(slots=True)
class Lease:
    """What a handler needs for its steps, and to complete its job in its own transaction."""

    schema: str
    codec: Codec
    id: int | str
    """What the engine calls the job."""
    job_id: int
    database: str | None
    """The name of the job's database, in a fleet."""
    token: str
    write: Callable[[str], None]
    """Sends a line to the engine."""
    log_lines: LogLines
    can_renew: bool = False
    """Whether this last attempt earns the job more if it stores a step or is suspended."""
    has_steps: bool = False
    """Whether an earlier run has asked for a step."""
    has_logged: bool = False
    is_used: bool = False
    completes_itself: bool = False
    """Whether the handler has tried to complete the job. Then only a commit does."""
    given_output: object = None
    """What the handler has given to `complete`. To return it too drops nothing."""
    is_cut: bool = False
    """Whether an interruption has stopped a step or wait, so that the job's work is not done."""
    thread: int | None = None
    """The identity of the handler's own thread, if it has one."""
    opened: Channel | None = None
    closed_because: str | None = None

    @property
    def id_json(self) -> str:
        return json.dumps(self.id) if self.database else str(self.id)

    @property
    def channel(self) -> Channel:
        """Opens on first use, so that a job without steps does not pay for it."""
        if self.opened is None:
            with OPENING:
                self.opened = self.opened or Channel(self.id_json, self.write, self.thread)
        # `close` does these in the opposite order, so at least one sees the other.
        if self.closed_because:
            raise Interrupted(self.closed_because)
        return self.opened

    @property
    def needs_check(self) -> bool:
        """Whether the engine must be asked before the handler's transaction completes the job."""
        return self.has_steps or self.has_logged or self.opened is not None

    def log(self, value: object, level: Level | None) -> None:
        """Needs no channel, because an entry that crosses the job's answer does no harm."""
        if not self.closed_because and (line := self.log_lines.line(self.id_json, value, level)):
            self.has_logged = True
            self.write(line)

    def close(self, reason: str) -> None:
        """Ends the job's open requests, and refuses later ones."""
        self.closed_because = reason
        if self.opened:
            self.opened.close(reason)

    def completion(self, output: object) -> Call:
        self.completes_itself = True
        self.given_output = output
        fields = {} if output is None else {"output": storable_output(output, self.codec)}
        return self._call(f"complete({HELD}, input -> 'output')", **fields)

    def completion_of(self, job_ids: list[int]) -> Call:
        self.completes_itself = True
        ids = "array(select jsonb_array_elements_text(input -> 'jobs')::bigint)"
        return self._call(f"complete_many({ids}, (input ->> 'token')::bigint)", jobs=job_ids)

    def saving(self, name: str, result: str, duration: float) -> Call:
        """Stores a step. `result` is the text of its JSON."""
        step = "input ->> 'name', input ->> 'result', (input ->> 'duration')::interval"
        fields = {"name": name, "result": result, "duration": f"{duration:f} seconds"}
        return self._call(f"save_step_text({HELD}, {step})", **fields)

    def _call(self, function: str, **fields: object) -> Call:
        sql = f"(select true from {self.schema}.{function})"
        if self.database:
            sql = ONLY_IN_DATABASE.format(main=MAIN, schema=self.schema, expression=sql)
            fields["database"] = self.database
        return Call(sql, {"job": self.job_id, "token": self.token, **fields}, codec=self.codec)
