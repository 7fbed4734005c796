"""Delivers events from the installed wheel to Kafka, SQS and SNS, and reads them back."""

import base64
import contextlib
import json
import secrets
import subprocess
from collections.abc import Iterator

import brokers
from brokers import HOST, Aws, Kafka, free_port
from project import require
from sandbox import TIMEOUT, Sandbox
from test_binaries import install_wheel

EVENT_TYPE = "order.placed"
# The Kafka client sends data uncompressed unless compression makes it smaller.
DATA = {"order": 1, "note": "fragile " * 200}


@contextlib.contextmanager
def server(box: Sandbox) -> Iterator[None]:
    """Runs `postrider up`, and points the sandbox's commands at its database."""
    box.env["POSTRIDER_MASTER_KEY"] = base64.b64encode(secrets.token_bytes(32)).decode()
    with box.up("postrider") as database_url:
        box.env["DATABASE_URL"] = database_url
        box.run("postrider", "types", "declare", EVENT_TYPE, "--external")
        yield


def subscribe(box: Sandbox, name: str, sink: str, **settings: object) -> None:
    options = [f"--set={setting}={value}" for setting, value in settings.items()]
    create = ["subscriptions", "create", name, f"--type={EVENT_TYPE}", f"--sink={sink}"]
    box.run("postrider", *create, *options)


def check_delivery(box: Sandbox, destinations: dict[str, Kafka | Aws]) -> None:
    """Records an event, and reads it from the topic or queue of each subscription."""
    data = f"--data={json.dumps(DATA)}"
    recorded = box.run("postrider", "record", EVENT_TYPE, "order:1", data, "--json")
    expected = json.loads(recorded)["id"], DATA
    for name, broker in destinations.items():
        box.run("postrider", "subscriptions", "check", name)
        found = broker.read(name)
        require(found == expected, f"{name} received {found}, not {expected}")
        print(f"{name}: the event arrived")


def check_refusal(box: Sandbox, name: str, reason: str) -> None:
    command = ["postrider", "subscriptions", "check", name]
    done = subprocess.run(
        command, env=box.env, capture_output=True, text=True, timeout=TIMEOUT, check=False
    )
    output = done.stdout + done.stderr
    require(done.returncode == 1 and reason in output, f"{name} lacks {reason!r}: {output}")
    print(f"{name}: refused with {reason!r}")


def kafka(box: Sandbox) -> None:
    install_wheel(box)
    with brokers.kafka() as broker, server(box):
        listed = json.loads(box.run("postrider", "subscriptions", "sinks", "kafka", "--json"))
        offered = {setting["name"]: setting["value"] for setting in listed[0]["settings"]}
        codecs = offered["compression"].split(" or ")
        topics = {f"compression-{codec}": codec for codec in codecs}
        for topic, codec in topics.items():
            broker.create_topic(topic)
            subscribe(box, topic, "kafka", url=broker.url, topic=topic, compression=codec)
        check_delivery(box, dict.fromkeys(topics, broker))


def kafka_tls(box: Sandbox) -> None:
    install_wheel(box)
    # OpenSSL alone would find a certificate in SSL_CERT_DIR only under the name of its hash.
    store = box.home / "store"
    store.mkdir()
    certificate = store / "broker.pem"
    box.env.pop("SSL_CERT_FILE", None)
    box.env["SSL_CERT_DIR"] = str(store)
    with brokers.kafka() as broker, contextlib.ExitStack() as stack:
        certificate.write_bytes(broker.certificate.read_bytes())
        stack.enter_context(server(box))

        url = broker.login_url
        cases: dict[str, dict[str, object]] = {
            "system-store": {"mechanism": "SCRAM-SHA-256"},
            "ca-file": {
                "mechanism": "SCRAM-SHA-512",
                "ca_file": certificate,
                "ca_file_only": "true",
            },
        }
        for name, settings in cases.items():
            broker.create_topic(name)
            subscribe(box, name, "kafka", url=url, topic=name, **settings)
        check_delivery(box, dict.fromkeys(cases, broker))

        wrong = url.replace(Kafka.PASSWORD, "mistyped")
        subscribe(box, "wrong-password", "kafka", url=wrong, topic="ca-file", **cases["ca-file"])
        check_refusal(box, "wrong-password", "invalid credentials")
        del box.env["SSL_CERT_DIR"]
        check_refusal(box, "system-store", "certificate verify failed")


def aws(box: Sandbox) -> None:
    install_wheel(box)
    port = free_port()
    with brokers.moto(port), server(box):
        emulator = Aws(port)
        login = {"url": f"http://{HOST}:{port}", "access_key_id": "a", "access_key_secret": "b"}
        subscribe(box, "sqs", "sqs", queue=emulator.create_queue("sqs"), **login)
        subscribe(box, "sns", "sns", topic=emulator.create_topic("sns"), **login)
        check_delivery(box, dict.fromkeys(["sqs", "sns"], emulator))
