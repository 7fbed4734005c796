"""A back office without Rust: a sender's webhooks, a worker's session, a group and a queue.

Needs SHOP_URL and SHOP_TOKEN, that of an admin.
"""

import hmac
import json
import os
import urllib.error
import urllib.request
from typing import Any

URL = os.environ["SHOP_URL"]
JSON = {"content-type": "application/json"}
HEADERS = JSON | {"authorization": f"Bearer {os.environ['SHOP_TOKEN']}"}


def send(request: urllib.request.Request) -> Any:
    """Returns the response, whatever its status."""
    try:
        return urllib.request.urlopen(request)
    except urllib.error.HTTPError as error:
        return error


def ask(method: str, path: str, body: object = None) -> tuple[int, Any]:
    """Returns the status of a response and its document."""
    data = None if body is None else json.dumps(body).encode()
    with send(urllib.request.Request(URL + path, data, HEADERS, method=method)) as response:
        text = response.read()
        return response.status, json.loads(text) if text else None


def post_webhook(path: str, secret: bytes) -> None:
    """Posts as the sender does, without a token."""
    body = b'{"id": "evt_1", "type": "contact.made"}'
    headers = JSON | {"x-signature": hmac.new(secret, body, "sha256").hexdigest()}
    with send(urllib.request.Request(URL + path, body, headers)) as response:
        print(response.status, response.headers["postrider-outcome"])


crm = {"name": "crm", "preset": "hmac", "signature_header": "x-signature", "id_from": "$.id"}
status, source = ask("POST", "/v1/sources", crm | {"secret": "of-the-sender"})
print(status, source["path"])
for secret in (b"of-the-sender", b"of-the-sender", b"of-a-stranger"):
    post_webhook(source["path"], secret)
[event] = ask("GET", "/v1/events?type=incoming.crm.contact.made")[1]["items"]
print(event["subject"])
print(ask("PATCH", "/v1/sources/crm", {"overlap_ms": 0})[1]["overlap_ms"])
print(ask("DELETE", "/v1/sources/crm")[0])
post_webhook(source["path"], b"of-the-sender")

ask("POST", "/v1/types", [{"name": "import.finished"}])
ask("POST", "/v1/kinds", {"name": "import.file", "sink": "pull", "policy": {"queue": "imports"}})
job_id = ask("POST", "/v1/jobs", {"kind": "import.file", "group": "import:42"})[1]["job_id"]
print(ask("POST", "/v1/groups/close", {"group": "import:42", "type": "import.finished"})[0])
[group] = ask("GET", "/v1/groups?unfinished=true")[1]["items"]
print(group["name"], group["state"], group["total"], group["unfinished"])
print(ask("GET", "/v1/queues/imports/drain")[1]["jobs"]["at_least"])

# A worker holds its job by its session, and stores an output.
worker = {"name": "office:1", "client": "shop 1", "lease_ms": 120_000, "kinds": ["import.file"]}
status, session = ask("POST", "/v1/workers", worker)
pull = {"worker": session["id"], "wait_ms": 30_000}
[job] = ask("POST", "/v1/kinds/import.file/pull", pull)[1]
print(status, job["id"] == job_id, job["is_last_attempt"], job["is_in_lane"])
print("office:1" in [each["name"] for each in ask("GET", "/v1/workers")[1]["workers"]])
receipts = {"receipts": [job["receipt"]]}
print(ask("POST", f"/v1/workers/{session['id']}/renew", receipts | {"lease_ms": 120_000}))
print(ask("POST", "/v1/pull/acknowledge", receipts | {"outputs": [{"rows": 7}]}))
print(ask("DELETE", f"/v1/workers/{session['id']}")[0])
print(ask("GET", f"/v1/jobs/{job_id}")[1]["output"])
print(ask("GET", f"/v1/groups/{group['id']}")[1]["completed"])

print(ask("PUT", "/v1/queues/imports/limit", {"running_max": 2})[0])
print(ask("POST", "/v1/queues/imports/pause")[0], ask("POST", "/v1/queues/imports/resume")[0])
queues = ask("GET", "/v1/queues")[1]["queues"]
print([each["running_max"] for each in queues if each["name"] == "imports"])
