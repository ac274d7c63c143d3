//! Finds the record that was last written to a topic.

use headwater_host::Clients;
use headwater_streams::topology::RawRecord;

use super::scan::Scan;
use crate::failure::Result;
use crate::offsets;

/// The offsets that are read at the end of each partition. The last ones may be tombstones or
/// transaction markers.
const LAST_OFFSETS: i64 = 100;

/// The last record with a value, with the partitions merged by time. Remote storage is read only if
/// the local logs have none.
pub(crate) async fn newest_record(clients: &Clients, topic: &str) -> Result<Option<RawRecord>> {
    let admin = clients.admin()?;
    let mut ends = offsets::ranges(&admin, topic).await?;
    for range in &mut ends {
        range.start = range.start.max(range.end - LAST_OFFSETS);
    }

    let mut newest = None;
    for ranges in offsets::local_parts(&admin, &ends).await.into_iter().chain([ends]) {
        let mut scan = Scan::open(clients, ranges, false).await?;
        while let Some(records) = scan.next().await? {
            if let Some(record) = records.iter().filter(|it| it.value().is_some()).last() {
                newest = Some(RawRecord {
                    key: record.key().map(<[u8]>::to_vec),
                    value: record.value().map(<[u8]>::to_vec),
                    timestamp: record.timestamp(),
                    headers: record.headers(),
                });
            }
        }

        if newest.is_some() {
            break;
        }
    }
    Ok(newest)
}
