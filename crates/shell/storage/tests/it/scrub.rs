//! Tests how log corruption is handled in a partition that has no other replica to repair it from.

use std::time::Duration;

use headwater_base::{ErrorCode, Offset};
use headwater_log::OpenMode;

use crate::support::{Node, batch, fetch, records, with_node};

const SMALL_SEGMENTS: [(&str, &str); 1] = [("internal.segment.bytes", "1000")];

/// Writes 40 records and flips a bit in the base offset of the third, which turns 2 into 6.
async fn damage(node: &mut Node) {
    let partition = node.create_topic(&SMALL_SEGMENTS).await;
    for _ in 0..40 {
        node.write("key", "value").await.unwrap();
    }
    let file = partition
        .directory()
        .disk
        .open("t-0/00000000000000000000.log", OpenMode::Existing)
        .unwrap();
    file.write_at(&[6], 2 * batch("key", "value").len() as u64 + 7).unwrap();
}

#[test]
fn d10_a_damaged_range_is_an_error_and_the_rest_is_served() {
    with_node(&[], |mut node| async move {
        damage(&mut node).await;
        let partition = node.partition();
        let offsets = |from| {
            records(&partition.read(&fetch(from), None))
                .iter()
                .map(|record| record.0)
                .collect::<Vec<_>>()
        };
        assert_eq!(offsets(0), [0, 1]);
        assert_eq!(partition.read(&fetch(2), None).error, ErrorCode::CorruptMessage);
        assert_eq!(offsets(3)[..4], [3, 4, 5, 6]);
        assert_eq!(partition.damage()[0].offsets, Offset(2)..Offset(3));
        assert_eq!(node.write("key", "value").await, Ok(40));
        assert!(partition.directory().failure().is_none());
    });
}

#[test]
fn the_scrub_finds_damage_at_its_rate_and_rests_until_the_next_pass() {
    let settings = [
        ("headwater.log.scrub.bytes.per.second", "6554"),
        ("headwater.log.scrub.interval.ms", "600000"),
    ];
    with_node(&settings, |mut node| async move {
        damage(&mut node).await;
        let _tasks = node.storage.spawn_tasks(&node.storage.config());
        let partition = node.partition();
        let started = node.runtime.now();
        let at = async |seconds| {
            node.runtime.sleep_until(started + Duration::from_secs(seconds)).await;
            (partition.damage().len(), partition.directory().counters.scrub_passes.get())
        };
        // The scrub starts after 30 seconds, and takes 10 seconds for each of the three closed
        // segments.
        assert_eq!([at(35).await, at(45).await, at(65).await], [(0, 0), (1, 0), (1, 1)]);
        assert_eq!([at(620).await, at(670).await], [(1, 1), (1, 2)]);
        assert_eq!(
            partition.directory().counters.damaged_ranges.get(),
            1,
            "known damage is reported once"
        );
    });
}

#[test]
fn a_rate_of_zero_turns_the_scrub_off() {
    with_node(&[("headwater.log.scrub.bytes.per.second", "0")], |mut node| async move {
        damage(&mut node).await;
        let _tasks = node.storage.spawn_tasks(&node.storage.config());
        node.runtime.sleep(Duration::from_secs(120)).await;
        assert_eq!(node.partition().directory().counters.scrubbed_bytes.get(), 0);
    });
}
