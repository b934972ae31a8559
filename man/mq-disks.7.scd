mq-disks(7)

# NAME

mq-disks - use several disks in a node, and add, drain and replace them

# SETTING UP

Mount each disk at its own path, make the user of mq its owner, and list the paths in _mq.toml_:

	```
	data.dir = "/var/lib/mq"
	log.dirs = ["/mnt/mq/0", "/mnt/mq/1"]
	```

*data.dir* keeps the metadata, and the node ends if it fails. It takes new replicas only if *log.dirs* names it too. Without *data.dir*, the entry of *log.dirs* that was first at the first start takes that role. A cluster that began on an older release needs *cluster.version* 3 first (*mq-upgrading*(7)). For the Helm chart, see *mq-kubernetes*(7).

Under systemd, add these lines with *systemctl edit mq*. Name the parent of the mount points, so that the service starts without a broken disk and can write to a new one. Give the disks the option _nofail_ in _/etc/fstab_.

	```
	[Unit]
	After=mnt-mq-0.mount mnt-mq-1.mount
	[Service]
	ReadWritePaths=/mnt/mq
	```

A replica gets its disk with its first record. The broker spreads each topic over its disks, and prefers the emptier ones. It knows a disk by an id, so the paths and their order may change.

```
$ mq disk list 1
BROKER  PATH       STATE   REPLICAS  LEAVING    SIZE   FREE  TOTAL
     1  /mnt/mq/0  online         3        0  6.0 MB  11 MB  17 MB
     1  /mnt/mq/1  online         3        0  6.0 MB  11 MB  17 MB
```

# ADDING A DISK

Mount the disk, add its path to *log.dirs*, and restart the node. Existing replicas stay where they are until you balance the disks:

```
mount /dev/sdc1 /mnt/mq/2
chown mq: /mnt/mq/2
editor /etc/mq/mq.toml
systemctl restart mq
mq disk balance 1 --throttle 100M --wait 12h
```

A partition stays online while it moves, but is not compacted. *mq disk replicas* shows the progress, and *mq disk cancel* ends the moves. To choose the disk of one replica, give *mq reassign apply* or kafka-reassign-partitions a plan with _log_dirs_.

# REPLACING A DISK

After an I/O error, the node closes the disk and goes on with the others. Other brokers lead its partitions. After *log.dir.refill.delay.ms* (10 minutes), the node copies those replicas from their leaders to its other disks, as long as these stay under 80% full.

The replacement needs no restart. Check that the old disk has no last copy, mount an empty one at the same path, and then give the old one up:

```
$ mq disk forget 1 /mnt/mq/1 --dry-run
mq: every partition on /mnt/mq/1 has a complete copy on another broker
$ umount /mnt/mq/1
$ mount /dev/sdd1 /mnt/mq/1
$ chown mq: /mnt/mq/1
$ mq disk forget 1 /mnt/mq/1 --yes
mq: every partition on /mnt/mq/1 has a complete copy on another broker
mq: forgot /mnt/mq/1; an empty disk at this path takes its place
```

*mq disk forget* starts the copies at once. The limit of 80% ends when the new disk is online, or when the path has left *log.dirs*.

When *mq disk list* shows the new disk online, move replicas to it. If the old disk was drained, run *mq disk resume* first.

```
mq cluster health --wait 12h
mq disk balance 1 --wait 12h
```

If the disk holds the last copy of a partition, that partition stays offline, and *mq disk forget* lists it and changes nothing. Repair the disk and restart the node to get the records back. With *--accept-loss*, the partition continues from the best running replica, so start all brokers first. Without other replicas, it starts empty. A topic with *unclean.leader.election.enable* does not wait for this command if another replica runs. After an unclean election, the replica on the failed disk counts as a last copy, and is not copied again until the disk returns or is forgotten.

# REMOVING A DISK

```
mq disk drain 1 /mnt/mq/0 --wait 12h
```

Then remove the path from *log.dirs* and restart the node. The disk with the metadata must stay; the command says so. A drain does not move what *mq quarantine list* shows. The path stays in *cordoned.log.dirs* until *mq disk resume*; run that before you use the path again.

# STATES

_online_
	The disk works.

_cordoned_
	It takes no new replicas, because *cordoned.log.dirs* names it or *log.dirs* does not.

_full_
	Its partitions refuse producers. *mq explain broker* names a move that helps, and *mq disk balance* makes it.

_failed_
	It had an I/O error. The next start tries it again.

_hung_
	A call took longer than *log.dir.failure.timeout.ms*. No start touches the disk until *mq disk retry*, or until a start has failed because no other disk works. If the call has blocked an event loop, the node exits with 1, so run it under a supervisor. A process that the kernel cannot end keeps its locks until the call returns; detach the device or reboot.

_missing_
	The start found the path absent, empty or unreadable, and wrote nothing there. Mount the disk and restart the node, or replace the disk.

_forgotten_
	It was given up, and the path waits for an empty disk. If the old one was a mount point, the new one must be one too.

The node exits when no disk is left, or when it cannot tell a controller of a failure in time.

If a disk returns after its replicas were copied again, its old copies go to its _quarantine_ directory, as does the copy of an unfinished move. They take space until you delete them. *mq quarantine*, *mq log verify* and *mq log replay* work on one disk at a time.

# SEE ALSO

*mq-disk*(1), *mq-health*(7), *mq-recovery*(7), *mq-sizing*(7)
