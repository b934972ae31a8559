mq-kcat(1)

# NAME

mq-kcat - stand in for kcat 1.7.1

# SYNOPSIS

*mq kcat* \[options] \[_WORD_...]

# DESCRIPTION

With kcat's letters, outputs, exit codes (0 or 1), configuration file and defaults: its partitioner is not Java's, and it drops empty lines. A link to mq that is named kcat or kafkacat does the same. Without a mode it consumes when stdin is a terminal and produces otherwise.

On purpose it differs in this: \\0 in a delimiter or format is a NUL byte; bytes that are not UTF-8 are {"base64":"..."} in -J, so that every line is JSON; a closed pipe ends it silently with 141; only what stdout has taken is committed; the command line always wins over a configuration file; errors have other words. As in Debian's kcat there is no Avro.

# ARGUMENTS

_WORD_
	\-P: files, each one record; -G: topics, or expressions that begin with ^

# OPTIONS

*-C*, *--consume*
	mode: records to stdout

*-P*, *--produce*
	mode: records from stdin or files

*-L*, *--list*
	mode: brokers, topics and partitions

*-Q*, *--query*
	mode: the offset of each -t TOPIC:PARTITION:MS

*-G*, *--group* GROUP
	mode: consume as a member

*-b*, *--brokers* HOST:PORT,...
	where to ask first

*-t*, *--topic* TOPIC
	the topic

*-p*, *--partition* N
	only this one

*-o*, *--offset* OFFSET
	beginning, end, stored, N, -N, s@MS (from), e@MS (up to) (may be repeated)

*-e*, *--exit*
	stop at the end

*-c*, *--count* N
	stop after N records

*-D*, *--delimiter* TEXT
	between records (default \\n)

*-K*, *--key-delimiter* TEXT
	between key and value

*-f*, *--format* FORMAT
	%t topic, %p partition, %o offset, %T time, %h headers, %k key, %s value, %K %S %R their sizes

*-J*, *--json*
	JSON in kcat's shape

*-s*, *--unpack* \[key=|value=]LAYOUT
	binary numbers as text (mq help format); as in kcat, \< has no effect (may be repeated)

*-Z*, *--null*
	empty is sent as null, and printed as NULL

*-u*, *--unbuffered*
	one write for each record

*-O*, *--offsets*
	without effect, as in kcat 1.7.1

*-k*, *--key* TEXT
	of records that have none

*-H*, *--header* NAME\[=VALUE]
	added to every record (may be repeated)

*-l*, *--lines*
	split the one file as stdin is

*-T*, *--tee*
	copy what is sent to stdout

*-z*, *--compression* CODEC
	gzip, snappy, lz4 or zstd

*-X*, *--property* KEY=VALUE
	of librdkafka; also list and dump. With transactional.id all is one transaction (may be repeated)

*-F*, *--config* FILE
	of properties (default $KCAT\_CONFIG, ~/.config/kcat.conf; - is none)

*-m*, *--timeout* SECONDS
	for metadata and transactions (default 5)

*-E*, *--keep-going*
	wait when all brokers are down

*-d*, *--debug* WHAT,...
	logs of librdkafka: broker, protocol, all

*-q*, *--quiet*
	only errors on stderr

*-v*, *--verbose*
	more on stderr

*-V*, *--version*
	print the version

# EXAMPLES

*mq kcat -b "$MQ\_BROKERS" -L*
	what the cluster has

*mq kcat -b "$MQ\_BROKERS" -C -t orders -e -f '%o %T %s\\n'*
	offset, time and value

# SEE ALSO

*mq*(1)
