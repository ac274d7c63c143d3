//! The mapping of a replica's offsets to remote segments.

use std::ops::Range;

use headwater_base::Offset;
use headwater_testkit::{Random, seeds};
use headwater_tier::{RemoteLog, RemoteSegment, corrected_epochs, earlier_epochs};

use crate::support::*;

fn spans(log: &RemoteLog) -> Vec<(u128, Range<i64>)> {
    log.spans_from(Offset(0))
        .iter()
        .map(|it| (it.segment.id.0, it.offsets.start.0..it.offsets.end.0))
        .collect()
}

#[test]
fn overlaps_count_once_and_gaps_are_found() {
    let ranges = [(1, 0, 10), (2, 3, 8), (3, 5, 20), (4, 25, 30)];
    let segments = finished(&ranges.map(|(id, start, end)| segment(id, start..end, &[(0, start)])));
    let log = RemoteLog::new(&segments, &offsets(2..40), &epochs(&[(0, 2)]));
    assert_eq!(spans(&log), [(1, 2..10), (3, 10..20), (4, 25..30)]);
    assert_eq!(log.bytes_from(Offset(2)), 230);
    assert_eq!([2, 20, 25].map(|from| log.covered_end(Offset(from)).0), [20, 20, 30]);
    assert_eq!(log.first_gap(offsets(2..20)), None);
    assert_eq!(log.first_gap(offsets(2..40)), Some(offsets(20..25)));
    assert_eq!(log.first_gap(offsets(25..40)), Some(offsets(30..40)));
}

#[test]
fn only_the_common_prefix_of_a_diverged_segment_is_read() {
    let segments = finished(&[
        segment(1, 0..10, &[(0, 0), (1, 8)]),
        segment(2, 10..20, &[(1, 10)]),
        segment(3, 6..15, &[(2, 6)]),
    ]);
    let of = |history: &[(i32, i64)]| {
        spans(&RemoteLog::new(&segments, &offsets(0..30), &epochs(history)))
    };
    assert_eq!(of(&[(0, 0), (2, 6)]), [(1, 0..6), (3, 6..15)]);
    assert_eq!(of(&[(0, 0), (1, 8)]), [(1, 0..10), (2, 10..20)]);
}

/// Returns the (leader epoch, start offset) entries for an offset range. `log[offset]` is the
/// leader epoch of the record at that offset.
fn entries(log: &[i32], range: Range<usize>) -> Vec<(i32, i64)> {
    let mut entries: Vec<_> = range.map(|offset| (log[offset], offset as i64)).collect();
    entries.dedup_by_key(|entry| entry.0);
    entries
}

#[test]
fn after_unclean_elections_an_offset_is_readable_exactly_if_a_segment_has_its_record() {
    for seed in seeds(200) {
        let mut random = Random::new(seed);
        // Each new leader extends a prefix of a random earlier leader's log and uploads one
        // segment, whose id is that log's index.
        let mut logs = vec![vec![0_i32; 10]];
        let mut uploads = Vec::new();
        for epoch in 1..8 {
            let mut log = random.pick(&logs).clone();
            log.truncate(log.len().saturating_sub(random.below(6)));
            log.resize(log.len() + 1 + random.below(8), epoch);

            let start = random.below(log.len());
            let end = start + 1 + random.below(log.len() - start);
            uploads.push(segment(
                logs.len() as u128,
                start as i64..end as i64,
                &entries(&log, start..end),
            ));
            logs.push(log);
        }

        let segments = finished(&uploads);
        for log in &logs {
            let start = random.below(log.len());
            let known = epochs(&entries(log, start..log.len()));
            let remote =
                RemoteLog::new(&segments, &offsets(start as i64..log.len() as i64), &known);
            for (at, epoch) in log.iter().enumerate().skip(start) {
                let offset = Offset(at as i64);
                let mut copies = uploads.iter().filter(|it| {
                    it.offsets.contains(&offset) && logs[it.id.0 as usize][at] == *epoch
                });
                match remote.span_at(offset) {
                    Some(span) => assert!(copies.any(|it| it.id == span.segment.id), "seed {seed}"),
                    None => assert_eq!(copies.next(), None, "seed {seed}"),
                }
            }
        }
    }
}

#[test]
fn lost_leader_epochs_are_restored_down_to_the_log_start_offset() {
    let segments =
        finished(&[segment(1, 0..10, &[(0, 0), (1, 2)]), segment(2, 10..20, &[(1, 10), (3, 14)])]);
    let earlier = |known: &[(i32, i64)]| earlier_epochs(&segments, &offsets(4..30), &epochs(known));
    assert_eq!(earlier(&[(3, 20)]), epochs(&[(3, 14), (1, 4)]));
    assert_eq!(earlier(&[]), epochs(&[(3, 14), (1, 4)]));
    assert!(earlier(&[(1, 4), (3, 14)]).is_empty());
}

#[test]
fn the_epoch_of_a_diverged_segment_is_not_restored() {
    // The leader of epoch 2 was elected uncleanly, and never had the records of epoch 1.
    let segments =
        finished(&[segment(1, 0..20, &[(0, 0), (1, 5)]), segment(2, 5..15, &[(0, 5), (2, 10)])]);
    let restored = earlier_epochs(&segments, &offsets(0..30), &epochs(&[(2, 15)]));
    let epoch_at =
        |offset| restored.iter().find(|it| it.start_offset <= Offset(offset)).unwrap().epoch.0;
    assert_eq!([0, 5, 9, 10].map(epoch_at), [0, 0, 0, 2]);
}

#[test]
fn a_leader_change_in_a_missing_local_segment_is_restored_from_its_remote_copy() {
    let segments =
        finished(&[segment(1, 0..10, &[(0, 0)]), segment(2, 10..20, &[(0, 10), (1, 12), (3, 14)])]);
    let corrected = |known: &[(i32, i64)]| corrected_epochs(&segments, Offset(4), &epochs(known));
    assert_eq!(corrected(&[(0, 4), (3, 20)]), epochs(&[(3, 14), (1, 12), (0, 10)]));
    assert!(corrected(&[(0, 4), (1, 12), (3, 14)]).is_empty());
    assert!(corrected(&[(0, 4), (4, 20)]).is_empty(), "epoch 4 may follow an unclean election");
}

#[test]
fn the_latest_upload_serves_an_offset() {
    let uploads = [(1, 0..30, 500), (2, 10..20, 501), (3, 18..24, 502), (4, 5..28, 499)];
    let segments = finished(&uploads.map(|(id, range, started_ms)| RemoteSegment {
        started_ms,
        ..segment(id, range.clone(), &[(0, range.start)])
    }));
    let log = RemoteLog::new(&segments, &offsets(2..40), &epochs(&[(0, 2)]));
    assert_eq!(spans(&log), [(1, 2..10), (2, 10..18), (3, 18..24), (1, 24..30)]);
}
