mq-consume(1)

# NAME

mq-consume - print the records of a topic, alone or as a member of a group

# SYNOPSIS

*mq consume* \[options] \[_TOPIC_...]

# DESCRIPTION

Reads all partitions, or those of -p, from the start and follows; -e stops at the end as it is when the command starts. Values go to stdout, each with a newline behind it; on a terminal non-printing bytes are escaped. Records of open and aborted transactions are not shown.

\--offset FROM or FROM:TO, TO exclusive: start, end, N, -N (before the end), +N (behind the start), @TIME, where TIME is epoch seconds or milliseconds, a date, RFC 3339, or -1h, -30m: from then on.

A record is decoded (--decode), then has to pass all filters, then --uniq-keys and --sample; -n counts what is left. When filters leave nothing the exit code is 3. In a group, what is left out is committed too.

With -g the members of the group share the partitions of the topics and begin where the group has stopped (stored), which is the start when it has committed nothing. Committed, once a second and at the end, is what stdout has taken with all its bytes, also on a closed pipe, Ctrl-C and SIGTERM. A commit proves delivery to the pipe only: not that its reader has done anything with it. Where that matters use --exec, or --no-commit and mq group import.

\--exec runs a shell command for each batch, with the values on stdin (framed as they would be on stdout) and MQ\_TOPIC, MQ\_PARTITION, MQ\_OFFSET and MQ\_KEY of the first record set; MQ\_KEY is missing for a null key and for one with a NUL byte or over 100 kB. A batch is of one partition and not waited for: it has what is there. Exit code 0 commits; 75 runs it again, after a while that grows; anything else stops uncommitted with exit code 1. A record may be handed over again after a crash or a rebalance, so the command should be able to meet it twice.

# ARGUMENTS

_TOPIC_
	one or more

# OPTIONS

*-t*, *--topic* TOPIC
	the same as the argument (may be repeated)

*-r*, *--regex*
	each TOPIC is an expression for whole names, matched at the start

*-p*, *--partition* N,...
	only these partitions (may be repeated)

*-o*, *--offset* RANGE
	where to begin and stop (default start, with -g stored)

*-e*, *--exit*
	stop at the end

*-n*, *-c*, *--number* N
	stop after N records

*--per-partition* N
	at most N records of each partition

*--tail* N
	the last N records that match, of all partitions together by time

*--follow*
	wait for new records, also after --tail and with --count

*--order* offset|time
	time merges the partitions; each keeps its own order

*--tz* ZONE
	of the dates in --offset (default: local)

*--timeout* TIME
	stop with exit code 3 when nothing was shown for so long: 500ms, 5s

*--idle-timeout* TIME
	stop, as at the end, when nothing arrived for so long

*--isolation* committed|uncommitted
	uncommitted: also open and aborted transactions

*--read-uncommitted*
	\--isolation uncommitted

*--control*
	also the markers that end transactions; -J names them

*--rack* RACK
	read from a replica in this rack where the broker offers one

*--count*
	read to the end and print only the number of records

*--uniq-keys*
	only the first record of each key; the keys are kept in memory

*--sample* 1/N
	only the first of every N records

*--decode* k=TYPE,v=TYPE
	string, hex, base64, json, int32be (uint16le, ...) or pack:LAYOUT (may be repeated)

*--dump* DIR
	a file TOPIC-PARTITION-OFFSET for each record; - is stdout with NUL bytes

*--rate* N
	at most so many records a second: 0.5, 20k

*-u*, *--unbuffered*
	one write for each record

*-q*, *--quiet*
	nothing on stderr but errors

*--progress* auto|never|json
	on stderr: a line on a terminal, nothing, or JSON lines; SIGUSR1 asks for one line

*-g*, *--group* GROUP
	read as a member of this group

*--protocol* classic|consumer
	of the group (default classic)

*--instance* ID
	a static member: it keeps its partitions over a restart that is shorter than its session

*--commit*
	commit what was delivered (the default, but for --count)

*--no-commit*
	read from where the group is and leave it there

*--exec* CMD
	run this for each batch; its exit code decides the commit

*--batch* N
	records for one run of --exec, at most (default 1)

*--on-error* stop|skip
	when --exec or decoding fails: stop, or log the offsets and go on (default stop)

*--key* GLOB|re:RE
	only records with such a key (may be repeated)

*--header* NAME\[=GLOB]
	only records with such a header (may be repeated)

*--grep* RE
	only values in which this is found (RE2) (may be repeated)

*--jq-lite* PATH=VALUE
	only JSON values that have this: .items\[0].id=7 (may be repeated)

*--not*
	only the records that the filters together leave out

*-J*, *--json*
	JSON lines with everything a record has; mq produce -J reads them

*--raw*
	value bytes, nothing between them; with another framing: no escapes on a terminal

*--len*
	each value behind 4 bytes of big-endian length; FFFFFFFF is null

*-D*, *--delimiter* TEXT
	what is printed behind a record (default \\n)

*-0*, *--null-delimiter*
	a NUL byte behind each record

*-K*, *--key-delimiter* TEXT
	print the key and this in front of each value

*-f*, *--format* FORMAT
	each record by a format such as '%p %o %k %v\\n'; see mq help format

*--dialect* rpk|kcat
	whose meaning %T and %K have in a format

*--fields* NAME,...
	only these fields of -J; without -J they are printed with tabs between them

*--pretty*
	JSON as of -J, indented for people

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

*mq consume orders --tail 5 -f '%p %o %k %v\\n'*
	the newest five of the topic

*mq consume orders --grep '^test' --not --count*
	how many values do not begin with test

*mq consume blobs -p 0 -e --raw | tar x*
	what mq produce --chunk wrote

*mq consume -g billing orders --exec ./charge*
	each order is committed when charge ends with 0

*mq consume -g billing orders -n 1000 --no-commit -J > batch.jsonl*
	for a commit by hand, see mq group import

# SEE ALSO

*mq*(1)
