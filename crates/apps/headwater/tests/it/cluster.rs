//! Tests of a cluster of several nodes, one of which is the controller.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Error, ErrorCode, Producer, Record, Runtime};
use headwater_testkit::wait_until;

use crate::client::{Client, batch};
use crate::membership::User;
use crate::metrics::scrape;
use crate::node::{Node, TestDir};

const TOPIC: &str = "replicated";
/// The timeout for waiting on a cluster state. It is long, because failure detection is slow on a
/// busy machine.
const PATIENCE: Duration = Duration::from_secs(120);
const LOOK: Duration = Duration::from_millis(50);

/// An address that is always free, because each test has a loopback IP address of its own.
fn controller_address(port: u16) -> SocketAddr {
    SocketAddr::from((headwater_testkit::test_host(), port))
}

/// A formatted node that is not started.
struct Member {
    folder: TestDir,
    properties: PathBuf,
}

impl Member {
    fn new(id: i32, roles: &str, controller: SocketAddr) -> Member {
        let folder = TestDir::new();
        let path = folder.path().join("server.properties");
        let listeners = [
            ("broker", "PLAINTEXT://127.0.0.1:0".to_owned()),
            ("controller", format!("CONTROLLER://{controller}")),
        ];
        let listeners =
            listeners.into_iter().filter(|(role, _)| roles.contains(role)).map(|(_, it)| it);
        let text = format!(
            "process.roles={roles}\nnode.id={id}\nlisteners={}\n\
             controller.listener.names=CONTROLLER\n\
             controller.quorum.voters=1@{controller}\nlog.dirs={}\n\
             headwater.metrics.listener=127.0.0.1:0\n\
             broker.session.timeout.ms=3000\nbroker.heartbeat.interval.ms=500\n",
            listeners.collect::<Vec<_>>().join(","),
            folder.path().join("logs").display()
        );
        std::fs::write(&path, text).unwrap();
        let mut format = Command::new(env!("CARGO_BIN_EXE_headwater"));
        format.args(["storage", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "--config"]).arg(&path);
        let output = format.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        Member { folder, properties: path }
    }

    /// Starts the node and waits until it is ready.
    fn start(&self) -> Node {
        let mut command = Command::new(env!("CARGO_BIN_EXE_headwater"));
        command.args(["--log", "info", "server", "--config"]).arg(&self.properties);
        command.arg("--port-file").arg(self.folder.path().join("port"));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        Node::start_as(&self.folder, command)
    }
}

/// The members and their running processes, in the order of their node ids, which start at 1.
struct Cluster {
    members: Vec<Member>,
    nodes: Vec<Option<Node>>,
}

impl Cluster {
    fn start(port: u16, roles: &[&str]) -> Cluster {
        let controller = controller_address(port);
        let members: Vec<Member> =
            (1..).zip(roles).map(|(id, roles)| Member::new(id, roles, controller)).collect();
        let nodes = members.iter().map(|member| Some(member.start())).collect();
        Cluster { members, nodes }
    }

    fn kill(&mut self, id: i32) {
        self.nodes[id as usize - 1].take().unwrap().kill();
    }

    fn start_again(&mut self, id: i32) {
        let index = id as usize - 1;
        self.nodes[index] = Some(self.members[index].start());
    }

    /// Stops all nodes, the controller last, because the others need it for their controlled
    /// shutdown.
    fn stop(self) {
        self.nodes.into_iter().rev().flatten().for_each(Node::stop);
    }

    fn client(&self, id: i32) -> Client {
        self.nodes[id as usize - 1].as_ref().unwrap().client()
    }

    fn metric(&self, id: i32, name: &str, labels: &[(&str, &str)]) -> Option<f64> {
        let index = id as usize - 1;
        let address = self.nodes[index].as_ref().unwrap().metrics(&self.members[index].folder);
        scrape(address).find(name, labels)
    }

    /// Client properties with these brokers as bootstrap servers.
    fn properties(&self, brokers: &[i32]) -> Properties {
        let address = |id: &i32| self.nodes[*id as usize - 1].as_ref().unwrap().address.to_string();
        let servers = brokers.iter().map(address).collect::<Vec<_>>().join(",");
        properties([
            ("bootstrap.servers", servers.as_str()),
            ("acks", "all"),
            ("request.timeout.ms", "5000"),
        ])
    }
}

async fn until(runtime: &Runtime, what: &str, mut holds: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !holds().await {
            runtime.sleep(LOOK).await;
        }
    };
    assert!(runtime.timeout(PATIENCE, waiting).await.is_ok(), "{what} does not come");
}

