mq-sizing(7)

# NAME

mq-sizing - estimate the cores, memory, disk and network of a cluster

# DESCRIPTION

The costs below were measured with all nodes and clients on one virtual machine with two cores, at the default settings and without TLS. The speed of that machine varies by a factor of two. Everything that this page derives from them is extrapolated. mq has not been measured on a machine with many cores or over a real network, so try your load with your own records before you buy hardware.

# MEASURED COSTS

_perf/sizing.py_ in the source writes 200 MB of 1 KB records to three brokers with three replicas. lz4 halves these records. For each GB that the producer sends, the brokers together take:

- 11.3 CPU seconds if a request carries 256 KiB, and 45 if it carries 16 KiB. Each request then causes its own syncs and replication calls. So let producers batch, with *linger.ms* and *batch.size*.
- 1.5 GB of disk space, and 3.0 or 5.6 GB of disk writes. The journal writes the batches a second time, and it pads small ones with zeros.
- 0.6 CPU seconds for each group that reads the records from the page cache, with a client that decodes lz4.

_perf/disks.py segments_ starts a node with 60,000 sparse segments of 1 GiB on 12 disks. It is ready after 5.8 s, or after 6.1 s following *kill -9*, and takes 84 MB. The files are in the page cache, so real disks need longer.

*./dev bench fleet --offsets 100000000* runs 60 brokers and 3 controllers with one shard each:

- Without topics, the idle cluster takes 0.16 cores, and a node at most 42 MB.
- With 30,000 partitions, it takes 0.22 cores, and a node at most 61 MB.
- The partitions of a killed broker have new leaders after 0.4 s.
- 100 million offsets take 53 bytes of memory each.
- After *kill -9* of all nodes, the cluster is healthy in 150 s, and a node takes up to 375 MB.

While all brokers compact or load those offsets, a controller gets a few percent of a core. It stays active, but it may fence a slow broker. It also notices a silent node later; see *mq-cluster*(7). So give controllers their own cores.

# THE ESTIMATE

Let W be the GB that producers send each second, C the compressed size as a fraction of that, R the number of replicas, and G the number of reading groups.

*Cores*
	W x (3.8 x R + 0.6 x G), with large requests. Double it for peaks and for the failure of a rack.

*Disk space*
	W x C x R x the retention in seconds, plus a quarter. With tiered storage, only the local retention counts. Each disk also needs *log.journal.bytes*.

*Disk writes*
	2 x W x C x R with large requests, and up to twice that with small ones. Every acknowledgement waits for a sync, so it takes at least the disk's latency. Each disk has one journal, which writes at most 4 MiB for each sync. Partitions with large batches bypass it.

*Network*
	The brokers receive W + W x C x (R - 1), and send W x C x (R - 1 + G). A client that is not known to decode lz4 reads the uncompressed size; see *fetch.lz4.clients* in *mq.toml*(5).

*Memory*
	1 GB for each broker covers the process, *log.tail.bytes* and *queued.max.request.bytes*. Allow 100 bytes for each committed offset, and an estimated 300 MB for sampling the lag of large groups. The page cache needs W x C x R for each second that a consumer may lag without reading from disk.

A broker samples the lag of at most 500,000 offsets of groups with members, and 50,000 of groups without. Further groups have no lag curves, no metrics by partition and no background findings.

# CHOOSING A CLOUD VOLUME

A volume on the network has a cap on throughput and one on operations per second (IOPS). The instance has caps too, and the lower ones count. mq finds them by itself, also when burst credits end, so size for the rate without credits.

Let S be the compressed bytes that one broker stores on the volume each second, as leader and as follower.

*Throughput*
	Buy 3 x S, plus the rate of consumers that read old records. All small batches then use the journal, and an acknowledgement takes a few times the volume's latency. At 1.7 x S the broker still keeps up, but the busiest partitions leave the journal, and their producers wait some hundred milliseconds. Small batches get 0.6 to 0.7 of the volume's throughput, and batches of 256 KiB get 0.9.

*IOPS*
	3,000 are enough while the journal carries the load, because one write serves all partitions. A partition outside the journal needs two or three operations for each sync. More IOPS therefore help only a volume that is short of throughput.

*File system*
	Use XFS or ext4. On others, mq writes each append to the page cache at once, which takes more CPU time.

*Memory*
	On such a volume, new records stay in the page cache. A consumer that starts late reads them from there, and leaves the volume to the producers.

Beyond a cap, mq slows producers down. Heartbeats, offset commits and the metadata log go first. Write-back, compaction, scrubbing, moves, uploads and reads of old records take small steps, and each gets a share. *mq explain* then names the limit and the disk's users, and *mq_disk_throughput_limited* or *mq_disk_iops_limited* is 1.

These ratios were measured on a model of a volume (*./dev bench cloud*), not in a cloud. mq treats each data directory as its own disk, so put only one on a volume.

# EXAMPLE

2 million records of 1 KB a second, three replicas and three reading groups give W = 2, R = 3 and G = 3. With C = 0.5, the cluster needs:

- 26 busy cores, so 52 with the reserve. Requests of 16 KiB would need almost four times as many.
- 10.8 TB for each hour of retention, and 6 GB/s of disk writes.
- 4 GB/s of network traffic into the brokers, and 5 GB/s out of them.
- 180 GB of page cache for a lag of one minute.

The disks set the number of brokers. With 24 brokers, each writes 250 MB/s and sends 1.7 Gbit/s. Each then needs 3 cores, 16 GB of memory, a 10 Gbit/s port, and 3.4 TB for six hours of local retention. Give a cluster of this size three dedicated controllers.

# SEE ALSO

*mq-bench*(1), *mq-cluster*(7), *mq-tiering*(7), *mq-monitoring*(7)
