//! Tests that retention, DeleteRecords and the other kinds of deletion remove exactly the remote
//! storage objects that are no longer needed.

use headwater_base::ErrorCode;
use headwater_sim::store::StoreFault;

use super::fixture::{BATCH_BYTES, FILLED, Tiered};
use crate::three::TOPIC;

#[test]
fn retention_by_time_deletes_segments_whose_last_record_has_expired() {
    let tiered = Tiered::filled(&[2, 3]);
    let age_ms = tiered.three.clients.wall_clock_ms() - tiered.timestamp(28);
    tiered.set(&[("retention.ms", &age_ms.to_string())]);
    tiered.await_segments(TOPIC, &[20, 30, 40]);
    tiered.assert_reads(TOPIC, 20..55);
    tiered.set(&[("retention.ms", "1000")]);
    tiered.await_segments(TOPIC, &[]);
    tiered.assert_reads(TOPIC, []);
}

#[test]
fn retention_by_size_counts_both_tiers() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.set(&[("retention.bytes", &(25 * BATCH_BYTES + 1).to_string())]);
    tiered.await_segments(TOPIC, &[20, 30, 40]);
    tiered.set(&[("retention.bytes", &(25 * BATCH_BYTES).to_string())]);
    tiered.await_segments(TOPIC, &[30, 40]);
    tiered.assert_reads(TOPIC, 30..55);
}

#[test]
fn delete_records_keeps_the_segment_with_the_new_log_start_offset() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.delete_records(29);
    tiered.await_segments(TOPIC, &[20, 30, 40]);
    assert_eq!(tiered.fetch(&[(TOPIC, 28)])[0].0, ErrorCode::OffsetOutOfRange);
    tiered.stop(2);
    tiered.assert_reads(TOPIC, 29..55);
    tiered.delete_records(30);
    tiered.await_segments(TOPIC, &[30, 40]);
}

#[test]
fn disabling_deletes_all_objects_and_enabling_copies_the_local_log() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.set(&[("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")]);
    tiered.await_segments(TOPIC, &[]);
    tiered.produce(TOPIC, 55..65);
    tiered.assert_reads(TOPIC, 50..65);
    tiered.set(&[("remote.storage.enable", "true")]);
    tiered.await_local_start(&[2, 3], 60);
    tiered.await_segments(TOPIC, &[50]);
    tiered.assert_reads(TOPIC, 50..65);
}

#[test]
fn a_disabled_topic_is_cleaned_up_although_its_deletion_setting_was_reset() {
    let tiered = Tiered::filled(&[3]);
    tiered.stop(3);
    tiered.set(&[("remote.storage.enable", "false"), ("remote.log.delete.on.disable", "true")]);
    tiered.set(&[("remote.log.delete.on.disable", "false")]);
    tiered.start(&[3]);
    tiered.await_segments(TOPIC, &[]);
}

#[test]
fn disabling_copies_keeps_all_objects() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.set(&[("remote.log.copy.disable", "true"), ("local.retention.bytes", "-2")]);
    tiered.produce(TOPIC, 55..75);
    tiered.await_segments(TOPIC, &[0, 10, 20, 30, 40]);
    tiered.assert_reads(TOPIC, 0..75);
}

#[test]
fn topic_deletion_spares_other_topics_and_a_new_topic_of_the_same_name() {
    let tiered = Tiered::filled(&[2, 3]);
    tiered.create_tiered("other", &[2, 3]);
    tiered.produce("other", FILLED);
    tiered.three.store.inject(&[StoreFault::Error], 1, "");
    tiered.delete_topic();
    tiered.create_tiered(TOPIC, &[1]);
    tiered.three.until(|_| tiered.client(TOPIC).address == tiered.node(1).address());
    tiered.produce(TOPIC, 100..115);
    tiered.three.store.heal();
    tiered.await_segments(TOPIC, &[0]);
    tiered.await_segments("other", &[0, 10, 20, 30, 40]);
    tiered.assert_reads(TOPIC, 100..115);
}

#[test]
fn a_topic_that_is_deleted_while_its_replicas_are_down_loses_its_objects() {
    let tiered = Tiered::filled(&[3]);
    tiered.stop(3);
    tiered.delete_topic();
    tiered.start(&[3]);
    tiered.await_segments(TOPIC, &[]);
}
