"""The options of a worker, and their defaults."""

from collections.abc import Mapping
from typing import TypedDict

from .._base.duration import Duration

GRACE = 20
DEADLINE = 300


class RunOptions(TypedDict, total=False):
    """The keyword arguments of `App.run` and of the other methods that run a worker.

    They apply to this worker alone. What applies to all workers, such as a limit across processes,
    belongs in a `Policy`.

    ```python
    app.run(concurrency=20, queues={"default": None, "reports": 2})
    ```
    """

    concurrency: int
    """How many jobs of each queue this worker runs at once; 10 by default."""
    queues: Mapping[str, int | None]
    """The only queues to run, by name; by default, the queues of all the app's handlers.

    A value is that queue's concurrency, or None to use `concurrency`. A queue that none of the
    handlers has as its `Policy.queue` raises `InvalidError`.
    """
    relay: bool
    """Whether this worker also runs a relay; true by default.

    A relay turns events into deliveries, enqueues the jobs of periodic jobs and schedules, and
    deletes old data. At least one process must run one, which can also be `postrider serve`.
    """
    sinks: bool
    """Whether this worker also delivers to brokers and webhook endpoints; false by default.

    It then uses the settings of `postrider serve`. `App.forward` does not need this.
    """
    migrate: bool
    """Whether to install or upgrade Postrider's schema before working; true by default.

    This happens only if the database role owns the schema. Any other role needs a current schema.
    """
    grace: Duration
    """How long running handlers may continue after a stop; 20 seconds by default, at most a day.

    They are then interrupted. Five seconds later, the unfinished jobs are given back without using
    an attempt.
    """
    stuck_after: Duration
    """How long a handler may ignore an interruption; 10 minutes by default.

    Python cannot end a thread, so a handler can outlast its timeout. Its job starts nowhere else
    meanwhile. After this time the attempt fails, and the worker stops with an error.
    """
    name: str
    """The worker's name in the panel and in each job's attempts; host and process id by default."""
