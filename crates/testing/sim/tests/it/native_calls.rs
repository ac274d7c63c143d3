//! Tests every call of the native client while its node is down, unresponsive or crashing, and
//! cancels every call at each await point. A call succeeds if the node returns, and otherwise fails
//! in time with a retriable error. Cancellation leaves the client usable.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::Poll;
use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::admin::{
    AlterConfig, AlterOperation, Each, ElectionType, IsolationLevel, NewPartitions, NewTopic,
    OffsetSpec, ResourceType,
};
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Consumer, Error, Producer, Record, Target};
use headwater_runtime::Runtime;
use headwater_runtime::sim::{Node, Sim, SimConfig};
use headwater_sim::faults;
use headwater_sim::server::{Phase, Server};

const TOPIC: &str = "t";
/// The time limit for a call including its retries, in milliseconds.
const ALLOWED_MS: u64 = 8_000;

fn at(index: i32) -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(index) }
}

/// The admin client, producer and consumer under test.
struct Clients {
    runtime: Runtime,
    address: String,
    admin: Admin,
    producer: Producer,
    consumer: Consumer,
    names: Cell<u32>,
}

impl Clients {
    fn new(runtime: &Runtime, address: &str) -> Rc<Clients> {
        let allowed = ALLOWED_MS.to_string();
        let with = |pairs: &[(&str, &str)]| -> Properties {
            let mut all = properties([
                ("bootstrap.servers", address),
                ("request.timeout.ms", "1500"),
                ("reconnect.backoff.max.ms", "100"),
            ]);
            all.extend(properties(pairs.iter().copied()));
            all
        };
        let in_time = ("default.api.timeout.ms", allowed.as_str());
        let producer = [("max.block.ms", allowed.as_str()), ("delivery.timeout.ms", &allowed)];
        let consumer = [in_time, ("group.id", "g"), ("enable.auto.commit", "false")];
        let consumer = Consumer::from_properties(runtime, &with(&consumer)).unwrap();
        consumer.assign(vec![at(0)]);
        Rc::new(Clients {
            runtime: runtime.clone(),
            address: address.to_owned(),
            admin: Admin::from_properties(runtime, &with(&[in_time])).unwrap(),
            producer: Producer::from_properties(runtime, &with(&producer)).unwrap(),
            consumer,
            names: Cell::new(0),
        })
    }

    /// Returns the properties for a new test client: the node's `bootstrap.servers` plus the
    /// settings in `pairs`.
    fn with(&self, pairs: &[(&str, &str)]) -> Properties {
        let mut all = properties([("bootstrap.servers", self.address.as_str())]);
        all.extend(properties(pairs.iter().copied()));
        all
    }

    fn fresh(&self) -> String {
        self.names.set(self.names.get() + 1);
        format!("new-{}", self.names.get())
    }
}

