//! Tests that a long-running read of a log does not block appends to it.

use std::any::Any;
use std::io::{self, IoSlice};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_base::Offset;
use headwater_log::disk::DirEntry;
use headwater_log::{Disk, DiskFile, Log, LogConfig, MemDisk, OpenMode};

use crate::support::{DIR, NOW, append, records};

/// The number of disk reads allowed before the test blocks the reader; more than an index lookup
/// needs.
const LOOK: u64 = 12;
/// How long a read waits before it gives up.
const PATIENCE: Duration = Duration::from_secs(10);

/// Blocks a reader partway through until the test releases it.
struct Gate {
    /// The number of disk reads left until the test blocks the reading thread.
    left: AtomicU64,
    stopped: SyncSender<()>,
    advance: Mutex<Receiver<()>>,
}

impl Gate {
    fn pass(&self) {
        if self.left.fetch_sub(1, Ordering::Relaxed) == 1 {
            self.stopped.send(()).unwrap();
            let waited = self.advance.lock().unwrap().recv_timeout(PATIENCE);
            assert_ne!(waited, Err(RecvTimeoutError::Timeout), "who writes waits for who reads");
        }
    }
}

struct Gated {
    disk: MemDisk,
    gate: Arc<Gate>,
}

struct GatedFile {
    file: Arc<dyn DiskFile>,
    gate: Arc<Gate>,
}

impl Disk for Gated {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        Ok(Arc::new(GatedFile { file: self.disk.open(path, mode)?, gate: Arc::clone(&self.gate) }))
    }
    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
        self.disk.list(dir)
    }
    fn exists(&self, path: &str) -> io::Result<bool> {
        self.disk.exists(path)
    }
    fn create_dir(&self, path: &str) -> io::Result<()> {
        self.disk.create_dir(path)
    }
    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.disk.rename(from, to)
    }
    fn remove_file(&self, path: &str) -> io::Result<()> {
        self.disk.remove_file(path)
    }
    fn remove_dir(&self, path: &str) -> io::Result<()> {
        self.disk.remove_dir(path)
    }
    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        self.disk.sync_dir(dir)
    }
}

impl DiskFile for GatedFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }
    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.gate.pass();
        self.file.read_at(buf, position)
    }
    fn write_at(&self, data: &[u8], position: u64) -> io::Result<()> {
        self.file.write_at(data, position)
    }
    fn write_vectored_at(&self, parts: &[IoSlice<'_>], position: u64) -> io::Result<()> {
        self.file.write_vectored_at(parts, position)
    }
    fn truncate(&self, len: u64) -> io::Result<()> {
        self.file.truncate(len)
    }
    fn sync_data(&self) -> io::Result<()> {
        self.file.sync_data()
    }
    fn allocate(&self, len: u64) -> io::Result<()> {
        self.file.allocate(len)
    }
    fn reserve(&self, len: u64) -> io::Result<()> {
        self.file.reserve(len)
    }
    fn as_any(&self) -> &dyn Any {
        self.file.as_any()
    }
}

#[test]
fn records_are_appended_while_a_search_by_time_walks_their_segment() {
    let (stopped, has_stopped) = sync_channel(1);
    let (goes_on, advance) = sync_channel(1);
    let gate =
        Arc::new(Gate { left: AtomicU64::new(u64::MAX), stopped, advance: Mutex::new(advance) });
    let disk = Arc::new(Gated { disk: MemDisk::new(), gate: Arc::clone(&gate) });
    let mut log = Log::create(disk, DIR, LogConfig::default(), None, NOW).unwrap();
    // Force a full scan: the first record has the largest timestamp and is then deleted, so the
    // time index cannot rule out any later record.
    append(&mut log, records(1).at(NOW));
    for _ in 0..2_000 {
        append(&mut log, records(1).at(NOW - 1_000).long(100));
    }
    log.increase_log_start_offset(Offset(1)).unwrap();
    let search = log.plan_time_search();
    gate.left.store(LOOK, Ordering::Relaxed);
    let reader = std::thread::spawn(move || search.offset_for_timestamp(NOW - 500).unwrap());
    has_stopped.recv_timeout(PATIENCE).expect("the search walks");
    append(&mut log, records(1));
    goes_on.send(()).unwrap();
    assert!(reader.join().unwrap().is_none(), "what came later is not part of the search");
}
