mq-tiering(7)

# NAME

mq-tiering - keep old records in S3 or in a directory

# DESCRIPTION

The leader of a tiered partition copies its sealed segments to a store. The brokers then keep only recent records on their disks. Clients read all records as before, and a new replica copies only the records that are not in the store yet.

	```
	START            LOCAL START     TIERED END          END
	|================|===============| in the store
	                 |===============|===================| on disk
	                 <-------- local.retention.ms ------->
	<------------------- retention.ms ------------------->
	```

Start every node, also a dedicated controller, with the same *remote.log.storage.url*. Then enable tiering for each topic; *mq tier status* shows the four offsets above.

```
mq serve --set remote.log.storage.url=s3://BUCKET/PREFIX
mq topic create orders -c remote.storage.enable=true -c local.retention.ms=1h -c retention.ms=365d
mq tier status
```

*mq-s3*(7) has the settings of the store, which can also be a shared directory. An upgraded cluster needs *cluster.version* 2; see *mq-upgrading*(7). Internal topics cannot be tiered.

# RETENTION

*retention.ms*, *retention.bytes*
	apply to the whole partition, local and remote. DeleteRecords does too. The objects are deleted shortly afterwards.

*local.retention.ms*, *local.retention.bytes*
	apply to each replica's disk. A segment is deleted there only after its upload is committed and that broker has read from its objects. The default, -2, keeps a local copy of everything.

*segment.bytes*, *segment.ms*
	decide when a segment is sealed, and so how many records are on the brokers only. A segment is also sealed when nothing has been written to it for *local.retention.ms*. An open transaction holds back the upload of its segments.

A topic with *cleanup.policy=compact* is compacted in the store, by the usual settings. The replicas then delete their uncompacted copies, whatever the local retention is.

Deleting a topic deletes its objects. Only an empty object with the name _deleted_ stays.

# LIMITS AND METRICS

Watch *mq_tier_upload_lag_bytes*, which grows when uploads do not keep up, and *mq_tier_failing_partitions*.

*remote.log.manager.copy.max.bytes.per.second* and *remote.log.manager.fetch.max.bytes.per.second* limit each broker's uploads and downloads. Downloads go to _tier-cache_ in the data directory, which takes at most *remote.log.cache.bytes* and a tenth of the disk. With more consumers than room, they take turns. All three settings can change while the brokers run.

A fetch that waits for a download does not delay its other partitions. If they have no records either, it waits for 5 seconds, or for the consumer's own limit if that is longer. Then the partition gets NOT_LEADER_OR_FOLLOWER, which clients retry, and the download goes on.

# TURNING IT OFF

To stop uploads and keep the tiered records readable:

```
mq config set -t orders remote.log.copy.disable=true local.retention.ms=-2 local.retention.bytes=-2
```

The brokers then compact new records on their disks. They keep all tombstones, and a tiered value stays in the store although a local record has replaced it. To erase such values, resume the uploads or recall the topic.

To copy all records back to every replica, which must be running and have the space:

```
mq tier recall orders
```

To delete the tiered records and keep only those that every in-sync replica has on its disk:

```
mq config set -t orders remote.storage.enable=false remote.log.delete.on.disable=true
```

# RESTORING

After the loss of all disks, start a new cluster with empty data directories and the same URL. Keep the clients stopped: a group that runs before its offsets are restored may skip records. Then, as a super user, because the restored ACLs apply at once:

```
mq tier restore --cluster --dry-run
mq tier restore --cluster --adopt
```

This takes seconds, because no record is copied. *mq-tier-restore*(1) describes single topics, rehearsals, expired records and default settings.

Never adopt the objects of a cluster that may run again. Without *--adopt*, keep the old objects for as long as the restored topics need them. With it, *mq tier gc* removes the rest of the old cluster once all its topics are restored. Run that before you recall or delete those topics; afterwards it only reports what is left.

## What comes back

The store has the topics, settings, ACLs and quotas of about a second before the loss. Group offsets are copied every *remote.log.metadata.backup.interval.ms* and at a clean stop. It has no SCRAM users, secret settings or configuration files.

- Records that were not uploaded are lost, and new records get their offsets. Committed offsets beyond the restored end are lowered to it.
- A committed transaction may have lost its last records, or its records in other partitions. Aborted records stay hidden.
- Topics that were not tiered come back empty. The topics and the cluster get new ids, so restart the clients.
- A share group gets back only its start offsets. Records that it had finished above a start are delivered again. Only *--cluster* restores a group's settings, such as its dead-letter topic.
- A Kafka Streams application gets back its offsets, but only the tiered records of its changelog topics. Reset it to rebuild its state from the input.

If the old brokers' defaults differed, a topic gets values that delete nothing. A topic with a *retention.policy* gets unlimited retention, because the store has no settings of plugins. That policy may delete more than *--dry-run* names.

## If the restore fails

