package frame

import (
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Writer is a producer with a transactional id, in any client.
type Writer interface {
	Begin() error
	// Send writes the values and waits for the answers.
	Send(topic string, partition int32, key string, values []string) error
	Commit() error
	Abort() error
	Close()
}

// Record is what a reader found.
type Record struct {
	Partition  int32
	Offset     int64
	Key, Value string
}

// Transactions is what a client has to bring for the checks of transactions.
type Transactions struct {
	// Writer makes a producer and initializes it, at the latest when it begins.
	Writer func(id string, timeout time.Duration) Writer
	// IsFenced tells whether the error says that this producer's time is over.
	IsFenced func(error) bool
	// Transform takes the next count records of a topic's only partition as a member of the group, writes their doubles and commits
	// the offset in one transaction, or aborts it.
	Transform func(group, from, to string, count int, commit bool)
	// Read reads count records, and makes sure that there is no further one.
	Read func(topic string, partitions, count int, committed bool) []Record
	// Create makes a topic, and Send writes to its first partition without a transaction.
	Create func(word string, partitions int32) string
	Send   func(topic string, values []string)
}

const longTransaction = time.Minute

// Checks are the checks by name.
func (client Transactions) Checks() map[string]func() {
	return map[string]func(){
		"transaction_commits_and_aborts":   client.commitsAndAborts,
		"transaction_holds_readers_back":   client.holdsReadersBack,
		"transaction_of_an_older_producer": client.olderProducer,
		"transaction_times_out":            client.timesOut,
		"transaction_with_offsets":         client.withOffsets,
	}
}

func (client Transactions) has(topic string, committed bool, wanted []string) {
	var found []string
	for _, each := range client.Read(topic, 1, len(wanted), committed) {
		found = append(found, each.Value)
	}
	if !slices.Equal(found, wanted) {
		Fail("committed %v: found %.200v", committed, found)
	}
}

func (client Transactions) open(id string, timeout time.Duration, topic string, values []string) Writer {
	one := client.Writer(id, timeout)
	Must(one.Begin())
	Must(one.Send(topic, 0, "k", values))
	return one
}

// isOver makes sure that one of the two fails, because a newer producer or the coordinator has ended this one's transaction.
func (client Transactions) isOver(errors ...error) {
	for _, err := range errors {
		if err != nil {
			Equal(client.IsFenced(err), true, fmt.Sprint("fenced, by ", err))
			return
		}
	}
	Fail("no error")
}

func (client Transactions) commitsAndAborts() {
	topic := client.Create("ends", 1)
	one := client.Writer(topic, longTransaction)
	defer one.Close()
	var committed []string
	for i := range 6 {
		values := Numbers(i*10, i*10+10)
		Must(one.Begin())
		Must(one.Send(topic, 0, "k", values))
		if i%2 == 0 {
			Must(one.Commit())
			committed = append(committed, values...)
		} else {
			Must(one.Abort())
		}
	}
	client.has(topic, true, committed)
	client.has(topic, false, Numbers(0, 60))
}

func (client Transactions) holdsReadersBack() {
	topic := client.Create("holds", 1)
	one := client.open(topic, longTransaction, topic, Numbers(0, 3))
	defer one.Close()
	client.Send(topic, Numbers(3, 4))
	client.has(topic, true, nil)
	client.has(topic, false, Numbers(0, 4))
	Must(one.Commit())
	client.has(topic, true, Numbers(0, 4))
}

func (client Transactions) olderProducer() {
	topic := client.Create("older", 1)
	older := client.open(topic, longTransaction, topic, Numbers(0, 5))
	newer := client.open(topic, longTransaction, topic, Numbers(5, 8))
	defer newer.Close()
	client.isOver(older.Send(topic, 0, "k", []string{"late"}), older.Commit())
	Must(newer.Commit())
	client.has(topic, true, Numbers(5, 8))
}

func (client Transactions) timesOut() {
	topic := client.Create("late", 1)
	one := client.open(topic, time.Second, topic, Numbers(0, 5))
	client.Send(topic, Numbers(5, 6))
	client.has(topic, true, Numbers(5, 6))
	client.isOver(one.Commit())
}

// What an aborted transaction has taken is taken again by the next member.
func (client Transactions) withOffsets() {
	from, to, group := client.Create("source", 1), client.Create("target", 1), Fresh("transform")
	client.Send(from, Numbers(0, 60))
	client.Transform(group, from, to, 20, true)
	client.Transform(group, from, to, 20, false)
	client.Transform(group, from, to, 40, true)
	client.has(to, true, Doubles(Numbers(0, 60)))
	client.has(to, false, Doubles(slices.Concat(Numbers(0, 40), Numbers(20, 60))))
}

// Doubles are the numbers times two.
func Doubles(numbers []string) []string {
	var all []string
	for _, each := range numbers {
		number, err := strconv.Atoi(each)
		Must(err)
		all = append(all, strconv.Itoa(2*number))
	}
	return all
}

// The series that each client writes for conformance/clients/transactions; see lib/transactions.py.
const transactionsOfASeries, recordsOfATransaction, partitionsOfASeries = 10, 10, 3

// WriteSeries is the part of one client in what conformance/clients/transactions/run reads.
func (client Transactions) WriteSeries(topic, name string) {
	one := client.Writer(topic+"-"+name, longTransaction)
	defer one.Close()
	for i := range transactionsOfASeries {
		Must(one.Begin())
		for partition := range partitionsOfASeries {
			var values []string
			for j := partition; j < recordsOfATransaction; j += partitionsOfASeries {
				values = append(values, fmt.Sprint(i, " ", j))
			}
			Must(one.Send(topic, int32(partition), name, values))
		}
		if i%2 == 0 {
			Must(one.Commit())
		} else {
			Must(one.Abort())
		}
	}
}

// PrintAll writes every record, a line each, for conformance/clients/transactions/run.
func (client Transactions) PrintAll(topic string, count int, isolation string) {
	for _, each := range client.Read(topic, partitionsOfASeries, count, isolation == "read_committed") {
		fmt.Println(each.Partition, each.Offset, each.Key, each.Value)
	}
}
