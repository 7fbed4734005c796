"""Writes the requests for steps. An invalid line would end the engine, so each field is checked."""

import json
from datetime import UTC, datetime

from ._duration import Duration, seconds
from ._errors import TooLargeError, invalid
from ._json import Encode, dumps

# Together they keep a line below 16 MiB. The engine applies its own, lower limits.
TEXT_MAX = 4096
OUTPUT_BYTES_MAX = 16 * 1024 * 1024 - 16 * TEXT_MAX


def text(field: str, value: object) -> str:
    if not isinstance(value, str):
        raise invalid(field, f"must be a string, got {type(value).__name__}")
    if len(value) > TEXT_MAX:
        raise invalid(field, f"is too long, with {len(value)} characters")
    try:
        value.encode()
    except UnicodeEncodeError:
        raise invalid(field, "must be valid Unicode, without lone surrogates") from None
    return json.dumps(value)


def output(value: object, encode: Encode | None) -> str:
    written = dumps(value, encode=encode)
    if len(written) > OUTPUT_BYTES_MAX:
        raise TooLargeError(f"{len(written)} bytes of JSON are too many; store a reference instead")
    return written


def step(name: str) -> str:
    return f'{{"type":"step","name":{text("name", name)}}}'


def save(name: str, result: str) -> str:
    return f'{{"type":"save","name":{text("name", name)},"output":{result}}}'


def sleep(name: str, duration: Duration) -> str:
    delay_ms = round(seconds("duration", duration) * 1000)
    return f'{{"type":"sleep","name":{text("name", name)},"delay_ms":{delay_ms}}}'


def wait(
    name: str, event_type: object, subject: str, timeout: Duration, since: datetime | None
) -> str:
    delay_ms = round(seconds("timeout", timeout) * 1000)
    event = f'"event_type":{text("type", event_type)},"subject":{text("subject", subject)}'
    if since is not None:
        if not isinstance(since, datetime) or since.utcoffset() is None:
            raise invalid("since", "must be a datetime with a time zone")
        event += f',"since":"{since.astimezone(UTC).isoformat()}"'
    return f'{{"type":"wait","name":{text("name", name)},"delay_ms":{delay_ms},{event}}}'


def progress(value: object, encode: Encode | None) -> str:
    return f'{{"type":"progress","output":{output(value, encode)}}}'
