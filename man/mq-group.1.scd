mq-group(1)

# NAME

mq-group - inspect consumer groups and change their offsets

# COMMANDS

*mq-group-clone*(1)
	Create a group with the offsets of another group.

*mq-group-delete*(1)
	Delete groups and their committed offsets.

*mq-group-delete-offsets*(1)
	Delete the committed offsets of a group for some topics.

*mq-group-describe*(1)
	Show the state, members, offsets and lag of groups.

*mq-group-export*(1)
	Print committed offsets as JSON lines.

*mq-group-history*(1)
	Show the recent rebalances of a group and their reasons.

*mq-group-import*(1)
	Commit offsets from a JSON lines or CSV file.

*mq-group-kick*(1)
	Remove a member from a group without waiting for its session timeout.

*mq-group-lag*(1)
	Show the lag of a group in records and in seconds.

*mq-group-list*(1)
	List consumer groups.

*mq-group-members*(1)
	Show the members of a group and their assigned partitions.

*mq-group-reset*(1)
	Reset all offsets of a group to one position.

*mq-group-seek*(1)
	Set the offsets of a group per topic or partition.

*mq-group-watch*(1)
	Monitor the lag of a group.


# SEE ALSO

*mq*(1)
