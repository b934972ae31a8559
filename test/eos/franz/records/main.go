// records BROKER TOPIC write|check|check-values: the same 1,000 random records every time, written or compared.
package main

import (
	"context"
	"log"
	"math/rand"
	"os"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const count = 1000

var random = rand.New(rand.NewSource(32))

// Null, empty, awkward text, or up to 2^bits bytes of any kind.
func drawBytes(bits int) []byte {
	odd := [][]byte{nil, {}, []byte("\n\x00é\r\n")}
	if kind := random.Intn(12); kind < len(odd) {
		return odd[kind]
	}
	bytes := make([]byte, random.Intn(1+1<<random.Intn(bits+1)))
	random.Read(bytes)
	return bytes
}

func drawRecord() *kgo.Record {
	record := &kgo.Record{Key: drawBytes(8), Value: drawBytes(21), Timestamp: time.UnixMilli(1 + random.Int63n(1<<40))}
	for range random.Intn(6) {
		name := []string{"a", "", "é", "\xff\x00b"}[random.Intn(4)]
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: name, Value: drawBytes(8)})
	}
	return record
}

func fieldsOf(record *kgo.Record) []any {
	if os.Args[3] == "check-values" {
		return []any{record.Value}
	}
	return []any{record.Value, record.Key, record.Timestamp.UnixMilli(), append([]kgo.RecordHeader{}, record.Headers...)}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic(os.Args[2]),
		kgo.ConsumeTopics(os.Args[2]), kgo.ProducerBatchMaxBytes(3<<20))
	must(err)
	defer client.Close()
	ctx := context.Background()
	if os.Args[3] == "write" {
		for range count {
			client.Produce(ctx, drawRecord(), func(_ *kgo.Record, err error) { must(err) })
		}
		must(client.Flush(ctx))
		return
	}
	for seen := 0; seen < count; {
		fetches := client.PollFetches(ctx)
		must(fetches.Err())
		for _, record := range fetches.Records() {
			if !reflect.DeepEqual(fieldsOf(record), fieldsOf(drawRecord())) {
				log.Fatalf("%s differs at offset %d", record.Topic, record.Offset)
			}
			seen++
		}
	}
}
