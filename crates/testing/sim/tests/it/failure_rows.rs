//! Tests of the failure cases in `docs/development/failures.md` that need a whole simulated node,
//! but no random workload or real process.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::{Producer, Record};
use headwater_log::disk::{Disk, Fault, FaultKind, MemDisk, read_whole};
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_protocol::messages::create_acls_response::CreateAclsResponse;
use headwater_protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use headwater_protocol::messages::delete_acls_response::DeleteAclsResponse;
use headwater_protocol::messages::describe_acls_request::DescribeAclsRequest;
use headwater_protocol::messages::describe_acls_response::DescribeAclsResponse;
use headwater_raft::METADATA_DIR;
use headwater_records::{Scratch, batches};
use headwater_runtime::sim::Sim;
use headwater_sim::client::Client;
use headwater_sim::server::{Phase, Roles, Server, Shape};

use crate::support::SingleNode;
use crate::three::{ThreeNodes, start};

const DAY_MS: i64 = 86_400_000;
/// The wildcard value in an ACL filter.
const ANY: i8 = 1;

/// The files of a directory, with their bytes.
fn files(disk: &MemDisk, folder: &str) -> BTreeMap<String, Vec<u8>> {
    let bytes =
        |name: &str| read_whole(disk, &format!("{folder}/{name}"), u64::MAX).unwrap().unwrap();
    disk.list(folder)
        .unwrap()
        .into_iter()
        .map(|file| (file.name.clone(), bytes(&file.name)))
        .collect()
}

#[test]
fn x7_a_node_that_fails_at_every_start_says_why_and_leaves_its_data() {
    let bench = SingleNode::new(7, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        for key in ["a", "b", "c"] {
            bench.write(&topic, key).await;
        }
        bench.server.kill();

        let disk = &bench.server.disks()[0];
        let data = || [files(disk, "t-0"), files(disk, METADATA_DIR)];
        let before = data();

        for _ in 0..5 {
            let path = format!("{METADATA_DIR}/0");
            let error = std::io::ErrorKind::Other;
            disk.inject(Fault { kind: FaultKind::Read, path, after: 0, times: u64::MAX, error });
            start(&bench.server);
            bench.sim.driver().sleep(Duration::from_secs(5)).await;
            let phase = bench.server.phase();
            assert!(
                matches!(&phase, Phase::Failed(why) if why.contains(METADATA_DIR)),
                "{phase:?}"
            );
            bench.server.kill();
            assert!(data() == before, "a start that failed has changed the logs");
        }

        bench.start().await;
        assert_eq!(bench.offsets(&topic).await, [0, 1, 2]);
    });
}

#[test]
fn n7_a_peer_that_stops_reading_is_disconnected_after_the_idle_time() {
    const REQUESTS: usize = 50_000;
    const IDLE: Duration = Duration::from_secs(10);
    for (silence, is_closed) in [(IDLE / 4, false), (2 * IDLE, true)] {
        let bench = SingleNode::new(7, &[("connections.max.idle.ms", "10000")]);
        let sim = bench.sim.clone();
        sim.run_until(async move {
            bench.start().await;
            let mut connection = bench.client.connect().await.unwrap();
            let request = ApiVersionsRequest::default();
            let frames: Vec<u8> =
                (0..REQUESTS).flat_map(|_| connection.frame(0, &request)).collect();
            let written = connection.write_while_it_goes(&frames, Duration::from_secs(1)).await;
            assert!(written < frames.len(), "the node has buffered all responses");
            bench.client.runtime.sleep(silence).await;
            let sent = written / (frames.len() / REQUESTS);
            let mut received = 0;
            while received < sent && connection.receive::<ApiVersionsResponse>().await.is_ok() {
                received += 1;
            }
            assert_eq!(
                received < sent,
                is_closed,
                "{received} of {sent} responses after {silence:?}"
            );
        });
    }
}

