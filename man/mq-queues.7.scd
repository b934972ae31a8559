mq-queues(7)

# NAME

mq-queues - use a topic as a work queue, with retries and dead letters

# DESCRIPTION

The members of a share group read the same partitions, so there can be more workers than partitions. A partition's leader locks each record for one worker, and the worker acknowledges it in one of three ways:

_accept_
	The record is finished. Once the broker has confirmed that, the group does not get the record again, even after a failover.

_release_
	The record is delivered again, up to the delivery limit. An expired lock or a closed connection has the same effect.

_reject_
	The record is not delivered again.

Delivery is at least once and in no promised order, so a job must be safe to repeat. Kafka's share consumers work with mq, and *mq consume --share* works with Kafka 4.2 or later. The commands of this page form one session.

```
mq serve --dev
```

# RUNNING JOBS

```
seq 20 | mq produce jobs --create
mq consume jobs --share workers --exec 'cat >> done' --jobs 8 -e
wc -l < done  #=> 20
```

The worker runs the command once for each record, with the value on stdin and with MQ\_TOPIC, MQ\_PARTITION, MQ\_OFFSET, MQ\_KEY and MQ\_DELIVERY\_COUNT set. It renews the lock while the command runs, so give a command that may hang a limit: *--exec 'timeout -s KILL 600 ./job'*. Without *-s KILL*, *timeout*(1) exits with 124, which rejects the record. The exit code decides:

_0_
	accepts the record

_75, or death by a signal (129 to 192)_
	releases it

_126, 127_
	release it and stop the worker with exit code 1, because the shell could not run a program

_any other_
	rejects it, with a line on stderr. The worker goes on, and its own exit code does not change

Without *--exec*, a record is accepted once it is written to stdout. A record that a filter such as *--grep* leaves out is accepted too, so no other worker gets it. One that *--on-error skip* skips is rejected.

*-e* stops when the group has finished all records that existed at the start, also those of other workers. A record whose dead letter cannot be written is not finished: the worker prints the reason, and exits with 1 after three times *--request-timeout*. *--idle-timeout* and *--timeout* count from the first fetch of the assigned partitions. After SIGTERM or Ctrl-C, the worker takes no more records and waits for its commands. Those that fail then are released.

A group that *mq consume* creates starts at the earliest records, unless it has its own *share.auto.offset.reset*. Other clients, and topics that the group reads only later, start by that setting, whose default is _latest_. So set it to _earliest_ before a group reads a second topic, or one that was deleted and created again. A worker fixes such a start before it takes a record or ends. If a leader needs over 3 seconds for that, the worker says so and goes on. A worker needs Read on the group and the topic.

# RETRIES AND DEAD LETTERS

A record that is rejected or reaches the delivery limit is only counted, unless the group has a dead-letter topic. That topic's name must begin with _dlq._, and the topic must allow it. Give every important queue one: a broken worker that is restarted again and again uses up the attempts of good records. Turn on the copy too, because retention may delete the original.

```
mq topic create dlq.jobs -c errors.deadletterqueue.group.enable=true
mq config set --group workers errors.deadletterqueue.topic.name=dlq.jobs errors.deadletterqueue.copy.record.enable=true
mq config set --group workers share.delivery.count.limit=3 share.retry.backoff.ms=100
echo broken | mq produce jobs
mq consume jobs --share workers --exec 'echo attempt; exit 75' -e | wc -l  #=> 3
mq consume dlq.jobs -e  #=> broken
```

The headers of a dead letter name the topic, partition, offset, group, delivery count and cause. When the cause is repaired, produce the letters to their source again. Every other reader of that topic gets them too.

```
mq share redrive workers
mq consume jobs --share workers -e  #=> broken
```

# RETENTION

Retention deletes unfinished records and dead letters like any others, by default after 7 days. *mq explain group* reports the lost jobs. To keep every job until it is finished and to delete it then, give the topic *retention.ms=-1* and *retention.policy=consumed:workers*; see *mq-plugin*(7). A rejected record counts as finished, so turn on the copy first.

# WHEN A QUEUE IS STUCK

*mq share locks* shows who holds which records, for how long and at which attempt. *mq explain group* finds records that keep failing, locks that expire or are all taken, idle workers, dead letters that cannot be written, and records that the group has missed. *mq-explain*(7) lists the causes.

```
mq share locks workers
(mq explain group workers || true) | grep -o share-poison-record  #=> share-poison-record
```

# SETTINGS OF A GROUP

*mq config set --group* changes them. The broker's *group.share.* settings in *mq.toml*(5) have the defaults and bounds.

_share.record.lock.duration.ms_
	how long a worker may hold a record without a renewal (30 seconds)

_share.delivery.count.limit_
	the number of attempts (5)

_share.retry.backoff.ms_
	the delay after a failed attempt, which doubles each time up to 15 minutes (0). A failover ends it. Kafka lacks this setting

_share.partition.max.record.locks_
	how many records of a partition may be delivered and unfinished (2,000)

_share.isolation.level_
	read\_uncommitted by default, so workers get the records of aborted transactions too; read\_committed leaves them out

# SEE ALSO

*mq-consume*(1), *mq-share*(1), *mq-group*(1), *mq-delivery*(7)
