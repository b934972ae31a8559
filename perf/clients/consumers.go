package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const pollInterval = 20 * time.Millisecond

// Group counts the records that its members have consumed.
type Group struct {
	name    string
	records atomic.Int64
}

func (load *Load) consume(running context.Context, group *Group, meter *Meter) {
	options := []kgo.Opt{
		kgo.ConsumeTopics(load.Topic),
		kgo.ConsumerGroup(group.name),
		kgo.Balancers(kgo.RangeBalancer()),
		kgo.HeartbeatInterval(time.Second),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(500 * time.Millisecond),
	}
	if !load.Sessions {
		options = append(options, kgo.DisableFetchSessions())
	}
	client := load.client(options...)
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		err := fetches.Err()
		meter.consumed(fetches)
		group.records.Add(int64(fetches.NumRecords()))
		if load.Commits && err == nil {
			err = client.CommitUncommittedOffsets(running)
		}
		if running.Err() == nil {
			check("consuming in the group "+group.name, err)
		}
	}
	client.Close()
}

func (load *Load) awaitMembers(groups []Group) {
	client := load.client()
	defer client.Close()
	for index := 0; index < len(groups); {
		request := kmsg.DescribeGroupsRequest{Groups: []string{groups[index].name}}
		response, err := request.RequestWith(context.Background(), client)
		if err == nil && response.Groups[0].State == "Stable" && len(response.Groups[0].Members) == load.Members {
			index++
		} else {
			time.Sleep(pollInterval)
		}
	}
}

func awaitRecords(groups []Group, acknowledged int64) {
	deadline := time.Now().Add(time.Minute)
	for index := range groups {
		for group := &groups[index]; group.records.Load() < acknowledged; time.Sleep(pollInterval) {
			if time.Now().After(deadline) {
				check("waiting for the group "+group.name, fmt.Errorf("it got %d of %d records", group.records.Load(), acknowledged))
			}
		}
	}
}