#[test]
fn c3_a_clock_that_jumps_ahead_deletes_only_what_the_policy_covers() {
    let often =
        ["log.retention.check.interval.ms", "log.cleaner.backoff.ms", "log.initial.task.delay.ms"];
    let bench = SingleNode::new(3, &often.map(|setting| (setting, "100")));
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;

        let day = DAY_MS.to_string();
        let week = (7 * DAY_MS).to_string();
        let compacted = |lag| {
            let eager = [
                ("cleanup.policy", "compact"),
                ("segment.ms", "1"),
                ("min.cleanable.dirty.ratio", "0"),
            ];
            [&eager[..], &[("min.compaction.lag.ms", lag)]].concat()
        };
        let cases: [(_, _, &[i64]); 5] = [
            ("day", vec![("retention.ms", day.as_str())], &[]),
            ("week", vec![("retention.ms", week.as_str())], &[0, 1, 2]),
            ("unlimited", vec![("retention.ms", "-1")], &[0, 1, 2]),
            // Offset 1 survives compaction, because the record that supersedes it is in the active
            // segment, which is not compacted.
            ("compacted-after-a-day", compacted(day.as_str()), &[1, 2]),
            ("compacted-after-a-week", compacted(week.as_str()), &[0, 1, 2]),
        ];

        let mut topics = Vec::new();
        for (name, configs, left) in cases {
            let topic = bench.topic_with(name, &configs).await;
            for _ in 0..3 {
                bench.write(&topic, "key").await;
                bench.sim.driver().sleep(Duration::from_millis(200)).await;
            }
            assert_eq!(bench.offsets(&topic).await, [0, 1, 2], "{name}");
            topics.push((topic, left));
        }

        for offset_ms in [2 * DAY_MS, 0] {
            bench.sim.set_wall_clock_offset(bench.server.node(), offset_ms);
            bench.sim.driver().sleep(Duration::from_secs(5)).await;
            for (topic, left) in &topics {
                assert_eq!(bench.offsets(topic).await, *left, "{}", topic.name);
            }
        }
    });
}

/// Tests that every record reaches its intended partition when Produce requests cover several
/// partitions and are retried after failovers. Each record's value names its partition.
#[test]
fn r9_the_producer_writes_each_record_to_its_own_partition() {
    const ROUNDS: usize = 9;
    let three = ThreeNodes::new(9, &[]);
    let places = [("t", 0), ("t", 1), ("u", 0), ("u", 1)];
    for name in ["t", "u"] {
        three.create(NewTopic {
            partitions: Some(2),
            replication_factor: Some(3),
            ..NewTopic::new(name)
        });
    }

    let runtime = three.clients.clone();
    let config = three.client();
    let nodes = three.nodes.clone();
    three.sim.run_until(async move {
        let producer = Producer::from_properties(&runtime, &config).unwrap();
        for round in 0..ROUNDS {
            let record = |(topic, index)| {
                Record::new(topic, format!("{topic}-{index}")).with_partition(index)
            };
            let sent = places.map(|place| {
                let producer = producer.clone();
                let record = record(place);
                runtime.spawn_local("send", async move { producer.send(record).await.unwrap() })
            });
            runtime.sleep(Duration::from_millis(round as u64)).await;
            start(&nodes[round % 3]);
            for record in sent {
                record.await.unwrap();
            }
            runtime.sleep(Duration::from_secs(10)).await;
        }
    });

    for (node, (topic, index)) in
        three.nodes.iter().flat_map(|node| places.map(|place| (node, place)))
    {
        let folder = format!("{topic}-{index}");
        let segment = &files(&node.disks()[0], &folder)["00000000000000000000.log"];
        let mut values = Vec::new();
        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        for batch in batches(segment).map_while(Result::ok) {
            let records = batch.records(&mut scratch, &mut space, 1 << 20).unwrap();
            values.extend(records.map(|record| record.unwrap().value.unwrap().to_vec()));
        }
        assert_eq!(values, vec![folder.into_bytes(); ROUNDS]);
    }
}

