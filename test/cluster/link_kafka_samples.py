"""Kafka serves the partitions of test/golden/kafka-data, and a link copies them. Part of `./dev test long`."""
import json
import lzma
import shutil
import subprocess

from link_kafka_copy import SMALL, assert_same
from support.links import WITHIN, KafkaNode, create_link, linked_topic, target_node
from support.node import ROOT
from support.wire import eventually

SAMPLES = ROOT / "test/golden/kafka-data"
SOUND = ["plain", "txn", "compact-1-before", "compact-2-cleaned", "compact-3-tombstones-gone", "delrec", "epochs", "replicas-node1"]
STARTS = {"delrec.delrec-0": 87, "delrec.delrec-all-0": 200}
EPOCH_MIN = 6  # no batch of the samples has a higher one
FOREVER = "9000000000000"


def unpack(kafka, sample):
    folder = kafka.base / sample
    folder.mkdir()
    subprocess.run(["tar", "-xJf", SAMPLES / f"{sample}.tar.xz", "-C", folder], check=True)
    return folder


def serve(kafka, folders):
    """Makes each folder the only partition of a topic. Kafka stops cleanly, so it does not check the files."""
    compacted = [topic for topic in folders if topic.startswith("compact")]
    if compacted:
        kafka.mq("topic", "create", *compacted, "-p", "1", "-c", "cleanup.policy=compact", "-c", f"min.compaction.lag.ms={FOREVER}")
    kafka.mq("topic", "create", *(folders.keys() - compacted), "-p", "1", "-c", "retention.ms=-1")
    while int(kafka.mq("topic", "describe", min(folders), "--no-headers").stdout.split()[2]) < EPOCH_MIN:
        kafka.stop(WITHIN)
        kafka.start()
    kafka.stop(WITHIN)
    for topic, folder in folders.items():
        partition = kafka.data / f"{topic}-0"
        shutil.move(partition / "partition.metadata", folder / "partition.metadata")
        shutil.rmtree(partition)
        shutil.move(folder, partition)
    starts = [f"{topic} 0 {start}\n" for topic, start in STARTS.items() if topic in folders]
    (kafka.data / "log-start-offset-checkpoint").write_text(f"0\n{len(starts)}\n" + "".join(starts))
    kafka.start()


def damages():
    """What Kafka does with each kind of damage after a clean stop, by the number of its partition."""
    rows = map(json.loads, lzma.decompress((SAMPLES / "unclean.jsonl.xz").read_bytes()).splitlines())
    cases = [row for row in rows if row["type"] == "damage" and row["mode"] == "clean"]
    return {number: row for number, row in enumerate(cases) if row["kafka"]["outcome"] == "loaded"}


def check_damaged(target, topic, case):
    """The copy never has a hole. It is complete, or has stopped with a reason, or waits at a hole that ends the source's log."""
    end = case["kafka"]["logEnd"]
    waits = f"the source sends no records for the offsets [{case['kafka'].get('readStoppedAt')}, {end})"

    def outcome():
        row = linked_topic(target, topic)
        return row if row["state"] == "stopped" or row["lag_records"] == 0 or waits in (row["problem"] or "") else None
    row = eventually(outcome, WITHIN, 0.2)
    assert row, (case, linked_topic(target, topic))
    offsets = [int(offset) for offset in target.mq("consume", topic, "-e", "-f", "%o\n").stdout.split()]
    whole = list(range(case["kafka"]["logStart"], end))
    if row["state"] == "stopped" or row["lag_records"] > 0:
        is_readable = case["kafka"]["readable"] == [[whole[0], whole[-1]]] and case["case"] != "old-flip-leader-epoch"
        assert row["problem"] and offsets == whole[:len(offsets)] and not is_readable, (case, row)
    else:
        assert offsets == whole, (case, row)


def test_every_sample_is_copied_or_its_damage_is_named():
    with KafkaNode() as kafka:
        sound = {f"{sample}.{folder.name}": folder for sample in SOUND for folder in unpack(kafka, sample).glob("*-[0-9]")}
        damaged, cases = unpack(kafka, "clean-damaged"), damages()
        serve(kafka, sound | {f"u{number}": damaged / f"u-{number}" for number in cases})
        with target_node(kafka, *SMALL) as target:
            create_link(target)
            assert_same(kafka, target, *sound)
            assert kafka.mq("consume", "delrec.delrec-0", "-n", "1", "-f", "%o").stdout == "87"
            for number, case in cases.items():
                check_damaged(target, f"u{number}", case)
