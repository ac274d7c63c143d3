//! Tests the rules for when tiered storage copies, expires and deletes segments.

use headwater_base::config::remote::Limits;
use headwater_base::{LeaderEpoch, Offset};
use headwater_log::Uncopied;
use headwater_tier::SegmentState::{CopyFinished, CopyStarted, DeleteStarted};
use headwater_tier::policy::{
    Cleanup, is_copy_due, lacks_restart_point, start_after_deletions, start_after_retention,
};
use headwater_tier::records::copy_started;
use headwater_tier::{Catalog, RemoteLog, RemoteSegment};

use crate::support::*;

fn three_segments() -> [RemoteSegment; 3] {
    [(1, 0), (2, 10), (3, 20)].map(|(id, start)| segment(id, start..start + 10, &[(0, start)]))
}

fn remote_log(catalog: &Catalog) -> RemoteLog {
    RemoteLog::new(&catalog.partition(PARTITION), &offsets(0..40), &epochs(&[(0, 0)]))
}

#[test]
fn a_closed_and_stable_segment_is_copied_when_either_lag_is_reached() {
    let closed = Uncopied {
        first_end_offset: Some(Offset(10)),
        first_age_ms: 50,
        later_bytes: 70,
        ..Uncopied::default()
    };
    for (ms, bytes, is_due) in [
        (0, -1, true),
        (-1, 0, true),
        (50, 71, true),
        (51, 70, true),
        (51, 71, false),
        (-1, -1, false),
    ] {
        assert_eq!(
            is_copy_due(&closed, Offset(10), Limits { ms, bytes }),
            is_due,
            "{ms} ms, {bytes} bytes"
        );
    }
    let no_lag = Limits { ms: 0, bytes: -1 };
    assert!(is_copy_due(&Uncopied { first_age_ms: -5, ..closed }, Offset(10), no_lag));
    assert!(!is_copy_due(&closed, Offset(9), no_lag));
    assert!(!is_copy_due(&Uncopied { first_end_offset: None, ..closed }, Offset(10), no_lag));
}

#[test]
fn retention_counts_both_tiers_without_duplicates_and_failed_copies() {
    let [first, second, third] = three_segments();
    let mut catalog = catalog_of(&[first, second, third, segment(4, 10..20, &[(0, 10)])]);
    catalog.apply(&copy_started(&segment(5, 30..40, &[(0, 30)])));
    let log = remote_log(&catalog);
    // Setup: three 100-byte remote segments, aged 4, 3 and 2 s. The local log has the third, plus
    // 50 bytes not yet uploaded.
    let start =
        |ms, bytes| start_after_retention(&log, offsets(0..20), 50, Limits { ms, bytes }, 5000).0;
    assert_eq!([-1, 251, 250, 151, 150, 0].map(|bytes| start(-1, bytes)), [0, 0, 10, 10, 20, 20]);
    assert_eq!([4000, 3999, 2999, 0].map(|ms| start(ms, -1)), [0, 10, 20, 20]);
}

#[test]
fn an_old_segment_does_not_expire_before_an_earlier_recent_one() {
    let mut segments = three_segments();
    segments[0].max_timestamp = 5000;
    let log = remote_log(&catalog_of(&segments));
    let limits = Limits { ms: 10, bytes: -1 };
    assert_eq!(start_after_retention(&log, offsets(0..30), 0, limits, 5000), Offset(0));
}

#[test]
fn the_log_start_offset_skips_only_a_prefix_whose_deletion_is_recorded() {
    let segments = three_segments();
    let start = |catalog: &Catalog, local_start| {
        start_after_deletions(
            &catalog.partition(PARTITION),
            &remote_log(catalog),
            offsets(0..local_start),
        )
        .0
    };
    assert_eq!(start(&catalog_of(&segments[1..]), 30), 0);
    let mut catalog = catalog_of(&segments);
    advance(&mut catalog, &segments[1], DeleteStarted);
    assert_eq!(start(&catalog, 30), 0);
    advance(&mut catalog, &segments[0], DeleteStarted);
    assert_eq!(start(&catalog, 30), 20);
    assert_eq!(start(&catalog, 15), 15);
}

#[test]
fn cleanup_deletes_only_segments_that_no_offset_needs() {
    let log = remote_log(&catalog_of(&three_segments()));
    let cleanup = Cleanup {
        log: &log,
        needed_from: Offset(10),
        leader_epoch: LeaderEpoch(1),
        abandoned_before_ms: 501,
    };
    for (end, epoch, state, is_deleted) in [
        (10, 1, CopyFinished, true),
        (11, 1, CopyFinished, false),
        (10, 2, CopyFinished, false),
        (30, 0, CopyStarted, true),
        (31, 0, CopyStarted, false),
        (31, 2, DeleteStarted, true),
    ] {
        assert_eq!(
            cleanup.deletes(&segment(9, 0..end, &[(epoch, 0)]), state),
            is_deleted,
            "{end} {epoch} {state:?}"
        );
    }
    let recent = RemoteSegment { started_ms: 501, ..segment(9, 0..10, &[(0, 0)]) };
    assert!(!cleanup.deletes(&recent, CopyStarted));
}

#[test]
fn a_truncation_inside_a_remote_segment_can_remove_the_restart_point() {
    let segments = finished(&three_segments());
    let lacks = |local_start, diverged_at| {
        lacks_restart_point(
            &segments,
            offsets(0..local_start),
            Offset(40),
            &epochs(&[(0, 0), (1, diverged_at)]),
        )
    };
    assert!(lacks(22, 25));
    assert!(!lacks(20, 25));
    assert!(!lacks(22, 30));
    assert!(!lacks(0, 5));
}
