mq-queues(7)

# NAME

mq-queues - use a topic as a work queue, with retries and dead letters

# DESCRIPTION

Every member of a share group reads all partitions of its topics, so a job goes to whichever worker is idle, and there can be more workers than partitions. A partition's leader locks each record for one worker, and the worker acknowledges it in one of three ways:

_accept_
	The record is finished. Once the broker has confirmed that, the group does not get the record again, even after a failover.

_release_
	The record is delivered again, up to the delivery limit. An expired lock or a closed connection has the same effect.

_reject_
	The record is not delivered again.

Delivery is at least once and in no promised order, so a job must be safe to repeat. After a failover or the death of a worker, two workers can run the same job at the same time. Kafka's share consumers work with mq, and *mq consume --share* works with Kafka 4.2 or later.

# RUNNING JOBS

```
$ seq 3 | mq produce jobs --create
created topic 'jobs'
read 3, acknowledged 3, failed 0
$ mq consume jobs --share workers --exec 'echo job $(cat)' -e
job 1
job 2
job 3
```

The worker runs the command once for each record, with the value on stdin; *--jobs 8* runs eight at once. The exit code decides:

_0_
	accepts the record

_75, or death by a signal (129 to 192)_
	releases it

_126, 127_
	release the record or stop the worker; see DETAILS OF THE WORKER

_any other_
	rejects it, and does not change the worker's exit code. With *--on-error stop*, the worker instead releases the record, which uses an attempt, and exits with 1

The lock lasts while the command runs, so limit one that may hang: *--exec 'timeout -s KILL 600 ./job'*. Without *-s KILL*, a timeout rejects the record.

A binary job needs *--raw*, which leaves out the newline after the value:

```
$ echo report | gzip | mq produce jobs --chunk 100K
read 1, acknowledged 1, failed 0
$ mq consume jobs --share workers --raw --exec gunzip -e
report
```

A group that *mq consume* creates starts at the earliest records, unless it has its own *share.auto.offset.reset*. Other clients skip the jobs that were there before they joined. To get those, first set *share.auto.offset.reset=earliest* on the group. Do the same before a group reads a second topic, or one that was deleted and created again.

# RETRIES AND DEAD LETTERS

In a group that *mq consume* creates, the five attempts of a job span 15 seconds. Raise *share.retry.backoff.ms* to outlast longer outages.

A record that is rejected or reaches the delivery limit is only counted, unless the group has a dead-letter topic. That topic's name must begin with _dlq._, and the topic must allow it. Give every important queue one: a command that fails for every job uses up the attempts of good records. Turn on the copy too, because retention may delete the original.

```
mq topic create dlq.jobs -c errors.deadletterqueue.group.enable=true
mq config set --group workers errors.deadletterqueue.topic.name=dlq.jobs errors.deadletterqueue.copy.record.enable=true
mq config set --group workers share.delivery.count.limit=3 share.retry.backoff.ms=100
```

A job that keeps failing now ends there:

```
$ echo broken | mq produce jobs
read 1, acknowledged 1, failed 0
$ mq consume jobs --share workers --exec 'exit 75' -e
mq: released jobs-0 offset 4 (delivery 1 of 3): 'exit 75' exited with 75
mq: released jobs-0 offset 4 (delivery 2 of 3): 'exit 75' exited with 75
mq: gave up jobs-0 offset 4 (delivery 3 of 3): 'exit 75' exited with 75; its dead letter goes to 'dlq.jobs'
mq: gave up 1 job in total
$ mq consume dlq.jobs -e
broken
```

The headers of a dead letter name the topic, partition, offset, group, delivery count and cause. A letter above its topic's *max.message.bytes* is compressed. If it is still too large, its record stays open until you raise that limit.

When the cause is repaired, produce the letters to their source again. Every other reader of that topic gets them too.

```
$ mq share redrive workers
redrove 1 dead letter of group workers
$ mq consume jobs --share workers -e
broken
```

