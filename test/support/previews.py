"""What the tests of confirmations change between a preview and its confirmation."""
from support.shell import Shell, Terminal
from support.wire import eventually


def agree(node, line, meanwhile=lambda: None):
    """Types a command, calls `meanwhile` during its question, and says yes. Returns the exit code."""
    with Shell(node.address) as sh:
        terminal = Terminal(sh, line)
        assert terminal.shows(r"\[y/N\] "), terminal.text
        meanwhile()
        terminal.type("y\n")
        return terminal.end()


def create(api, topic, partitions=1, **fields):
    """Returns the topic's id."""
    return api.post("/topics", {"name": topic, "partitions": partitions, **fields})["id"]


def create_again(api, topic):
    api.delete(f"/topics/{topic}")
    return create(api, topic)


def append(api, topic, count, partition=0, value="x"):
    body = {"records": [{"value": value, "partition": partition}] * count}
    assert eventually(lambda: api.request("POST", f"/topics/{topic}/records/batch", body).status == 200, 60), api.node.log()


def commit(api, group, topic, offset, **fields):
    body = {"offsets": [{"topic": topic, "partition": 0, "offset": offset, **fields}]}
    assert eventually(lambda: api.request("PATCH", f"/groups/{group}/offsets", body).status == 200, 60), api.node.log()


def committed(api, group):
    return [row["offset"] for row in api.items(f"/groups/{group}/offsets")]


def starts(api, topic):
    return [row["start"] for row in api.items(f"/topics/{topic}/partitions")]
