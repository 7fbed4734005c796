"""Starts Tansu, a Kafka-compatible broker, and moto, an emulator of AWS, and reads from them."""

import contextlib
import http.client
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar
from urllib.parse import urlencode

from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

from project import TaskError, require
from sandbox import TIMEOUT, tool

T = TypeVar("T")
HOST = "127.0.0.1"
AWS_REGION, AWS_ACCOUNT = "eu-west-1", "123456789012"


def wait_for(what: str, attempt: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + TIMEOUT
    while (found := attempt()) is None:
        require(time.monotonic() < deadline, f"timed out waiting for {what}")
        time.sleep(0.05)
    return found


def free_port() -> int:
    with socket.create_server((HOST, 0)) as listener:
        return int(listener.getsockname()[1])


@contextlib.contextmanager
def serving(port: int, program: str, *arguments: str) -> Iterator[None]:
    # moto's AWS library must not look for the credentials of this machine.
    environment = os.environ | {"AWS_EC2_METADATA_DISABLED": "true"}
    quiet, command = subprocess.DEVNULL, [str(tool(program)), *arguments]
    process = subprocess.Popen(command, env=environment, stdout=quiet, stderr=quiet)

    def is_listening() -> bool | None:
        require(process.poll() is None, f"{program} ended; run it to see why")
        with socket.socket() as probe:
            return probe.connect_ex((HOST, port)) == 0 or None

    try:
        wait_for(program, is_listening)
        yield
    finally:
        process.kill()
        process.wait()


def tansu(port: int, advertised: int) -> contextlib.AbstractContextManager[None]:
    listener = f"--listener-url=tcp://{HOST}:{port}"
    public = f"--advertised-listener-url=tcp://{HOST}:{advertised}"
    return serving(port, "tansu", "broker", "--storage-engine=memory://test/", listener, public)


def moto(port: int) -> contextlib.AbstractContextManager[None]:
    return serving(port, "moto_server", "-H", HOST, "-p", str(port))


class Kafka:
    """Confluent's client, which shares no build with the program."""

    def __init__(self, port: int, options: dict[str, str]) -> None:
        self.config: dict[str, Any] = {"bootstrap.servers": f"{HOST}:{port}", **options}

    def create_topic(self, name: str) -> None:
        admin = AdminClient(self.config)
        admin.create_topics([NewTopic(name, 1, 1)])[name].result(TIMEOUT)

    def read(self, topic: str) -> tuple[str, object]:
        """Waits for the topic's first record, and returns its event's id and data."""
        with contextlib.closing(Consumer(self.config | {"group.id": "test"})) as consumer:
            consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
            record = wait_for(f"a record in {topic}", lambda: consumer.poll(1))
        require(not record.error(), f"cannot read {topic}: {record.error()}")
        event_id = dict(record.headers() or []).get("ce_id")
        if not isinstance(event_id, bytes):
            raise TaskError(f"the record in {topic} has no header ce_id")
        return event_id.decode(), json.loads(record.value() or b"null")


class Aws:
    def __init__(self, port: int) -> None:
        self.port = port

    def post(self, service: str, body: str, headers: dict[str, str]) -> bytes:
        # moto reads the service and the region from the login, and checks no signature.
        login = f"AWS4-HMAC-SHA256 Credential=test/20260101/{AWS_REGION}/{service}/aws4_request"
        with contextlib.closing(http.client.HTTPConnection(HOST, self.port, TIMEOUT)) as server:
            server.request("POST", "/", body, headers | {"Authorization": login})
            response = server.getresponse()
            content = response.read()
        require(response.status == 200, f"moto refused {body}: {content!r}")
        return content

    def sqs(self, action: str, **fields: object) -> dict[str, Any]:
        kind = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}"}
        return dict(json.loads(self.post("sqs", json.dumps(fields), kind)))

    def sns(self, action: str, fields: dict[str, str]) -> None:
        kind = {"Content-Type": "application/x-www-form-urlencoded"}
        self.post("sns", urlencode({"Action": action, **fields}), kind)

    def create_queue(self, name: str) -> str:
        """Returns the queue's ARN."""
        self.sqs("CreateQueue", QueueName=name)
        return f"arn:aws:sqs:{AWS_REGION}:{AWS_ACCOUNT}:{name}"

    def create_topic(self, name: str) -> str:
        """Creates a topic that feeds a new queue of the same name, and returns the topic's ARN."""
        topic, queue = f"arn:aws:sns:{AWS_REGION}:{AWS_ACCOUNT}:{name}", self.create_queue(name)
        self.sns("CreateTopic", {"Name": name})
        raw = {"Attributes.entry.1.key": "RawMessageDelivery", "Attributes.entry.1.value": "true"}
        self.sns("Subscribe", {"TopicArn": topic, "Protocol": "sqs", "Endpoint": queue, **raw})
        return topic

    def read(self, queue: str) -> tuple[str, object]:
        """Waits for a message in the queue, and returns its event's id and data."""
        url = self.sqs("GetQueueUrl", QueueName=queue)["QueueUrl"]

        def receive() -> dict[str, Any] | None:
            answer = self.sqs("ReceiveMessage", QueueUrl=url, MessageAttributeNames=["All"])
            return next(iter(answer.get("Messages", [])), None)

        message = wait_for(f"a message in {queue}", receive)
        return message["MessageAttributes"]["ce-id"]["StringValue"], json.loads(message["Body"])
