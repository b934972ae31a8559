package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// pipe runs the producer of another library, and writes each record to its stdin as a line of key, tab and value.
// The values have no stamp, so the latencies of such a load mean nothing. It returns the number of records.
func (load *Load) pipe(running context.Context) (records int64) {
	command := exec.Command(load.Command[0], load.Command[1:]...)
	command.Stdout, command.Stderr = os.Stderr, os.Stderr
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	stdin, err := command.StdinPipe()
	check("making a pipe", err)
	what := "producing with " + load.Command[0]
	check(what, command.Start())
	lines := bufio.NewWriterSize(stdin, 64<<10)
	for ; running.Err() == nil; records++ {
		_, err := fmt.Fprintf(lines, "%s\t%s\n", load.key(), load.value())
		check(what, err)
	}
	check(what, lines.Flush())
	check(what, stdin.Close())
	check(what, command.Wait())
	return records
}

// committedRecords returns the sum of the partitions' end offsets.
func (load *Load) committedRecords(client *kgo.Client) (records int64) {
	topic := kmsg.ListOffsetsRequestTopic{Topic: load.Topic}
	for index := range int32(load.Partitions) {
		partition := kmsg.NewListOffsetsRequestTopicPartition()
		partition.Partition, partition.Timestamp = index, -1
		topic.Partitions = append(topic.Partitions, partition)
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(context.Background(), client)
	check("listing the end offsets", err)
	for _, topic := range response.Topics {
		for _, partition := range topic.Partitions {
			check("listing the end offsets", kerr.ErrorForCode(partition.ErrorCode))
			records += partition.Offset
		}
	}
	return records
}
