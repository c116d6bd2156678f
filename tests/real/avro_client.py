"""Confluent's client: avro_client.py SERVER REGISTRY TOPIC (get N | put SCHEMA VALUE)."""

import json
import sys
import uuid

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

server, url, topic, verb, *arguments = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})
context = SerializationContext(topic, MessageField.VALUE)


def put(schema: str, value: str) -> None:
    producer = Producer({"bootstrap.servers": server})
    producer.produce(topic, AvroSerializer(registry, schema)(json.loads(value), context))
    sys.exit(producer.flush(60))


def get(count: str) -> None:
    consumer = Consumer({"bootstrap.servers": server, "group.id": str(uuid.uuid4())})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for message in consumer.consume(int(count), 60):
        print(json.dumps(AvroDeserializer(registry)(message.value(), context), default=str))
    consumer.close()


if verb == "put":
    put(*arguments)
else:
    get(*arguments)
