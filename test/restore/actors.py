"""The producers and consumers of librdkafka or aiokafka, as the argument says. README.md has their commands."""
import asyncio
import functools
import os
import queue
import sys
import threading
import traceback

import aiokafka
import aiokafka.errors
import confluent_kafka

BROKERS, TOPIC = os.environ["BROKERS"], os.environ["TOPIC"]


class Actor(threading.Thread):
    def __init__(self, name):
        super().__init__(name=name, daemon=True)
        self.commands, self.commits = queue.Queue(), True

    def say(self, *words):
        os.write(1, (" ".join(map(str, [self.name, *words])).replace("\n", " ") + "\n").encode())

    def run(self):
        try:
            self.act(*self.commands.get())
        except Exception as error:
            traceback.print_exc()
            self.say("fatal", repr(error.__cause__ or error))

    def follow_command(self):
        if not self.commands.empty():
            self.commits = self.commands.get()[1] == "on"
            self.say("done")


class Librdkafka(Actor):
    def act(self, verb, kind):
        config = {"bootstrap.servers": BROKERS, "client.id": self.name}
        if verb == "consume":
            self.consume(config | {"group.protocol": kind})
        else:
            self.produce(config | ({"transactional.id": self.name} if kind == "transactional" else {"enable.idempotence": True}))

    def survive(self, error):
        if error.fatal() or error.code() == confluent_kafka.KafkaError._FATAL:
            raise confluent_kafka.KafkaException(error)
        self.say("error", error)
        return "failed"

    def produce(self, config):
        producer, result = confluent_kafka.Producer(config), []
        if "transactional.id" in config:
            producer.init_transactions()
        while True:
            self.say("done", *result)
            verb, *values = self.commands.get()
            result = []
            if verb == "begin":
                producer.begin_transaction()
            elif verb == "write":
                result = self.write(producer, values)
            elif verb == "commit":
                result = self.commit(producer)
            else:
                producer.abort_transaction()

    def write(self, producer, values):
        reports = {}

        def report(value, error, record):
            reports[value] = error, record

        for value in values:
            try:
                producer.produce(TOPIC, value, value, int(value[0]), on_delivery=functools.partial(report, value))
            except confluent_kafka.KafkaException as error:
                reports[value] = error.args[0], None
        producer.flush()
        return [self.survive(error) if error else record.offset() for error, record in map(reports.get, values)]

    def commit(self, producer):
        try:
            producer.commit_transaction()
        except confluent_kafka.KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            return [self.survive(error.args[0])]
        return []

    def consume(self, config):
        consumer = confluent_kafka.Consumer(config | {"group.id": self.name, "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe([TOPIC])
        self.say("done")
        while True:
            self.follow_command()
            records = consumer.consume(1000, 0.2)
            for record in records:
                if record.error():
                    self.survive(record.error())
                else:
                    self.say("read", record.offset(), record.value().decode())
            try:
                if self.commits and not all(record.error() for record in records):
                    consumer.commit(asynchronous=False)
            except confluent_kafka.KafkaException as error:
                self.survive(error.args[0])


class Aiokafka(Actor):
    def act(self, verb, kind):
        asyncio.run(self.consume() if verb == "consume" else self.produce(kind == "transactional"))

    async def start_producer(self, is_transactional):
        self.is_cut = False
        producer = aiokafka.AIOKafkaProducer(bootstrap_servers=BROKERS, client_id=self.name, enable_idempotence=True,
                                             transactional_id=self.name if is_transactional else None)
        await producer.start()
        return producer

    async def produce(self, is_transactional):
        producer, result = await self.start_producer(is_transactional), []
        while True:
            self.say("done", *result)
            verb, *values = await asyncio.to_thread(self.commands.get)
            result = []
            if verb == "write":
                sends = (producer.send_and_wait(TOPIC, value.encode(), value.encode(), int(value[0])) for value in values)
                result = [getattr(sent, "offset", sent) for sent in await asyncio.gather(*map(self.attempt, sends))]
            elif verb == "commit":
                result = ["failed"] if await self.attempt(producer.commit_transaction()) else []
            elif verb == "abort" and self.is_cut:
                await producer.client.close()
                producer = await self.start_producer(is_transactional)
            else:
                await getattr(producer, f"{verb}_transaction")()

    async def attempt(self, call):
        """The library has no class of fatal errors, so every error is one unless it is retriable or a restore has cut the transaction."""
        if self.is_cut:
            call.close()
            return "failed"
        try:
            return await call
        except aiokafka.errors.KafkaError as error:
            self.is_cut |= isinstance(error.__cause__ or error, aiokafka.errors.UnknownProducerId)
            if not error.retriable and not self.is_cut:
                raise
            self.say("error", repr(error))
            return "failed"

    async def consume(self):
        """A member that has found its topic missing looks again only when its metadata is old."""
        consumer = aiokafka.AIOKafkaConsumer(TOPIC, bootstrap_servers=BROKERS, client_id=self.name, group_id=self.name,
                                             auto_offset_reset="earliest", enable_auto_commit=False, isolation_level="read_committed",
                                             metadata_max_age_ms=2000)
        await consumer.start()
        self.say("done")
        while True:
            self.follow_command()
            records = [record for some in (await consumer.getmany(timeout_ms=200)).values() for record in some]
            for record in records:
                self.say("read", record.offset, record.value.decode())
            try:
                if self.commits and records:
                    await consumer.commit()
            except aiokafka.errors.CommitFailedError as error:
                self.say("error", repr(error))


def main():
    actors = {}
    for line in sys.stdin:
        name, *words = line.split()
        if name not in actors:
            actors[name] = {"librdkafka": Librdkafka, "aiokafka": Aiokafka}[sys.argv[1]](name)
            actors[name].start()
        actors[name].commands.put(words)
    os._exit(0)


if __name__ == "__main__":
    main()
