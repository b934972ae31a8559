"""A topic that is read from the disk."""
import os
import pathlib

from support.node import Node

TOPIC_BYTES = 24 << 20


def counters(folder: str) -> dict[str, int]:
    words = pathlib.Path(f"/proc/{folder}/io").read_text().replace(":", "").split()
    return dict(zip(words[::2], map(int, words[1::2])))


def read_cold(node: Node) -> tuple[dict[str, int], dict[str, int]]:
    """Starts the node, fills a topic and reads it after a restart. Returns what the process and its first shard have read for that."""
    data = os.urandom(TOPIC_BYTES)
    node.start().mq("produce", "cold", "--create", "--chunk", "64K", input=data, text=False)
    assert node.stop() == 0, node.log()
    pid = node.start().process.pid
    for path in node.data.glob("cold-0/*.log"):
        with path.open("rb") as segment:
            os.fdatasync(segment)
            os.posix_fadvise(segment.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    before = {folder: counters(folder) for folder in (str(pid), f"{pid}/task/{pid}")}
    assert node.mq("consume", "cold", "-e", "--raw", text=False).stdout == data
    process, shard = ({name: count - then[name] for name, count in counters(folder).items()} for folder, then in before.items())
    return process, shard


def damage_on_disk(path, position, data):
    """As a disk does it: the new bytes show once the file's pages have left the page cache."""
    with path.open("r+b", buffering=0) as file:
        os.pwrite(file.fileno(), data, position)
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
