"""Checks for a rehearsal that a stored payload can be read. No handler or hook runs."""

import json
from typing import Any

from .._handlers.call import Handler
from .._handlers.messages import Delivery, Job, to_delivery, to_job
from .._values.report import describe


def reading_answer(fields: dict[str, Any], handler: Handler) -> str:
    """Returns the answer to a line with `read_only`."""
    try:
        if handler.prepare:
            for message in messages_of(fields):
                handler.prepare(message)
    except (Exception, SystemExit) as error:
        return json.dumps({"type": "failed", "id": fields["id"], "error": describe(error)})

    return json.dumps({"type": "done", "id": fields["id"]})


def messages_of(fields: dict[str, Any]) -> list[Job | Delivery]:
    if fields["type"] == "job":
        return [to_job(fields)]
    if fields["type"] == "delivery":
        return [to_delivery(fields)]
    return [to_delivery(each) for each in fields["deliveries"]]
