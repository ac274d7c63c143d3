//! Tests rebuilding the list of remote segments by replaying the remote log metadata topic.

use headwater_base::Offset;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_tier::SegmentState::{CopyFinished, DeleteFinished, DeleteStarted};
use headwater_tier::records::copy_started;
use headwater_tier::{Catalog, ReplayError};

use crate::support::*;

fn ids(catalog: &Catalog) -> Vec<u128> {
    catalog.partition(PARTITION).iter().map(|(segment, _)| segment.id.0).collect()
}

#[test]
fn segments_are_ordered_by_start_offset_and_found_at_every_position() {
    let segments = [(1, 20), (2, 0), (3, 10), (4, 10), (5, 5)]
        .map(|(id, start)| segment(id, start..30, &[(0, start)]));
    let catalog = catalog_of(&segments);
    assert_eq!(ids(&catalog), [2, 5, 3, 4, 1]);
    assert!(
        segments
            .iter()
            .all(|it| catalog.partition(PARTITION).state_of(it.id) == Some(CopyFinished))
    );
}

#[test]
fn duplicate_and_late_records_do_not_revert_a_deletion() {
    let segments = [segment(1, 0..10, &[(0, 0)]), segment(2, 0..5, &[(0, 0)])];
    let mut catalog = catalog_of(&segments);
    let first = &segments[0];
    advance(&mut catalog, first, DeleteStarted);
    catalog.apply(&copy_started(first));
    advance(&mut catalog, first, CopyFinished);
    assert_eq!(ids(&catalog), [1, 2]);
    assert_eq!(catalog.partition(PARTITION).state_of(first.id), Some(DeleteStarted));
    advance(&mut catalog, first, DeleteFinished);
    advance(&mut catalog, first, CopyFinished);
    assert_eq!(ids(&catalog), [2]);
    assert_eq!(catalog.partition(PARTITION).deleted_end, Offset(10));
}

#[test]
fn a_failed_copy_is_unreadable_and_its_deletion_expires_no_offsets() {
    let mut catalog = Catalog::default();
    let failed = segment(1, 0..10, &[(0, 0)]);
    catalog.apply(&copy_started(&failed));
    assert_eq!(catalog.partition(PARTITION).finished().count(), 0);
    advance(&mut catalog, &failed, DeleteStarted);
    advance(&mut catalog, &failed, DeleteFinished);
    assert_eq!(catalog.partition(PARTITION).deleted_end, Offset(0));
}

#[test]
fn replay_starts_inside_a_batch_and_stops_at_a_partial_or_damaged_one() {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    for id in 1..=3 {
        builder.append(0, None, Some(&copy_started(&segment(id, 0..10, &[(0, 0)]))), &[]);
    }
    let batch = builder.build();
    let mut catalog = Catalog::default();
    let mut next = Offset(1);
    for length in 0..batch.len() {
        assert_eq!(catalog.replay(&mut next, &batch[..length]), Ok(()));
    }
    let mut damaged = batch.clone();
    damaged[100] ^= 1;
    assert_eq!(catalog.replay(&mut next, &damaged), Err(ReplayError(Offset(1))));
    assert!(ids(&catalog).is_empty());
    catalog.replay(&mut next, &batch).unwrap();
    assert_eq!((next, ids(&catalog)), (Offset(3), vec![2, 3]));
}
