#!/usr/bin/env python3
"""A consumer's speed beside that of sendfile alone, on the same cached segments. `./dev bench tools` builds what it needs.

The consumer is loadgen's `rawconsume`: one fetch at a time, 1 MiB from each of six partitions. sendfile alone is measured
twice: as one stream into a buffer of 1 MiB, and in the consumer's pattern, with a request for each 6 MiB.
"""
import argparse
import concurrent.futures
import os
import pathlib
import socket
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "test/cluster"))
from node import Node
from scaling import cpu_ms
from tiering import MB, loadgen

MIB = 1 << 20
PARTITIONS = 6


def send_files(connection: socket.socket, files: list[pathlib.Path], piece: int, awaits_requests: bool) -> None:
    for path in files:
        with path.open("rb") as file:
            for first in range(0, path.stat().st_size - piece + 1, piece):
                if awaits_requests:
                    connection.recv(1)
                at = first
                while at < first + piece:
                    at += os.sendfile(connection.fileno(), file.fileno(), at, first + piece - at)


def sendfile_speed(files: list[pathlib.Path], piece: int, sends_requests: bool) -> float:
    pieces, buffer = sum(path.stat().st_size // piece for path in files), bytearray(piece)
    with concurrent.futures.ThreadPoolExecutor(1) as pool, socket.create_server(("127.0.0.1", 0)) as server, \
            socket.create_connection(server.getsockname()) as receiver, server.accept()[0] as sender:
        for end in (sender, receiver):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        began = time.monotonic()
        sending = pool.submit(send_files, sender, files, piece, sends_requests)
        for _ in range(pieces):
            if sends_requests:
                receiver.send(b"?")
            assert receiver.recv_into(buffer, piece, socket.MSG_WAITALL) == piece
        sending.result()
        return pieces * piece / MB / (time.monotonic() - began)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--megabytes", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    with Node("--set=compression.type=producer") as node:
        node.mq("topic", "create", "t", "-p", str(PARTITIONS))
        loadgen(node.address, "t", f"rawproduce --seconds 600 --max-mb {options.megabytes}")
        os.sync()
        files = sorted(node.data.glob("t-*/*.log"))
        rounds = []
        for _ in range(options.rounds):
            before = cpu_ms(node)
            read = loadgen(node.address, "t", "rawconsume --seconds 600")
            cost = (cpu_ms(node) - before) * MB / read["bytes"]
            stream, pattern = sendfile_speed(files, MIB, False), sendfile_speed(files, PARTITIONS * MIB, True)
            rounds.append((read["mb_s"] / stream, read["mb_s"] / pattern))
            print(f"mq {read['mb_s']:.0f} MB/s at {cost:.2f} CPU s/GB; sendfile {stream:.0f} MB/s as a stream, {pattern:.0f} on request", flush=True)
    of_stream, of_pattern = map(statistics.median, zip(*rounds, strict=True))
    print(f"median ratios: {of_stream:.2f} of the stream (target: at least 0.75), {of_pattern:.2f} of sendfile on request")


if __name__ == "__main__":
    main()
