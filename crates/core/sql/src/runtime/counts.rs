//! The counts that a persistent query commits with its offsets.

use std::collections::BTreeMap;

use headwater_topology::OffsetMetadata;

/// The beginnings of the counters' names. The name of the counting step follows.
pub(super) const UNMATCHED: &str = "unmatched:";
pub(super) const UNGROUPED: &str = "ungrouped:";

/// The input that a query has left out although it was valid, on all servers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeftOut {
    /// The records of a stream that an inner join with a table has dropped.
    pub unmatched_records: u64,
    /// The rows of an outer join of tables whose group key is NULL at present.
    pub ungrouped_rows: u64,
}

impl LeftOut {
    /// Takes the metadata of all the query's committed offsets.
    pub fn of<'a>(metadata: impl IntoIterator<Item = &'a str>) -> LeftOut {
        let decoded: Vec<_> = metadata.into_iter().filter_map(OffsetMetadata::decode).collect();

        // A task commits its counters with each of its inputs.
        let counters: BTreeMap<_, _> = decoded.iter().flat_map(|it| it.counters()).collect();
        let total = |kind: &str| {
            counters.iter().filter(|(name, _)| name.starts_with(kind)).map(|(_, it)| *it).sum()
        };
        LeftOut { unmatched_records: total(UNMATCHED), ungrouped_rows: total(UNGROUPED) }
    }
}