Any producer of a dead-letter topic can write a letter. So a redrive skips a copy that differs from its original, unless you pass *--force*. If the original is deleted, it can only warn. Give each team a dead-letter topic of its own.

# RETENTION

Retention deletes unfinished records and dead letters like any others, by default after 7 days. *mq explain group* reports the lost jobs. To keep every job until it is finished and to delete it then, give the topic *retention.ms=-1* and *retention.policy=consumed:workers*; see *mq-plugin*(7). A rejected record counts as finished, so turn on the copy first.

# WHEN A QUEUE IS STUCK

*mq explain group workers* finds records that keep failing, expired locks, idle workers and dead letters that cannot be written. *mq share locks workers* shows who holds which records.

# SETTINGS OF A GROUP

*mq config set --group* changes them; *mq.toml*(5) has their bounds.

_share.record.lock.duration.ms_
	how long a worker may hold a record without a renewal (30 seconds)

_share.delivery.count.limit_
	the number of attempts (5)

_share.retry.backoff.ms_
	the delay after a failed attempt, which doubles each time up to 15 minutes (0, or 1,000 if *mq consume* created the group). Only a failover ends it early. Kafka lacks this setting

_share.partition.max.record.locks_
	how many records of a partition may be delivered and unfinished (2,000)

_share.isolation.level_
	read\_uncommitted by default, so workers get the records of aborted transactions too; read\_committed leaves them out

# STOPPING A WORKER

After SIGTERM or Ctrl-C, the worker leaves the group and waits for its commands. Those that fail then are released and keep their attempt. Ctrl-C does not reach a job under *timeout*(1), which has its own process group. A second signal ends the worker at once, and leaves its commands running.

*-e* also waits for the records of other workers. If a dead letter cannot be written, the worker exits with 1 after three times *--request-timeout*. *--idle-timeout* and *--timeout* count from the first fetch of the assigned partitions.

# DETAILS OF THE WORKER

A job may be what kills its worker, so a worker runs a *suspect* alone. That is a job whose latest attempt ended with a dead worker or an expired lock, and which has failed half of its attempts (at least two) or is at its last. Busy workers pause briefly to make room for it; while it waits for a long job, others pass it. If a worker dies during the last attempt of any other job, that job repeats the attempt alone. After a failover, and on Kafka, the number of attempts alone makes a suspect.

126 and 127 mean that the shell could not run a program. The worker holds such jobs, which do not count for *-n*, and tries others. If the command runs for a later job, or just before a single last one, the held jobs are released and use an attempt. Otherwise the worker exits with 1 once no job waits or 100 are held, and they keep their attempts. On Kafka, the first one stops the worker. To reject them instead, append *|| exit 1* to the command.

If a worker gets a record again while its command still runs, or after its accept was lost, that command stands for the new delivery. Locks last for as long as the partition's leader stays the same.

A command gets its whole input even if its worker is killed, so its stdin may be a file.

A record that a filter such as *--grep* leaves out is accepted too, so no other worker gets it. A record that cannot be decoded is released, uses an attempt and stops the worker; with *--on-error skip* it is rejected. A failure of the registry or a schema that mq cannot use stops the worker too, but the record keeps its attempt.

A worker needs Read on the group and the topic, and AlterConfigs on a new group to set its retry delay. With only Read, a new group on Kafka starts by *share.auto.offset.reset*. A worker waits up to 3 seconds for a leader to fix the group's start offset. In each of these cases it warns and goes on.

# LIMITS

A group has a budget of 32,768 pairs of a member and a partition, such as 200 members and 163 partitions. Above it, each member reads an equal part of the partitions, and members with the same topics read each partition at least in twos. A job then waits while all members of its partition are busy. On Kafka, members share a partition only if they outnumber the partitions, and every release uses up an attempt.

# SEE ALSO

*mq-consume*(1), *mq-share*(1), *mq-group*(1), *mq-delivery*(7)
