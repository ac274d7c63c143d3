//! Tests how records that are lost on all replicas are reported, and how an operator accepts their
//! loss with `accept-loss`.

use std::rc::Rc;
use std::time::Duration;

use headwater_base::{Offset, PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::Record;
use headwater_client::producer::TransactionalProducer;
use headwater_operations::{Observer, loss};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_records::batches;
use headwater_sim::client::Client;

use crate::lost_logs::{Cluster, RECORDS, with_segments};

const TOPIC: &str = "many";

struct NoOutput;

impl Observer for NoOutput {
    fn say(&mut self, _: &str) {}

    fn progress(&mut self, _: &str, _: u64, _: u64) {}
}

/// Accepts the loss of the topic's unreadable records, and asserts that `offsets` offsets were
/// lost.
fn accept(cluster: &Cluster, offsets: i64) {
    let runtime = cluster.three.clients.clone();
    cluster.administer(async move |admin| {
        let refusal = loss::check_copyable(admin, &|_| true).await.unwrap_err().to_string();
        assert!(refusal.contains("accept-loss many"), "{refusal}");
        let accepted = loss::accept(&runtime, admin, TOPIC, &[], &mut NoOutput).await.unwrap();
        assert_eq!(
            accepted.iter().map(|it| it.offsets.end - it.offsets.start).sum::<i64>(),
            offsets
        );
        loss::check_copyable(admin, &|_| true).await.unwrap();
    });
}

fn reassign(cluster: &Cluster, replicas: Vec<i32>) {
    cluster.administer(async move |admin| {
        let name = TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) };
        let moved = admin.alter_partition_reassignments(vec![(name, Some(replicas))], true).await;
        assert!(moved.unwrap()[0].1.is_ok());
    });
}

#[test]
fn only_the_records_that_all_replicas_lack_are_given_up() {
    // Each case lists additional segments to delete, as pairs of a node and an index among its
    // remaining segments.
    let cases: [&[(i32, usize)]; 4] = [&[], &[(3, 0)], &[(3, 1)], &[(2, 0), (1, 1)]];
    for further in cases {
        let cluster = with_segments(&[3, 2, 1], PlantedBug::Nothing);
        cluster.stop_in_order();
        (1..=3).for_each(|id| cluster.delete_segment(id, TOPIC, 1));
        let left = cluster.stored_records(1, TOPIC);
        further.iter().for_each(|(id, index)| cluster.delete_segment(*id, TOPIC, *index));
        cluster.start(&[1, 2, 3]);
        cluster.three.sim.run_for(Duration::from_secs(5));
        accept(&cluster, RECORDS - left);
        cluster.write(TOPIC);
        assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), 2 * RECORDS);
        assert_eq!(
            [1, 2, 3].map(|id| cluster.stored_records(id, TOPIC)),
            [left + RECORDS; 3],
            "{further:?}"
        );
    }
}

/// Reads the topic from node 3 as a client that advances only by records, such as kafka-go. Returns
/// the offset that it reaches, and the number of records other than markers.
fn read_by_records(cluster: &Cluster) -> (Offset, i64) {
    let client = Client {
        runtime: cluster.three.clients.clone(),
        address: cluster.node(3).address(),
        routes: None,
        history: Rc::default(),
    };

    cluster.three.sim.run_until(async move {
        let (mut position, mut count) = (Offset::ZERO, 0);
        loop {
            let partitions = vec![FetchPartition {
                fetch_offset: position.0,
                partition_max_bytes: 1 << 20,
                ..Default::default()
            }];
            let topics =
                vec![FetchTopic { topic: TOPIC.to_owned(), partitions, ..Default::default() }];
            let request = FetchRequest { topics, ..Default::default() };
            let response: FetchResponse = client.ask(12, &request).await.unwrap();

            let before = position;
            if let Records::Bytes(bytes) = &response.responses[0].partitions[0].records {
                for batch in batches(bytes).flatten().filter(|it| it.record_count > 0) {
                    position = batch.next_offset();
                    count += if batch.is_control() { 0 } else { i64::from(batch.record_count) };
                }
            }
            if position == before {
                return (position, count);
            }
        }
    })
}

#[test]
fn a_client_that_advances_by_records_reads_past_an_accepted_loss() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.stop(3);
    cluster.delete_segment(3, TOPIC, 1);
    let left = cluster.stored_records(3, TOPIC);
    cluster.start(&[3]);
    cluster.records_with(TOPIC, &[3]);

    accept(&cluster, RECORDS - left);
    assert_eq!(read_by_records(&cluster), (Offset(RECORDS), left));
}

