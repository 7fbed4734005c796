"""Writes the requests for steps. An invalid line would end the engine, so each field is checked."""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import UTC, datetime
from json.encoder import encode_basestring_ascii

from .._base.duration import DAY, Duration, seconds, seconds_left
from .._base.errors import TooLargeError, invalid
from .._values.json import Codec

# Together they keep a line below 16 MiB. The engine applies its own, lower limits.
TEXT_MAX = 4096
OUTPUT_BYTES_MAX = 16 * 1024 * 1024 - 16 * TEXT_MAX

ATTEMPTS_MAX = 1000
TYPES_MAX = 20
# What one line of children may have, unless a single job is larger.
PART_JOBS_MAX = 1000
PART_BYTES_MAX = 4 * 1024 * 1024

IDLE = '{"type":"idle"}'
END = '{"type":"end"}'
COMPLETE = '{"type":"complete"}'


def text(field: str, value: object) -> str:
    if not isinstance(value, str):
        raise invalid(field, f"must be a string, got {type(value).__name__}")
    if len(value) > TEXT_MAX:
        raise invalid(field, f"is too long, with {len(value)} characters")
    try:
        value.encode()
    except UnicodeEncodeError:
        raise invalid(field, "must be valid Unicode, without lone surrogates") from None
    return encode_basestring_ascii(value)


def output(value: object, codec: Codec) -> str:
    written = codec.dumps(value)
    if len(written) > OUTPUT_BYTES_MAX:
        raise TooLargeError(f"{len(written)} bytes of JSON are too many; store a reference instead")
    return written


def step(name: str, max_attempts: int | None, timeout: Duration | None) -> str:
    options = ""
    if max_attempts is not None:
        if type(max_attempts) is not int or not 1 <= max_attempts <= ATTEMPTS_MAX:
            problem = f"must be between 1 and {ATTEMPTS_MAX}, got {max_attempts!r}"
            raise invalid("max_attempts", problem)
        options += f',"max_attempts":{max_attempts}'
    if timeout is not None:
        options += f',"timeout_ms":{round(seconds("timeout", timeout, 0.001, DAY) * 1000)}'

    return f'{{"type":"step","name":{text("name", name)}{options}}}'


def fail(name: str, failure: Mapping[str, object]) -> str:
    fields = {key: value for key, value in failure.items() if value is not None}
    return f'{{"type":"fail","name":{text("name", name)},{json.dumps(fields)[1:]}'


def inside(step: str) -> str:
    """Writes the field that places a call inside a step."""
    return f',"inside":{text("name", step)}'


def in_branch(race: str, branch: str) -> str:
    return f',"race":{text("name", race)},"branch":{text("branches", branch)}'


def leave(name: str, has_failed: bool) -> str:
    return f'{{"type":"leave","name":{text("name", name)},"failed":{json.dumps(has_failed)}}}'


def rename(former: str, name: str) -> str:
    return f'{{"type":"rename","former":{text("former", former)},"name":{text("name", name)}}}'


def drop(name: str) -> str:
    return f'{{"type":"drop","name":{text("name", name)}}}'


def unawaited(name: str) -> str:
    return f'{{"type":"unawaited","name":{text("name", name)}}}'


def race(name: str, branches: Sequence[str]) -> str:
    names = ",".join(text("branches", each) for each in branches)
    if len(names) > OUTPUT_BYTES_MAX:
        raise invalid("branches", f"are too many, with {len(branches)}")
    return f'{{"type":"race","name":{text("name", name)},"branches":[{names}]}}'


def winner(name: str) -> str:
    return f'{{"type":"winner","name":{text("name", name)}}}'


def arrive(race: str, branch: str, has_failed: bool) -> str:
    fields = f'"branch":{text("branches", branch)},"failed":{json.dumps(has_failed)}'
    return f'{{"type":"arrive","name":{text("name", race)},{fields}}}'


def write(name: str, transaction: str) -> str:
    fields = f'"name":{text("name", name)},"transaction":{text("transaction", str(transaction))}'
    return f'{{"type":"write",{fields}}}'


def saved(name: str) -> str:
    return f'{{"type":"saved","name":{text("name", name)}}}'


def save(name: str, result: str) -> str:
    return f'{{"type":"save","name":{text("name", name)},"output":{result}}}'


def sleep(name: str, duration: Duration) -> str:
    delay_ms = round(seconds_left("duration", duration) * 1000)
    return f'{{"type":"sleep","name":{text("name", name)},"delay_ms":{delay_ms}}}'


def selection(
    types: Sequence[object], subject: str, timeout: Duration, without_tenant: bool
) -> str:
    """Writes the fields that `wait` and `until` share."""
    if not 1 <= len(types) <= TYPES_MAX:
        raise invalid("type", f"must be 1 to {TYPES_MAX} event types or globs, got {len(types)}")

    names = ",".join(text("type", each) for each in types)
    fields = f'"event_type":{names}' if len(types) == 1 else f'"event_types":[{names}]'
    if without_tenant:
        fields += ',"without_tenant":true'

    delay_ms = round(seconds_left("timeout", timeout) * 1000)
    return f'{fields},"subject":{text("subject", subject)},"delay_ms":{delay_ms}'


def wait(name: str, selected: str, since: datetime | None, filter: str | None) -> str:
    if since is not None:
        if not isinstance(since, datetime) or since.utcoffset() is None:
            raise invalid("since", "must be a datetime with a time zone")
        selected += f',"since":"{since.astimezone(UTC).isoformat()}"'
    if filter is not None:
        selected += f',"filter":{text("filter", filter)}'

    return f'{{"type":"wait","name":{text("name", name)},{selected}}}'


def until(name: str, selected: str) -> str:
    return f'{{"type":"until","name":{text("name", name)},{selected}}}'


def not_yet(name: str) -> str:
    return f'{{"type":"not_yet","name":{text("name", name)}}}'


def children(name: str, jobs: Iterable[str], *, is_detached: bool) -> Iterator[str]:
    """Divides written jobs among as many requests as they need, and at least one."""
    head = f'"type":"children","name":{text("name", name)}'
    if is_detached:
        head += ',"detached":true'

    part: list[str] = []
    first = size = 0
    for job in jobs:
        if part and (len(part) == PART_JOBS_MAX or size + len(job) > PART_BYTES_MAX):
            yield f'{{{head},"from":{first},"more":true,"jobs":[{",".join(part)}]}}'
            first += len(part)
            part, size = [], 0
        part.append(job)
        size += len(job)

    yield f'{{{head},"from":{first},"jobs":[{",".join(part)}]}}'


def results(name: str, first: int) -> str:
    return f'{{"type":"results","name":{text("name", name)},"from":{first}}}'


def progress(value: object, codec: Codec) -> str:
    return f'{{"type":"progress","output":{output(value, codec)}}}'