/// Leaders and in-sync replicas of the topic, by partition.
async fn partitions(admin: &Admin) -> Vec<(i32, Vec<i32>)> {
    let Ok(found) = admin.describe_topics(&[TOPIC.to_owned()]).await else { return Vec::new() };
    let topics = found.into_iter().filter_map(|(_, topic)| topic.ok());
    topics.flat_map(|it| it.partitions).map(|it| (it.leader.unwrap_or(-1), it.isr)).collect()
}

/// Waits until each partition has a leader and an ISR of size `replicas`.
async fn in_sync(runtime: &Runtime, admin: &Admin, replicas: usize) {
    let all_are = async || {
        let found = partitions(admin).await;
        !found.is_empty() && found.iter().all(|(leader, isr)| *leader > 0 && isr.len() == replicas)
    };
    until(runtime, "an ISR of all", all_are).await;
}

async fn create(admin: &Admin, name: &str, replicas: i16, min_in_sync: &str) -> Result<(), Error> {
    let mut topic = NewTopic::new(name);
    (topic.partitions, topic.replication_factor) = (Some(3), Some(replicas));
    topic.configs.push(("min.insync.replicas".to_owned(), Some(min_in_sync.to_owned())));
    admin.create_topics(vec![topic], false).await?.remove(0).1.map(drop)
}

/// The offsets and values of the produced records, by partition.
type ProducedRecords = BTreeMap<i32, Vec<(i64, Vec<u8>)>>;

async fn write(
    producer: &Producer,
    written: &mut ProducedRecords,
    name: &str,
) -> Result<(), Error> {
    for number in 0..20 {
        let value = format!("{name} {number}");
        let place = producer.send(Record::new(TOPIC, value.clone())).await?;
        written.entry(place.partition).or_default().push((place.offset, value.into_bytes()));
    }
    Ok(())
}

/// Checks that the logs contain exactly the acknowledged records, at the acknowledged offsets.
fn check(cluster: &Cluster, leaders: &[(i32, Vec<i32>)], written: &ProducedRecords) {
    for (partition, (leader, _)) in (0..).zip(leaders) {
        let found = cluster.client(*leader).read_all(TOPIC, partition);
        let wanted = written.get(&partition).map(Vec::as_slice).unwrap_or_default();
        assert_eq!(found.len(), wanted.len(), "partition {partition}");
        for ((offset, value), (told, written)) in found.iter().zip(wanted) {
            // Accept an acknowledged offset of -1, because a retried produce request may be
            // acknowledged without an offset.
            assert!(
                value == written && [*offset, -1].contains(told),
                "partition {partition}, offset {offset}"
            );
        }
    }
}

#[test]
fn leaders_move_when_a_broker_is_killed_and_nothing_acknowledged_is_lost() {
    let mut cluster = Cluster::start(19_091, &["broker,controller", "broker", "broker"]);
    let outcome: Result<(), Error> = headwater_client::run(|runtime| async move {
        let admin = Admin::from_properties(&runtime, &cluster.properties(&[1, 2, 3]))?;
        let observers = admin.describe_quorum().await?.0.observers;
        assert_eq!(observers.iter().map(|it| it.replica_id).collect::<Vec<_>>(), [2, 3]);

        create(&admin, TOPIC, 3, "2").await?;
        in_sync(&runtime, &admin, 3).await;
        let producer = Producer::from_properties(&runtime, &cluster.properties(&[1, 2, 3]))?;
        let mut written = ProducedRecords::new();
        write(&producer, &mut written, "at first").await?;

        for id in [2, 3] {
            cluster.kill(id);
            let others_lead = async || {
                let found = partitions(&admin).await;
                !found.is_empty()
                    && found.iter().all(|(leader, isr)| *leader > 0 && !isr.contains(&id))
            };
            until(&runtime, "a leader among the others", others_lead).await;
            write(&producer, &mut written, &format!("without {id}")).await?;

            cluster.start_again(id);
            in_sync(&runtime, &admin, 3).await;
            write(&producer, &mut written, &format!("with {id} again")).await?;
        }

        check(&cluster, &partitions(&admin).await, &written);
        producer.close().await;
        admin.close();
        cluster.stop();
        Ok(())
    });

    outcome.unwrap();
}

