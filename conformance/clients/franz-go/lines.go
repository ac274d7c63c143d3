package main

import (
	"bufio"
	"context"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
)

// produceLines writes each line of standard input with an idempotent producer, without waiting for the earlier ones.
func produceLines(topic string) {
	ctx := context.Background()
	producer := client(kgo.ProducerLinger(0), kgo.StopProducerOnDataLossDetected())
	defer producer.Close()

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		producer.Produce(ctx, &kgo.Record{Topic: topic, Value: []byte(lines.Text())}, func(_ *kgo.Record, err error) { must(err) })
	}
	must(producer.Flush(ctx))
}
