mq-consume(1)

# NAME

mq-consume - print the records of a topic, alone or as a member of a group

# SYNOPSIS

*mq consume* \[options] _TOPIC_...

# DESCRIPTION

Reads all partitions, or those of -p, from the start and follows; -e stops at the end as it is when the command starts. Values go to stdout, each with a newline behind it; on a terminal non-printing bytes are escaped. Records of open and aborted transactions are not shown.

\--offset FROM or FROM:TO, TO exclusive: start, end, N, -N (before the end), +N (behind the start), @TIME, where TIME is epoch seconds or milliseconds, a date, RFC 3339, or -1h, -30m: from then on.

With -g the members of the group share the partitions of the topics and begin where the group has stopped (stored), which is the start when it has committed nothing. Committed, once a second and at the end, is what stdout has taken with all its bytes, also on a closed pipe, Ctrl-C and SIGTERM. A commit proves delivery to the pipe only: not that its reader has done anything with it. Where that matters use --exec, or --no-commit and mq group import.

\--exec runs a shell command for each batch, with the values on stdin (framed as they would be on stdout) and MQ\_TOPIC, MQ\_PARTITION, MQ\_OFFSET and MQ\_KEY of the first record set; MQ\_KEY is missing for a null key and for one with a NUL byte. A batch is of one partition and not waited for: it has what is there. Exit code 0 commits; 75 runs it again, after a while that grows; anything else stops uncommitted with exit code 1. A record may be handed over again after a crash or a rebalance, so the command should be able to meet it twice.

# ARGUMENTS

_TOPIC_
	the topic; with -g one or more

# OPTIONS

*-p*, *--partition* N,...
	only these partitions (may be repeated)

*-o*, *--offset* RANGE
	where to begin and stop (default start, with -g stored)

*-e*, *--exit*
	stop at the end

*-n*, *-c*, *--number* N
	stop after N records

*--timeout* MS
	stop with exit code 3 when nothing arrived for so long

*--read-uncommitted*
	also records of open and aborted transactions

*-g*, *--group* GROUP
	read as a member of this group

*--protocol* NAME
	of the group: classic (the default, and the only one)

*--instance* ID
	a static member: it keeps its partitions over a restart that is shorter than its session

*--no-commit*
	read from where the group is and leave it there

*--exec* CMD
	run this for each batch; its exit code decides the commit

*--batch* N
	records for one run of --exec, at most (default 1)

*--on-error* stop|skip
	when --exec fails: stop, or log the offsets and go on (default stop)

*-J*, *--json*
	JSON lines with everything a record has; mq produce -J reads them

*--raw*
	value bytes, nothing between them

*--len*
	each value behind 4 bytes of big-endian length; FFFFFFFF is null

*-D*, *--delimiter* TEXT
	what is printed behind a record (default \\n)

*-0*, *--null-delimiter*
	a NUL byte behind each record

*-K*, *--key-delimiter* TEXT
	print the key and this in front of each value

*-b*, *--brokers*, *--bootstrap-server* HOST:PORT,...
	where to ask first (default: $MQ\_BROKERS, a profile, localhost:9092)

*--request-timeout* MS
	for a connection and for each answer (default 10000)

*--profile* PROFILE
	take brokers and properties from it (mq help profiles)

*-X*, *--property* KEY=VALUE
	any librdkafka property, which wins; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show what librdkafka logs

# EXAMPLES

*mq consume orders -o -10 -e*
	the last ten records of each partition

*mq consume orders -o @-10m:end -J | jq -r .value*
	ten minutes, ends by itself

*mq consume blobs -p 0 -e --raw | tar x*
	what mq produce --chunk wrote

*mq consume -g billing orders --exec ./charge*
	each order is committed when charge ends with 0

*mq consume -g billing orders -n 1000 --no-commit -J > batch.jsonl*
	for a commit by hand, see mq group import

# SEE ALSO

*mq*(1)
