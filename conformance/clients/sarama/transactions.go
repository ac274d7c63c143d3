package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/IBM/sarama"
	. "headwater/conformance/frame"
)

var transactions = Transactions{
	Writer: newWriter,
	IsFenced: func(err error) bool {
		return errors.Is(err, sarama.ErrProducerFenced) || errors.Is(err, sarama.ErrInvalidProducerEpoch)
	},
	Transform: transform,
	Read:      readAt,
	Create:    func(word string, partitions int32) string { return create(word, partitions) },
	Send: func(topic string, values []string) {
		Must(send(messages(topic, 0, "k", values), idempotent))
	},
}

type writer struct{ sarama.SyncProducer }

func newWriter(id string, timeout time.Duration) Writer {
	made, err := sarama.NewSyncProducer([]string{Bootstrap}, settings(idempotent, func(made *sarama.Config) {
		made.Producer.Transaction.ID, made.Producer.Transaction.Timeout = id, timeout
	}))
	Must(err)
	return writer{made}
}

func (one writer) Begin() error  { return one.BeginTxn() }
func (one writer) Commit() error { return one.CommitTxn() }
func (one writer) Abort() error  { return one.AbortTxn() }
func (one writer) Close()        { one.SyncProducer.Close() }

func (one writer) Send(topic string, partition int32, key string, values []string) error {
	err := one.SendMessages(messages(topic, partition, key, values))
	if several, ok := err.(sarama.ProducerErrors); ok && len(several) > 0 {
		return several[0].Err
	}
	return err
}

func messages(topic string, partition int32, key string, values []string) []*sarama.ProducerMessage {
	var all []*sarama.ProducerMessage
	for _, each := range values {
		one := message(topic, partition, each)
		one.Key = sarama.StringEncoder(key)
		all = append(all, one)
	}
	return all
}

func transform(group, from, to string, count int, commit bool) {
	one := join(group, from)
	defer one.leave()
	var taken []string
	var last int // the numbers are their own offsets
	Eventually("the records", func() bool {
		one.mutex.Lock()
		defer one.mutex.Unlock()
		if len(one.found) < count {
			return false
		}
		for _, each := range one.found[:count] {
			taken, last = append(taken, fmt.Sprint(each)), each
		}
		return true
	})
	producer := newWriter(group, time.Minute).(writer)
	defer producer.Close()
	Must(producer.Begin())
	Must(producer.Send(to, 0, "k", Doubles(taken)))
	next := &sarama.PartitionOffsetMetadata{Partition: 0, Offset: int64(last) + 1, LeaderEpoch: -1}
	Must(producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{from: {next}}, group))
	if commit {
		Must(producer.Commit())
	} else {
		Must(producer.Abort())
	}
}

func readAt(topic string, partitions, count int, committed bool) []Record {
	consumer, err := sarama.NewConsumer([]string{Bootstrap}, settings(func(made *sarama.Config) {
		if committed {
			made.Consumer.IsolationLevel = sarama.ReadCommitted
		}
	}))
	Must(err)
	defer consumer.Close()
	arriving := make(chan *sarama.ConsumerMessage, 100)
	for partition := range partitions {
		one, err := consumer.ConsumePartition(topic, int32(partition), 0)
		Must(err)
		defer one.Close()
		go func() {
			for each := range one.Messages() {
				arriving <- each
			}
		}()
	}
	var found []Record
	for patience := 30 * time.Second; ; {
		if len(found) >= count {
			patience = 300 * time.Millisecond
		}
		select {
		case each := <-arriving:
			found = append(found, Record{Partition: each.Partition, Offset: each.Offset, Key: string(each.Key), Value: string(each.Value)})
			continue
		case <-time.After(patience):
		}
		break
	}
	Equal(len(found), count, "records")
	return found
}
