//! Tests offset-preserving topic copies: replicas crash while records are copied, and power fails
//! right after the copy is promoted to a normal topic.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, Offset, PartitionIndex, TopicPartition, Uuid};
use headwater_client::admin::{NewTopic, TopicOrigins};
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Consumer, Producer, Record, Runtime};
use headwater_log::disk::{Disk, read_whole};
use headwater_operations::exact::{self, PartitionLog};
use headwater_records::copy::CopyBuffer;
use headwater_records::{BatchBuilder, BatchOptions, BatchView, batches};
use headwater_sim::server::Server;
use headwater_testkit::{Random, seeds};

use crate::three::{TOPIC, ThreeNodes, start};

const ORIGIN: Uuid = Uuid(77);
/// An offset gap that is larger than the offset range of one log segment.
const WIDE_GAP: i64 = 5_000_000_000;

fn partition() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

/// Fills an exact topic copy with a record at each of `offsets`, whose value is its offset, and
/// promotes it to a normal topic that ends at `end`.
async fn fill(runtime: Runtime, client: Properties, topic_id: Uuid, offsets: Vec<i64>, end: i64) {
    let admin = Admin::from_properties(&runtime, &client).unwrap();
    let log = PartitionLog { runtime: &runtime, admin: &admin, name: &partition(), topic_id };
    exact::mark(&runtime, &admin, &[(TOPIC.to_owned(), ORIGIN)]).await.unwrap();

    let producer = Producer::from_properties(&runtime, &client).unwrap();
    assert!(
        producer
            .send(Record::new(TOPIC, "early"))
            .await
            .unwrap_err()
            .is(ErrorCode::PolicyViolation)
    );

    let mut buffer = CopyBuffer::starting_at(0);
    for chunk in offsets.chunks(3) {
        for offset in chunk {
            let mut batch = BatchBuilder::new(BatchOptions {
                base_offset: Offset(*offset),
                ..BatchOptions::default()
            });
            batch.append(runtime.wall_clock_ms(), None, Some(offset.to_string().as_bytes()), &[]);
            buffer.push(&BatchView::parse(&batch.build()).unwrap(), end).unwrap();
        }
        log.append_copied(&mut buffer).await.unwrap();
    }
    buffer.skip_to(end);
    log.append_copied(&mut buffer).await.unwrap();
    log.start_at(offsets[0]).await.unwrap();

    let mut stale = CopyBuffer::starting_at(end - 1);
    stale.skip_to(end + 1);
    assert!(
        log.append_copied(&mut stale).await.unwrap_err().to_string().contains("another writer")
    );

    let origins = TopicOrigins::default().of_copy(ORIGIN, &[end]);
    exact::promote(&runtime, &admin, &[(TOPIC.to_owned(), origins)]).await.unwrap();
    buffer.skip_to(end + 1);
    assert!(log.append_copied(&mut buffer).await.unwrap_err().to_string().contains("promoted"));
}

/// Produces a record and asserts that it gets the offset `end`. Then consumes the partition, and
/// returns the offsets of all its records.
async fn continue_and_read(runtime: Runtime, mut client: Properties, end: i64) -> Vec<i64> {
    let producer = Producer::from_properties(&runtime, &client).unwrap();
    assert_eq!(producer.send(Record::new(TOPIC, end.to_string())).await.unwrap().offset, end);
    client.extend(properties([("auto.offset.reset", "earliest")]));
    let consumer = Consumer::from_properties(&runtime, &client).unwrap();
    consumer.assign(vec![partition()]);
    let mut offsets = Vec::new();
    while offsets.last() != Some(&end) {
        let batch = consumer.poll(Duration::from_secs(60)).await.unwrap();
        assert!(batch.records().next().is_some(), "no record after {offsets:?}");
        for record in batch.records() {
            assert_eq!(record.value(), Some(record.offset().to_string().as_bytes()));
            offsets.push(record.offset());
        }
    }
    consumer.close().await.unwrap();
    offsets
}

/// A replica's batches from an offset on, by their base offsets.
fn stored(node: &Server, start: i64) -> BTreeMap<i64, Vec<u8>> {
    let disk = &node.disks()[0];
    let mut found = BTreeMap::new();
    for file in disk
        .list(&partition().to_string())
        .unwrap()
        .iter()
        .filter(|file| file.name.ends_with(".log"))
    {
        let bytes =
            read_whole(disk, &format!("{}/{}", partition(), file.name), u64::MAX).unwrap().unwrap();
        found.extend(
            batches(&bytes).flatten().map(|batch| (batch.base_offset.0, batch.bytes().to_vec())),
        );
    }
    found.split_off(&start)
}

#[test]
fn a_copy_keeps_every_offset_through_crashes_and_a_power_loss() {
    for seed in seeds(4) {
        println!("seed {seed}");
        let mut random = Random::new(seed);
        let three = ThreeNodes::new(seed, &[]);
        let acks_all = if seed % 2 == 0 { "memory" } else { "disk" };
        let configs = [
            ("internal.segment.bytes", "2000"),
            ("min.insync.replicas", "2"),
            ("headwater.acks.all", acks_all),
        ];
        let configs = configs.map(|(name, value)| (name.to_owned(), Some(value.to_owned()))).into();
        three.create(NewTopic {
            assignments: vec![(0, vec![1, 2, 3])],
            configs,
            ..NewTopic::new(TOPIC)
        });
        three.until(|it| it.image().is_some_and(|image| image.topics.id_of(TOPIC).is_some()));
        let topic_id = three.image().unwrap().topics.id_of(TOPIC).unwrap();
        let mut end = WIDE_GAP;
        let offsets = Vec::from_iter((0..300).map(|_| {
            let offset = end;
            end += if random.one_in(60) { WIDE_GAP } else { 1 + random.below(3) as i64 };
            offset
        }));

        let is_promoted = Rc::new(Cell::new(false));
        let filling = fill(three.clients.clone(), three.client(), topic_id, offsets.clone(), end);
        let clients = three.clients.clone();
        let promoted = Rc::clone(&is_promoted);
        three.sim.run_until(async move {
            clients.spawn_detached("copy", async move {
                filling.await;
                promoted.set(true);
            });
        });
        for step in 0..4 {
            let offset = Offset(offsets[step * 60 + random.below(60)]);
            let leads = |node: &&Server| {
                node.broker().is_some_and(|it| {
                    it.partition(TOPIC, 0).is_ok_and(|log| log.extent().1 > offset)
                })
            };
            three.until(|it| it.nodes.iter().any(|node| leads(&node)));
            let node = if random.one_in(3) {
                random.pick(&three.nodes)
            } else {
                three.nodes.iter().find(leads).unwrap()
            };
            if random.one_in(2) {
                node.power_loss();
            }
            start(node);
        }
        three.until(|_| is_promoted.get());
        three.nodes.iter().for_each(Server::power_loss);
        three.nodes.iter().for_each(start);
        three.until(ThreeNodes::all_in_sync);

        let read =
            three.sim.run_until(continue_and_read(three.clients.clone(), three.client(), end));
        assert_eq!(read, [offsets, vec![end]].concat());
        three.until(|it| {
            it.nodes.iter().all(|node| stored(node, WIDE_GAP) == stored(&it.nodes[0], WIDE_GAP))
        });
    }
}
