"""The Python applications, and the probe that feeds all applications and prints their outputs. See README.md."""
import asyncio
import faulthandler
import itertools
import os
import ssl
import sys
import threading
import time

import aiokafka
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

NAME, BROKERS, CA = os.environ["NAME"], os.environ["BROKERS"], os.environ.get("CA")
OUT = NAME + "-out"
CONFIG = {"bootstrap.servers": BROKERS}
if CA:
    CONFIG |= {"security.protocol": "sasl_ssl", "ssl.ca.location": CA, "sasl.mechanism": "SCRAM-SHA-512",
               "sasl.username": NAME, "sasl.password": NAME + "-secret"}


def delivered(error, _):
    assert error is None, error


def polls(topics, **settings):
    consumer = Consumer(CONFIG | {"group.id": NAME, "auto.offset.reset": "earliest"} | settings)
    consumer.subscribe(topics)
    while True:
        faulthandler.dump_traceback_later(35)  # shows where it is stuck
        records = consumer.consume(1000, 0.1)
        assert not any(record.error() for record in records), [record.error() for record in records]
        yield consumer, records


def probe():
    producer = Producer(CONFIG | {"enable.idempotence": True})
    for number, (_, records) in zip(itertools.count(), polls(sys.argv[1:], **{"fetch.wait.max.ms": 100, "fetch.error.backoff.ms": 50})):
        value = f"{number % 3} {number // 3} {time.time():.3f}"
        producer.produce("in", value, str(number % 3), number % 3, on_delivery=delivered)
        producer.poll(0)
        print(f"in {value}", *(f"{record.topic()} {record.value().decode()}" for record in records), sep="\n", flush=True)


def write(producer, records):
    for record in records:
        producer.produce(OUT, record.value(), record.key(), on_delivery=delivered)
    producer.flush()


def plain():
    producer = Producer(CONFIG | {"acks": 1})
    for _, records in polls(["in"]):
        write(producer, records)


def transactional():
    producer = Producer(CONFIG | {"transactional.id": os.environ["MEMBER"]})
    producer.init_transactions()
    for consumer, records in polls(["in"], **{"enable.auto.commit": False}):
        if not records:
            continue
        producer.begin_transaction()
        write(producer, records)
        watchdog = threading.Timer(40, os._exit, [os.EX_TEMPFAIL])  # the call may outlast its own limit
        watchdog.start()
        try:
            producer.send_offsets_to_transaction(consumer.position(consumer.assignment()), consumer.consumer_group_metadata(), 30)
        except KafkaException as error:
            if error.args[0].code() != KafkaError._TIMED_OUT:
                raise
            consumer.close()
            os._exit(os.EX_TEMPFAIL)
        watchdog.cancel()
        producer.commit_transaction()


async def asynchronous():
    options = {"bootstrap_servers": BROKERS}
    if CA:
        options |= {"security_protocol": "SASL_SSL", "ssl_context": ssl.create_default_context(cafile=CA), "sasl_mechanism": "SCRAM-SHA-256",
                    "sasl_plain_username": NAME, "sasl_plain_password": NAME + "-secret"}
    async with aiokafka.AIOKafkaProducer(**options) as producer, \
            aiokafka.AIOKafkaConsumer("in", group_id=NAME, auto_offset_reset="earliest", **options) as consumer:
        async for record in consumer:
            await producer.send_and_wait(OUT, record.value, record.key)


if __name__ == "__main__":
    if NAME == "aiokafka":
        asyncio.run(asynchronous())
    else:
        {"probe": probe, "librdkafka": plain, "librdkafka-txn": transactional}[NAME]()
