#!/usr/bin/env python3
"""Counts what a node does with 2 to 64 shards, and measures one partition's replication over a long link.

  perf/shards.py counts      wake-ups for each record, and the memory of an idle node and of a follower that catches up
  perf/shards.py distance    a round trip of 30 ms between the nodes, through a proxy that delays and does not limit

The binary is MQ_BIN or build/mq."""
import argparse
import os
import pathlib
import queue
import socket
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test" / "cluster"))
from fleet import pid_of
from many_shards import wake_ups_per_record
from node import Node, free_port
from quorum import Quorum
from records import Client, batch, produce, produced
from tiered import settings

ROUND_TRIP = 0.03


def megabytes(node: Node, field: str) -> int:
    status = pathlib.Path(f"/proc/{pid_of(node)}/status").read_text()
    return int(status.partition(f"{field}:")[2].split()[0]) // 1024


def write(cluster: Quorum, partitions: int, times: int, data: bytes, acks: int = 1) -> None:
    """Each partition's requests are in flight together."""
    for index, row in list(cluster.describe("t").items())[:partitions]:
        with Client(cluster[row["leader"]].port, 120) as client:
            for _ in range(times):
                client.send(produce("t", index, data, acks, 1))
            if any(produced(client.receive())[1] for _ in range(times)):
                sys.exit(f"shards.py: a write to partition {index} failed")


def follower_megabytes(shards: int) -> int:
    """The peak of a broker that returns, and copies 400 partitions of 0.9 MB."""
    with Quorum(3, *settings(shards=shards)) as cluster:
        cluster.create("t", partitions=400)
        cluster.wait_in_sync("t", 120)
        cluster[3].stop()
        cluster.wait_in_sync("t", 120, replicas=2)
        write(cluster, 400, 1, batch([os.urandom(900_000)], int(time.time() * 1000)))
        cluster.start(120).wait_in_sync("t", 120)
        return megabytes(cluster[3], "VmHWM")


def counts() -> None:
    print("| Shards | Wake-ups with a session | without | Idle MB | Follower's peak MB |\n|---|---|---|---|---|")
    for shards in 2, 16, 64:
        wake_ups = []
        for has_session in True, False:
            with Node(*settings(shards=shards)) as node:
                idle = megabytes(node, "VmRSS")
                wake_ups.append(wake_ups_per_record(node, has_session, 1024))
        print(f"| {shards} | {wake_ups[0]:.1f} | {wake_ups[1]:.1f} | {idle} | {follower_megabytes(shards)} |", flush=True)


def delay(source: socket.socket, target: socket.socket) -> None:
    pieces: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

    def forward() -> None:
        with target:
            while (piece := pieces.get())[1]:
                time.sleep(max(piece[0] - time.monotonic(), 0))
                try:
                    target.sendall(piece[1])
                except OSError:
                    return

    threading.Thread(target=forward, daemon=True).start()
    try:
        while data := source.recv(1 << 20):
            pieces.put((time.monotonic() + ROUND_TRIP / 2, data))
    except OSError:
        pass
    pieces.put((0, b""))


def serve_proxy(listener: socket.socket, port: int) -> None:
    while True:
        near = listener.accept()[0]
        try:
            far = socket.create_connection(("127.0.0.1", port))
        except OSError:
            near.close()
            continue
        for source, target in (near, far), (far, near):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=delay, args=(source, target), daemon=True).start()


def distance() -> None:
    data, times = batch([os.urandom(600_000)], int(time.time() * 1000)), 500
    with Quorum(1, brokers=2, start=False) as cluster:
        for node in cluster[2], cluster[3]:
            front = free_port()
            node.arguments += settings(peer_advertise=f"127.0.0.1:{front}")
            threading.Thread(target=serve_proxy, args=(socket.create_server(("127.0.0.1", front)), node.peer_port), daemon=True).start()
        cluster.start().create("t", replicas=2, min_insync_replicas=1)
        cluster.wait_in_sync("t", replicas=2)
        began = time.monotonic()
        write(cluster, 1, times, data, acks=-1)
        print(f"a busy partition: {len(data) * times / 1e6 / (time.monotonic() - began):.0f} MB/s", flush=True)
        follower = cluster[5 - cluster.leader_id("t")]
        follower.stop()
        write(cluster, 1, times, data)
        follower.start()
        began = time.monotonic()
        cluster.wait_in_sync("t", 300, replicas=2)
        print(f"a replica that catches up: {len(data) * times / 1e6 / (time.monotonic() - began):.0f} MB/s")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["counts", "distance"])
    {"counts": counts, "distance": distance}[parser.parse_args().what]()
