//! Finds the record that was last written to a topic.

use headwater_host::Clients;
use headwater_streams::topology::RawRecord;

use super::Scan;
use crate::failure::Result;
use crate::offsets::{self, Range};

/// The offsets that are first read at the end of each partition.
const FIRST_WINDOW: i64 = 100;
/// How much the window grows if it has only tombstones and transaction markers.
const WINDOW_GROWTH: i64 = 8;

/// The last record with a value, with the partitions merged by time. Remote storage is read only if
/// the local logs have none.
pub(crate) async fn newest_record(clients: &Clients, topic: &str) -> Result<Option<RawRecord>> {
    let admin = clients.admin()?;
    let whole = offsets::ranges(&admin, topic).await?;

    for mut unread in offsets::local_parts(&admin, &whole).await.into_iter().chain([whole]) {
        let mut window = FIRST_WINDOW;
        while unread.iter().any(|range| range.start < range.end) {
            let ends = unread.iter_mut().map(|range| split_off_end(range, window)).collect();
            if let Some(record) = last_in(clients, ends).await? {
                return Ok(Some(record));
            }
            window = window.saturating_mul(WINDOW_GROWTH);
        }
    }
    Ok(None)
}

fn split_off_end(range: &mut Range, offsets: i64) -> Range {
    let end = Range { start: range.start.max(range.end - offsets), ..range.clone() };
    range.end = end.start;
    end
}

async fn last_in(clients: &Clients, ranges: Vec<Range>) -> Result<Option<RawRecord>> {
    let mut scan = Scan::open(clients, ranges, false).await?;

    let mut last = None;
    while let Some(records) = scan.next().await? {
        if let Some(record) = records.iter().filter(|it| it.value().is_some()).last() {
            last = Some(RawRecord {
                key: record.key().map(<[u8]>::to_vec),
                value: record.value().map(<[u8]>::to_vec),
                timestamp: record.timestamp(),
                headers: record.headers(),
            });
        }
    }
    Ok(last)
}
