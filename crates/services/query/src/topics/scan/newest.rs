//! Finds the record that was last written to a topic.

use std::collections::BTreeMap;

use headwater_host::Clients;
use headwater_streams::topology::RawRecord;

use super::{Scan, to_raw};
use crate::failure::Result;
use crate::topics::offsets::{self, Range};

/// The offsets that are first read at the end of each partition.
const FIRST_WINDOW: i64 = 100;
/// How much the window grows if it has only tombstones and transaction markers.
const WINDOW_GROWTH: i64 = 8;

/// The last record with a value, with the partitions merged by time. Remote storage is read only if
/// the local logs have none.
pub(crate) async fn newest_record(clients: &Clients, topic: &str) -> Result<Option<RawRecord>> {
    newest_record_where(clients, topic, |_| true).await
}

/// Like [`newest_record`], among the records whose key `is_wanted`.
pub(crate) async fn newest_record_where(
    clients: &Clients,
    topic: &str,
    is_wanted: fn(&[u8]) -> bool,
) -> Result<Option<RawRecord>> {
    let admin = clients.admin()?;
    let whole = offsets::ranges(&admin, topic).await?;

    for mut unread in offsets::local_parts(&admin, &whole).await.into_iter().chain([whole]) {
        let mut newest = Vec::new();
        let mut window = FIRST_WINDOW;
        while unread.iter().any(|range| range.start < range.end) {
            let ends = unread.iter_mut().map(|range| split_off_end(range, window)).collect();
            let found = last_by_partition(clients, ends, is_wanted).await?;
            unread.retain(|range| !found.contains_key(&range.partition.partition.0));
            newest.extend(found.into_values());
            window = window.saturating_mul(WINDOW_GROWTH);
        }

        if let Some(record) = newest.into_iter().max_by_key(|record| record.timestamp) {
            return Ok(Some(record));
        }
    }
    Ok(None)
}

fn split_off_end(range: &mut Range, offsets: i64) -> Range {
    let end = Range { start: range.start.max(range.end - offsets), ..range.clone() };
    range.end = end.start;
    end
}

async fn last_by_partition(
    clients: &Clients,
    ranges: Vec<Range>,
    is_wanted: fn(&[u8]) -> bool,
) -> Result<BTreeMap<i32, RawRecord>> {
    let mut scan = Scan::open(clients, ranges, false).await?;

    let mut last = BTreeMap::new();
    while let Some(records) = scan.next().await? {
        for record in records
            .iter()
            .filter(|it| it.value().is_some() && is_wanted(it.key().unwrap_or_default()))
        {
            last.insert(record.partition(), to_raw(record));
        }
    }
    Ok(last)
}