#[test]
fn records_are_written_while_a_dedicated_controller_is_down() {
    let mut cluster = Cluster::start(19_092, &["controller", "broker", "broker"]);
    let outcome: Result<(), Error> = headwater_client::run(|runtime| async move {
        let admin = Admin::from_properties(&runtime, &cluster.properties(&[2, 3]))?;
        create(&admin, TOPIC, 2, "2").await?;
        in_sync(&runtime, &admin, 2).await;
        let producer = Producer::from_properties(&runtime, &cluster.properties(&[2, 3]))?;
        let mut written = ProducedRecords::new();
        write(&producer, &mut written, "at first").await?;
        cluster.kill(1);
        write(&producer, &mut written, "without a controller").await?;
        cluster.start_again(1);
        let is_made = async || match create(&admin, "later", 2, "1").await {
            Ok(()) => true,
            Err(error) => error.code() == Some(ErrorCode::TopicAlreadyExists),
        };
        until(&runtime, "a new topic", is_made).await;
        write(&producer, &mut written, "with it again").await?;
        check(&cluster, &partitions(&admin).await, &written);
        producer.close().await;
        admin.close();
        cluster.stop();
        Ok(())
    });
    outcome.unwrap();
}

#[test]
fn metrics_follow_the_isr_and_count_only_unclean_elections() {
    let mut cluster = Cluster::start(19_099, &["broker,controller", "broker", "broker", "broker"]);
    let user = User::new();
    let server = format!("--bootstrap-server {}", cluster.nodes[0].as_ref().unwrap().address);
    user.ok(&format!(
        "kafka-topics {server} --create --topic t --replica-assignment 2:3:4 \
         --config min.insync.replicas=2 --config unclean.leader.election.enable=true"
    ));

    let wait_for_gauges = |cluster: &Cluster, id, expected: [f64; 3]| {
        let labels = [("topic", "t"), ("partition", "0")];
        let gauge = |name| cluster.metric(id, &format!("kafka_cluster_partition_{name}"), &labels);
        wait_until("the gauges have their values", || {
            ["replicascount", "atminisr", "underminisr"].map(gauge) == expected.map(Some)
        });
    };
    let elections = "kafka_controller_controllerstats_uncleanleaderelections_total";
    wait_for_gauges(&cluster, 2, [3.0, 0.0, 0.0]);
    wait_for_gauges(&cluster, 3, [0.0, 0.0, 0.0]);

    cluster.kill(2);
    wait_for_gauges(&cluster, 3, [3.0, 1.0, 0.0]);
    cluster.kill(3);
    wait_for_gauges(&cluster, 4, [3.0, 0.0, 1.0]);
    assert_eq!(cluster.metric(1, elections, &[]), Some(0.0));

    cluster.kill(4);
    cluster.start_again(2);
    wait_for_gauges(&cluster, 2, [3.0, 0.0, 1.0]);
    wait_until("the election is counted", || cluster.metric(1, elections, &[]) == Some(1.0));
}

#[test]
fn metrics_have_the_lag_in_partitions_that_the_coordinator_does_not_lead() {
    let cluster = Cluster::start(19_136, &["broker,controller", "broker", "broker"]);
    let node = |id: i32| cluster.nodes[id as usize - 1].as_ref().unwrap();
    let user = User::new();
    let server = format!("--bootstrap-server {}", node(1).address);

    // Any coordinator leads one partition, follows another, and has no replica of the third.
    user.ok(&format!("kafka-topics {server} --create --topic t --replica-assignment 1:2,2:3,3:1"));
    for id in 1..=3 {
        let labels = [("topic", "t"), ("partition", &(id - 1).to_string())];
        wait_until("the leader has opened its log", || {
            cluster.metric(id, "kafka_topic_partition_current_offset", &labels).is_some()
        });
        node(id).client().produce("t", -1, &[(id - 1, batch(&["a", "b", "c"]))]);
    }
    user.ok(&format!(
        "kafka-consumer-groups {server} --group g --topic t --reset-offsets --to-earliest --execute"
    ));

    let of_all_nodes = |name: &str, labels: &[(&str, &str)]| -> Vec<f64> {
        (1..=3).filter_map(|id| cluster.metric(id, name, labels)).collect()
    };
    for partition in ["0", "1", "2"] {
        let labels = [("consumergroup", "g"), ("topic", "t"), ("partition", partition)];
        wait_until("one node reports the lag and its age", || {
            let ages = of_all_nodes("kafka_consumergroup_lag_seconds", &labels);
            of_all_nodes("kafka_consumergroup_lag", &labels) == [3.0]
                && matches!(ages[..], [age] if age > 0.0)
        });
    }

    let times = "kafka_network_requestmetrics_totaltimems_count";
    assert_eq!(of_all_nodes(times, &[("request", "FetchFollower")]).len(), 3);
}
