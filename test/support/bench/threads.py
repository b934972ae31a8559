"""Finds the thread that would limit a cluster in which each thread has a core."""
import contextlib
import pathlib
import statistics

from support.bench.brokers import Cluster
from support.bench.load import Figures

ThreadTimes = dict[tuple[int, str, str], int]  # nanoseconds of CPU time, by node, name and thread id


def thread_times(cluster: Cluster) -> ThreadTimes:
    times = {}
    for node, pid in enumerate(cluster.pids, 1):
        for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
                times[node, (thread / "comm").read_text().strip(), thread.name] = int((thread / "schedstat").read_text().split()[0])
    return times


def busiest_thread(before: ThreadTimes, after: ThreadTimes, records: float) -> tuple[Figures, str]:
    """Its figures, and a line that names it and the next ones."""
    costs = sorted((((time - before.get(thread, 0)) / 1000 / records, thread) for thread, time in after.items()), reverse=True)
    most = costs[0][0]
    shard = statistics.median(cost for cost, (_, name, _) in costs if name.startswith("mq-shard"))
    names = ", ".join(f"{name} of node {node} {cost:.2f}" for cost, (node, name, _) in costs[:4])
    return {"busiest_us": most, "to_median": most / max(shard, 1e-9), "ceiling": 1e6 / most}, names
