//! Tests of the rate at which a broker uploads a backlog.

use std::time::Duration;

use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_log::disk::Space;

use super::fixture::{BATCH_BYTES, Tiered};
use crate::three::TOPIC;

const BACKLOG: &str = "backlog";
/// An unpaced copy of the backlog takes less time than this, and a paced one about 120 ms.
const FULL_SPEED_MS: u64 = 50;

/// Gives node 2 a closed segment of 2 MB in a topic that is not tiered yet. The node then copies
/// another segment, so that the pacer's last sample includes all appends.
fn with_backlog(settings: &[(&str, &str)]) -> Tiered {
    let tiered = Tiered::with_settings(&[2], 1, settings);
    tiered.create_topic(BACKLOG, &[2], &[("segment.bytes", "2010000")]);
    for (number, bytes) in (0..).zip([1_000_000, 1_000_000, 20_000]) {
        tiered.produce_sized(BACKLOG, number, bytes);
    }

    tiered.three.sim.run_for(Duration::from_secs(1));
    tiered.produce(TOPIC, 0..11);
    tiered.await_local_start(&[2], 10);
    tiered.three.sim.run_for(Duration::from_secs(1));
    tiered
}

/// Tiers the backlog, and returns the time from its first object to its last.
fn copy_ms(tiered: &Tiered) -> u64 {
    let topic = ConfigResource::new(ResourceType::Topic, BACKLOG);
    tiered.three.store.cut_off(&[2]);
    tiered.configure(topic, &[("remote.storage.enable", "true")]);
    tiered.three.store.cut_off(&[]);

    tiered.three.until(|_| !tiered.objects(BACKLOG).is_empty());
    tiered.three.until(|_| tiered.objects(BACKLOG).len() == 3)
}

#[test]
fn a_broker_with_producers_paces_the_upload_and_the_read_back() {
    let tiered = with_backlog(&[]);
    tiered.produce(TOPIC, [11]);

    let took_ms = copy_ms(&tiered);
    assert!((100..150).contains(&took_ms), "{took_ms} ms");
    assert_eq!(tiered.replica(2, TOPIC).directory().tiered_bytes.get(), 12 * BATCH_BYTES as u64);
}

#[test]
fn an_idle_broker_copies_at_full_speed() {
    assert!(copy_ms(&with_backlog(&[])) < FULL_SPEED_MS);
}

#[test]
fn a_broker_with_a_filling_disk_copies_at_full_speed() {
    let tiered = with_backlog(&[]);
    tiered.node(2).disks()[0].report_space(Space { total: 100 << 30, free: 5 << 30 });
    tiered.produce(TOPIC, [11]);
    assert!(copy_ms(&tiered) < FULL_SPEED_MS);
}

#[test]
fn a_copy_quota_replaces_pacing() {
    let tiered = with_backlog(&[("remote.log.manager.copy.max.bytes.per.second", "1000000000")]);
    tiered.produce(TOPIC, [11]);
    assert!(copy_ms(&tiered) < FULL_SPEED_MS);
}
