// The Go applications; ../README.md says what they do.
package main

import (
	"context"
	"crypto/tls"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var (
	name     = os.Getenv("NAME")
	seeds    = strings.Split(os.Getenv("BROKERS"), ",")
	isSecure = os.Getenv("CA") != ""
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func copyInTransactions(ctx context.Context) {
	options := []kgo.Opt{kgo.SeedBrokers(seeds...), kgo.ConsumeTopics("in"), kgo.ConsumerGroup(name), kgo.DefaultProduceTopic(name + "-out"),
		kgo.TransactionalID(os.Getenv("MEMBER")), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if isSecure {
		options = append(options, kgo.DialTLSConfig(&tls.Config{}), kgo.SASL(scram.Auth{User: name, Pass: name + "-secret"}.AsSha256Mechanism()))
	}
	session, err := kgo.NewGroupTransactSession(options...)
	check(err)
	for {
		polled := session.PollFetches(ctx)
		check(polled.Err())
		var copies []*kgo.Record
		for _, record := range polled.Records() {
			copies = append(copies, kgo.KeySliceRecord(record.Key, record.Value))
		}
		check(session.Begin())
		check(session.ProduceSync(ctx, copies...).FirstErr())
		_, err = session.End(ctx, kgo.TryCommit)
		check(err)
	}
}

type copier struct{ sarama.SyncProducer }

func (copier) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (copier) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (c copier) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		_, _, err := c.SendMessage(&sarama.ProducerMessage{Topic: name + "-out", Value: sarama.ByteEncoder(record.Value)})
		check(err)
		session.MarkMessage(record, "")
	}
	return nil
}

func copyWithSarama(ctx context.Context) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Producer.Return.Successes = true
	config.Net.TLS.Enable, config.Net.SASL.Enable = isSecure, isSecure
	config.Net.SASL.User, config.Net.SASL.Password = name, name+"-secret"
	producer, err := sarama.NewSyncProducer(seeds, config)
	check(err)
	group, err := sarama.NewConsumerGroup(seeds, name, config)
	for err == nil {
		err = group.Consume(ctx, []string{"in"}, copier{producer})
	}
	check(err)
}

func main() {
	check(os.Setenv("SSL_CERT_FILE", os.Getenv("CA")))
	if name == "sarama" {
		copyWithSarama(context.Background())
	} else {
		copyInTransactions(context.Background())
	}
}