#[test]
fn a_client_that_advances_by_records_reaches_the_end_of_a_log_that_lost_its_tail() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.stop(3);
    cluster.delete_segment(3, TOPIC, cluster.segments(3, TOPIC).len() - 1);
    let left = cluster.stored_records(3, TOPIC);
    cluster.start(&[3]);

    let end = cluster.records_with(TOPIC, &[3]);
    assert_eq!(read_by_records(&cluster), (Offset(end), left));
}

#[test]
fn no_loss_is_accepted_while_a_replica_is_down() {
    let cluster = with_segments(&[3, 2], PlantedBug::Nothing);
    cluster.stop(2);
    cluster.stop(3);
    cluster.delete_segment(3, TOPIC, 1);
    cluster.start(&[3]);
    cluster.records_with(TOPIC, &[3]);
    let runtime = cluster.three.clients.clone();
    cluster.administer(async move |admin| {
        let refusal =
            loss::accept(&runtime, admin, TOPIC, &[], &mut NoOutput).await.unwrap_err().to_string();
        assert!(refusal.starts_with("Broker 2 may still have offsets"), "{refusal}");
        assert_eq!(loss::plan(admin, TOPIC, &[2]).await.unwrap().len(), 1);
    });
    cluster.start(&[2]);
    cluster.three.until(|_| cluster.stored_records(3, TOPIC) == RECORDS);
}

#[test]
fn a_blocked_reassignment_finishes_after_the_loss_is_accepted() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.stop(3);
    cluster.delete_segment(3, TOPIC, 1);
    let left = cluster.stored_records(3, TOPIC);
    cluster.start(&[3]);
    reassign(&cluster, vec![3, 2, 1]);
    cluster.three.sim.run_for(Duration::from_secs(3));
    accept(&cluster, RECORDS - left);
    assert_eq!(cluster.records_with(TOPIC, &[1, 2, 3]), RECORDS);
    assert_eq!(cluster.stored_records(1, TOPIC), left);
}

#[test]
fn an_active_segment_that_is_lost_in_a_crash_is_reported() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.node(3).kill();
    cluster.delete_segment(3, TOPIC, cluster.segments(3, TOPIC).len() - 1);
    let left = cluster.stored_records(3, TOPIC);
    cluster.start(&[3]);
    cluster.records_with(TOPIC, &[3]);
    assert_eq!(cluster.replica(3, TOPIC).damage()[0].offsets.start, Offset(left));
    accept(&cluster, 1);
}

/// Commits a transaction whose marker is alone in a closed segment, and returns the index of that
/// segment.
fn commit_in_own_segment(cluster: &Cluster) -> usize {
    let runtime = cluster.three.clients.clone();
    let mut config = cluster.three.client();
    config.insert("transactional.id".to_owned(), "id".to_owned());
    cluster.three.sim.run_until(async move {
        let mut producer = TransactionalProducer::from_properties(&runtime, &config).await.unwrap();
        let transaction = producer.begin().await.unwrap();
        transaction.send(Record::new(TOPIC, "value")).await.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;
        transaction.commit().await.unwrap();
        runtime.sleep(Duration::from_secs(1)).await;
    });
    let index = cluster.segments(3, TOPIC).len() - 1;
    cluster.write(TOPIC);
    index
}

#[test]
fn a_replica_that_becomes_the_only_one_replaces_a_lost_marker() {
    let cluster = with_segments(&[3, 2], PlantedBug::Nothing);
    let index = commit_in_own_segment(&cluster);
    cluster.stop(2);
    cluster.stop(3);
    cluster.delete_segment(3, TOPIC, index);
    cluster.start(&[3]);
    cluster.records_with(TOPIC, &[3]);
    assert_eq!(cluster.stored_records(3, TOPIC), 2 * RECORDS + 1);
    reassign(&cluster, vec![3]);
    cluster.three.until(|_| cluster.stored_records(3, TOPIC) == 2 * RECORDS + 2);
}

#[test]
fn the_only_replica_replaces_a_marker_that_is_deleted_while_it_runs() {
    let cluster = with_segments(&[3], PlantedBug::Nothing);
    cluster.delete_segment(3, TOPIC, commit_in_own_segment(&cluster));
    assert_eq!(cluster.stored_records(3, TOPIC), 2 * RECORDS + 1);
    cluster.three.until(|_| cluster.stored_records(3, TOPIC) == 2 * RECORDS + 2);
}
