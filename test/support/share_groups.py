"""A member of a share group that sends raw requests."""
from support.wire import Raw, eventually

GAP, ACCEPT, RELEASE, REJECT, RENEW = range(5)


class Worker(Raw):
    """Resets the group to `start` in the topic `jobs`, and then keeps one share session."""

    def __init__(self, node, group="workers", partitions=1, member="member", start=0):
        super().__init__(node.port, timeout=60)
        self.member, self.start = member, start
        self.group, self.partitions, self.epoch, self.throttle_ms = group, partitions, 0, 0
        self.topic = eventually(self.reset, within=60)
        assert self.topic

    def reset(self):
        self.call("FindCoordinator", 3, key=self.group)
        starts = [dict(partitionIndex=index, startOffset=self.start) for index in range(self.partitions)]
        response = self.call("AlterShareGroupOffsets", 0, groupId=self.group, topics=[dict(topicName="jobs", partitions=starts)])
        return None if response.errorCode else response.responses[0].topicId

    def fetch(self, *acks, records=500):
        """The errors, and the acquired (first, last, deliveries). An acknowledgement is (offset, type)."""
        batches = [dict(firstOffset=offset, lastOffset=offset, acknowledgeTypes=[kind]) for offset, kind in acks]
        named = [dict(partitionIndex=index, acknowledgementBatches=batches) for index in range(self.partitions) if acks or self.epoch == 0]
        response = self.call("ShareFetch", 2, groupId=self.group, memberId=self.member, shareSessionEpoch=self.epoch, maxBytes=records << 12,
                             maxRecords=records, shareAcquireMode=1, isRenewAck=records == 0, topics=[dict(topicId=self.topic, partitions=named)])
        self.throttle_ms = response.throttleTimeMs
        if response.errorCode:
            return [response.errorCode]
        self.epoch += 1
        found = []
        for row in (row for topic in response.responses for row in topic.partitions):
            found += filter(None, (row.errorCode, row.acknowledgeErrorCode))
            found += [(each.firstOffset, each.lastOffset, each.deliveryCount) for each in row.acquiredRecords]
        return found

    def records(self, **limits):
        return eventually(lambda: self.fetch(**limits), within=60)


def configure(node, *settings):
    node.mq("config", "set", "--group", "workers", *settings)
