//! The console's record browser: scans and downloads a topic's records, and encodes entered or
//! uploaded records for producing.
//!
//! A request becomes a [`Plan`] of offset ranges. One `Loader` per partition fetches chunks of
//! records in the scan's direction, and a [`Scan`] merges them by timestamp, on a blocking thread.
//! The console sends its own Fetch requests, because a consumer neither reads backward nor shows
//! batches, markers and aborted records.

mod budget;
mod chunk;
pub(crate) mod download;
mod format;
mod group_records;
pub(crate) mod import;
pub(crate) mod input;
mod loader;
mod plan;
mod preview;
mod scan;
mod timeline;

pub(crate) use budget::{Budget, Limits};
pub(crate) use chunk::{Chunk, Source, Stored};
pub(crate) use format::{Decoded, Decoder, hex};
pub(crate) use plan::{Plan, filter_info, format_cursor, parse_filter, select_partitions};
pub(crate) use scan::{Event, Scan, Selection};
pub(crate) use timeline::Timelines;
