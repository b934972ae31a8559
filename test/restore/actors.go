// The producers and consumers of franz-go; README.md has their commands.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	topic = os.Getenv("TOPIC")
	ctx   = context.Background()
)

type actor struct {
	name     string
	commands chan []string
}

func (a actor) say(words ...any) {
	fmt.Println(a.name, strings.ReplaceAll(fmt.Sprintln(words...), "\n", " "))
}

func (a actor) check(err error) {
	if err != nil {
		a.say("fatal", err)
		runtime.Goexit()
	}
}

func (a actor) connect(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(os.Getenv("BROKERS"), ",")...), kgo.ClientID(a.name),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelWarn, func() string { return a.name + " " })))...)
	a.check(err)
	return client
}

// The library refuses a name whose id has changed until the application purges it, which must be outside a transaction.
func (a actor) produce(isTransactional bool) {
	options := []kgo.Opt{kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.AllowAutoTopicCreation()}
	if isTransactional {
		options = append(options, kgo.TransactionalID(a.name))
	}
	client, isInTransaction, mustPurge := a.connect(options...), false, false
	failed := func(err error) string {
		a.say("error", err)
		mustPurge = mustPurge || errors.Is(err, kerr.UnknownTopicID)
		return "failed"
	}
	a.say("done")
	for words := range a.commands {
		result := []any{"done"}
		switch words[0] {
		case "begin":
			a.check(client.BeginTransaction())
			isInTransaction = true
		case "write":
			var records []*kgo.Record
			for _, value := range words[1:] {
				records = append(records, &kgo.Record{Key: []byte(value), Value: []byte(value), Partition: int32(value[0] - '0')})
			}
			outcomes := map[*kgo.Record]any{}
			for _, one := range client.ProduceSync(ctx, records...) {
				if outcomes[one.Record] = one.Record.Offset; one.Err != nil {
					outcomes[one.Record] = failed(one.Err)
				}
			}
			for _, record := range records {
				result = append(result, outcomes[record])
			}
		case "commit":
			err := client.EndTransaction(ctx, kgo.TryCommit)
			if isInTransaction = err != nil; isInTransaction {
				result = append(result, failed(err))
			}
		case "abort":
			a.check(client.EndTransaction(ctx, kgo.TryAbort))
			isInTransaction = false
		}
		if mustPurge && !isInTransaction {
			client.PurgeTopicsFromProducing(topic)
			mustPurge = false
		}
		a.say(result...)
	}
}

func (a actor) consume(protocol string) {
	options := []kgo.Opt{kgo.ConsumeTopics(topic), kgo.ConsumerGroup(a.name), kgo.DisableAutoCommit(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if protocol == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	client, commits := a.connect(options...), true
	a.say("done")
	for {
		select {
		case words := <-a.commands:
			commits = words[1] == "on"
			a.say("done")
		default:
		}
		briefly, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		polled, mustPurge := client.PollFetches(briefly), false
		cancel()
		polled.EachError(func(_ string, _ int32, err error) {
			if !errors.Is(err, context.DeadlineExceeded) {
				a.say("error", err)
				mustPurge = mustPurge || errors.Is(err, kerr.UnknownTopicID)
			}
		})
		polled.EachRecord(func(record *kgo.Record) { a.say("read", record.Offset, string(record.Value)) })
		if commits && polled.NumRecords() > 0 {
			if err := client.CommitUncommittedOffsets(ctx); err != nil {
				a.say("error", err)
			}
		}
		if mustPurge {
			client.PurgeTopicsFromConsuming(topic)
			client.AddConsumeTopics(topic)
		}
	}
}

func main() {
	actors := map[string]actor{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if known, isKnown := actors[words[0]]; isKnown {
			known.commands <- words[1:]
			continue
		}
		added := actor{words[0], make(chan []string, 1)}
		actors[added.name] = added
		if words[1] == "consume" {
			go added.consume(words[2])
		} else {
			go added.produce(words[2] == "transactional")
		}
	}
}
