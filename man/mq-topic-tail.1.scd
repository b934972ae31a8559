mq-topic-tail(1)

# NAME

mq-topic-tail - print the newest records of a topic

# SYNOPSIS

*mq topic tail* \[options] _TOPIC_

# DESCRIPTION

The records of all partitions are merged by timestamp. This is the same as mq consume --tail.

# ARGUMENTS

_TOPIC_
	the topic to read

# OPTIONS

*-n*, *--tail* N
	number of records to print (default 10)

*-F*, *--follow*
	then wait for new records

*-p*, *--partition* N,...
	read only these partitions (may be repeated)

*--key* GLOB|re:RE
	only records whose key matches (may be repeated)

*--header* NAME\[=GLOB]
	only records with this header, optionally with a matching value (may be repeated)

*--grep* RE
	only records whose value contains a match of this RE2 expression (may be repeated)

*--jq-lite* PATH=VALUE
	only records whose JSON value has VALUE at PATH: .items\[0].id=7 (may be repeated)

*--not*
	invert the filters: only records that do not pass all of them

*-J*, *--json*
	print each record as a line of JSON, which mq produce -J can read

*--raw*
	print values with no delimiter; with other output flags: do not escape on a terminal

*--len*
	prefix each value with its length as 4 big-endian bytes; FFFFFFFF means null

*-D*, *--delimiter* TEXT
	print this after each record (default \\n)

*-0*, *--null-delimiter*
	print a NUL byte after each record

*-K*, *--key-delimiter* TEXT
	print the key and this text before each value

*-f*, *--format* FORMAT
	print each record in a format such as '%p %o %k %v\\n'; see mq help format

*--dialect* rpk|kcat
	read the format as rpk or as kcat does; they differ in %T and %K

*--fields* NAME,...
	print only these JSON fields; without -J they are separated by tabs

*--pretty*
	like -J, but indented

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

*mq topic tail orders -n 3 -J*
	print the last three records with keys and timestamps

# SEE ALSO

*mq*(1), *mq-topic*(1)
