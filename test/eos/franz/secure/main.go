// secure BROKERS CA-FILE USER TOPIC [COUNT]: logs in over TLS with the password in MQ_PASSWORD. Without COUNT it
// produces the lines of stdin. With COUNT it prints so many records, as a member of the group USER.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func produce(client *kgo.Client, topic string) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		record := &kgo.Record{Topic: topic, Value: []byte(lines.Text())}
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(context.Background()))
}

func consume(client *kgo.Client, count int) {
	for count > 0 {
		fetches := client.PollRecords(context.Background(), count)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			fmt.Println(string(record.Value))
			count--
		}
	}
}

func main() {
	user, topic, consumes := os.Args[3], os.Args[4], len(os.Args) > 5
	pem, err := os.ReadFile(os.Args[2])
	check(err)
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(pem)
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: authorities}),
		kgo.SASL(scram.Auth{User: user, Pass: os.Getenv("MQ_PASSWORD")}.AsSha512Mechanism()),
	}
	if consumes {
		options = append(options, kgo.ConsumerGroup(user), kgo.ConsumeTopics(topic))
	}
	client, err := kgo.NewClient(options...)
	check(err)
	defer client.Close()
	if !consumes {
		produce(client, topic)
		return
	}
	count, err := strconv.Atoi(os.Args[5])
	check(err)
	consume(client, count)
}