type Outcome = Result<(), Error>;
type Call = (&'static str, fn(Rc<Clients>) -> Pin<Box<dyn Future<Output = Outcome>>>);

fn all<K, T>(answers: Each<K, T>) -> Outcome {
    assert!(!answers.is_empty(), "a response for each request");
    answers.into_iter().try_for_each(|(_, answer)| answer.map(drop))
}

/// Treats `code` as success, because it means that an earlier attempt succeeded.
fn done_before(outcome: Outcome, code: ErrorCode) -> Outcome {
    outcome.or_else(|error| if error.is(code) { Ok(()) } else { Err(error) })
}

fn topic_resource() -> headwater_client::admin::ConfigResource {
    headwater_client::admin::ConfigResource::new(ResourceType::Topic, TOPIC)
}

async fn read_again(it: &Clients) -> Outcome {
    it.consumer.seek(&at(0), 0)?;
    let batch = it.consumer.poll(Duration::from_millis(ALLOWED_MS)).await?;
    // An empty poll is normally no error; this test treats it as a timeout.
    let nothing = || Error::api(ErrorCode::RequestTimedOut, Some("nothing was read".to_owned()));
    if batch.is_empty() { Err(nothing()) } else { Ok(()) }
}

async fn alter(it: &Clients) -> Outcome {
    let name = "retention.ms".to_owned();
    let value = Some("86400000".to_owned());
    let change = AlterConfig { name, operation: AlterOperation::Set, value };
    all(it.admin.incremental_alter_configs(vec![(topic_resource(), vec![change])], false).await)
}

async fn more_partitions(it: &Clients) -> Outcome {
    let wanted = NewPartitions { topic: TOPIC.to_owned(), total: 9, assignments: None };
    all(it.admin.create_partitions(vec![wanted], true).await?)
}

macro_rules! calls {
    ($($name:ident: |$it:ident| $body:expr;)*) => {
        &[$((stringify!($name), |$it| Box::pin(async move { $body }))),*]
    };
}

const CALLS: &[Call] = calls! {
    create_topics: |it| {
        let made = it.admin.create_topics(vec![NewTopic::new(&it.fresh())], false).await?;
        done_before(all(made), ErrorCode::TopicAlreadyExists)
    };
    list_topics: |it| it.admin.list_topics(true).await.map(drop);
    describe_topics: |it| all(it.admin.describe_topics(&[TOPIC.to_owned()]).await?);
    create_partitions: |it| more_partitions(&it).await;
    describe_configs: |it| all(
        it.admin.describe_configs(vec![(topic_resource(), None)], false, false).await
    );
    incremental_alter_configs: |it| alter(&it).await;
    list_config_resources: |it| it.admin.list_config_resources(&[]).await.map(drop);
    list_offsets: |it| {
        all(
            it.admin.list_offsets(
                vec![(at(0), OffsetSpec::Latest)], IsolationLevel::default()
            ).await
        )
    };
    delete_records: |it| all(it.admin.delete_records(vec![(at(1), 0)]).await);
    list_groups: |it| it.admin.list_groups(&[], &[]).await.map(drop);
    list_group_offsets: |it| it.admin.list_group_offsets("h", None, true).await.map(drop);
    alter_group_offsets: |it| all(
        it.admin.alter_group_offsets("h", vec![(at(0), 1.into())]).await?
    );
    delete_group_offsets: |it| {
        all(it.admin.alter_group_offsets("h", vec![(at(0), 1.into())]).await?)?;
        // Accept GROUP_ID_NOT_FOUND on a retry, because the coordinator soon deletes a group
        // without offsets.
        let deleted = it.admin.delete_group_offsets("h", &[at(0)]).await.and_then(all);
        done_before(deleted, ErrorCode::GroupIdNotFound)
    };
    describe_consumer_groups: |it| {
        let outcome = all(it.admin.describe_consumer_groups(&["h".to_owned()]).await);
        done_before(outcome, ErrorCode::GroupIdNotFound)
    };
    delete_groups: |it| {
        done_before(
            all(it.admin.delete_groups(&["h".to_owned()]).await), ErrorCode::GroupIdNotFound
        )
    };
    describe_cluster: |it| it.admin.describe_cluster(false).await.map(drop);
    describe_quorum: |it| it.admin.describe_quorum().await.map(drop);
    describe_log_dirs: |it| {
        let brokers = it.admin.describe_cluster(false).await?.brokers;
        all(it.admin.describe_log_dirs(&[brokers[0].broker_id], None).await)
    };
    describe_producers: |it| all(it.admin.describe_producers(&[at(0)]).await);
    elect_leaders: |it| {
        let elected = it.admin.elect_leaders(ElectionType::Preferred, Some(&[at(0)])).await?;
        done_before(all(elected), ErrorCode::ElectionNotNeeded)
    };
    list_partition_reassignments: |it| it.admin.list_partition_reassignments(None).await.map(drop);
    api_versions: |it| it.admin.api_versions(&Target::Any).await.map(drop);
    partitions_for: |it| it.producer.partitions_for(TOPIC).await.map(drop);
    send: |it| it.producer.send(Record::new(TOPIC, "v").with_key("k")).await.map(drop);
    flush: |it| {
        let delivery = it.producer.enqueue(Record::new(TOPIC, "v")).await?;
        it.producer.flush().await;
        delivery.await.map(drop)
    };
    poll: |it| read_again(&it).await;
    position: |it| {
        it.consumer.seek_to_end(&[])?;
        it.consumer.position(&at(0)).await.map(drop)
    };
    commit: |it| it.consumer.commit_offsets([(at(0), 1.into())].into()).await;
    committed: |it| all(it.consumer.committed(&[at(0)]).await?);
    consumer_list_offsets: |it| all(
        it.consumer.list_offsets(vec![(at(0), OffsetSpec::Earliest)]).await
    );
    consumer_list_topics: |it| it.consumer.list_topics().await.map(drop);
    consumer_partitions_for: |it| it.consumer.partitions_for(TOPIC).await.map(drop);
};

/// The calls that a client serves from its cache after the first time.
const KNOWN: &[&str] = &["api_versions", "partitions_for"];

struct World {
    sim: Sim,
    server: Server,
    machine: Node,
    runtime: Runtime,
}

impl World {
    async fn serving(&self) {
        while self.server.phase() != Phase::Serving {
            self.sim.driver().sleep(Duration::from_millis(2)).await;
        }
    }

    fn clients(&self) -> Rc<Clients> {
        Clients::new(&self.runtime, &self.server.address().to_string())
    }

    /// Starts a client API call on the simulated client host. Returns a future of its outcome and
    /// duration.
    fn begin(
        &self,
        clients: &Rc<Clients>,
        call: Call,
    ) -> impl Future<Output = (Outcome, Duration)> + use<> {
        let clients = clients.clone();
        let runtime = self.runtime.clone();
        let task = self.runtime.spawn_local("call", async move {
            let begun = runtime.now();
            let outcome = call.1(clients).await;
            (outcome, runtime.now().since(begun))
        });
        async move { task.await.expect("it ends") }
    }
}

/// Runs a scenario against a serving node that has a topic with one record per partition.
fn play<F: Future<Output = ()> + 'static>(
    seed: u64,
    scenario: impl FnOnce(Rc<World>) -> F + 'static,
) {
    let sim = Sim::with_config(
        seed,
        SimConfig { time_limit: Duration::from_secs(36_000), ..SimConfig::default() },
    );
    let shape = faults::shape(&mut headwater_runtime::Random::new(seed));
    let server = Server::new(&sim, &shape);
    let machine = sim.add_node("clients", 1);
    let runtime = sim.start(machine, |_| async {});
    let world = Rc::new(World { sim: sim.clone(), server, machine, runtime });

    sim.run_until(async move {
        world.server.start(|_, _| async {});
        world.serving().await;

        let clients = world.clients();
        let new =
            NewTopic { partitions: Some(2), replication_factor: Some(1), ..NewTopic::new(TOPIC) };
        all(clients.admin.create_topics(vec![new], false).await.unwrap()).unwrap();
        for partition in 0..2 {
            let record = Record { partition: Some(partition), ..Record::new(TOPIC, "v") };
            clients.producer.send(record).await.unwrap();
        }
        drop(clients);

        scenario(world.clone()).await;
        world.sim.kill(world.machine);
        world.server.kill();
    });
}

