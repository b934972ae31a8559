mq-tier-restore(1)

# NAME

mq-tier-restore - restore a topic or a whole cluster from the store

# SYNOPSIS

*mq tier restore* \[options] \[_TOPIC_]

# DESCRIPTION

Start a new cluster with the remote.log.storage.url of the lost one, and run this command against it. No record is copied: the restored topics read the old objects, at the same offsets. Records that were not uploaded are lost, and topics that were not tiered come back empty.

\--cluster restores all topics, the dynamic settings, ACLs, quotas and group offsets. The store has no passwords and no secret settings, so create the users again. If the old cluster enforced ACLs or required a login, the new one must do so too; otherwise the command refuses.

Without --adopt the old objects are never changed or deleted, which is safe for a rehearsal. With --adopt, retention and the deletion of a topic remove them. Adopt only if the old cluster will never run again. A restore can be repeated: it adds what is missing, and a later --adopt takes over the objects.

A topic gets the settings that were in effect, including the old brokers' defaults. If the store lacks those, the topic keeps its records until you set its retention. Records that have expired since the loss are deleted, unless you add --keep-all. START shows the first offset that stays.

# ARGUMENTS

_TOPIC_
	the topic to restore, with its settings and ACLs

# OPTIONS

*--cluster*, *--all*
	restore everything instead of one topic

*--from* CLUSTER-ID
	the source, if the store has several clusters

*--as* NAME
	give the restored topic another name

*--group-offsets*
	with one topic: also restore the offsets that groups committed for it

*--adopt*
	take over the old objects, so that retention deletes them

*--skip-missing*
	leave gaps for missing objects instead of failing

*--keep-all*
	turn off retention for the restored records, so that expired ones stay

*-y*, *--yes*
	do not ask for confirmation

*--dry-run*
	show what would happen without changing anything

*--format* text|json|yaml|csv
	output format (default text)

*-J*, *--json*
	print JSON lines

*--no-headers*
	omit the column headers

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	bootstrap brokers (default: $MQ\_BROKERS, then a profile, then localhost:9092)

*--request-timeout* TIME
	how long to wait for a connection or a response (default 10s; a bare number is ms)

*--profile* PROFILE
	use the brokers and properties of this profile (mq help profiles)

*--command-config* FILE
	read client properties from this file, with Java's or librdkafka's names; flags and -X override it

*-X*, *--property* KEY=VALUE
	set a client property; -X list lists the properties, -X dump shows those that are set (may be repeated)

*-v*, *--verbose*
	log each request to stderr

# EXAMPLES

*mq tier restore --cluster --dry-run*
	show what would come back

*mq tier restore --cluster --adopt --yes*
	recover from the loss of all disks

*mq tier restore orders --as orders-old*
	read a topic of another cluster

# SEE ALSO

*mq*(1), *mq-tier*(1)
