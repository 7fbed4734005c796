"""Creates Debezium's topic, and prints the key, id header and value of each record."""

import os

from confluent_kafka import Consumer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

TOPIC = "outbox.event.order"
settings = {"bootstrap.servers": os.environ["BROKER"].removeprefix("kafka://")}
admin = AdminClient(settings)
admin.create_topics([NewTopic(TOPIC, 1, 1)])[TOPIC].result()
print("topic created")
consumer = Consumer({**settings, "group.id": "reader", "enable.auto.commit": False})
consumer.assign([TopicPartition(TOPIC, 0, 0)])
while record := consumer.poll(60):
    print(record.key().decode(), dict(record.headers())["id"].decode(), record.value().decode())
