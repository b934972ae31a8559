mq-group-import(1)

# NAME

mq-group-import - commit offsets from JSON lines

# SYNOPSIS

*mq group import* \[options] \[_FILE_]

# DESCRIPTION

Reads all lines before anything is changed. Of several lines for one partition the last one counts. A group with members is left alone, and then all are.

# ARGUMENTS

_FILE_
	instead of stdin

# OPTIONS

*-g*, *--group* GROUP
	into this group, whatever the lines say

*--dry-run*
	check and say what would happen, change nothing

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

*mq group import \< offsets.jsonl*
	what mq group export printed

*jq -c '{topic,partition,offset:(.offset+1)}' batch.jsonl | mq group import -g billing*
	commit by hand what mq consume -J --no-commit has printed

# SEE ALSO

*mq*(1), *mq-group*(1)
