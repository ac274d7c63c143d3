// The franz-go client of versions.py: versions BOOTSTRAP TOPIC
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	producer, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.DefaultProduceTopic(os.Args[2]), kgo.ProducerLinger(0))
	if err != nil {
		panic(err)
	}
	defer producer.Close()

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var results []chan error
		for _, word := range strings.Fields(lines.Text()) {
			parts, result := strings.Split(word, ":"), make(chan error, 1)
			headers := []kgo.RecordHeader{{Key: "headwater-version", Value: []byte(parts[1])}}
			record := &kgo.Record{Key: []byte(parts[0]), Value: []byte(parts[2]), Headers: headers}
			producer.Produce(context.Background(), record, func(_ *kgo.Record, err error) { result <- err })
			results = append(results, result)
		}

		for _, result := range results {
			switch err := <-result; {
			case err == nil:
				fmt.Println("ok")
			case errors.Is(err, kerr.InvalidRecord):
				fmt.Println("refused")
			default:
				fmt.Println(err)
			}
		}
	}
}
