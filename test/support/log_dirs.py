"""Raw requests about log directories."""
from support.wire import Raw


def call(node, api, version, **fields):
    with Raw(node.port, timeout=60) as client:
        return client.call(api, version, **fields)


def describe_log_dirs(node):
    """{path: its error, or {replica: (size, lag, is a future)}}"""
    found = {}
    for result in call(node, "DescribeLogDirs", 1, topics=None).results:
        replicas = {f"{topic.name}-{row.partitionIndex}": (row.partitionSize, row.offsetLag, row.isFutureKey)
                    for topic in result.topics for row in topic.partitions}
        assert result.logDir not in found and not (result.errorCode and replicas)
        found[result.logDir] = result.errorCode or replicas
    return found


def alter_log_dir(node, path, topic, partition=0):
    response = call(node, "AlterReplicaLogDirs", 1, dirs=[dict(path=path, topics=[dict(name=topic, partitions=[partition])])])
    return response.results[0].partitions[0].errorCode


def leader_and_offline(node, topic):
    """Of a topic with one partition, from Metadata."""
    row = call(node, "Metadata", 5, topics=[dict(name=topic)], allowAutoTopicCreation=False).topics[0].partitions[0]
    return row.leaderId, row.offlineReplicas
