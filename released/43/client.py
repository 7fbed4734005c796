"""A back office without Rust: it pulls jobs, and sets retention, limits, replays and erasures.

Needs SHOP_URL and SHOP_TOKEN, that of an admin. An assistant uses the same server over MCP.
"""

import json
import os
import time
import urllib.error
import urllib.request
from typing import Any

URL, TOKEN = os.environ["SHOP_URL"], os.environ["SHOP_TOKEN"]
HEADERS = {
    "authorization": f"Bearer {TOKEN}",
    "content-type": "application/json",
    "accept": "application/json, text/event-stream",
}


def ask(method: str, path: str, body: object = None) -> tuple[int, Any]:
    """Returns the status of a response and its document."""
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(URL + path, data, HEADERS, method=method)
    try:
        with urllib.request.urlopen(request) as response:
            text = response.read().decode()
            if response.headers["content-type"] == "text/event-stream":
                text = text.rpartition("data:")[2].splitlines()[0]
            return response.status, json.loads(text) if text else None
    except urllib.error.HTTPError as error:
        return error.code, json.loads(error.read()) | {"wait": "retry-after" in error.headers}


def pull(path: str) -> Any:
    """Waits for one event or job."""
    [pulled] = ask("POST", f"{path}/pull", {"wait_ms": 30_000})[1]
    return pulled


def acknowledge(pulled: Any) -> None:
    print(ask("POST", "/v1/pull/acknowledge", {"receipts": [pulled["receipt"]]}))


def tool(name: str, **arguments: object) -> Any:
    """Calls an MCP tool, and returns its JSON."""
    call = {"name": name, "arguments": arguments}
    message = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call}
    return json.loads(ask("POST", "/mcp", message)[1]["result"]["content"][0]["text"])


ask("POST", "/v1/types", [{"name": "order.placed", "exposure": "external"}])
ask("POST", "/v1/subscriptions", {"name": "mail", "types": ["order.*"], "sink": "pull"})

status, rule = ask("PUT", "/v1/retention/order.*", {"retention_ms": 20 * 86_400_000})
print(status, rule["result"], [rule["glob"] for rule in ask("GET", "/v1/retention")[1]["rules"]])
print(ask("DELETE", "/v1/retention/order.*")[0])

# The first order fills the tenant's backlog.
order = {"type": "order.placed", "subject": "order:1", "tenant": "acme", "data": {"customer": 7}}
event = ask("POST", "/v1/events", order)[1]["id"]
status, limit = ask("PUT", "/v1/backpressure/tenant/acme", {"backlog_max": 1})
print(status, limit["backlog"], limit["state"])
status, refused = ask("POST", "/v1/events", order)
print(status, refused["type"], refused["wait"])
print([limit["name"] for limit in ask("GET", "/v1/backpressure")[1]["limits"]])
print(ask("DELETE", "/v1/backpressure/tenant/acme")[0])
acknowledge(pull("/v1/subscriptions/mail"))
trail = ask("GET", f"/v1/events/{event}/trail")[1]
print(trail["outcome"], [subscription["name"] for subscription in trail["subscriptions"]])

wanted = {"subscription": "mail", "since": "beginning", "types": ["order.placed"], "rate": 100}
print(ask("POST", "/v1/replays/preview", wanted)[1]["events"])
status, replay = ask("POST", "/v1/replays", wanted)
again = pull("/v1/subscriptions/mail")
print(status, again["is_replay"], again["replay_id"] == replay["id"], again["event"]["id"] == event)
acknowledge(again)
deadline = time.monotonic() + 60
while replay["state"] != "completed" and time.monotonic() < deadline:
    time.sleep(0.1)
    replay = ask("GET", f"/v1/replays/{replay['id']}")[1]
print(replay["state"], replay["done"], ask("POST", f"/v1/replays/{replay['id']}/cancel")[0])

# A snoozed job comes again without having used an attempt.
print(ask("POST", "/v1/kinds", {"name": "mail.receipt", "sink": "pull"})[0])
ask("POST", "/v1/jobs", {"kind": "mail.receipt", "arguments": {"order": 1}, "key": "order:1"})
job = pull("/v1/kinds/mail.receipt")
print(ask("POST", "/v1/pull/snooze", {"receipts": [job["receipt"]], "delay_ms": 1}))
job = pull("/v1/kinds/mail.receipt")
print(job["kind"], job["arguments"], job["key"], job["attempt"], job["timeout_ms"])
acknowledge(job)

# The assistant cancels a job, once that is confirmed.
later = ask("POST", "/v1/jobs", {"kind": "mail.receipt", "delay_ms": 3_600_000})[1]["job_id"]
print(ask("GET", f"/v1/jobs/{later}/waiting")[1]["reason"])
asked = tool("cancel_job", id=later)
print("preview" in asked, tool("show_job", id=later)["state"])
print(tool("cancel_job", id=later, confirmation=asked["confirmation"])["result"])
counts = ask("GET", "/v1/jobs/counts?subscription=mail.receipt")[1]
print([count["state"] for count in counts if count["jobs"]["at_least"]])
print(ask("POST", "/v1/jobs/bulk/ids", {"action": "retry", "ids": [later]})[1]["jobs"])

customer = {"subject": "order:1", "tenant": "acme", "reference": "T-42"}
print(ask("POST", "/v1/erasures/preview", customer)[1]["counts"]["events"])
status, erased = ask("POST", "/v1/erasures", customer)
print(status, erased["counts"]["events"], erased["next"], erased["receipt"] > 0)
shown = ask("GET", f"/v1/events/{event}")[1]["event"]
print(shown["data"], list(shown["headers"]))

endpoint = {"url": "http://127.0.0.1:8787/", "types": ["order.*"], "label": "Partner"}
status, made = ask("POST", "/v1/endpoints", endpoint | {"rate": "10/1s", "running_max": 2})
print(status, made["label"], made["rate"], made["running_max"])
print(ask("GET", f"/v1/endpoints/{made['id']}/health")[1]["failures"])
print(ask("GET", "/v1/attention")[0])
