mq-format(7)

# NAME

mq-format - format strings of mq consume and mq produce

# DESCRIPTION

A format is text with \\n \\t \\r \\0 \\\\ \\xHH and these fields: %t topic, %k key, %v or %s value; %T{ascii}, %K and %V their sizes; %S the size of the value with -1 for null, %R the same as 4 big-endian bytes; %p partition, %o offset, %d time in milliseconds, %i a count from 1; %H the number of headers, %h{FORMAT} each header with %k %K %v %V, a bare %h all of them as a=1,b=2; %e leader epoch, %x producer id, %y producer epoch, %\[ log start, %| last stable offset, %] high watermark; %a{compression}, %a{timestamp-type}, %a{transactional-bit}, %a{control-bit}; %% %{ %} the characters themselves. A bare %T is the time to kcat and the size of the topic to rpk: --dialect says which.

Braces behind a number: ascii, hex, hex4 to hex64, big16 to big64, little16 to little64, byte, bool. Behind %d also strftime\[%F %T.%L] (%L is milliseconds) and go\[2006-01-02], both in UTC. Behind text: hex, base64, base64raw, json, unpack\[LAYOUT]. A LAYOUT has \< and > for the byte order, b h i q for signed and B H I Q for unsigned numbers of 1, 2, 4 and 8 bytes, c for a character, x to skip a byte, s for the rest and $ for the end.

On input a text is as long as a size in front of it says (%V{8} is always 8, -1 is null), or one JSON value with {json}, or what {re\[PATTERN]} matches; otherwise it reaches to the characters that follow it in the format, or to the end of the file. %h{FORMAT} needs %H in front. %o %e %x %y are read and dropped.

# EXAMPLES

*mq consume orders -e -f '%d{strftime\[%F %T]} %k{hex} %v\\n'*
	time, key in hex, value

*echo 'k1 hello' | mq produce orders -f '%k %v\\n'*
	a key and a value from each line

# SEE ALSO

*mq*(1)
