//! Updates and deletes through spills, conflicts, lost responses and maintenance.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use headwater_connect_data::{Header, SchemaAndValue};
use headwater_connector_api::{Durable, Flush, PutContext, SinkRecord};
use headwater_testkit::{Random, seeds};

use crate::{Lake, commit, int, record, row, text};

const UPSERTS: (&str, &str) = ("iceberg.tables.upsert-mode-enabled", "true");

fn item(offset: usize, id: usize, body: &str, region: usize) -> SinkRecord {
    let mut record =
        record(offset, id, row(&[int("id", id), text("body", body), int("region", region)]));
    record.record.headers.push(Header::new("__debezium.context.runId", SchemaAndValue::NULL));
    record
}

/// The records of a topic, and after each of them the rows that the table must have.
fn generate(random: &mut Random) -> Vec<(SinkRecord, Vec<SinkRecord>)> {
    let mut bodies = BTreeMap::<usize, (String, usize)>::new();
    let change = |offset| {
        let (id, region) = (random.below(25), random.below(2));
        let change = match (random.below(5), bodies.get_mut(&id)) {
            (0, Some(_)) => {
                bodies.remove(&id);
                record(offset, id, SchemaAndValue::NULL)
            }
            (1, Some(stored)) => {
                stored.1 = region;
                item(offset, id, "__debezium_unavailable_value", region)
            }
            _ => {
                bodies.insert(id, (offset.to_string(), region));
                item(offset, id, &offset.to_string(), region)
            }
        };
        (change, bodies.iter().map(|(id, (body, region))| item(0, *id, body, *region)).collect())
    };
    (0..120).map(change).collect()
}

#[tokio::test]
async fn two_owners_leave_the_last_row_of_each_key() {
    for seed in seeds(6) {
        let mut random = Random::new(seed);
        let lake = Lake::new(&[
            UPSERTS,
            ("iceberg.tables.write-mode", ["merge-on-read", "copy-on-write"][seed as usize % 2]),
            ("iceberg.buffer-bytes", random.pick::<&str>(&["1", "1000000"])),
            ("iceberg.key-cache-bytes", random.pick::<&str>(&["0", "200", "1000000"])),
            ("iceberg.tables.default-partition-by", random.pick::<&str>(&["", "region"])),
            ("iceberg.tables.auto-create-props.history.expire.max-snapshot-age-ms", "0"),
            ("iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge", "3"),
        ]);
        let (records, states): (Vec<_>, Vec<_>) = generate(&mut random).into_iter().unzip();

        // Each owner has its own position. A new task continues at the last committed one.
        let (mut owners, mut committed) = ([None, None], 0);
        while committed < records.len() {
            let slot = &mut owners[usize::from(random.one_in(4))];
            let (mut task, start) = match slot.take() {
                Some(owner) => owner,
                None => (lake.start().await.expect("a task"), committed),
            };
            let [middle, end] =
                [4, 12].map(|most| records.len().min(start + most - random.below(4)));

            lake.catalog.loses_response.store(committed > 0 && random.one_in(6), Ordering::SeqCst);
            let within = &mut PutContext::new(false).within_transaction(true);
            let outcome = match task.put(&records[start..middle], within).await {
                Ok(_) => commit(&mut *task, &records[middle..end]).await,
                Err(error) => Err(error),
            };
            lake.catalog.loses_response.store(false, Ordering::SeqCst);
            match outcome {
                Ok(()) => (*slot, committed) = (Some((task, end)), committed.max(end)),
                Err(error) => assert!(error.is_retriable(), "seed {seed}: {error}"),
            }
        }

        let expected = states.last().expect("a record");
        lake.assert_rows(expected, &format!("seed {seed}")).await;
        let [rows, deleted] =
            ["records", "position-deletes"].map(|it| lake.total("shop.items", it));
        assert_eq!(rows - deleted, expected.len(), "seed {seed}");
        assert_eq!(lake.context.report().warnings, [""; 0], "seed {seed}");
    }
}

#[tokio::test]
async fn an_unfinished_transaction_is_not_visible_and_is_accepted_again() {
    let lake = Lake::new(&[UPSERTS, ("iceberg.buffer-bytes", "1")]);
    let records = Vec::from_iter((0..4).map(|offset| item(offset, offset % 3, "body", offset)));
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &records[..2]).await.expect("a commit");

    let within = &mut PutContext::new(false).within_transaction(true);
    assert_eq!(task.put(&records[2..], within).await, Ok(Durable::Unchanged));
    for flush in [Flush::Periodic, Flush::Final] {
        assert_eq!(task.flush(flush).await, Ok(Durable::Unchanged));
    }
    lake.assert_rows(&records[..2], "before the transaction's end").await;

    commit(&mut *task, &records[2..]).await.expect("a commit");
    lake.assert_rows(&records[1..], "after it").await;
}

#[tokio::test]
async fn a_marker_without_an_earlier_row_is_a_gap() {
    let lake = Lake::new(&[UPSERTS]);
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &[item(0, 1, "__debezium_unavailable_value", 0)]).await.expect("a commit");
    assert!(lake.context.open_gaps()[0].gap.cause.contains("lacks that value"));
}

#[tokio::test]
async fn a_catalog_that_is_behind_its_table_changes_nothing_until_it_is_adopted() {
    let mut lake = Lake::new(&[UPSERTS]);
    let records = Vec::from_iter((0..3).map(|offset| item(offset, offset, "body", 0)));
    let mut task = lake.start().await.expect("a task");
    commit(&mut *task, &records[..1]).await.expect("a commit");
    let backup = lake.catalog.entries.lock().expect("no panic").clone();
    commit(&mut *task, &records[1..2]).await.expect("a commit");

    for entries in [backup, BTreeMap::new()] {
        let adoption = entries.len().to_string();
        *lake.catalog.entries.lock().expect("no panic") = entries;
        let error = lake.start().await.err().expect("the catalog is stale");
        assert!(error.message().contains("writes and deletes nothing"), "{error}");

        lake.settings.insert("iceberg.adoption".to_owned(), adoption);
        commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");
        lake.assert_rows(&records, "after the adoption").await;
    }
}
