package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var codecs = map[string]kgo.CompressionCodec{
	"none":   kgo.NoCompression(),
	"gzip":   kgo.GzipCompression().WithLevel(1),
	"lz4":    kgo.Lz4Compression(),
	"snappy": kgo.SnappyCompression(),
	"zstd":   kgo.ZstdCompression(),
}

// Each value is a piece of these JSON objects. They have no newline and no tab, which pipe uses as separators.
var events = func() []byte {
	random := rand.New(rand.NewSource(0))
	names := make([]uint32, 2000)
	for index := range names {
		names[index] = random.Uint32()
	}
	var text bytes.Buffer
	for text.Len() < 8<<20 {
		fmt.Fprintf(&text, `{"order":%d,"shop":"%x","item":"%x","cents":%d,"paid":true} `,
			random.Int63(), names[random.Intn(len(names))], names[random.Intn(len(names))], random.Intn(100_000))
	}
	return text.Bytes()
}()

func (load *Load) key() []byte {
	if load.Keys == 0 {
		return nil
	}
	return []byte(strconv.Itoa(rand.Intn(load.Keys)))
}

func (load *Load) value() []byte { return events[rand.Intn(len(events)-load.Size):][:load.Size] }

// touchPartitions keeps the creation of files out of the measurement.
func (load *Load) touchPartitions(meter *Meter) {
	client := load.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
		kgo.ProducerBatchCompression(codecs["none"]))
	for index := range int32(load.Partitions) {
		record := kgo.KeySliceRecord([]byte("-"), stamp(make([]byte, 8), time.Now()))
		record.Partition = index
		client.Produce(context.Background(), record, meter.produced)
	}
	flush(client)
	client.Close()
}

func flush(client *kgo.Client) { check("flushing", client.Flush(context.Background())) }

func (load *Load) producerOptions(index int) []kgo.Opt {
	options := []kgo.Opt{
		kgo.MaxBufferedRecords(load.Window),
		kgo.ProducerBatchMaxBytes(int32(load.Batch)),
		kgo.ProducerBatchCompression(codecs[load.Codec]),
		kgo.ProducerLinger(time.Duration(load.Linger) * time.Millisecond),
	}
	switch {
	case load.Transaction > 0:
		return append(options, kgo.TransactionalID(fmt.Sprintf("%s-%d", load.Topic, index)))
	case load.Acks == 1:
		return append(options, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()), kgo.MaxProduceRequestsInflightPerBroker(5))
	}
	return options
}

// source returns a function that waits until the next record is due. Paced records arrive as a Poisson process.
func (load *Load) source() func() *kgo.Record {
	due := time.Now()
	return func() *kgo.Record {
		if load.Rate == 0 {
			due = time.Now()
		} else {
			meanGap := float64(time.Second) * float64(load.Producers) / load.Rate
			due = due.Add(time.Duration(meanGap * rand.ExpFloat64()))
			time.Sleep(time.Until(due))
		}
		return kgo.KeySliceRecord(load.key(), stamp(bytes.Clone(load.value()), due))
	}
}

func (load *Load) produce(running context.Context, index int, meter *Meter) {
	options, next := load.producerOptions(index), load.source()
	client := load.client(options...)
	send := func() { client.Produce(context.Background(), next(), meter.produced) }
	for running.Err() == nil {
		switch {
		case load.Transaction > 0:
			check("beginning a transaction", client.BeginTransaction())
			for range load.Transaction {
				send()
			}
			flush(client)
			check("committing a transaction", client.EndTransaction(context.Background(), kgo.TryCommit))
		case load.Reconnects:
			send()
			flush(client)
			client.Close()
			client = load.client(options...)
		case load.Window == 1:
			send()
			flush(client)
		default:
			send()
		}
	}
	flush(client)
}