/// Polls a future up to `polls` times and drops it. Returns whether it completed.
async fn dropped_after(polls: u32, future: impl Future) -> bool {
    let mut future = pin!(future);
    let mut left = polls;
    poll_fn(|context| {
        if left == 0 {
            return Poll::Ready(false);
        }
        left -= 1;
        match future.as_mut().poll(context) {
            Poll::Ready(_) => Poll::Ready(true),
            Poll::Pending if left == 0 => Poll::Ready(false),
            Poll::Pending => Poll::Pending,
        }
    })
    .await
}

#[test]
fn a_call_may_be_dropped_at_each_of_its_waits() {
    play(1, async |world| {
        for call in CALLS {
            let mut waits = 0;
            // Test both a new client, whose call has the most await points, and a reused one, whose
            // call has the fewest.
            for anew in [true, false] {
                let mut clients = world.clients();
                for polls in 1.. {
                    assert!(polls < 400, "{} does not finish", call.0);
                    if anew {
                        clients = world.clients();
                    }
                    if dropped_after(polls, call.1(clients.clone())).await {
                        break;
                    }
                    waits += 1;
                    let (outcome, _) = world.begin(&clients, *call).await;
                    assert_eq!(outcome, Ok(()), "{} after it was dropped at wait {polls}", call.0);
                }
            }
            assert!(waits > 0, "{} never waits", call.0);
        }
    });
}

#[test]
fn a_call_outlives_its_node() {
    let count = headwater_testkit::seed_count(4);
    for seed in 1..=count {
        play(seed, async move |world| {
            for (number, call) in CALLS.iter().enumerate() {
                let clients = world.clients();
                if (seed + number as u64).is_multiple_of(2) {
                    let (outcome, _) = world.begin(&clients, *call).await;
                    assert_eq!(outcome, Ok(()), "{}", call.0);
                }

                let driver = world.sim.driver();
                let running = world.begin(&clients, *call);
                driver.sleep(Duration::from_micros(world.sim.random_u64() % 4_000)).await;
                let silent = world.sim.random_u64().is_multiple_of(2);
                if silent {
                    world.sim.set_link(world.server.node(), world.machine, false);
                } else {
                    world.server.kill();
                }

                driver.sleep(Duration::from_millis(world.sim.random_u64() % 2_500)).await;
                if silent {
                    world.sim.set_link(world.server.node(), world.machine, true);
                } else {
                    world.server.start(|_, _| async {});
                }

                let (outcome, _) = running.await;
                assert_eq!(outcome, Ok(()), "seed {seed}: {}, silent: {silent}", call.0);
                world.serving().await;
            }
        });
    }
}

