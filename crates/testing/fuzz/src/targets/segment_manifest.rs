//! The segment manifest of a local log. Whatever it lists, an intact log opens, and each of its
//! offsets is either read or reported as lost.
//!
//! An input is a manifest without its checksum line.

use std::sync::{Arc, LazyLock};

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::disk::{read_whole, replace_whole};
use headwater_log::names::MANIFEST;
use headwater_log::{AppendContext, Log, LogConfig, MemDisk, OpenContext};
use headwater_records::{BatchBuilder, BatchOptions, BatchView, crc32c};

use super::Target;

pub const TARGET: Target =
    Target { name: "segment-manifest", seeds, check, max_heap_bytes: 16 << 20, is_text: true };

const DIRECTORY: &str = "t-0";
const NOW_MS: i64 = 1_000;
const RECORDS: i64 = 6;

/// A disk with a closed log of three segments.
static DISK: LazyLock<MemDisk> = LazyLock::new(|| {
    let disk = MemDisk::new();
    let mut log = Log::create(Arc::new(disk.clone()), DIRECTORY, config(), None, NOW_MS)
        .expect("the disk has no faults");
    for timestamp in 0..RECORDS {
        let mut batch = BatchBuilder::new(BatchOptions::default());
        batch.append(timestamp, None, Some(b"value"), &[]);
        log.append_as_leader(&mut batch.build(), &AppendContext::client(LeaderEpoch(0), NOW_MS))
            .expect("the batch is valid");
    }
    log.close().expect("the disk has no faults");
    disk
});

fn config() -> LogConfig {
    LogConfig { has_manifest: true, segment_bytes: 150, ..LogConfig::default() }
}

fn path() -> String {
    format!("{DIRECTORY}/{MANIFEST}")
}

fn seeds() -> Vec<Vec<u8>> {
    let bytes =
        read_whole(&*DISK, &path(), 1 << 20).ok().flatten().expect("the log has a manifest");
    let text = String::from_utf8_lossy(&bytes);
    let (listed, _) = text.split_once("crc ").expect("the manifest has a checksum");
    vec![listed.into(), listed.replace("active", "incomplete").into()]
}

fn check(input: &[u8]) {
    let disk = DISK.fork();
    let manifest = [input, format!("crc {}\n", crc32c(input)).as_bytes()].concat();
    replace_whole(&disk, &path(), &manifest).expect("the disk has no faults");

    let (log, report) = Log::open(Arc::new(disk), DIRECTORY, config(), &OpenContext::clean(NOW_MS))
        .expect("the log opens");
    assert_eq!(log.segment_bases().next(), Some(Offset::ZERO));

    for offset in (0..RECORDS).map(Offset) {
        let Ok(slice) = log.read(offset, 1, true, log.log_end_offset()) else { continue };
        let Some(slice) = slice else {
            // A listed segment that does not exist counts as a lost one, and ends the log.
            assert!(report.lost_active_segment, "the log has lost its end without a report");
            continue;
        };

        let mut bytes = vec![0; slice.len as usize];
        slice.file.read_at(&mut bytes, slice.position).expect("the disk has no faults");
        assert_eq!(BatchView::parse(&bytes).map(|batch| batch.base_offset), Ok(offset));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_listed_empty_segment_hides_no_record_of_the_previous_one() {
        super::check(b"headwater segment manifest 1\n5 146 1 0 0\n1 0 -1 0 0\n3 3 -1 0 0\n");
    }
}