- Repeat an interrupted restore. It keeps what the new cluster has by then, but creates deleted ACLs again. It leaves out a dynamic default that could delete records of an existing topic.
- A restore writes small objects, so first raise the quota of a full store. If objects were trimmed while it was full, add *--skip-missing*.
- The command waits 15 minutes for a listing; *--request-timeout* allows more.
- It names each group that is ahead of the store's offsets, with targets for *mq group seek*.
- It needs Alter on the cluster. It refuses a broker without the old cluster's ACL and login checks, but tests only the broker that it talks to.

# WHEN THE STORE FAILS

Nodes start, producers write and consumers read local records without the store. Uploads are retried without end, and the local disks keep their records meanwhile. A consumer that needs the store gets KAFKA_STORAGE_ERROR and retries; its offset is not reset. *mq cluster health* and *mq tier status* show the reason.

A broker with a wrong, empty or unreadable store reports _tier-failing_, uploads nothing and keeps its local records. To move to another bucket, stop the brokers and copy all objects.

*The store is full*
	Run *mq topic trim*, lower the retention or delete a topic; for a compacted topic, run *mq tier recall*. The brokers delete those objects without having to write any. They also delete what a failed upload has left.

*An object or a manifest is missing or damaged*
	*mq tier verify* finds all such objects. Put them back from a backup or from the bucket's versions. If all replicas still have those records, *mq tier recall* keeps them; then enable tiering again. Otherwise give them up with *mq topic trim TOPIC:PARTITION --before OFFSET*, also in a compacted topic. OFFSET is the object's END in *mq tier list*, or TIERED END for a manifest. That also deletes the intact records before OFFSET; to save them, first run *mq tier restore --skip-missing* and *mq tier recall* in a new cluster.

*The whole store is lost*
	Start the brokers with an empty one and run *mq tier claim*. Then treat each partition's manifest as missing.

*A partition is offline after an unclean election*
	A leader whose log lacks tiered records must reach the store first. It needs the manifest and its _.snapshot_ object; treat the loss of either as a missing manifest. A _.snapshot_ holds no records, and the next upload of an online partition replaces a lost one.

# TWO CLUSTERS WITH THE SAME OBJECTS

Brokers notice a copy of their cluster that uses the same store, and a cluster that has adopted their objects. Both clusters then report _tier-failing_ and stop deleting: the adopter in the adopted folders, any other cluster in all its topics. Of two copies, only the one that ran first uploads. Metadata that was restored from a backup counts as a copy. To let the other side object, a broker deletes nothing in the first 10 seconds after its start or an adoption.

Stop one cluster for good. Upgrade all nodes of the other (*mq-upgrading*(7)), and run *mq tier claim* there.

To take back an adoption, start the old cluster and wait until both report _tier-failing_. Only then delete the restored topics; before that, the deletion removes the objects.

To keep a copy of a cluster, give it its own URL and a copy of the objects from the same moment, and run *mq tier claim* there.

A stopped cluster cannot object. A copy or an adopter that runs alone applies retention and deletions as the only owner. A cluster that was restored without *--adopt* does not object either.

# UPLOADS THAT THE METADATA LACKS

After a rollback of the metadata, a partition's objects may be newer than the cluster knows. The partition then reports _tier-failing_ and neither uploads nor deletes. A consumer that needs records between the tiered and the local ones gets KAFKA_STORAGE_ERROR. Share groups skip those records, so stop them. To take the uploads back, upgrade all nodes and run *mq tier claim*.

If the brokers were restored from backups too, run *mq cluster recover* before you start them; see *mq-recovery*(7). Keep the producers stopped until *mq tier status* shows no failure, because new records would take the offsets of the uploaded ones. If the cluster has started already, stop it, recover it and claim again. Until the recovery or the claim, the brokers only report a copy of the cluster.

If the rollback has turned a topic's tiering off, health names the topic; enable tiering again. If it has lost the whole topic, *mq tier restore TOPIC* works in the same cluster. If it has lost a recall, repeat *mq tier recall*.

Uploads cannot be taken back if the partition has other records at their offsets, or would lose local records, or if they have compacted its last local records. It then stays stopped, and *mq tier status* gives the reason. No trim, retention or setting deletes those uploads. To keep their records, start a new cluster with the same URL, and run *mq tier restore TOPIC --keep-all* and *mq tier recall TOPIC* there, without *--adopt*. Check that the records have arrived: if tiering was turned off after the rollback, a restore finds them only after *mq cluster recover* in the old cluster.

*mq tier discard TOPIC* deletes those uploads, and keeps the tiered records that the metadata knows. After a discard, wait for the next upload before you add a replica. Until then compaction may pause, and a restore may need *--skip-missing*.

If retention or compaction has changed the known records too, the discard may refuse, and names the offset for *mq topic trim*. In a compacted topic that trim usually deletes all tiered records, with the latest values of their keys. Restore and recall the topic in a new cluster first.

# OFFSETS FOR CLIENTS

ListOffsets returns the local start for -4, the last tiered offset for -5, and the first offset that waits for its upload for -6. A search by time ends with REQUEST_TIMED_OUT after the request's timeout, or else after *remote.list.offsets.request.timeout.ms*.

# SEE ALSO

*mq-tier*(1), *mq-s3*(7), *mq-plugin*(7), *mq-health*(7), *mq.toml*(5)
