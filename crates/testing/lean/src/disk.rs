//! Measures the durable write throughput of an otherwise idle disk: the baseline for workloads that
//! sync.
//!
//! To model a client with a bounded number of bytes in flight, the benchmark repeatedly writes
//! `--bytes` with direct I/O into a preallocated file and syncs. It splits the bytes among one, two
//! and four writers, and reports the best result, because a broker could use any of the three.

use std::fs::{File, OpenOptions};
use std::io::{self, IoSlice};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use rustix::fs::OFlags;

use crate::arguments::Arguments;

const PAGE: usize = 4096;
/// The maximum number of pages per `pwritev` call.
const MOST_PAGES: usize = 1024;
/// The file size as a multiple of `--bytes`.
const PIECES: usize = 64;

/// A buffer aligned for direct I/O.
#[derive(Clone)]
#[repr(align(4096))]
struct Page([u8; PAGE]);

/// Runs the measurement and removes the test file.
pub fn run(given: &Arguments) -> Result<String, String> {
    let path = Path::new(&given.broker);
    let bytes = given.count("bytes", 1 << 20)?;
    let time = Duration::from_millis(given.count("milliseconds", 1_000)? as u64);
    let best = best(path, bytes, time);
    let removed = std::fs::remove_file(path);
    let best = best
        .and_then(|best| removed.map(|()| best))
        .map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(format!("mb_s={best:.1}"))
}

fn best(path: &Path, bytes: usize, time: Duration) -> io::Result<f64> {
    let file = File::create(path)?;
    let piece = vec![7; bytes.next_multiple_of(4 * PAGE)];
    for number in 0..PIECES {
        file.write_all_at(&piece, (number * piece.len()) as u64)?;
    }
    file.sync_all()?;
    let direct = OFlags::DIRECT.bits() as i32;
    let file = OpenOptions::new().write(true).custom_flags(direct).open(path)?;
    let mut best = 0.0_f64;
    for writers in [1, 2, 4] {
        best = best.max(speed(&file, piece.len(), writers, time)?);
    }
    Ok(best)
}

/// The MB/s of `writers` threads that split the file and the in-flight bytes evenly.
fn speed(file: &File, bytes: usize, writers: usize, time: Duration) -> io::Result<f64> {
    let begun = Instant::now();
    let written = thread::scope(|scope| {
        let write = |writer| {
            move || write(file, writer * PIECES / writers * bytes, bytes / writers, begun + time)
        };
        let threads: Vec<_> = (0..writers).map(|writer| scope.spawn(write(writer))).collect();
        threads
            .into_iter()
            .map(|thread| thread.join().expect("a writer that does not panic"))
            .sum::<io::Result<usize>>()
    })?;
    Ok(written as f64 / begun.elapsed().as_secs_f64() / 1e6)
}

/// Repeatedly writes and syncs chunks of `bytes` from position `start` until `end`. Returns the
/// bytes written.
fn write(file: &File, start: usize, bytes: usize, end: Instant) -> io::Result<usize> {
    let pages = vec![Page([7; PAGE]); bytes / PAGE];
    let mut pieces = 0;
    while Instant::now() < end {
        let mut at = start + pieces % (PIECES / 4) * bytes;
        for some in pages.chunks(MOST_PAGES) {
            let slices: Vec<IoSlice<'_>> = some.iter().map(|page| IoSlice::new(&page.0)).collect();
            if rustix::io::pwritev(file, &slices, at as u64)? < some.len() * PAGE {
                return Err(io::ErrorKind::WriteZero.into());
            }
            at += some.len() * PAGE;
        }
        file.sync_data()?;
        pieces += 1;
    }
    Ok(pieces * bytes)
}
