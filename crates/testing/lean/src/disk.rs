//! What the disk makes durable in a second, if nobody does anything else: the floor under synced loads.
//!
//! Who waits for an answer before he sends more never has more than so many bytes under way. So `--bytes` of them are
//! written at once, past the page cache and into a file that has its blocks, and synced, again and again: by one writer, by
//! two with half each, by four. The best of the three is told, because a broker might do any of them.

use std::fs::{File, OpenOptions};
use std::io::{self, IoSlice};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use rustix::fs::OFlags;

use crate::arguments::Arguments;

const PAGE: usize = 4096;
/// Pages that one call takes.
const MOST_PAGES: usize = 1024;
/// The file is so many times as long as what is written at once.
const PIECES: usize = 64;

/// Bytes where a file that is written past the page cache wants them.
#[derive(Clone)]
#[repr(align(4096))]
struct Page([u8; PAGE]);

/// Measures, and removes its file.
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

/// MB/s of so many writers that share the file, and what is under way, evenly.
fn speed(file: &File, bytes: usize, writers: usize, time: Duration) -> io::Result<f64> {
    let begun = Instant::now();
    let written = thread::scope(|scope| {
        let write =
            |writer| move || write(file, writer * PIECES / writers * bytes, bytes / writers, begun + time);
        let threads: Vec<_> = (0..writers).map(|writer| scope.spawn(write(writer))).collect();
        threads
            .into_iter()
            .map(|thread| thread.join().expect("a writer that does not panic"))
            .sum::<io::Result<usize>>()
    })?;
    Ok(written as f64 / begun.elapsed().as_secs_f64() / 1e6)
}

/// Writes and syncs pieces of `bytes` from `start` on, over and over, until `end`; returns how much.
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
