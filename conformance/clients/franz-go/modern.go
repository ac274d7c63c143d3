package main

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Groups of the consumer protocol (KIP-848): the coordinator assigns.
func registerModernGroups() {
	add("consumer_protocol_reads_all", modernReadsAll)
	add("consumer_protocol_two_members", func(ctx context.Context) { modernTwoMembers(ctx, kgo.StickyBalancer(), "uniform") })
	add("consumer_protocol_range", func(ctx context.Context) { modernTwoMembers(ctx, kgo.RangeBalancer(), "range") })
	add("consumer_protocol_static_member", modernStaticMember)
	add("consumer_protocol_pattern", modernPattern)
	add("consumer_protocol_offsets", modernOffsets)
	add("consumer_protocol_migration", modernMigration)
}

// quick is a new group whose members send heartbeats several times a second, and miss each other soon.
func quick(ctx context.Context, word string) string {
	group := fresh(word)
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeGroupConfig, group
	for key, value := range map[string]string{"consumer.heartbeat.interval.ms": "300", "consumer.session.timeout.ms": "5000"} {
		config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		config.Name, config.Value = key, &value
		resource.Configs = append(resource.Configs, config)
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)
	answer, err := request.RequestWith(ctx, shared)
	must(err)
	must(kerr.ErrorForCode(answer.Resources[0].ErrorCode))
	return group
}

func joinModern(group, topic string, options ...kgo.Opt) *member {
	return join(group, topic, append([]kgo.Opt{kgo.ServerSideBalancer(), kgo.Balancers(kgo.StickyBalancer())}, options...)...)
}

func describeModern(ctx context.Context, group string) kadm.DescribedConsumerGroup {
	described, err := kadm.NewClient(shared).DescribeConsumerGroups(ctx, group)
	must(err)
	must(described[group].Err)
	return described[group]
}

func modernReadsAll(ctx context.Context) {
	topic, group := create(ctx, "modern", 3, nil), quick(ctx, "modern")
	for round := range 2 {
		sendNumbers(ctx, topic, 3, round*300, round*300+300)
		one := joinModern(group, topic)
		takeNumbers(round*300, round*300+300, one)
		must(one.CommitUncommittedOffsets(ctx))
		one.leave()
	}
}

func modernTwoMembers(ctx context.Context, balancer kgo.GroupBalancer, assignor string) {
	topic, group := create(ctx, "modern-two", 4, nil), quick(ctx, "modern-two")
	one := joinModern(group, topic, kgo.Balancers(balancer), kgo.ClientID("me"))
	eventually("all partitions", func() bool { return len(one.partitions()) == 4 })
	two := joinModern(group, topic, kgo.Balancers(balancer))
	defer two.leave()
	shareFour(one, two)
	one.mutex.Lock()
	equal(len(one.taken), 2, "partitions taken")
	one.mutex.Unlock()
	sendNumbers(ctx, topic, 4, 0, 400)
	takeNumbers(0, 400, one, two)
	must(one.CommitUncommittedOffsets(ctx))
	must(two.CommitUncommittedOffsets(ctx))
	eventually("a stable group", func() bool { return describeModern(ctx, group).State == "Stable" })
	found := describeModern(ctx, group)
	equal(found.AssignorName, assignor, "assignor")
	equal(found.Epoch, found.AssignmentEpoch, "epochs")
	equal(len(found.Members), 2, "members")
	for _, each := range found.Members {
		equal(each.MemberEpoch, found.Epoch, "member epoch")
		equal(each.MemberType, 1, "member type")
		owner := two
		if each.ClientID == "me" {
			owner = one
		}
		equal(fmt.Sprint(each.TargetAssignment[topic]), fmt.Sprint(each.Assignment[topic]), "target")
		equal(fmt.Sprint(slices.Sorted(maps.Keys(each.Assignment[topic]))), fmt.Sprint(owner.partitions()), "assignment")
	}
	_, err := kadm.NewClient(shared).DeleteGroup(ctx, group)
	refused(err, kerr.NonEmptyGroup)
	one.leave()
	eventually("all partitions", func() bool { return len(two.partitions()) == 4 })
	sendNumbers(ctx, topic, 4, 400, 800)
	takeNumbers(400, 800, two)
}

