mq-intro(7)

# NAME

mq-intro - the first records

# DESCRIPTION

Commands talk to the broker at localhost:9092 unless told otherwise. The Debian package runs one there as the service mq; without it, 'mq serve' starts one.

# EXAMPLES

*echo hello | mq produce greetings --create*
	write a record into a new topic

*mq consume greetings -e*
	read the topic to its end

*mq topic describe greetings*
	see its partitions and offsets

# SEE ALSO

*mq*(1)
