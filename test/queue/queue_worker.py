"""The librdkafka worker of million_jobs.py, which describes the arguments and the output."""
import collections
import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer


def report(word, jobs):
    print(time.time_ns() // 1_000_000, word, " ".join(map(str, jobs)), flush=True)


consumer = ShareConsumer({"bootstrap.servers": sys.argv[1], "group.id": "workers", "share.acknowledgement.mode": "explicit"})
consumer.subscribe(["jobs"])
while True:
    records = list(consumer.poll(1))
    if not records:
        continue
    report("got", [int(record.value()) for record in records])
    accepted = collections.defaultdict(list)
    for record in records:
        job = int(record.value())
        if job % 1000 == 0:
            consumer.acknowledge(record, AcknowledgeType.REJECT)
        elif job % 1000 == 1 and record.delivery_count() == 1:
            consumer.acknowledge(record, AcknowledgeType.RELEASE)
        else:
            consumer.acknowledge(record, AcknowledgeType.ACCEPT)
            accepted[record.partition()].append(job)
    time.sleep(len(records) / 1000)
    for partition, error in consumer.commit_sync().items():
        if error is None:
            report("confirmed", accepted[partition.partition])
