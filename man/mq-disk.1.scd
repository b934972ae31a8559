mq-disk(1)

# NAME

mq-disk - list, drain, replace and measure disks

# COMMANDS

*mq-disk-balance*(1)
	Move replicas until a broker's disks are about equally full.

*mq-disk-cancel*(1)
	Cancel the moves between a broker's disks.

*mq-disk-drain*(1)
	Move all replicas off a disk.

*mq-disk-forget*(1)
	Give up a disk that has failed or is missing.

*mq-disk-list*(1)
	Show the state and space of each disk.

*mq-disk-probe*(1)
	Measure the latency and throughput of appends with fsync.

*mq-disk-replicas*(1)
	Show the disk of each replica, and the progress of moves.

*mq-disk-resume*(1)
	Let a drained disk take replicas again.

*mq-disk-retry*(1)
	Let the broker's next start open a hung disk again.


# SEE ALSO

*mq*(1)