/// Creates or deletes the ACL of a topic, retrying until it succeeds.
async fn change_acl(client: &Client, topic: &str, creates: bool) {
    let creation = AclCreation {
        resource_type: 2,
        resource_name: topic.to_owned(),
        resource_pattern_type: 3,
        principal: "User:reader".to_owned(),
        host: "*".to_owned(),
        operation: 3,
        permission_type: 3,
    };
    let filter = DeleteAclsFilter {
        resource_type_filter: ANY,
        resource_name_filter: Some(topic.to_owned()),
        pattern_type_filter: ANY,
        principal_filter: None,
        host_filter: None,
        operation: ANY,
        permission_type: ANY,
    };
    let create = CreateAclsRequest { creations: vec![creation] };
    let delete = DeleteAclsRequest { filters: vec![filter] };

    for _ in 0..100 {
        let code = match creates {
            true => {
                client.ask(3, &create).await.map(|it: CreateAclsResponse| it.results[0].error_code)
            }
            false => client
                .ask(3, &delete)
                .await
                .map(|it: DeleteAclsResponse| it.filter_results[0].error_code),
        };
        if code.is_ok_and(|code| code == 0) {
            return;
        }
        client.runtime.sleep(Duration::from_millis(500)).await;
    }

    panic!("the ACL of {topic} does not change");
}

async fn topics_with_acls(client: &Client) -> BTreeSet<String> {
    let all = DescribeAclsRequest {
        resource_type_filter: ANY,
        resource_name_filter: None,
        pattern_type_filter: ANY,
        principal_filter: None,
        host_filter: None,
        operation: ANY,
        permission_type: ANY,
    };
    let response: DescribeAclsResponse = client.ask(3, &all).await.unwrap();
    response.resources.into_iter().map(|resource| resource.resource_name).collect()
}

/// Each node misses creations and deletions while it is down, and catches up from the log or from a
/// snapshot.
#[test]
fn s2_all_nodes_have_the_same_acls_after_restarts() {
    let sim = Sim::new(2);
    let overrides = [
        ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
        ("super.users", "User:ANONYMOUS"),
        ("metadata.log.max.record.bytes.between.snapshots", "500"),
        ("metadata.log.segment.ms", "300"),
        ("metadata.max.retention.bytes", "1"),
    ];
    let overrides = overrides.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let shape = Shape { cores: 1, directories: 1, overrides, transaction_version: 0 };
    let roles = Roles {
        voters: vec![1, 2, 3],
        brokers: vec![1, 2, 3],
        static_voters: false,
        features: BTreeMap::new(),
    };

    let nodes: Vec<Server> = (1..=3).map(|id| Server::member(&sim, &shape, &roles, id)).collect();
    nodes.iter().for_each(start);
    let runtime = sim.start(sim.add_node("clients", 1), |_| async {});

    sim.run_until(async move {
        let of = |node: &Server| Client {
            runtime: runtime.clone(),
            address: node.address(),
            routes: None,
            history: Default::default(),
        };
        let mut expected = BTreeSet::<String>::new();
        for round in 0..9 {
            let down = &nodes[round % 3];
            let client = of(&nodes[(round + 1) % 3]);

            if round % 2 == 0 {
                down.kill()
            } else {
                down.power_loss()
            }
            if let Some(oldest) = expected.pop_first() {
                change_acl(&client, &oldest, false).await;
            }
            for topic in [format!("t{round}a"), format!("t{round}b")] {
                change_acl(&client, &topic, true).await;
                expected.insert(topic);
            }

            start(down);
            runtime.sleep(Duration::from_secs(20)).await;
            for node in &nodes {
                assert_eq!(
                    topics_with_acls(&of(node)).await,
                    expected,
                    "node {}, round {round}",
                    node.id()
                );
            }
        }
    });
}
