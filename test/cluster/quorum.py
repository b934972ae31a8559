"""Several mq processes that are one cluster, on loopback, for tests; and a client that knows which node leads what.

    with Quorum(3) as cluster:
        cluster.create("t", partitions=4, replicas=3)
        cluster.leader("t", 0).kill()
        cluster.wait_in_sync("t")

Quorum(3, brokers=2): nodes 1 to 3 are controllers only, 4 and 5 brokers without a vote.
Leaders stay where a test has put them, unless it passes leaders_return=True for the default of mq.
"""
from support.node import Node, close_all
from support.wire import eventually, read_metadata


class Quorum:
    def __init__(self, count=3, *arguments, brokers=0, start=True, prepare=lambda number, node: None, leaders_return=False):
        if not leaders_return and not any("leader.imbalance" in str(word) for word in arguments):
            arguments += ("--set", "leader.imbalance.check.interval.seconds=300")
        self.prepare = prepare  # each node, before its first start
        self.arguments = list(arguments)
        self.nodes = {}
        self.voters = set(range(1, count + 1))
        self.serving = set(self.voters) if brokers == 0 else set()  # who has listeners
        for number in self.voters:
            roles = [] if brokers == 0 else ["--roles=controller"]
            self.nodes[number] = Node("--node-id", str(number), *roles, *arguments, start=False)
            prepare(number, self.nodes[number])
        self.controllers = ",".join(f"{n}@{node.host}:{node.peer_port}" for n, node in self.nodes.items())
        for node in self.nodes.values():
            node.arguments += ["--controllers", self.controllers]
        for number in range(count + 1, count + 1 + brokers):
            self.add(number, start=False)
        if start:
            try:
                self.start()
            except BaseException:
                self.close()  # no `with` has it yet
                raise

    def __getitem__(self, number):
        return self.nodes[number]

    def start(self, wait=30):
        """All that do not run."""
        waiting = [node.spawn() for node in self.nodes.values() if not node.running()]
        for node in waiting:
            node.ready(wait)
        return self

    def add(self, number, *arguments, start=True):
        """A broker that votes on nothing."""
        node = Node("--node-id", str(number), "--roles=broker", "--controllers", self.controllers, *self.arguments, *arguments,
                    start=False)
        self.nodes[number] = node
        self.prepare(number, node)
        self.serving.add(number)
        if start:
            node.start()
        return node

    @property
    def brokers(self):
        return ",".join(self.nodes[number].address for number in sorted(self.serving))

    def any(self, but=()):
        return next(self.nodes[number] for number in sorted(self.serving) if self.nodes[number].running() and number not in but)

    def mq(self, *arguments, **options):
        return self.any().mq(*arguments, "-b", self.brokers, **options)

    def create(self, topic, partitions=1, replicas=3, **configs):
        settings = [item for key, value in configs.items() for item in ("-c", f"{key.replace('_', '.')}={value}")]
        self.mq("topic", "create", topic, "-p", str(partitions), "-r", str(replicas), *settings)

    def describe(self, topic, node=None):
        """partition -> {leader, replicas, isr}, as that node (default: any) sees it."""
        node = node or self.any()
        # A new topic reaches the other nodes a moment after the one that created it.
        rows = eventually(lambda: read_metadata(node.port, [topic], host=node.host)[2][topic])
        if rows is None:
            raise AssertionError(f"there is no topic {topic}")
        return rows

    def leader(self, topic, partition=0):
        return self.nodes.get(self.leader_id(topic, partition))

    def leader_id(self, topic, partition=0):
        return self.describe(topic)[partition]["leader"]

    def wait_in_sync(self, topic, within=30, replicas=3):
        """Every member of an ISR must run and agree, because one node's metadata can be older than a kill or a restart."""
        def whole():
            try:
                rows = self.describe(topic)
                if not all(len(row["isr"]) == replicas and row["leader"] >= 0 for row in rows.values()):
                    return False
                members = [self.nodes[number] for number in {number for row in rows.values() for number in row["isr"]}]
                return all(node.running() and self.describe(topic, node) == rows for node in members)
            except (AssertionError, OSError):
                return False
        if not eventually(whole, within):
            short = {index: row for index, row in self.describe(topic).items() if len(row["isr"]) != replicas or row["leader"] < 0}
            raise AssertionError(f"{topic} is not in sync after {within} s: {short}\n{self.logs()}")

    def wait_equal(self, topic, within=30):
        if not eventually(lambda: self.mq("topic", "verify", topic, check=False).returncode == 0, within, 0.3):
            raise AssertionError(self.mq("topic", "verify", topic, check=False).stdout + self.logs())

    def events(self, kind):
        return self.mq("cluster", "events", "--kind", kind, check=False).stdout

    def logs(self):
        return "".join(f"--- node {number}\n{node.log()[-3000:]}" for number, node in self.nodes.items())

    def close(self):
        close_all(self.nodes.values())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
