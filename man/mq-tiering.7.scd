mq-tiering(7)

# NAME

mq-tiering - keep old records in S3 or in a directory

# DESCRIPTION

The leader of a tiered partition copies its sealed segments to a store. The brokers then keep only recent records on their disks. Clients read all records as before, and a new replica copies only the records that are not in the store yet.

Start every node, also a dedicated controller, with the same *remote.log.storage.url*. Then enable tiering for each topic:

```
mq serve --set remote.log.storage.url=s3://BUCKET/PREFIX
mq topic create orders -c remote.storage.enable=true -c local.retention.ms=1h -c retention.ms=365d
mq tier status
```

The URL _file:///DIR_ names a directory, which all brokers of a cluster must share. The plugin tiered-storage serves both kinds of URL; *mq plugin info tiered-storage* lists its settings, such as the endpoint and the region. Several clusters can use one URL, because each writes under its own cluster id. An upgraded cluster needs *cluster.version* 2; see *mq-upgrading*(7). Internal topics cannot be tiered.

# RETENTION

*retention.ms*, *retention.bytes*
	apply to the whole partition, local and remote. DeleteRecords does too. The objects are deleted shortly afterwards.

*local.retention.ms*, *local.retention.bytes*
	apply to each replica's disk. A segment is deleted there only after its upload is committed and that broker has read from its objects. The default, -2, keeps a local copy of everything.

*segment.bytes*, *segment.ms*
	decide when a segment is sealed, and so how many records are on the brokers only. A segment is also sealed when nothing has been written to it for *local.retention.ms*. An open transaction holds back the upload of its segments.

A topic with *cleanup.policy=compact* is compacted in the store, by the usual settings. The replicas then delete their uncompacted copies, whatever the local retention is.

Deleting a topic deletes its objects. Only an empty object with the name _deleted_ stays.

# READING

A broker downloads tiered records in chunks of 4 MiB, checks them, and keeps them in _tier-cache_ in its data directory. All consumers share these chunks. A consumer that reads in order gets up to 32 MiB ahead. A fetch that waits for a download returns no records for that partition, and does not delay the others.

The cache takes at most *remote.log.cache.bytes* and at most a tenth of the disk, divided among the shards; one chunk per shard always fits. With more consumers than room, they take turns. In memory, each shard holds at most 16 chunks that are being downloaded and about 4 MiB of indexes, however many consumers read.

ListOffsets returns the local start for -4, the last tiered offset for -5, and the first offset that waits for its upload for -6. A search by time ends with REQUEST_TIMED_OUT after the request's timeout, or else after *remote.list.offsets.request.timeout.ms*.

# LIMITS AND METRICS

*remote.log.manager.copy.max.bytes.per.second* and *remote.log.manager.fetch.max.bytes.per.second* limit each broker's uploads and downloads. *remote.log.cache.bytes* limits the disk space for downloaded records. All three can be changed while the brokers run.

Watch *mq_tier_upload_lag_bytes*, which grows when uploads do not keep up, and *mq_tier_failing_partitions*. The names of all metrics of tiered storage begin with mq_tier.

# WHEN THE STORE FAILS

Nodes start, producers write and consumers read local records without the store. Uploads are retried without end, and the local disks keep their records meanwhile. A consumer that needs the store gets KAFKA_STORAGE_ERROR and retries; its offset is not reset. *mq cluster health* and *mq tier status* show the reason.

After an unclean election, a leader whose log lacks tiered records continues after them. The partition is offline until that leader has reached the store. If the store has lost the manifest or its _.snapshot_ object, put that back, or give up the tiered records with *mq topic trim TOPIC:PARTITION --before OFFSET*, where OFFSET is TIERED END in *mq tier status*. A _.snapshot_ holds no records: *mq tier restore --skip-missing* and *mq tier recall* in a new cluster save them before the trim. While the partition is online, its next upload replaces a lost _.snapshot_.

