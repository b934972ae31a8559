// The franz-go worker of test/queue/million_jobs.py, which describes the arguments and the output.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	var failed atomic.Bool
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ShareGroup("workers"), kgo.ConsumeTopics("jobs"),
		kgo.ShareMaxRecordsStrict(), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			if !results.Ok() {
				failed.Store(true)
			}
		}))
	if err != nil {
		panic(err)
	}
	for {
		records := client.PollFetches(context.Background()).Records()
		var got, accepted []string
		for _, record := range records {
			got = append(got, string(record.Value))
		}
		fmt.Println(time.Now().UnixMilli(), "got", strings.Join(got, " "))
		time.Sleep(time.Duration(len(records)) * time.Millisecond)
		failed.Store(false)
		for i, record := range records {
			switch job, _ := strconv.Atoi(got[i]); {
			case job%1000 == 0:
				record.Ack(kgo.AckReject)
			case job%1000 == 1 && record.DeliveryCount() == 1:
				record.Ack(kgo.AckRelease)
			default:
				record.Ack(kgo.AckAccept)
				accepted = append(accepted, got[i])
			}
		}
		if client.FlushAcks(context.Background()) == nil && !failed.Load() {
			fmt.Println(time.Now().UnixMilli(), "confirmed", strings.Join(accepted, " "))
		}
	}
}
