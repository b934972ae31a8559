#!/usr/bin/env python3
"""Kafka's own consumer reads from the follower in its rack, and goes on when that one dies and comes back (B77).

    rack_reader.py DIR      DIR has the jars of Kafka's tools; java in PATH
"""
import subprocess
import sys

from support.quorum import Quorum
from support.replication import busiest, watched
from support.wire import eventually


def main(jars):
    with Quorum(3, prepare=watched) as cluster:
        cluster.create("t")
        near, seen, sent = cluster.leader_id("t") % 3 + 1, cluster[1].base / "seen", []

        def reads_from(broker):
            more = [str(len(sent) + i) for i in range(1000)]
            sent.extend(more)
            cluster.mq("produce", "t", input="\n".join(more))
            assert eventually(lambda: [line for line in seen.read_text().splitlines() if line.isdigit()] == sent, 60), seen.read_text()[-500:]
            return any(row["broker"] == broker and row["out"] > 0 for row in busiest(cluster))

        with seen.open("w") as out:
            java = subprocess.Popen(["java", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}/*", "org.apache.kafka.tools.consumer.ConsoleConsumer",
                                     "--bootstrap-server", cluster.brokers, "--topic", "t", "--partition", "0", "--offset", "earliest",
                                     "--consumer-property", f"client.rack=rack{near}"], stdout=out)
        try:
            for broker, then in (near, cluster[near].kill), (cluster.leader_id("t"), cluster.start), (near, lambda: None):
                assert eventually(lambda: reads_from(broker), 60, 0.5), busiest(cluster)
                print(f"ok: {len(sent)} records, the last from broker {broker}")
                then()
        finally:
            java.kill()
            java.wait(10)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
