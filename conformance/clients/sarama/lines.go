package main

import (
	"bufio"
	"os"

	"github.com/IBM/sarama"
	. "headwater/conformance/frame"
)

// produceLines writes each line of standard input with an idempotent producer, without waiting for the earlier ones.
func produceLines(topic string) {
	producer, err := sarama.NewAsyncProducer([]string{Bootstrap}, settings(idempotent, func(made *sarama.Config) {
		made.Producer.Return.Successes, made.Producer.Flush.MaxMessages = false, 2
		made.Producer.Retry = sarama.NewConfig().Producer.Retry
	}))
	Must(err)

	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			producer.Input() <- &sarama.ProducerMessage{Topic: topic, Value: sarama.StringEncoder(lines.Text())}
		}
		producer.AsyncClose()
	}()
	for failure := range producer.Errors() {
		Must(failure)
	}
}
