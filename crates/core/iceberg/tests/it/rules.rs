//! Offsets, claims, summaries and maintenance.

use std::sync::Arc;

use headwater_iceberg::Error;
use headwater_iceberg::change::{Change, LiveFile};
use headwater_iceberg::claim::{Claim, Claimant, Standing};
use headwater_iceberg::commit::{Batch, Offsets};
use headwater_iceberg::maintenance::{Compaction, expired_snapshots};
use headwater_iceberg::manifest::{Content, DataFile};
use headwater_iceberg::metadata::{Metadata, Reference, Snapshot};
use headwater_iceberg::partition::Spec;
use headwater_iceberg::request::Request;
use headwater_iceberg::schema::Schema;

/// A table with a snapshot for each of the offsets 1 to `count`, whose id and time are that offset.
fn table(count: i64) -> Metadata {
    let mut table =
        Metadata::new("uuid".into(), "s3://lake/t".into(), Schema::default(), Spec::default());
    for number in 1..=count {
        let mut batch = Batch::begin(&table, "sink").expect("no rollback");
        batch.to.set("id", 0, number);
        let snapshot = Snapshot {
            snapshot_id: number,
            parent_snapshot_id: table.current_snapshot_id,
            sequence_number: number,
            timestamp_ms: number,
            ..Snapshot::default()
        };
        table = batch
            .complete(Request::on(&table), &table, snapshot)
            .apply(&table, 0)
            .expect("no conflict");
    }
    table
}

#[test]
fn the_stored_properties_stay_readable() {
    let table =
        Metadata::parse(include_bytes!("../../testdata/stored.metadata.json")).expect("a table");
    let offsets = Offsets::of_table(&table, "0123456789abcdef").expect("offsets");
    assert_eq!([0, 1, 2].map(|it| offsets.next("ZGPwp-E9ToqUXMCCpf82NQ", "", it)), [5, 7, 0]);

    let claim = Claim::of_table(&table, "0123456789abcdef").expect("a claim");
    let who = Claimant { cluster_id: "c1", adoption: Some("first") };
    assert_eq!(Claim::standing(claim.as_ref(), who, false), Standing::Holder);
}

#[test]
fn a_rollback_is_noticed_also_to_before_the_first_commit() {
    for current in [Some(2), None] {
        let rolled_back = Metadata { current_snapshot_id: current, ..table(3) };
        assert!(matches!(Offsets::of_table(&rolled_back, "sink"), Err(Error::RolledBack(_))));
    }
}

#[test]
fn a_copied_topic_inherits_the_offsets_of_its_origin_up_to_its_end() {
    let offsets = Offsets::of_table(&table(5), "sink").expect("offsets");
    let next = ["", "id:3", "id:9", "id:", "middle:8;id:4", "other:9"]
        .map(|it| offsets.next("copy", it, 0));
    assert_eq!(next, [0, 3, 5, 5, 4, 0]);
}

#[test]
fn an_adoption_works_once_and_gives_new_files_another_mark() {
    let [original, copy] =
        ["a", "b"].map(|cluster_id| Claimant { cluster_id, adoption: Some("1") });
    let adopter = Claimant { adoption: Some("2"), ..copy };
    let first = Claim::default().renewed(original, 1 << 40);
    let second = first.clone().renewed(adopter, 2 << 40);

    let standings = |claim, is_behind| {
        [original, copy, adopter].map(|who| Claim::standing(claim, who, is_behind))
    };
    assert_eq!(
        standings(Some(&first), false),
        [Standing::Holder, Standing::Stale, Standing::Newcomer]
    );
    assert_eq!(
        standings(Some(&first), true),
        [Standing::Stale, Standing::Stale, Standing::Newcomer]
    );
    assert_eq!(standings(Some(&second), false)[0], Standing::Stale);
    assert_eq!(standings(None, true), [Standing::Stale; 3]);

    let file = |claim: &Claim, directory: &str| {
        format!("s3://lake/{directory}/{}.parquet", claim.file_uuid(7))
    };
    assert!(second.has_written(&table(0), &file(&first, "t/data")));
    assert!(!first.has_written(&table(0), &file(&second, "t/data")));
    assert!(!first.has_written(&table(0), &file(&first, "t2/data")));
}

#[test]
fn an_expiry_spares_tags_and_the_newest_snapshots() {
    let mut table = table(6);
    table.properties.insert("history.expire.max-snapshot-age-ms".into(), "2".into());
    table.refs.insert(
        "audit".into(),
        Reference { snapshot_id: 2, kind: "tag".into(), ..Reference::default() },
    );
    assert_eq!(expired_snapshots(&table, 7), [1, 3, 4]);
    assert_eq!(expired_snapshots(&table, 1000), [1, 3, 4, 5]);

    table.properties.insert("gc.enabled".into(), "FALSE".into());
    assert_eq!(expired_snapshots(&table, 1000), [0; 0]);
}

fn file(path: impl ToString, size: i64, content: Content) -> LiveFile {
    let file =
        DataFile { path: path.to_string(), size, record_count: 10, content, ..DataFile::default() };
    LiveFile { file: Arc::new(file), manifest: Some("m".into()) }
}

#[test]
fn only_many_similar_files_and_those_with_many_deletes_are_rewritten() {
    let planned = |small: usize| {
        let mut compaction = Compaction::new(&table(0));
        (0..small).for_each(|it| compaction.consider(file(it, 1000, Content::Data), 0));
        compaction.consider(file("larger", 20 << 20, Content::Data), 2);
        compaction.consider(file("deleted", 100 << 20, Content::Data), 3);
        Vec::from_iter(compaction.finish().iter().map(Vec::len))
    };
    assert_eq!((planned(9), planned(10)), (vec![1], vec![1, 10]));
}

#[test]
fn a_summary_has_only_the_totals_that_are_known() {
    let mut change = Change::default();
    change.add(DataFile::clone(&file("deletes", 5, Content::PositionDeletes).file));
    change.remove(&file("data", 100, Content::Data));

    let parent =
        Snapshot { summary: [("total-records".into(), "30".into())].into(), ..Snapshot::default() };
    let summary = change.summary(Some(&parent));
    assert_eq!(
        [&summary["operation"], &summary["total-records"], &summary["added-position-deletes"]],
        ["delete", "20", "10"]
    );
    assert!(!summary.contains_key("total-position-deletes"));
}