// The client does not say that it will be back, so that its name is free when its session has ended.
func modernStaticMember(ctx context.Context) {
	topic, group := create(ctx, "modern-static", 4, nil), quick(ctx, "modern-static")
	one, two := joinModern(group, topic, kgo.InstanceID("one")), joinModern(group, topic, kgo.InstanceID("two"))
	defer two.leave()
	shareFour(one, two)
	found := describeModern(ctx, group)
	equal(*found.Members[0].InstanceID+" "+*found.Members[1].InstanceID, "one two", "instances")
	one.leave()
	back := joinModern(group, topic, kgo.InstanceID("one"))
	defer back.leave()
	shareFour(back, two)
	sendNumbers(ctx, topic, 4, 0, 100)
	takeNumbers(0, 100, back, two)
}

// The broker looks the pattern up, and finds what comes later.
func modernPattern(ctx context.Context) {
	word := fresh("pattern")
	first, group := create(ctx, word+"-a", 1, nil), quick(ctx, "modern-pattern")
	sendNumbers(ctx, first, 1, 0, 10)
	sendNumbers(ctx, create(ctx, "other", 1, nil), 1, 0, 10)
	pattern := "^.*" + regexp.QuoteMeta("-"+word) + "-[a-c].*$"
	one := joinModern(group, pattern, kgo.ConsumeRegex())
	defer one.leave()
	takeNumbers(0, 10, one)
	told := *describeModern(ctx, group).Members[0].SubscribedTopicRegex
	equal(strings.Contains(told, pattern), true, "the pattern is told: "+told)
	second := create(ctx, word+"-b", 2, nil)
	sendNumbers(ctx, second, 2, 10, 30)
	takeNumbers(10, 30, one)
}

func modernOffsets(ctx context.Context) {
	admin := kadm.NewClient(shared)
	topic, group := create(ctx, "modern-offsets", 2, nil), quick(ctx, "modern-offsets")
	sendNumbers(ctx, topic, 2, 0, 100)
	var wanted kadm.Offsets
	wanted.Add(kadm.Offset{Topic: topic, Partition: 0, At: 7, LeaderEpoch: 0, Metadata: "why"})
	wanted.Add(kadm.Offset{Topic: topic, Partition: 1, At: 50, LeaderEpoch: -1})
	must(admin.CommitAllOffsets(ctx, group, wanted))
	one := joinModern(group, topic)
	eventually("43 records", func() bool {
		one.mutex.Lock()
		defer one.mutex.Unlock()
		return len(one.found) == 43
	})
	refused(admin.CommitAllOffsets(ctx, group, wanted), kerr.UnknownMemberID)
	must(one.CommitRecords(ctx, &kgo.Record{Topic: topic, Partition: 0, Offset: 20, LeaderEpoch: 0}))
	found, err := admin.FetchOffsets(ctx, group)
	must(err)
	equal(found[topic][0].At, 21, "what the member committed")
	equal(found[topic][1].At, 50, "what it did not")
	one.leave()
	_, err = admin.DeleteGroup(ctx, group)
	must(err)
	refused(func() error { described, _ := admin.DescribeConsumerGroups(ctx, group); return described[group].Err }(), kerr.GroupIDNotFound)
}

// Members of both protocols in one group, up and down again.
func modernMigration(ctx context.Context) {
	topic, group := create(ctx, "modern-mixed", 4, nil), quick(ctx, "modern-mixed")
	old := join(group, topic, kgo.Balancers(kgo.CooperativeStickyBalancer()))
	eventually("all partitions", func() bool { return len(old.partitions()) == 4 })
	one := joinModern(group, topic)
	shareFour(old, one)
	for _, each := range describeModern(ctx, group).Members {
		equal(each.MemberType >= 0 && each.MemberType <= 1, true, "member type")
	}
	sendNumbers(ctx, topic, 4, 0, 100)
	takeNumbers(0, 100, old, one)
	must(old.CommitUncommittedOffsets(ctx))
	must(one.CommitUncommittedOffsets(ctx))
	one.leave()
	eventually("all partitions", func() bool { return len(old.partitions()) == 4 })
	sendNumbers(ctx, topic, 4, 100, 200)
	takeNumbers(100, 200, old)
	described, err := kadm.NewClient(shared).DescribeGroups(ctx, group)
	must(err)
	equal(described[group].Protocol, "cooperative-sticky", "protocol in the end")
	old.leave()
}
