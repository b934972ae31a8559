"""What the clients were told, and whether the topics agree with it. It knows nothing of mq.

A topic's contents are {value: [offset, ...]}, as a reader of committed records sees them. A value begins with its partition.
"""
import collections
import dataclasses

ORIGINAL, NAMESAKE = "the original", "the namesake"


@dataclasses.dataclass
class Phase:
    title: str
    topics: set  # those that may have the name meanwhile
    is_accident: bool = False


@dataclasses.dataclass
class Write:
    first_phase: int
    last_phase: int | None = None
    offset: int | None = None  # if it was acknowledged


@dataclasses.dataclass
class Transaction:
    first_phase: int
    last_phase: int | None = None
    values: list = dataclasses.field(default_factory=list)
    is_committed: bool = False


def partition_of(value):
    return int(value[0])


def author_of(value):
    return value.split("/")[1]


class Ledger:
    def __init__(self):
        self.phases = [Phase("the start", {ORIGINAL})]
        self.writes, self.transactions = {}, []
        self.reads = collections.defaultdict(list)  # group -> (phase, offset, value)

    @property
    def now(self):
        return len(self.phases) - 1

    def during(self, event):
        return self.phases[event.first_phase:None if event.last_phase is None else event.last_phase + 1]

    def read_since(self, group, phase):
        return {value for when, _, value in self.reads[group][:] if when >= phase}

    def positions(self, group, contents, before):
        """partition -> the highest offset that the group can have committed in this topic before that phase."""
        read = [(partition_of(value), offset + 1) for when, offset, value in self.reads[group][:]
                if when < before and offset in contents.get(value, ())]
        return dict(sorted(read))

    def faults(self, topics):
        """(client, text) for each broken promise. `topics` has the contents of the original and of the namesake."""
        def places(value):
            return [(topic, offset) for topic, contents in topics.items() for offset in contents.get(value, ())]

        def story(value):
            write = self.writes[value]
            told = "not acknowledged" if write.offset is None else f"acknowledged at {write.offset}"
            return f"{value} ({told} during {', '.join(phase.title for phase in self.during(write))}) is at {places(value)}"

        for value in set().union(*topics.values()) - self.writes.keys():
            yield "nobody", f"{value} was never sent"
        in_transactions = {value for transaction in self.transactions for value in transaction.values}
        for value, write in self.writes.items():
            found = [topic for topic, _ in places(value)]
            allowed = set().union(*(phase.topics for phase in self.during(write)))
            # A write that is stored but unanswered when the name changes hands is retried, and so may be once in each topic.
            if len(found) > len(set(found)):
                yield author_of(value), f"duplicated: {story(value)}"
            elif not allowed.issuperset(found):
                yield author_of(value), f"in the wrong topic: {story(value)}"
            elif write.offset is not None and not found and value not in in_transactions:
                yield author_of(value), f"lost: {story(value)}"
            elif write.offset is not None and found and write.offset not in [offset for _, offset in places(value)]:
                yield author_of(value), f"at another offset: {story(value)}"
        for transaction in self.transactions:
            if fault := self.fault_of(transaction, topics):
                yield author_of(transaction.values[0]), f"{fault}: " + "; ".join(map(story, transaction.values))
        for group, reads in self.reads.items():
            for offset, value in {(offset, value) for _, offset, value in reads if offset not in [at for _, at in places(value)]}:
                yield group, f"it read {value} at {offset}, where no topic has it"

    def fault_of(self, transaction, topics):
        counts = {topic: sum(value in contents for value in transaction.values) for topic, contents in topics.items()}
        if not transaction.is_committed:
            return "an aborted transaction is visible" if any(counts.values()) else None
        for topic, count in counts.items():
            if 0 < count < len(transaction.values):
                return f"half a transaction is in {topic}"
        return None if any(counts.values()) else "a committed transaction is lost"
