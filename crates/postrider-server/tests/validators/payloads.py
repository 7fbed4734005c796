"""Checks sample data against the payloads of an AsyncAPI document, read as draft-07.

Standard input is a JSON array of the document and the cases of `schemas.json`.
"""

import json
import sys

from jsonschema import Draft7Validator

document, cases = json.load(sys.stdin)
wrong: list[str] = []
for name, case in cases.items():
    payload = f"#/components/messages/{name}/payload"
    validator = Draft7Validator({**document, "$ref": payload})
    for verdict in ("valid", "invalid"):
        wrong.extend(
            f"{name}: {json.dumps(data)} should be {verdict}"
            for data in case[verdict]
            if validator.is_valid(data) != (verdict == "valid")
        )
sys.exit("\n".join(wrong) or None)
