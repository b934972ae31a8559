// The producers and consumers of perf/workloads.py. The one argument is a Load in JSON.
//
// Once the load runs, the program answers each line of stdin with the figures since the previous line. At the end of
// stdin it stops the producers and waits for the consumers. It exits with 1 if a request fails or a record is missing.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json/v2"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Load has the fields of Load in perf/loads.py, which explains them, and says where the load goes.
type Load struct {
	Brokers, Command                                     []string // Command: a producer to run in place of franz-go's
	Topic, Truststore, Codec, Software                   string
	Partitions, Producers, Size, Keys, Window, Batch     int
	Linger, Acks, Transaction, Groups, Members, Listings int
	Rate                                                 float64
	Commits, Sessions, Reconnects                        bool
}

// parseLoad refuses every field and value that the clients would ignore.
func parseLoad(text string) (load Load, err error) {
	err = json.Unmarshal([]byte(text), &load, json.RejectUnknownMembers(true), json.MatchCaseInsensitiveNames(true))
	switch _, isKnown := codecs[load.Codec]; {
	case err != nil:
	case !isKnown:
		err = fmt.Errorf("unknown codec %q", load.Codec)
	case load.Acks != -1 && load.Acks != 1:
		err = fmt.Errorf("acks is %d, and must be -1 or 1", load.Acks)
	case load.Transaction > 0 && (load.Acks == 1 || load.Reconnects):
		err = errors.New("a transaction needs acks=-1, and cannot reconnect")
	case len(load.Command) > 0 && (load.Rate > 0 || load.Transaction > 0 || load.Reconnects || load.Truststore != "" || load.Keys == 0):
		err = errors.New("only franz-go sends loads with a rate, transactions, reconnects, TLS or null keys")
	}
	return load, err
}

func check(what string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", what, err)
		os.Exit(1)
	}
}

// within ends the program if the step hangs.
func within(what string, step func()) {
	defer time.AfterFunc(3*time.Minute, func() { check(what, context.DeadlineExceeded) }).Stop()
	step()
}

func (load *Load) client(own ...kgo.Opt) *kgo.Client {
	common := []kgo.Opt{
		kgo.SeedBrokers(load.Brokers...),
		kgo.DefaultProduceTopic(load.Topic),
		kgo.SoftwareNameAndVersion(load.Software, "1"),
		kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(100 * time.Millisecond),
	}
	if load.Truststore != "" {
		pem, err := os.ReadFile(load.Truststore)
		check("reading the truststore", err)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(pem)
		common = append(common, kgo.DialTLSConfig(&tls.Config{RootCAs: roots}))
	}
	client, err := kgo.NewClient(append(common, own...)...)
	check("configuring a client", err)
	return client
}

func (load *Load) listTopics(running context.Context) {
	broker := load.client().SeedBrokers()[0] // the client itself would answer from its cache
	for ticks := time.Tick(time.Second / time.Duration(load.Listings)); running.Err() == nil; <-ticks {
		_, err := kmsg.NewPtrMetadataRequest().RequestWith(context.Background(), broker)
		check("listing the topics", err)
	}
}

func main() {
	load, err := parseLoad(strings.Join(os.Args[1:], " "))
	check("reading the load", err)
	debug.SetGCPercent(400) // the clients share their cores with the brokers
	var meter Meter
	var producers, consumers sync.WaitGroup
	consuming, stopConsumers := context.WithCancel(context.Background())
	groups := make([]Group, load.Groups)
	for index := range groups {
		groups[index].name = fmt.Sprintf("%s-%d", load.Topic, index)
		for range load.Members {
			consumers.Go(func() { load.consume(consuming, &groups[index], &meter) })
		}
	}
	within("forming the groups", func() { load.awaitMembers(groups) })
	// Only now, because a rebalance could deliver these records twice, which would hide missing ones.
	within("writing to each partition", func() { load.touchPartitions(&meter) })
	awaitRecords(groups, meter.acknowledged.Load())

	producing, stopProducers := context.WithCancel(context.Background())
	acknowledged := meter.acknowledged.Load
	var piped atomic.Int64
	if len(load.Command) > 0 {
		client := load.client()
		acknowledged = func() int64 { return load.committedRecords(client) }
	}
	for index := range load.Producers {
		if len(load.Command) > 0 {
			producers.Go(func() { piped.Add(load.pipe(producing)) })
		} else {
			producers.Go(func() { load.produce(producing, index, &meter) })
		}
	}
	if load.Listings > 0 {
		producers.Go(func() { load.listTopics(producing) })
	}
	within("waiting for the first acknowledgement", func() {
		for acknowledged() == int64(load.Partitions) {
			time.Sleep(pollInterval)
		}
	})
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		figures, err := json.Marshal(meter.take(acknowledged()))
		check("printing the figures", err)
		fmt.Printf("%s\n", figures)
	}
	stopProducers()
	within("stopping the producers", producers.Wait)
	awaitRecords(groups, meter.acknowledged.Load()+piped.Load())
	stopConsumers()
	within("leaving the groups", consumers.Wait)
}
