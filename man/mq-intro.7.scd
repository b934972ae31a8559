mq-intro(7)

# NAME

mq-intro - produce and consume your first records

# DESCRIPTION

Commands connect to localhost:9092 by default; -b HOST:PORT selects another broker. The Debian package runs a broker on localhost:9092 as a systemd service. Without the package, start one with 'mq serve'.

# EXAMPLES

*echo hello | mq produce greetings --create*
	create a topic and write one record

*mq consume greetings -e*
	read all its records, then exit

*mq topic describe greetings*
	show its partitions and offsets

# SEE ALSO

*mq*(1)
