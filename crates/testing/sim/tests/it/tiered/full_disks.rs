//! Tests that brokers empty their full disks by themselves once the object store works.

use std::mem::ManuallyDrop;
use std::time::Duration;

use headwater_base::{ErrorCode, ProducerEpoch, ProducerId};
use headwater_client::Record;
use headwater_client::producer::TransactionalProducer;
use headwater_log::disk::{Disk, MemDisk, OpenMode, Space};
use headwater_records::BatchOptions;
use headwater_sim::store::StoreFault;

use super::fixture::Tiered;
use crate::three::TOPIC;

const ALL: [i32; 3] = [1, 2, 3];
const RECORD_BYTES: usize = 20_000;
const DISK_BYTES: u64 = 1_000_000;
const MEASURE_INTERVAL: Duration = Duration::from_millis(5);

/// The size of the topic's segment files, including those that wait for their deletion.
fn used_bytes(disk: &MemDisk) -> u64 {
    let files = disk.list("t-0").unwrap_or_default().into_iter();
    let segments = files.filter(|it| it.name.contains(".log"));
    segments
        .map(|it| disk.open(&format!("t-0/{}", it.name), OpenMode::Existing).unwrap())
        .map(|file| file.len().unwrap())
        .sum()
}

/// Gives each node a disk of the given size, on which only the broker can free space.
fn limit_disks(tiered: &Tiered, sizes: [u64; 3]) {
    let disks = ALL.map(|id| tiered.node(id).disks().remove(0));
    let runtime = tiered.three.clients.clone();
    let measure = move || {
        for (disk, total) in disks.iter().zip(sizes) {
            disk.report_space(Space { total, free: total.saturating_sub(used_bytes(disk)) });
        }
    };
    measure();

    // A node that found no limit earlier checks its free space again only after 16 MiB.
    ALL.into_iter().for_each(|id| tiered.stop(id));
    tiered.start(&ALL);
    tiered.three.sim.run_until(async move {
        runtime.clone().spawn_detached("disk usage", async move {
            loop {
                runtime.sleep(MEASURE_INTERVAL).await;
                measure();
            }
        });
    });
}

fn cluster(replicas: &[i32], segment_bytes: &str, interval_ms: &str, sizes: [u64; 3]) -> Tiered {
    let settings = [
        ("remote.log.manager.task.interval.ms", interval_ms),
        ("headwater.remote.cache.bytes", "4000000"),
        ("transaction.state.log.num.partitions", "1"),
    ];
    let tiered = Tiered::with_settings(replicas, 1, &settings);
    tiered.set(&[("internal.segment.bytes", segment_bytes), ("min.insync.replicas", "2")]);
    limit_disks(&tiered, sizes);
    tiered.records_with(TOPIC, replicas);
    tiered
}

/// Produces the record with this sequence number. It is idempotent, so it can be repeated.
fn try_write(tiered: &Tiered, number: i64) -> bool {
    let options = BatchOptions {
        producer_id: ProducerId(7_000),
        producer_epoch: ProducerEpoch(0),
        base_sequence: number as i32,
        ..BatchOptions::default()
    };
    tiered.three.sim.run_for(MEASURE_INTERVAL);
    tiered.try_produce(TOPIC, number, RECORD_BYTES, options).0 == ErrorCode::None
}

/// Produces until a record is refused, and returns its number.
fn fill(tiered: &Tiered) -> i64 {
    let refused = (0..100).find(|number| !try_write(tiered, *number)).expect("the disks fill up");
    tiered.three.sim.run_for(Duration::from_secs(4));
    refused
}

/// Writes the records from `first` to 70, which is more than a disk holds.
fn write_rest(tiered: &Tiered, first: i64) {
    for number in first..70 {
        tiered.three.until(|it| {
            try_write(tiered, number) || {
                it.sim.run_for(Duration::from_millis(500));
                false
            }
        });
    }
}

#[test]
fn d6_disks_that_filled_during_a_store_outage_drain() {
    // The last case has segments that are larger than the disks, and a leader with space left.
    for (replicas, segment_bytes, sizes) in [
        (&[2][..], "100000", [DISK_BYTES; 3]),
        (&ALL[..], "100000", [DISK_BYTES; 3]),
        (&ALL[..], "9000000", [2 * DISK_BYTES, DISK_BYTES, DISK_BYTES]),
    ] {
        let tiered = cluster(replicas, segment_bytes, "200", sizes);
        tiered.three.store.inject(&[StoreFault::Error], 1, "");
        let refused = fill(&tiered);

        tiered.three.store.heal();
        write_rest(&tiered, refused);
        assert_eq!(tiered.records_with(TOPIC, replicas), 70);
        tiered.assert_reads(TOPIC, 0..70);
        assert!(tiered.objects(TOPIC).len() <= 3 * 20, "{:?}", tiered.objects(TOPIC));
    }
}

#[test]
fn d6_a_full_disk_does_not_wait_for_the_task_interval() {
    let tiered = cluster(&ALL, "100000", "600000", [DISK_BYTES; 3]);
    let refused = fill(&tiered);
    write_rest(&tiered, refused);
    tiered.assert_reads(TOPIC, 0..70);
}

#[test]
fn d6_an_open_transaction_does_not_keep_the_disks_full() {
    let tiered = cluster(&ALL, "100000", "200", [DISK_BYTES; 3]);
    let (runtime, mut properties) = (tiered.three.clients.clone(), tiered.three.client());
    properties.insert("transactional.id".to_owned(), "open".to_owned());
    properties.insert("transaction.timeout.ms".to_owned(), "600000".to_owned());
    let transaction = tiered.three.sim.run_until(async move {
        let producer = TransactionalProducer::from_properties(&runtime, &properties).await.unwrap();
        let transaction = Box::leak(Box::new(producer)).begin().await.unwrap();
        transaction.send(Record::new(TOPIC, "aborted").with_partition(0)).await.unwrap();
        // A failed test must not drop the transaction outside the simulation.
        ManuallyDrop::new(transaction)
    });

    let refused = fill(&tiered);
    write_rest(&tiered, refused);
    tiered
        .three
        .sim
        .run_until(async move { ManuallyDrop::into_inner(transaction).abort().await.unwrap() });

    // The transaction's record is only remote, and its marker is local.
    assert!(tiered.offset(TOPIC, -4) > 0);
    assert_eq!(tiered.aborted_at(0), [0]);
}
