//! The last records of one key: from the broker's index in a topic with key versions, and else from
//! a backward scan of the partition.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{Path, Query};
use headwater_base::key_versions::{self, HEADER, parse_version};
use headwater_client::ErrorCode;
use headwater_client::shared::{ConsumerRecord, EventStore, KeyStart};
use headwater_key_marks::ERASED_HEADER;
use headwater_serdes::Part;
use tokio::task::spawn_blocking;

use super::records::{prepare, read_one};
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::records::{Decoder, Event, Limits, Scan, Selection, Stored};

const MAX_KEY_VERSIONS: usize = 100;
const MAX_KEY_HISTORY_BYTES: usize = 4 << 20;
const MAX_KEY_HISTORY_TIME: Duration = Duration::from_secs(3);
/// How long a read by key may be retried, as while the index is being built.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn key_history(
    call: Call,
    Path((topic, partition, offset)): Path<(String, i32, i64)>,
    Query(formats): Query<FormatQuery>,
) -> Result<Json<KeyHistory>> {
    let permit = call.console.budget.search().await?;
    let chunk = read_one(&call, &topic, partition, offset).await?;
    let Some(key) = chunk.stored(&chunk.entries[0]).key.map(<[u8]>::to_vec) else {
        return Ok(Json(KeyHistory { versions: Vec::new(), complete: true, scanned: Some(0) }));
    };

    let history = match read_by_key(&call, (&topic, partition), &key).await? {
        Some((records, complete)) => {
            let FormatQuery { key_format, value_format } = formats;
            let decoder = Decoder::new(&topic, call.registry(), key_format, value_format);
            let describe = move || (describe(&records, decoder), permit);
            KeyHistory { versions: spawn_blocking(describe).await?.0, complete, scanned: None }
        }
        None => {
            let search = scan(&call, (&topic, partition), key, formats).await?;
            spawn_blocking(move || (search(), permit)).await?.0?
        }
    };
    Ok(Json(history))
}

/// The key's last records, oldest first, and whether they are all. `None` if a scan is needed.
async fn read_by_key(
    call: &Call,
    (topic, partition): (&str, i32),
    key: &[u8],
) -> Result<Option<(VecDeque<ConsumerRecord>, bool)>> {
    let settings = call.kafka.admin.topic_config(topic).await;
    let lacks_versions = settings.is_ok_and(|settings| {
        let setting = settings.iter().find(|it| it.name == key_versions::SETTING);
        !key_versions::is_enabled(setting.and_then(|it| it.value.as_deref()))
    });
    if lacks_versions || key.len() > key_versions::MAX_READ_KEY_BYTES {
        return Ok(None);
    }

    let clients = call.caller.clients();
    let store: EventStore = clients.cached(|| {
        clients.config()?.event_store().client_id("headwater-console").timeout(READ_TIMEOUT).build()
    })?;
    let last = match store.read_last(topic, key).await {
        Err(error) if error.is(ErrorCode::InvalidRequest) => return Ok(None),
        Err(error) if error.is(ErrorCode::PolicyViolation) => return Ok(None),
        last => last?,
    };
    // Before the setting, the selected record may have been written to another partition.
    if last.records.first().is_none_or(|record| record.partition != partition) {
        return Ok(None);
    }

    // One more than is shown tells whether there are older ones.
    let deadline = Instant::now() + MAX_KEY_HISTORY_TIME;
    let mut next = Some(KeyStart::Version(last.version.saturating_sub(MAX_KEY_VERSIONS as u64)));
    let (mut records, mut bytes, mut complete) = (VecDeque::new(), 0, true);
    let size = |record: &ConsumerRecord| record.value.as_ref().map_or(0, Vec::len);
    while let Some(start) = next {
        // The pages come oldest first, so the newest records would be missing.
        if Instant::now() >= deadline {
            return Ok(None);
        }
        let page = store.read_page(topic, key, start).await?;
        bytes += page.records.iter().map(size).sum::<usize>();
        records.extend(page.records);
        while records.len() > MAX_KEY_VERSIONS || bytes > MAX_KEY_HISTORY_BYTES && records.len() > 1
        {
            bytes -= records.pop_front().as_ref().map_or(0, size);
            complete = false;
        }
        next = page.next;
    }
    Ok(Some((records, complete)))
}

fn describe(records: &VecDeque<ConsumerRecord>, mut decoder: Decoder) -> Vec<KeyVersion> {
    let describe = |record: &ConsumerRecord| {
        let mut space = Vec::new();
        let stored = Stored::of(record, &mut space);
        KeyVersion {
            version: record
                .header(HEADER)
                .and_then(parse_version)
                .map(|it| Int64(it.cast_signed())),
            is_erasure: record.value.is_none() && record.header(ERASED_HEADER).is_some(),
            offset: Int64(record.offset),
            timestamp: record.timestamp,
            value: decoder.decode(Part::Value, stored).into_content(stored.value),
        }
    };
    records.iter().rev().map(describe).collect()
}

/// Prepares the scan, which must run on a blocking thread.
async fn scan(
    call: &Call,
    (topic, partition): (&str, i32),
    key: Vec<u8>,
    FormatQuery { key_format, value_format }: FormatQuery,
) -> Result<impl FnOnce() -> Result<KeyHistory> + use<>> {
    let query = ScanQuery {
        partitions: Some(partition.to_string()),
        key_format,
        value_format,
        ..ScanQuery::default()
    };
    let (mut plan, selection, mut decoder) = prepare(call, topic, &query).await?;
    let limits =
        Limits { rows: MAX_KEY_VERSIONS, time: MAX_KEY_HISTORY_TIME, ..call.console.budget.limits };

    Ok(move || {
        let (mut versions, mut bytes, mut failure) =
            (Vec::new(), 0, plan.failures.pop().map(|it| it.1));
        let mut scan = Scan::new(plan, Selection { key: Some(key), ..selection }, &mut decoder);
        let reason = scan.run(limits, &mut |event| {
            match event {
                Event::Record { entry, stored, decoder, .. } => {
                    let value = decoder.decode(Part::Value, stored).into_content(stored.value);
                    bytes += value.text.len() + value.size;
                    versions.push(KeyVersion {
                        version: None,
                        is_erasure: false,
                        offset: Int64(entry.offset),
                        timestamp: entry.timestamp,
                        value,
                    });
                }
                Event::PartitionError(_, error) => failure = Some(error),
                Event::Gap { .. } | Event::Progress(_) => {}
            }
            if bytes < MAX_KEY_HISTORY_BYTES {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;

        let history = KeyHistory {
            versions,
            complete: reason == EndReason::Exhausted,
            scanned: Some(scan.progress().scanned),
        };
        failure.map_or(Ok(history), Err)
    })
}
