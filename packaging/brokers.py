"""Starts Apache Kafka and moto, an emulator of AWS, and reads from them."""

import base64
import contextlib
import http.client
import json
import os
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from project import ROOT, require, tool
from sandbox import TIMEOUT

HOST = "127.0.0.1"
AWS_REGION, AWS_ACCOUNT = "eu-west-1", "123456789012"


def wait_for[T](what: str, attempt: Callable[[], T | None]) -> T:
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


def moto(port: int) -> contextlib.AbstractContextManager[None]:
    return serving(port, "moto_server", "-H", HOST, "-p", str(port))


class Kafka:
    """The broker of the sinks' tests, reached through Kafka's Java clients."""

    USER, PASSWORD = "app", "s3cret"

    def __init__(self, description: dict[str, str]) -> None:
        self.url = description["url"]
        self.login_url = description["login_url"].replace("//", f"//{self.USER}:{self.PASSWORD}@")
        self.certificate = Path(description["directory"]) / "tls.crt"
        self.clients = description["clients_url"].removeprefix("http://")

    def java(self, action: str, **fields: object) -> bytes:
        body = json.dumps({"servers": self.url.removeprefix("kafka://"), **fields})
        connection = http.client.HTTPConnection(self.clients, timeout=TIMEOUT)
        with contextlib.closing(connection) as server:
            server.request("POST", f"/{action}", body)
            response = server.getresponse()
            content = response.read()
        require(response.status == 200, f"Kafka refused {action} {body}: {content!r}")
        return content

    def create_topic(self, name: str) -> None:
        self.java("create", topic=name, partitions=1)
        self.java("allow", topic=name, user=self.USER)

    def read(self, topic: str) -> tuple[str, object]:
        """Waits for the topic's first record, and returns its event's id and data."""

        def first() -> dict[str, Any] | None:
            return next(iter(json.loads(self.java("read", topic=topic))), None)

        record = wait_for(f"a record in {topic}", first)
        return dict(record["headers"])["ce_id"], json.loads(base64.b64decode(record["value"]))


@contextlib.contextmanager
def kafka() -> Iterator[Kafka]:
    script = ROOT / "crates/postrider-sinks/tests/kafka/start"
    # Leaving the block closes the broker's input, which stops it.
    with subprocess.Popen([script], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        description = process.stdout.readline() if process.stdout else b""
        require(description, "Kafka did not start; see its output above")
        yield Kafka(json.loads(description))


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
