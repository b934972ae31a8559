mq-kcat(1)

# NAME

mq-kcat - run as a drop-in replacement for kcat 1.7.1

# SYNOPSIS

*mq kcat* \[options] \[_WORD_...]

# DESCRIPTION

Uses kcat's options, output formats, exit codes (0 or 1), configuration file and defaults. As in kcat, the partitioner differs from the Java producer's, and empty lines are dropped. A link to the executable that is named kcat or kafkacat runs this command. Without a mode, it consumes if stdin is a terminal and produces otherwise.

These differences from kcat are deliberate. \\0 in a delimiter or format is a NUL byte. -J writes bytes that are not UTF-8 as {"base64":"..."}, so that every line is valid JSON. Control characters in records are escaped when stdout is a terminal. A closed pipe ends the command silently with exit code 141. Only records that were written to stdout are committed. The command line always overrides the configuration file, which may also use the Java client's property names. Error messages are worded differently. Like Debian's kcat, it does not support Avro.

# ARGUMENTS

_WORD_
	with -P: files, each sent as one record; with -G: topics, or regular expressions that start with ^

# OPTIONS

*-C*, *--consume*
	mode: consume records to stdout

*-P*, *--produce*
	mode: produce records from stdin or files

*-L*, *--list*
	mode: list brokers, topics and partitions

*-Q*, *--query*
	mode: look up the offset for each -t TOPIC:PARTITION:MS

*-G*, *--group* GROUP
	mode: consume as a member of this group

*-b*, *--brokers* HOST:PORT,...
	bootstrap brokers

*-t*, *--topic* TOPIC
	the topic to use

*-p*, *--partition* N
	use only this partition

*-o*, *--offset* OFFSET
	start at beginning (earliest), end (latest), stored, N, -N or s@MS; stop at e@MS (may be repeated)

*-e*, *--exit*
	stop at the end of each partition

*-c*, *--count* N
	stop after N records

*-D*, *--delimiter* TEXT
	the delimiter between records (default \\n)

*-K*, *--key-delimiter* TEXT
	the delimiter between key and value

*-f*, *--format* FORMAT
	%t topic, %p partition, %o offset, %T time, %h headers, %k key, %s value, %K %S %R their sizes

*-J*, *--json*
	print JSON in kcat's format

*-s*, *--unpack* \[key=|value=]LAYOUT
	decode binary numbers (mq help format); as in kcat, \< has no effect (may be repeated)

*-Z*, *--null*
	send empty keys and values as null, and print null as NULL

*-u*, *--unbuffered*
	flush stdout after each record

*-O*, *--offsets*
	has no effect, as in kcat 1.7.1

*-k*, *--key* TEXT
	the key for records that have none

*-H*, *--header* NAME\[=VALUE]
	add a header to every record (may be repeated)

*-l*, *--lines*
	split a single file into records, like stdin

*-T*, *--tee*
	copy the sent records to stdout

*-z*, *--compression* CODEC
	gzip, snappy, lz4 or zstd

*-X*, *--property* KEY=VALUE
	set a librdkafka property; also -X list and -X dump. With transactional.id, all records form one transaction (may be repeated)

*-F*, *--config*, *--command-config* FILE
	read properties from this file (default $KCAT\_CONFIG, then ~/.config/kcat.conf; - for none)

*-m*, *--timeout* SECONDS
	timeout for metadata and transactions: 5, 500ms (default 5 seconds)

*-E*, *--keep-going*
	keep waiting when all brokers are down

*-d*, *--debug* WHAT,...
	enable librdkafka debug logs: broker, protocol, all

*-q*, *--quiet*
	print only errors on stderr

*-v*, *--verbose*
	print more details on stderr

*-V*, *--version*
	print the version

# EXAMPLES

*mq kcat -b "$MQ\_BROKERS" -L*
	list brokers and topics

*mq kcat -b "$MQ\_BROKERS" -C -t orders -e -f '%o %T %s\\n'*
	print offset, timestamp and value

# SEE ALSO

*mq*(1)
