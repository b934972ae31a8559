mq-log-replay(1)

# NAME

mq-log-replay - copy the journal of a crashed node into its segments

# SYNOPSIS

*mq log replay* \[options] _DIR_

# DESCRIPTION

After a crash, acknowledged records may be only in the journal. A node replays it when it starts. Run this command instead before you copy partition directories, read them with Kafka's tools, or start an older mq. The node must be stopped. The command changes nothing if there is no journal.

If the journal is damaged, the node and this command refuse it. --accept-loss then keeps the records that continue each log without a gap, and moves the journal to quarantine/. In a cluster, the node then copies the missing records from other replicas. Partitions without another replica lose them.

# ARGUMENTS

_DIR_
	a data directory

# OPTIONS

*--accept-loss*
	continue with a damaged journal, and lose the records in its damaged part

# EXAMPLES

*mq log replay mq-data*
	complete the segments after a power cut

# SEE ALSO

*mq*(1), *mq-log*(1)
