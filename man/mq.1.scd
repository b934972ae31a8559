mq(1)

# NAME

mq - a distributed log that speaks Kafka's protocol

# SYNOPSIS

*mq* _COMMAND_ \[options] \[arguments]

# COMMANDS

*mq-bench*(1)
	Measure produce, consume and end-to-end latency.

*mq-broker*(1)
	Show brokers, take their leaderships, let them go.

*mq-cluster*(1)
	Show the cluster and change its quorum.

*mq-completion*(1)
	Print the completion script for a shell.

*mq-config*(1)
	Show, explain and change settings of topics and brokers.

*mq-consume*(1)
	Print the records of a topic, alone or as a member of a group.

*mq-debug*(1)
	Collect what helps to find a fault.

*mq-disk*(1)
	Measure a disk.

*mq-doctor*(1)
	Look at a cluster from here, and say what is wrong and what to do.

*mq-group*(1)
	Show, move, save and delete consumer groups.

*mq-help*(1)
	Explain a command, or what commands have in common.

*mq-kcat*(1)
	Stand in for kcat 1.7.1.

*mq-leader*(1)
	Change which replica leads.

*mq-log*(1)
	Look into the files of a data directory.

*mq-produce*(1)
	Write records from stdin or files to a topic.

*mq-profile*(1)
	Name clusters and switch between them.

*mq-reassign*(1)
	Change which brokers hold replicas.

*mq-serve*(1)
	Run a node.

*mq-topic*(1)
	Create, list, describe, alter and delete topics.

*mq-txn*(1)
	Show and end transactions.

*mq-version*(1)
	Print the version.

# TOPICS

*mq-intro*(7)
	The first records.

*mq-offsets*(7)
	Points and ranges in a partition.

*mq-format*(7)
	Format strings of mq consume and mq produce.

*mq-json*(7)
	Records as JSON lines.

*mq-tables*(7)
	The forms of --format.

*mq-profiles*(7)
	How a command finds its cluster.

*mq-security*(7)
	Logging in to a cluster.

*mq-service*(7)
	A node under systemd.

*mq-exit-codes*(7)
	What a script can branch on.

*mq-environment*(7)
	Variables that commands read.

# EXIT CODES

_0_
	done

_1_
	failed: at least one record was not delivered, or the work could not be done

_2_
	the command line is wrong

_3_
	a filter matched nothing, or a time limit passed

_4_
	denied

_5_
	not found

_6_
	exists already, conflicts, or differs

_10_
	unhealthy: something is damaged or missing

_130, 143_
	ended by SIGINT, by SIGTERM

_141_
	the reader of the output went away; nothing is said

# ENVIRONMENT

_MQ\_BROKERS_
	HOST:PORT,... to ask first

_MQ\_PROFILE_
	the profile to use

_MQ\_PASSWORD_
	for a login that has no sasl.password

_XDG\_CONFIG\_HOME_
	holds mq/profiles.toml (default ~/.config)

_VISUAL, EDITOR_
	the editor of mq profile edit

_NO\_COLOR_
	no colours

_MQ\_CFG\_NAME_
	a setting of mq serve: MQ\_CFG\_NUM\_PARTITIONS=3

# SEE ALSO

*mq.toml*(5), *mq-delivery*(7)
