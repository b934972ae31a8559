"""One topic with its running clients, through an accident and its restores."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import pathlib
import tempfile
import threading

from clients import BOTH, WITHIN, Consumer, Producer, Program
from ledger import NAMESAKE, ORIGINAL, Ledger, Phase, partition_of
from support.tiered import rows
from support.transactional import settled
from support.wire import Raw, eventually

OTHER_NAME = "renamed"


@dataclasses.dataclass(frozen=True)
class Habit:
    """What a producer does while the name changes hands."""
    is_transactional: bool = True
    is_busy: bool = False  # it writes all the time
    before: tuple = ()  # the partitions of the transaction that it holds open
    after: tuple = ()  # those that it then adds
    commits: bool = True
    sleeps: bool = False  # from the accident until the restore, so its metadata stays old


HABITS = {
    "idempotent": Habit(is_transactional=False, is_busy=True),
    "idle": Habit(is_transactional=False, sleeps=True),
    "between": Habit(),
    "aborting": Habit(before=BOTH, commits=False),
    "open": Habit(before=BOTH, after=BOTH),
    "split": Habit(before=(0,), after=(1,)),
    "late": Habit(before=BOTH),
    "busy": Habit(is_busy=True),
}


class Scene:
    def __init__(self, cluster, topic, libraries, habits):
        self.cluster, self.topic, self.ledger = cluster, topic, Ledger()
        self.libraries, self.habits, self.programs, self.producers, self.consumers = libraries, habits, {}, [], []
        self.ids, self.contents, self.holder, self.is_renamed = {}, {}, ORIGINAL, False
        self.offsets = {}  # group -> partition -> what it had committed in the original
        self.resting = threading.Event()

    def __enter__(self):
        try:
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, kind, error, _):
        try:
            if not error:
                self.read_both_topics()
        finally:
            faults = [(actor.name, actor.fault) for actor in self.producers + self.consumers if actor.fault]
            logs = self.close()
        if not error:
            faults += self.ledger.faults(self.contents)
        if faults:
            raise AssertionError(self.report(faults, logs)) from error

    def close(self):
        self.resting.set()
        return {library: program.close() for library, program in self.programs.items()}

    def report(self, faults, logs):
        texts = collections.defaultdict(list)
        for name, text in faults:
            texts[name].append(text)
        lines = [f"{name}: {text}" for name, some in texts.items() for text in some[:3]]
        folder = pathlib.Path(tempfile.mkdtemp(prefix="mq-failed-"))
        for actor in self.producers + self.consumers:
            (folder / f"{actor.name}.history").write_text("".join(f"{line}\n" for line in actor.history))
        for library, log in logs.items():
            (folder / f"{library}.log").write_text(log)
        return "\n".join([f"{len(faults)} faults of {len(texts)} clients", *lines, f"The clients' histories are kept in {folder}"])

    # --- the cluster

    def id_at(self, node):
        with Raw(node.port, timeout=WITHIN) as raw:
            row = raw.call("Metadata", 12, topics=[{"name": self.topic}], allowAutoTopicCreation=False).topics[0]
        return row.topicId if row.errorCode == 0 else None

    def await_holder(self, holder):
        """Until every broker gives the name to that topic."""
        def agreed():
            known = {self.id_at(node) for node in self.cluster.nodes.values()}
            is_right = known == {self.ids[holder]} if holder in self.ids else len(known) == 1 and known.isdisjoint([None, *self.ids.values()])
            return is_right and known.pop()

        self.ids[holder] = eventually(agreed, WITHIN)
        assert self.ids[holder], f"{holder} does not get the name"
        self.holder = holder

    def settle(self, name):
        def is_settled():
            with contextlib.suppress(AssertionError):  # a new leader is not ready
                return all(settled(self.cluster.leader(name, partition), [(name, partition)]) for partition in BOTH)

        assert eventually(is_settled, WITHIN), f"a transaction stays open in {name}"

    def read(self, name):
        self.settle(name)
        contents = collections.defaultdict(list)
        for line in self.cluster.mq("consume", name, "-e", "-f", r"%p %o %s\n").stdout.splitlines():
            partition, offset, value = line.split()
            assert int(partition) == partition_of(value), line
            contents[value].append(int(offset))
        return dict(contents)

    def read_both_topics(self):
        self.contents[self.holder] = self.read(self.topic)
        for other in self.ids.keys() - {self.holder}:
            if not self.is_renamed:
                self.cluster.mq("topic", "restore", self.topic, "--as", OTHER_NAME, "--yes")
            self.contents[other] = self.read(OTHER_NAME)

    def committed(self, group):
        return {row["partition"]: row["committed"] or 0 for row in rows(self.cluster, "group", "lag", group) if row["topic"] == self.topic}

    # --- the clients

    def each(self, actors, step):
        with concurrent.futures.ThreadPoolExecutor(max(len(actors), 1)) as pool:
            list(pool.map(lambda actor: actor.attempt(step), actors))

    def with_habits(self, names):
        return [one for one in self.producers if one.habit in map(HABITS.get, names)]

    def start(self):
        self.cluster.create(self.topic, partitions=len(BOTH))
        self.await_holder(ORIGINAL)
        for library in self.libraries:
            program = self.programs[library] = Program(library, self.cluster.brokers, self.topic)
            self.producers += [Producer(program, f"{library}-{habit}", self.ledger, HABITS[habit]) for habit in self.habits]
            self.consumers += [Consumer(program, f"{library}-{protocol}", self.ledger, protocol)
                               for protocol in (["classic"] if library == "aiokafka" else ["classic", "consumer"])]
        self.each(self.producers, lambda one: one.ask("produce", "transactional" if one.habit.is_transactional else "idempotent"))
        self.each(self.consumers, lambda one: one.ask("consume", one.protocol))
        self.write(self.producers)
        self.await_readers(self.read(self.topic), 0, lambda group: {})
        self.each(self.consumers, lambda one: one.ask("commits", "off"))
        self.offsets = {consumer.name: self.committed(consumer.name) for consumer in self.consumers}
        assert all(any(offsets.values()) for offsets in self.offsets.values()), self.offsets
        self.write(self.producers)
        self.fill(500)

    def fill(self, count):
        """Adds that many records to each partition."""
        self.each(self.with_habits(["idempotent"])[:1], lambda one: one.insist(lambda: one.write(BOTH * count)))

    def write(self, producers, rounds=2):
        self.each(producers, lambda one: [one.insist(one.round) for _ in range(rounds)])

    @contextlib.contextmanager
    def running(self, producers):
        def keep_writing(producer):
            while not self.resting.wait(0.02):
                producer.round()

        self.resting.clear()
        busy = threading.Thread(target=self.each, args=(producers, keep_writing), daemon=True)
        busy.start()
        try:
            yield
        finally:
            self.resting.set()
        busy.join()

    def end_transactions(self, is_chosen):
        self.each([one for one in self.producers if not one.habit.is_busy and one.transaction and is_chosen(one.habit)],
                  lambda one: one.end(one.habit.after, one.habit.commits))

    def await_readers(self, contents, phase, offsets_of):
        def unread(group):
            offsets, read = offsets_of(group), self.ledger.read_since(group, phase)
            return sorted((partition_of(value), at[0]) for value, at in contents.items()
                          if at[0] >= offsets.get(partition_of(value), 0) and value not in read)

        eventually(lambda: all(consumer.fault or not unread(consumer.name) for consumer in self.consumers), WITHIN, 0.2)
        for consumer in self.consumers:
            if not consumer.fault and (missing := unread(consumer.name)):
                consumer.fault = (f"since {self.ledger.phases[phase].title}, from the offsets {offsets_of(consumer.name)}, it has not read "
                                  f"{len(missing)} records; the first and the last (partition, offset) are {missing[0]} and {missing[-1]}")

    @contextlib.contextmanager
    def change(self, title, holder, producers, is_accident=False):
        """The body gives the name to `holder`. The producers meet that in their habits."""
        self.settle(self.topic)
        self.each([one for one in producers if one.habit.before], lambda one: one.insist(lambda: one.begin(one.habit.before)))
        with self.running([one for one in producers if one.habit.is_busy]):
            self.ledger.phases.append(Phase(title, {self.holder, holder}, is_accident))
            yield
            self.await_holder(holder)
            self.ledger.phases.append(Phase(f"the time after {title}", {holder}))
            self.end_transactions(lambda habit: True)
        self.each(self.consumers, lambda one: one.ask("commits", "on"))

    # --- the steps of a test

    @contextlib.contextmanager
    def accident(self):
        """The body deletes the topic, and a namesake follows. Most producers wait meanwhile.

        The groups then get to a position in the namesake that lies between their offset in the original and its end.
        So a member that keeps this position after the restore skips records.
        """
        with self.change("the accident", NAMESAKE, self.with_habits(["idempotent", "open", "busy"]), is_accident=True):
            yield
        self.write([one for one in self.producers if not one.habit.sleeps])
        self.fill(50)
        last = {partition_of(value): (value, at) for value, at in self.read(self.topic).items()}
        self.await_readers(dict(last.values()), 0, lambda group: {})

    @contextlib.contextmanager
    def restore(self, title, holder, is_accident=False):
        """The body restores `holder`. Then every producer must get writes acknowledged, and every group must read what it owes."""
        with self.change(title, holder, self.producers, is_accident):
            phase = self.ledger.now if NAMESAKE in self.ids else 0  # without a namesake, a member may keep its position
            yield
        self.write(self.producers)
        contents, offsets, self.offsets = self.read(self.topic), self.offsets, {}
        self.await_readers(contents, phase, lambda group: offsets.get(group) or self.ledger.positions(group, contents, phase))

    def restore_under_the_other_name(self):
        with self.change("the restore under another name", NAMESAKE, self.producers):
            self.cluster.mq("topic", "restore", self.topic, "--as", OTHER_NAME, "--yes")
            self.is_renamed = True
        self.write(self.producers)
