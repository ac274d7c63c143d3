package main

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"headwater/conformance/frame"
)

var transactions = frame.Transactions{
	Writer: newWriter,
	IsFenced: func(err error) bool {
		// The third is what a commit hears that comes after the coordinator's abort, in the second protocol.
		return errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) || errors.Is(err, kerr.InvalidTxnState)
	},
	Transform: transform,
	Read:      readAt,
	Create: func(word string, partitions int32) string {
		return create(context.Background(), word, partitions, nil)
	},
	Send: func(topic string, values []string) {
		must(send(context.Background(), records(topic, 0, "k", values)))
	},
}

// The frame's checks run here beside those of this client.
func registerTransactions() {
	for name, run := range transactions.Checks() {
		add(name, func(context.Context) { run() })
	}
}

func patience() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 30*time.Second)
}

type writer struct{ *kgo.Client }

func newWriter(id string, timeout time.Duration) frame.Writer {
	// Every client reads conformance/clients/transactions, and kafkajs knows no codec that this one would choose.
	return writer{client(kgo.TransactionalID(id), kgo.TransactionTimeout(timeout), kgo.ProducerBatchCompression(kgo.NoCompression()))}
}

func (one writer) Begin() error  { return one.BeginTransaction() }
func (one writer) Commit() error { return one.end(kgo.TryCommit) }
func (one writer) Abort() error  { return one.end(kgo.TryAbort) }

func (one writer) end(how kgo.TransactionEndTry) error {
	ctx, cancel := patience()
	defer cancel()
	return one.EndTransaction(ctx, how)
}

func (one writer) Send(topic string, partition int32, key string, values []string) error {
	ctx, cancel := patience()
	defer cancel()
	return one.ProduceSync(ctx, records(topic, partition, key, values)...).FirstErr()
}

func records(topic string, partition int32, key string, values []string) []*kgo.Record {
	var all []*kgo.Record
	for _, each := range values {
		all = append(all, record(topic, partition, key, each))
	}
	return all
}

func transform(group, from, to string, count int, commit bool) {
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(bootstrap), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.TransactionalID(group), kgo.ConsumerGroup(group), kgo.ConsumeTopics(from), kgo.FetchMaxWait(100*time.Millisecond),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	must(err)
	defer session.Close()
	ctx, cancel := patience()
	defer cancel()
	var taken []*kgo.Record
	for len(taken) < count {
		must(ctx.Err())
		taken = append(taken, session.PollRecords(ctx, count-len(taken)).Records()...)
	}
	must(session.Begin())
	must(session.ProduceSync(ctx, records(to, 0, "k", frame.Doubles(values(taken)))...).FirstErr())
	committed, err := session.End(ctx, kgo.TransactionEndTry(commit))
	must(err)
	equal(committed, commit, "committed")
}

func readAt(topic string, partitions, count int, committed bool) []frame.Record {
	var numbers []int32
	for partition := range partitions {
		numbers = append(numbers, int32(partition))
	}
	level := kgo.ReadUncommitted()
	if committed {
		level = kgo.ReadCommitted()
	}
	var found []frame.Record
	for _, each := range read(context.Background(), topic, numbers, kgo.NewOffset().At(0), count, kgo.FetchIsolationLevel(level)) {
		found = append(found, frame.Record{Partition: each.Partition, Offset: each.Offset, Key: string(each.Key), Value: string(each.Value)})
	}
	return found
}
