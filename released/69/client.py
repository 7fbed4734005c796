"""A back office without Rust: headers of jobs, a cancelled group, a style and a compressed webhook.

Needs SHOP_URL and SHOP_TOKEN, that of an admin.
"""

import gzip
import hmac
import json
import os
import urllib.error
import urllib.request
import uuid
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


ask("POST", "/v1/types", [{"name": "room.booked", "exposure": "external"}])
ask("POST", "/v1/kinds", {"name": "trip.book", "sink": "pull"})

job_id = ask("POST", "/v1/jobs", {"kind": "trip.book", "headers": {"locale": "de"}})[1]["job_id"]
[job] = ask("POST", "/v1/kinds/trip.book/pull", {"wait_ms": 30_000})[1]
shown = ask("GET", f"/v1/jobs/{job_id}")[1]
print(job["headers"], shown["headers"])
print(uuid.UUID(job["idempotency_key"]) == uuid.UUID(shown["idempotency_key"]))
print(ask("POST", "/v1/pull/acknowledge", {"receipts": [job["receipt"]]}))
for query in ("since=2000-01-01T00:00:00Z", "until=2000-01-01T00:00:00Z", "state=waiting"):
    print(query, len(ask("GET", f"/v1/jobs?{query}")[1]["items"]))

ask("POST", "/v1/jobs", {"kind": "trip.book", "group": "dropped"})
[group] = ask("GET", "/v1/groups?name=dropped&children=true")[1]["items"]
print(ask("POST", f"/v1/groups/{group['id']}/cancel")[0])
print(ask("GET", f"/v1/groups/{group['id']}")[1]["cancelled"])

# Nothing is sent to this endpoint, because no room is booked.
style = {"preset": "github", "envelope": "none", "secret": "of-the-old-sender"}
address = {"url": "http://127.0.0.1:8787/", "types": ["room.*"]}
print(ask("POST", "/v1/endpoints", address | style)[0])
endpoint = ask("GET", "/v1/endpoints/1")[1]
print(endpoint["preset"], endpoint["envelope"])

hub = {"name": "hub", "preset": "github", "secret": "of-the-hub"}
source = ask("POST", "/v1/sources", hub)[1]
print(source["body_bytes_max"])
body = json.dumps({"text": "a" * 300_000}).encode()
headers = JSON | {
    "content-encoding": "gzip",
    "x-github-event": "push",
    "x-github-delivery": "1",
    "x-hub-signature-256": "sha256=" + hmac.new(b"of-the-hub", body, "sha256").hexdigest(),
}
with send(urllib.request.Request(URL + source["path"], gzip.compress(body), headers)) as response:
    print(response.status, response.headers["postrider-outcome"])
