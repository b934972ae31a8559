mq-offsets(7)

# NAME

mq-offsets - points and ranges in a partition

# DESCRIPTION

A range is a point, or FROM:TO where either may be missing. TO is exclusive and fixed when the command starts; without it a reader follows new records. Each partition is counted by itself.

# TERMS

_start, beginning_
	the oldest record that is kept

_end_
	behind the newest record

_stored_
	what the group has committed

_N_
	this offset

_\-N, +N_
	so many before the end, or after the start

_@TIME_
	the first record at or after it: seconds (10 digits) or milliseconds (13) since 1970, RFC 3339, a date (local without a zone), or a distance from now such as -1h30m

_s@MS, e@MS_
	from, or up to, milliseconds since 1970

# EXAMPLES

*mq consume orders -o 2:5*
	offsets 2, 3 and 4 of each partition

*mq topic offsets orders --at @-1h*
	where the last hour begins

# SEE ALSO

*mq*(1)
