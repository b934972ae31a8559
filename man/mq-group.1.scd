mq-group(1)

# NAME

mq-group - show, move, save and delete consumer groups

# COMMANDS

*mq-group-clone*(1)
	Make a new group with the offsets of another.

*mq-group-delete*(1)
	Delete groups and what they have committed.

*mq-group-delete-offsets*(1)
	Delete what a group has committed for topics.

*mq-group-describe*(1)
	Show state, members, offsets and lag.

*mq-group-export*(1)
	Print what groups have committed as JSON lines.

*mq-group-history*(1)
	Show every rebalance of a group and its reason.

*mq-group-import*(1)
	Commit offsets from JSON lines.

*mq-group-kick*(1)
	Remove a member without waiting for its session to end.

*mq-group-lag*(1)
	Show how far a group is behind, in records and in seconds.

*mq-group-list*(1)
	List groups.

*mq-group-members*(1)
	Show the members of a group and what each reads.

*mq-group-reset*(1)
	Move a whole group to one point.

*mq-group-seek*(1)
	Set the offsets of a group, one target a topic.

*mq-group-watch*(1)
	Show a group's lag again and again.


# SEE ALSO

*mq*(1)
