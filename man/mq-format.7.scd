mq-format(7)

# NAME

mq-format - format strings of mq consume and mq produce

# DESCRIPTION

A format is literal text with fields. It may contain the escapes \\n \\t \\r \\0 \\\\ and \\xHH. Write %% %{ and %} for the characters % { and }.

Record fields: %t topic, %k key, %v or %s value, %p partition, %o offset, %d timestamp in milliseconds, %i a counter that starts at 1.

Sizes: %T{ascii} of the topic, %K of the key, %V of the value. %S is the size of the value with -1 for null, and %R is the same as 4 big-endian bytes. A bare %T is the timestamp in kcat and the size of the topic in rpk, so it needs --dialect.

Headers: %H is their number. %h{FORMAT} applies FORMAT, with %k %K %v %V, to each header. A bare %h prints all headers as a=1,b=2.

Batch and partition fields: %e leader epoch, %x producer id, %y producer epoch, %\[ log start offset, %| last stable offset, %] high watermark, %a{compression}, %a{timestamp-type}, %a{transactional-bit}, %a{control-bit}.

Braces after a field choose its encoding. Numbers take ascii, hex, hex4 to hex64, big16 to big64, little16 to little64, byte or bool. %d also takes strftime\[%F %T.%L] (%L is milliseconds) and go\[2006-01-02], both in UTC. Topic, key and value take hex, base64, base64raw, json or unpack\[LAYOUT].

In a LAYOUT, \< and > set the byte order. b h i q are signed and B H I Q are unsigned integers of 1, 2, 4 and 8 bytes. c is a character, x skips a byte, s is the rest, and $ requires the end.

On input, a size field gives the length of the topic, key or value that follows it (%V{8} is always 8, and -1 means null). With {json} the field is one JSON value, and with {re\[PATTERN]} it is the match. Otherwise the field ends at the literal text that follows it in the format, or at the end of the file. %h{FORMAT} needs %H before it. %o %e %x and %y are read and discarded.

# EXAMPLES

*mq consume orders -e -f '%d{strftime\[%F %T]} %k{hex} %v\\n'*
	print the time, the key in hex, and the value

*echo 'k1 hello' | mq produce orders -f '%k %v\\n'*
	read a key and a value from each line

# SEE ALSO

*mq*(1)
