mq-topic-tail(1)

# NAME

mq-topic-tail - print the newest records of a topic

# SYNOPSIS

*mq topic tail* \[options] _TOPIC_

# DESCRIPTION

Of all partitions together, merged by time: mq consume --tail.

# ARGUMENTS

_TOPIC_
	the topic

# OPTIONS

*-n*, *--tail* N
	how many (default 10)

*-F*, *--follow*
	then wait for new ones

*-p*, *--partition* N,...
	only these partitions (may be repeated)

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
	a property of the client; -X list names them, -X dump shows what is set (may be repeated)

*-v*, *--verbose*
	show each request on stderr

# EXAMPLES

*mq topic tail orders -n 3 -J*
	the last three, with keys and times

# SEE ALSO

*mq*(1), *mq-topic*(1)
