"""A handler's hold on its job, and the statements that prove it with the lease's token."""

import threading
from collections.abc import Callable
from dataclasses import dataclass

from ._channel import Channel
from ._drivers import Call
from ._json import Encode
from ._outcomes import Interrupted

HELD = "(input ->> 'job')::bigint, (input ->> 'token')::bigint"
OPENING = threading.Lock()


@dataclass(slots=True)
class Lease:
    """What a handler needs for its steps, and to complete its job in its own transaction."""

    schema: str
    encode: Encode | None
    parse_float: Callable[[str], object]
    job_id: int
    token: str
    write: Callable[[str], None]
    """Sends a line to the engine."""
    is_used: bool = False
    opened: Channel | None = None
    closed_because: str | None = None

    @property
    def channel(self) -> Channel:
        """Opens on first use, so that a job without steps does not pay for it."""
        with OPENING:
            self.opened = self.opened or Channel(self.job_id, self.write)
        # `close` does these in the opposite order, so at least one sees the other.
        if self.closed_because:
            raise Interrupted(self.closed_because)
        return self.opened

    def close(self, reason: str) -> None:
        """Ends the job's open requests, and refuses later ones."""
        self.closed_because = reason
        if self.opened:
            self.opened.close(reason)

    def completion(self, output: object) -> Call:
        fields: dict[str, object] = {"job": self.job_id, "token": self.token}
        if output is not None:
            fields["output"] = output
        expression = f"(select true from {self.schema}.complete({HELD}, input -> 'output'))"
        return Call(expression, fields, encode=self.encode)

    def completion_of(self, job_ids: list[int]) -> Call:
        ids = "array(select jsonb_array_elements_text(input -> 'jobs')::bigint)"
        function = f"{self.schema}.complete_many({ids}, (input ->> 'token')::bigint)"
        return Call(f"(select true from {function})", {"jobs": job_ids, "token": self.token})

    def saving(self, name: str, result: str, duration: float) -> Call:
        """Stores a step. `result` is the text of its JSON."""
        step = "input ->> 'name', (input ->> 'result')::jsonb, (input ->> 'duration')::interval"
        fields = {"name": name, "result": result, "duration": f"{duration:f} seconds"}
        expression = f"(select true from {self.schema}.save_step({HELD}, {step}))"
        return Call(expression, {"job": self.job_id, "token": self.token, **fields})
