"""The options of a worker, and their defaults."""

from collections.abc import Mapping
from typing import TypedDict

from .._base.duration import Duration

GRACE = 20
DEADLINE = 300


class RunOptions(TypedDict, total=False):
    concurrency: int
    """How many jobs of each queue run at once; 10 by default."""
    queues: Mapping[str, int | None]
    """Runs only these queues, each with its own concurrency or else the general one."""
    relay: bool
    """Whether to fan out events, enqueue periodic jobs and apply retention; true by default."""
    sinks: bool
    """Whether to deliver to brokers and webhook endpoints too; false by default."""
    migrate: bool
    """Whether to install or upgrade the schema first; true by default."""
    grace: Duration
    """How long handlers may continue after a stop; 20 seconds by default."""
    stuck_after: Duration
    """How long an interrupted handler may continue before the worker ends; 10 minutes."""
    name: str
    """The worker's name in the panel; host and process id by default."""
