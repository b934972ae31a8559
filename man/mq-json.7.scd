mq-json(7)

# NAME

mq-json - records as JSON lines

# DESCRIPTION

With -J a record is one JSON object on one line, and nothing of it is lost in either direction. Bytes are a string, null, or {"base64":"..."} when they are not UTF-8. Unknown fields of the input are ignored.

# TERMS

_topic_
	on input, used when the command names none

_partition_
	on input, used only with --keep-partition

_offset, leaderEpoch_
	output only

_ts, tstype_
	milliseconds since 1970, and whether the producer or the broker set them

_headers_
	a list of \[name, bytes] pairs, in order

_key_
	bytes

_value_
	bytes; required on input, where null makes a tombstone

# EXAMPLES

*echo '{"key":"k","value":null}' | mq produce orders -J*
	a tombstone

# SEE ALSO

*mq*(1)
