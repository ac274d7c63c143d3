//! Lets all scans of a table's topic for one query or transaction read the same rows, although
//! compaction removes records meanwhile.

use std::sync::{Arc, OnceLock};

use headwater_client::admin::IsolationLevel;

use crate::failure::{Failure, Result, SNAPSHOT_LOST};
use crate::server::Call;
use crate::topics::offsets::{self, Range};
use crate::topics::scan::Scan;

/// What the first complete scan has read.
struct FirstScan {
    ranges: Vec<Range>,
    record_count: i64,
}

/// Its clones belong to the same scans.
#[derive(Clone, Default)]
pub(super) struct TableScans(Arc<OnceLock<FirstScan>>);

impl TableScans {
    /// The first scan may go beyond `ranges`, and later ones end where it has ended.
    pub(super) async fn open(&self, call: &Call, ranges: &[Range]) -> Result<Scan> {
        let clients = call.reading_clients();
        match self.0.get() {
            Some(first) => Scan::open(clients, first.ranges.clone(), false).await,
            None => Scan::of_tables(clients, ranges.to_vec()).await,
        }
    }

    /// Fails if a scan that has ended may lack rows that the first one had.
    pub(super) async fn check(&self, call: &Call, table: &str, scan: &Scan) -> Result<()> {
        let record_count = scan.record_count();
        let first = self.0.get_or_init(|| FirstScan { ranges: scan.ranges(), record_count });
        if record_count == first.record_count {
            return Ok(());
        }

        // Without later records, compaction has removed only rows that the ranges replace.
        let partitions = Vec::from_iter(first.ranges.iter().map(|it| it.partition.clone()));
        let admin = call.reading_clients().admin()?;
        let ends = offsets::ends(&admin, partitions, IsolationLevel::ReadCommitted).await?;
        if first.ranges.iter().all(|range| ends.get(&range.partition) == Some(&range.end)) {
            return Ok(());
        }
        Err(Failure::new(
            SNAPSHOT_LOST,
            format!("The topic of {table} was compacted between two reads of its rows. Try again."),
        ))
    }
}