The store gets an identity, which the metadata records. Each broker reads it every 5 seconds, and reads each upload back before the commit. Leaders also take turns to read from their oldest objects, and rewrite a manifest that is lost while they lead. A broker with a wrong, empty or unreadable store reports _tier-failing_, uploads nothing and keeps its local records. To move to another bucket, stop the brokers and copy all objects.

*The store is full*
	Run *mq topic trim*, lower the retention or delete a topic; for a compacted topic, run *mq tier recall*. The brokers delete those objects without having to write any. They also delete what a failed upload has left.

*An object or a manifest is missing or damaged*
	It is never served: its consumers get KAFKA_STORAGE_ERROR. *mq tier verify* finds all such objects. Put them back from a backup or from the bucket's versions. If all replicas still have those records, *mq tier recall* keeps them; then enable tiering again. Otherwise give them up with *mq topic trim TOPIC:PARTITION --before OFFSET*, also in a compacted topic. OFFSET is the object's END in *mq tier list*, or TIERED END in *mq tier status* for a manifest. That also deletes the intact records before OFFSET; *mq tier restore --skip-missing* into a new cluster keeps them.

*The whole store is lost*
	Start the brokers with an empty one and run *mq tier claim*. Then treat each partition's manifest as missing.

*mq tier gc* deletes objects that arrived after their partition was swept, and reports objects of other owners.

# TWO CLUSTERS WITH THE SAME OBJECTS

Brokers notice a copy of their cluster that uses the same store, and a cluster that has adopted their objects. Both clusters then report _tier-failing_ and stop deleting: the adopter in the adopted folders, any other cluster in all its topics. Of two copies, only the one that ran first uploads. Metadata that was restored from a backup counts as a copy. To let the other side object, a broker deletes nothing in the first 10 seconds after its start or an adoption.

Stop one cluster for good, and run this on the other:

```
mq tier claim
```

Upgrade all nodes before a claim. A broker of an earlier release takes no uploads back, and may delete one that the metadata lacks.

To take back an adoption, start the old cluster and wait until both report _tier-failing_. Only then delete the restored topics; before that, the deletion removes the objects.

To keep a copy of a cluster, give it its own URL and a copy of the objects from the same moment, and run *mq tier claim* there.

A stopped cluster cannot object. A copy or an adopter that runs alone applies retention and deletions as the only owner. A cluster that was restored without *--adopt* does not object either.

# UPLOADS THAT THE METADATA LACKS

After a rollback of the metadata, a partition's objects may be newer than the cluster knows. The partition then reports _tier-failing_ and neither uploads nor deletes. A consumer that needs records between the tiered and the local ones gets KAFKA_STORAGE_ERROR. Share groups skip those records, so stop them. To take the uploads back, upgrade all nodes and run:

```
mq tier claim
```

If the brokers were restored from backups too, run *mq cluster recover* before you start them; see *mq-recovery*(7). Keep the producers stopped until *mq tier status* shows no failure, because new records would take the offsets of the uploaded ones. If the cluster has started already, stop it, recover it and claim again. Until the recovery or the claim, the brokers only report a copy of the cluster.

If the rollback has turned a topic's tiering off, health names the topic; enable tiering again. If it has lost the whole topic, *mq tier restore TOPIC* works in the same cluster. If it has lost a recall, repeat *mq tier recall*.

To find such topics, a broker makes one listing for each untiered partition that it leads. Once the cluster has been claimed or recovered, it does so in the background after every start.

Uploads cannot be taken back if the partition has other records at their offsets, or would lose local records, or if they have compacted its last local records. It then stays stopped, and *mq tier status* gives the reason. No trim, retention or setting deletes those uploads. To keep their records, start a new cluster with the same URL, and run *mq tier restore TOPIC --keep-all* and *mq tier recall TOPIC* there, without *--adopt*. Check that the records have arrived: if tiering was turned off after the rollback, a restore finds them only after *mq cluster recover* in the old cluster. To delete the uploads, so that the partition uploads again:

```
mq tier discard orders
```