#[test]
fn without_a_node_a_call_ends_in_time() {
    for silent in [false, true] {
        play(9, async move |world| {
            for call in CALLS {
                // Test both a client that has connected before and a new one.
                for known in [true, false] {
                    if known && KNOWN.contains(&call.0) {
                        continue;
                    }
                    let clients = world.clients();
                    if known {
                        let (outcome, _) = world.begin(&clients, *call).await;
                        assert_eq!(outcome, Ok(()), "{}", call.0);
                    }

                    if silent {
                        world.sim.set_link(world.server.node(), world.machine, false);
                    } else {
                        world.server.kill();
                    }
                    let (outcome, took) = world.begin(&clients, *call).await;
                    let error = outcome.expect_err(call.0);
                    println!(
                        "{} silent={silent} known={known} {} ms: {error:#}",
                        call.0,
                        took.as_millis()
                    );
                    assert!(error.retriable(), "{}: {error:#}", call.0);
                    let late = Duration::from_millis(ALLOWED_MS + 500);
                    assert!(took < late, "{} took {took:?}: {error:#}", call.0);

                    if silent {
                        world.sim.set_link(world.server.node(), world.machine, true);
                    } else {
                        world.server.start(|_, _| async {});
                    }
                    world.serving().await;
                }
            }
        });
    }
}

/// How many records there are in a partition.
async fn count(clients: &Clients, index: i32) -> i64 {
    let found =
        clients.consumer.list_offsets(vec![(at(index), OffsetSpec::Latest)]).await.remove(0).1;
    found.unwrap().offset
}

#[test]
fn an_idle_partition_holds_up_no_other() {
    play(3, async |world| {
        let clients = world.clients();
        for _ in 0..400 {
            let record = Record { partition: Some(0), ..Record::new(TOPIC, vec![7; 1_000]) };
            drop(clients.producer.enqueue(record).await.unwrap());
        }
        clients.producer.flush().await;
        let pairs = [
            ("auto.offset.reset", "earliest"),
            ("max.partition.fetch.bytes", "20000"),
            ("max.poll.records", "10"),
        ];
        let consumer = Consumer::from_properties(&clients.runtime, &clients.with(&pairs)).unwrap();
        // Also assign the second partition, where each fetch waits for half a second once it has
        // reached the log end.
        consumer.assign(vec![at(0), at(1)]);
        let begun = clients.runtime.now();
        let mut read = 0;
        while read < 402 {
            read += consumer.poll(Duration::from_secs(5)).await.unwrap().len();
            // Sleep to simulate record processing. This must not delay the consumer's next fetches.
            clients.runtime.sleep(Duration::from_millis(5)).await;
        }
        let took = clients.runtime.now().since(begun);
        assert!(took < Duration::from_secs(1), "{took:?}");
    });
}

/// Retention deletes the records at a slow consumer's fetch position while it still has buffered
/// records to process.
#[test]
fn a_consumer_overtaken_by_retention_does_not_busy_loop() {
    play(5, async |world| {
        let clients = world.clients();
        for _ in 0..400 {
            let record = Record { partition: Some(0), ..Record::new(TOPIC, vec![7; 1_000]) };
            drop(clients.producer.enqueue(record).await.unwrap());
        }
        clients.producer.flush().await;

        let pairs = [
            ("auto.offset.reset", "earliest"),
            ("max.partition.fetch.bytes", "20000"),
            ("max.poll.records", "5"),
        ];
        let consumer = Consumer::from_properties(&clients.runtime, &clients.with(&pairs)).unwrap();
        consumer.assign(vec![at(0)]);
        assert_eq!(consumer.poll(Duration::from_secs(5)).await.unwrap().len(), 5);
        clients.runtime.sleep(Duration::from_secs(1)).await;

        all(clients.admin.delete_records(vec![(at(0), 300)]).await).unwrap();
        loop {
            let before = world.sim.trace_events();
            clients.runtime.sleep(Duration::from_secs(1)).await;
            let events = world.sim.trace_events() - before;
            // Detect a busy loop from the number of simulation events per second: an idle node and
            // consumer cause about 1,200, and a request loop ten times as many.
            assert!(events < 3_000, "{events} events in a second");

            let batch = consumer.poll(Duration::from_secs(5)).await.unwrap();
            if batch.records().any(|record| record.offset() >= 300) {
                break;
            }
        }
    });
}

#[test]
fn acks_0_records_are_bounded_in_memory_and_sent_before_close() {
    play(4, async |world| {
        let clients = world.clients();
        let pairs = [("acks", "0"), ("buffer.memory", "300000"), ("max.block.ms", "500")];
        let producer = Producer::from_properties(&clients.runtime, &clients.with(&pairs)).unwrap();
        let record = || Record { partition: Some(0), ..Record::new(TOPIC, vec![7; 1_000]) };
        producer.send(record()).await.unwrap();
        world.sim.set_link(world.server.node(), world.machine, false);
        let mut taken = 2;
        while producer.enqueue(record()).await.is_ok() {
            taken += 1;
            assert!(taken < 1_000, "the node takes nothing, and memory has no end");
        }
        world.sim.set_link(world.server.node(), world.machine, true);
        producer.close().await;
        let until = clients.runtime.now() + Duration::from_secs(1);
        while count(&clients, 0).await < taken && clients.runtime.now() < until {}
        assert_eq!(count(&clients, 0).await, taken);
    });
}
