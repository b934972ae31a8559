mq-produce(1)

# NAME

mq-produce - write records from stdin or files to a topic

# SYNOPSIS

*mq produce* \[options] \[_TOPIC_] \[_FILE_...]

# DESCRIPTION

Each line is a record; the last one counts also without a newline, and an empty line is an empty record. Records are acknowledged by all in-sync replicas, in order and without duplicates, before the command ends; a summary on stderr says how many were read, acknowledged and failed. A key reaches the same partition as from Java's producer.

The first Ctrl-C stops reading, delivers what was read and ends with 130; a second one leaves at once.

With --txn all records become visible together when the input has ended, or none: a record that fails, input that breaks and Ctrl-C abort. Another run with the same id ends what the one before has left open. Only readers of committed records, such as mq consume, see it so.

A record that fails makes the exit code 1, and the others go on. Unless --on-error says otherwise, reading stops after a time-out, and with --chunk after any failure; what is already on its way still arrives. --on-error file=PATH appends the failed records as they stood in the input, so that the same flags can send them again.

The timestamp 0 cannot be sent: such a record gets the present time, with a warning.

# ARGUMENTS

_TOPIC_
	where to; with -J or %t in the format it may be left out, and then the input says

_FILE_
	read instead of stdin; - is stdin

# OPTIONS

*-t*, *--topic* TOPIC
	instead of the first argument

*-l*, *--file* FILE
	the same as a FILE argument (may be repeated)

*-f*, *--format* FORMAT
	read records such as '%k %v\\n'; see mq help format

*--dialect* rpk|kcat
	whose meaning %T and %K have in a format

*-D*, *--delimiter* TEXT
	what ends a record, with \\n \\t \\0 \\xHH (default \\n)

*-0*, *--null-delimiter*
	records end with a NUL byte

*--len*
	each record is 4 bytes of big-endian length and the value; FFFFFFFF is null

*--chunk* SIZE
	cut the input into records of SIZE (64K, 512K), all to one partition

*-J*, *--json*
	JSON lines, as mq consume -J writes them: key, value, headers, time

*--keep-partition*
	\-J: to the partition that the line names

*-k*, *--key* TEXT
	key of every record that has none of its own

*-K*, *--key-delimiter* TEXT
	what stands before its first occurrence in a line is the key

*-H*, *--header* NAME=VALUE
	added to every record; also NAME:VALUE, or @FILE with a JSON object (may be repeated)

*-Z*, *--empty-is-null*
	an empty record is a null value (a tombstone)

*-p*, *--partition* N
	to this partition (default: by key)

*-z*, *--compression* CODEC\[:LEVEL]
	none, gzip, snappy, lz4 or zstd (default none: the broker compresses)

*--acks* N
	0, 1 or all (default all)

*--timeout* TIME
	until an unacknowledged record has failed (default 30s)

*--idempotent*
	retries make no duplicates (the default with --acks all)

*--no-idempotent*
	for brokers that refuse it

*--max-inflight* N
	unanswered requests to one broker (default 5)

*--linger* TIME
	how long a batch waits for more records (default 25ms)

*--partitioner* murmur2|consistent|random|rr
	by key as Java (default) or as kcat, by chance, or in turn

*--timestamp* input|now|FIELD
	that of the input (default), the clock, or a field of the JSON value: .at

*--schema-id* N
	put a schema registry's five bytes in front of each value

*--template*
	fill in {{count}} {{now}} {{uuid}} {{rand MIN MAX}} (so many letters) in keys, values and headers

*--repeat* N
	send each record N times

*-c*, *-n*, *--number* N
	stop after N records

*--rate* N
	at most so many records a second: 0.5, 20k

*--rate-bytes* SIZE
	at most so many bytes of keys and values a second: 64K, 10M

*--jitter* TIME
	after each record a further pause of up to this, by chance

*-T*, *--tee*
	copy the input to stdout as it is read

*-o*, *--output* FORMAT
	print this for each acknowledged record: '%p %o\\n'

*--on-error* stop|skip|file=PATH
	when a record fails

*--dry-run*
	check and say what would happen, change nothing

*--progress* auto|never|json
	on stderr: a line on a terminal, nothing, or JSON lines; SIGUSR1 asks for one line

*--txn* ID
	in one transaction of this transactional id

*--txn-every* N|TIME
	\--txn: in transactions of N records each, or of a time: 100ms, 5s

*--create*
	create the topic if it is not there

*-q*, *--quiet*
	no summary when all went well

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

*seq 1000 | mq produce numbers --create*
	a record per line

*echo 'order {{count}}' | mq produce orders --template --repeat 5 -o '%p %o\\n'*
	made-up records, and where each went

*tar c dir | mq produce blobs -p 0 --chunk 512K*
	any bytes, in order, in one partition

*mq produce orders --txn nightly \< batch.txt*
	all of the file, or nothing of it

*mq consume orders -J -o :end | mq produce orders-copy -J*
	a copy with keys, headers and times

# SEE ALSO

*mq*(1)