The partition keeps the tiered records that its metadata knows. If the lost uploads have replaced its manifest, then until its next upload it cannot start a new replica or compact, and a restore needs *--skip-missing*. If retention or compaction has changed those records too, the command may refuse, and names the offset for *mq topic trim*. In a compacted topic that trim usually deletes all tiered records, with the latest values of their keys. Restore and recall the topic in a new cluster first.

# RESTORING

The brokers also copy the cluster's topics, settings, ACLs, quotas and group offsets to the store. A change of the first four is copied within about a second. Offsets are copied every *remote.log.metadata.backup.interval.ms* and at a clean stop. Passwords, SCRAM credentials, secret settings and configuration files are never copied.

After the loss of all disks, start a new cluster with empty data directories and the same URL. Keep the clients stopped until the restore has ended. Then:

```
mq tier restore --cluster --dry-run
mq tier restore --cluster --adopt
```

*mq tier restore TOPIC* restores one topic, with its settings and ACLs. No record is copied, so either takes seconds. Know what does not come back:

- Records that were not uploaded are lost, and new records get their offsets. Committed offsets beyond the restored end are lowered to it.
- A share group gets back only its start offsets. Records that it had finished above a start are delivered again. Only *--cluster* restores a group's settings, such as its dead-letter topic.
- A Kafka Streams application gets back its offsets, but its changelog topics have only their tiered records. Reset the application to rebuild its state from the input.
- A committed transaction may have lost its last records, or its records in other partitions. Aborted records stay hidden.
- Topics that were not tiered come back empty. Topics get new ids, and the cluster has a new id, so restart the clients.
- SCRAM users and secret settings must be created again.

A topic keeps the settings that were in effect. The old brokers' defaults become settings of the topic if they differ from the new ones or decide about deletion. If the store lacks them, or the old brokers differed, the topic gets values that delete nothing: *retention.ms=-1*, *retention.bytes=-1*, the largest *min.compaction.lag.ms*, or an empty *cleanup.policy*. A topic with a *retention.policy* gets the first two, because the store has no settings of plugins. The command prints these settings; change them with *mq config set*.

Records that have expired since the loss are deleted. *--dry-run* names them, and *--keep-all* keeps them. A *retention.policy* may delete more.

A restore writes small objects, so first raise the quota of a full store. If the oldest objects are missing because they were trimmed while the store was full, add *--skip-missing*. The command waits 15 minutes for a listing; *--request-timeout* allows more.

Repeat the command to finish an interrupted restore, or to add *--adopt* later. It keeps the topics, settings, quotas and offsets that the new cluster has by then, but it creates deleted ACLs again. It leaves out a dynamic default that could delete records of an existing topic.

A group that runs before its offsets are restored may start at the end and skip records. The command names each group that is ahead of the store's offsets, and prints those as targets for *mq group seek*.

If the old cluster enforced ACLs or required a login, the command refuses a broker that does not. It checks only the broker that it talks to, so give all brokers the same security settings. The command needs Alter on the cluster; use a super user, because the restored ACLs apply at once.

Without *--adopt*, the new cluster reads the old objects and never deletes them; keep them for as long as the restored topics need them. With *--adopt*, retention deletes them as usual, and *mq tier gc* removes the rest of the old cluster once all its topics are restored. Run it before you recall or delete those topics; afterwards it only reports what is left. Never adopt the objects of a cluster that may run again.

# TURNING IT OFF

To stop uploads and keep the tiered records readable:

```
mq config set -t orders remote.log.copy.disable=true local.retention.ms=-2 local.retention.bytes=-2
```

The brokers then compact new records on their disks. They keep all tombstones, and a tiered value stays in the store although a local record has replaced it. To erase such values, resume the uploads or recall the topic.

To copy all records back to every replica, and then delete them from the store:

```
mq tier recall orders
```

The brokers need disk space for the whole topic, and every replica must be running.

To delete the tiered records and keep only those that every in-sync replica has on its disk:

```
mq config set -t orders remote.storage.enable=false remote.log.delete.on.disable=true
```

# SEE ALSO

*mq-tier*(1), *mq-s3*(7), *mq-plugin*(7), *mq-health*(7), *mq.toml*(5)
