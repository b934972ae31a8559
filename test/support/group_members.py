"""Members of consumer groups by hand. They send only what a test tells them to, so they can misbehave on purpose."""
import uuid

from support.codec import encode
from support.records import Client, batch, produce, produced
from support.wire import eventually

NOT_READY = (3, 5, 6, 14, 15, 16)  # a leader or coordinator is not there yet
LONG_MS = 600_000
# Sessions that no pause of a test outlasts, and rebalances without a delay.
PATIENT = {"group.initial.rebalance.delay.ms": 0, "group.min.session.timeout.ms": 100, "offsets.topic.num.partitions": 3,
           "group.consumer.session.timeout.ms": LONG_MS, "group.consumer.max.session.timeout.ms": LONG_MS,
           "transaction.state.log.num.partitions": 2, "durability": "page-cache", "shards": 2}


def until_ready(attempt):
    """attempt() returns an error code."""
    errors = []
    assert eventually(lambda: errors.append(attempt()) or errors[-1] not in NOT_READY, 60), errors[-1]
    return errors[-1]


def append(node, topic, partition, count, time_ms):
    """One batch, to the partition's leader."""
    with Client(node.port, timeout=60) as client:
        def attempt():
            client.send(produce(topic, partition, batch([b"x"] * count, time_ms), -1, 1))
            return produced(client.receive())[1]
        assert until_ready(attempt) == 0


class Outsider(Client):
    """Commits without joining. `node` is the group's coordinator."""

    def __init__(self, node, group, topic):
        super().__init__(node.port, timeout=120)
        self.group, self.topic, self.id, self.generation = group, topic, "", -1
        self.call("FindCoordinator", 0, key=group)  # creates __consumer_offsets

    def commit(self, offsets, retention_ms=-1):
        """By partition."""
        partitions = [dict(partitionIndex=index, committedOffset=offset) for index, offset in offsets.items()]

        def attempt():
            response = self.call("OffsetCommit", 2, groupId=self.group, generationIdOrMemberEpoch=self.generation, memberId=self.id,
                                 retentionTimeMs=retention_ms, topics=[dict(name=self.topic, partitions=partitions)])
            return response.topics[0].partitions[-1].errorCode
        assert until_ready(attempt) == 0
        return self


def consumer_protocol(name, **fields):
    """Version 0, which the first two bytes name."""
    return bytes(2) + encode("ConsumerProtocol" + name, 0, **fields)


class ClassicMember(Outsider):
    def begin_join(self, poll_ms=LONG_MS, session_ms=LONG_MS):
        protocol = dict(name="range", metadata=consumer_protocol("Subscription", topics=[self.topic]))
        self.send_request("JoinGroup", 2, groupId=self.group, sessionTimeoutMs=session_ms, rebalanceTimeoutMs=poll_ms, memberId=self.id,
                          protocolType="consumer", protocols=[protocol])

    def join_only(self, **timeouts):
        def attempt():
            self.begin_join(**timeouts)
            response = self.receive_response("JoinGroup", 2)
            self.id, self.generation = response.memberId, response.generationId
            return response.errorCode
        assert until_ready(attempt) == 0
        return self

    def join(self, partitions=(0,), **timeouts):
        """As the only member, which assigns itself these partitions."""
        self.join_only(**timeouts)
        assignment = consumer_protocol("Assignment", assignedPartitions=[dict(topic=self.topic, partitions=partitions)])
        self.call("SyncGroup", 1, **self.identity(), assignments=[dict(memberId=self.id, assignment=assignment)])
        return self

    def identity(self):
        return dict(groupId=self.group, generationId=self.generation, memberId=self.id)

    def heartbeat(self):
        self.call("Heartbeat", 1, **self.identity())

    def leave(self, reason=None):
        self.call("LeaveGroup", 5, groupId=self.group, members=[dict(memberId=self.id, reason=reason)])
        self.id = ""


class ConsumerMember(Outsider):
    """Of the consumer protocol. It never reports its partitions, so it never revokes one."""

    def beat(self, epoch, **fields):
        response = self.call("ConsumerGroupHeartbeat", 0, groupId=self.group, memberId=self.id, memberEpoch=epoch, **fields)
        if response.errorCode == 0:
            self.generation = response.memberEpoch
        return response.errorCode

    def join(self, poll_ms=LONG_MS):
        self.id = f"-{uuid.uuid4()}"  # as a member id of Java may begin
        assert until_ready(lambda: self.beat(0, rebalanceTimeoutMs=poll_ms, subscribedTopicNames=[self.topic], topicPartitions=[])) == 0
        return self

    def heartbeat(self):
        self.beat(self.generation)

    def leave(self):
        assert self.beat(-1) == 0


class ShareAdmin(Outsider):
    """Each call returns the first error of the response, which is 0 on success."""

    def reset(self, start, partition=0):
        topic = dict(topicName=self.topic, partitions=[dict(partitionIndex=partition, startOffset=start)])
        response = self.call("AlterShareGroupOffsets", 0, groupId=self.group, topics=[topic])
        return response.errorCode or response.responses[0].partitions[0].errorCode

    def forget(self):
        response = self.call("DeleteShareGroupOffsets", 0, groupId=self.group, topics=[dict(topicName=self.topic)])
        return response.errorCode or response.responses[0].errorCode

    def join(self):
        return self.call("ShareGroupHeartbeat", 1, groupId=self.group, memberId="member", subscribedTopicNames=[self.topic]).errorCode

    def describe(self):
        return self.call("ShareGroupDescribe", 1, groupIds=[self.group]).groups[0].errorCode

    def progress(self):
        """Not an error, but (start, lag) of each partition of the group's only topic. Empty if none is shown."""
        [group] = self.call("DescribeShareGroupOffsets", 1, groups=[dict(groupId=self.group, topics=None)]).groups
        return [(row.startOffset, row.lag) for topic in group.topics for row in topic.partitions]


class StreamsMember(Outsider):
    def join(self, changelog, topology_epoch=0):
        """Joins, or joins again, with one stateful subtopology. Returns the error and the whole response as text."""
        part = dict(subtopologyId="0", sourceTopics=[self.topic], stateChangelogTopics=[dict(name=changelog)])
        response = self.call("StreamsGroupHeartbeat", 1, groupId=self.group, memberId="member", rebalanceTimeoutMs=LONG_MS, processId="process",
                             topology=dict(epoch=topology_epoch, subtopologies=[part]), activeTasks=[], standbyTasks=[], warmupTasks=[])
        return response.errorCode, str(response)
