//! File descriptor limits: idle logs close their files, even when the process has no descriptor
//! left.

use std::any::Any;
use std::io::{self, IoSlice};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use headwater_base::{Offset, Uuid};
use headwater_log::disk::DirEntry;
use headwater_log::{
    AppendError, Disk, DiskFile, Log, LogConfig, MemDisk, OpenContext, OpenMode, Origin, SyncKind,
};

use crate::support::{DIR, NOW, contents, create, open, records, small, sync, try_append};

const EMFILE: i32 = 24;

/// A disk with a limit on open files.
struct Limited {
    disk: MemDisk,
    most: usize,
    open: Arc<AtomicUsize>,
}

struct CountedFile {
    file: Arc<dyn DiskFile>,
    open: Arc<AtomicUsize>,
}

impl Drop for CountedFile {
    fn drop(&mut self) {
        self.open.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Disk for Limited {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        if self.open.load(Ordering::Relaxed) >= self.most {
            return Err(io::Error::from_raw_os_error(EMFILE));
        }
        let file = self.disk.open(path, mode)?;
        self.open.fetch_add(1, Ordering::Relaxed);
        Ok(Arc::new(CountedFile { file, open: Arc::clone(&self.open) }))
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

impl DiskFile for CountedFile {
    fn len(&self) -> io::Result<u64> {
        self.file.len()
    }

    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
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

/// Creates `count` logs on a disk that allows `most` open files.
fn logs(
    count: usize,
    most: usize,
    config: &LogConfig,
) -> (Vec<Log>, Arc<AtomicUsize>, Arc<Limited>) {
    let open = Arc::new(AtomicUsize::new(0));
    let disk = Arc::new(Limited { disk: MemDisk::new(), most, open: Arc::clone(&open) });
    let create = |index: usize| {
        let id = Uuid(index as u128 + 1);
        Log::create(disk.clone(), &format!("t-{index}"), config.clone(), Some(id), NOW).unwrap()
    };
    ((0..count).map(create).collect(), open, disk)
}

fn append(log: &mut Log) -> bool {
    match try_append(log, records(2).bytes(), Origin::Client) {
        Ok(_) => true,
        Err(AppendError::Log(error)) if error.is_passing() => false,
        Err(error) => panic!("{error}"),
    }
}

#[test]
fn e5_new_logs_that_hold_every_handle_give_them_back() {
    let (mut logs, open, _) = logs(8, 5, &LogConfig::default());
    let taken: Vec<bool> = logs.iter_mut().map(append).collect();
    assert_eq!(taken.iter().filter(|taken| **taken).count(), 5, "the others have no handle");
    // Closing idle logs must succeed although their index files do not exist yet and no file
    // descriptor is free to create them.
    for log in &logs {
        log.close_idle().unwrap();
    }
    assert_eq!(open.load(Ordering::Relaxed), 0);
    for (log, taken) in logs.iter_mut().zip(taken) {
        assert!(append(log));
        assert_eq!(contents(log).len(), 1 + usize::from(taken));
        log.close_idle().unwrap();
    }
}

#[test]
fn e5_index_entries_that_cannot_be_written_wait_in_memory() {
    let (mut logs, open, disk) = logs(2, 100, &small());
    for _ in 0..4 {
        assert!(append(&mut logs[0]));
    }
    // Use up all descriptors, so that not even one index can be opened.
    let taken: Vec<_> = (0..)
        .map_while(|number| disk.open(&format!("other-{number}"), OpenMode::Create).ok())
        .collect();
    disk.open.fetch_add(1, Ordering::Relaxed);
    assert!(logs[0].close_idle().unwrap_err().is_passing());
    assert_eq!(open.load(Ordering::Relaxed), 100, "the log has none open; one was put on top");
    disk.open.fetch_sub(1, Ordering::Relaxed);
    drop(taken);
    let plan = logs[0].dirty(SyncKind::Checkpoint).unwrap();
    plan.run(disk.as_ref()).unwrap();
    logs[0].mark_durable(&plan);
    logs[0].close_idle().unwrap();
    let index = disk.open("t-0/00000000000000000000.index", OpenMode::Existing).unwrap();
    assert!(index.len().unwrap() > 0, "the entries came as far as the file");
    drop((plan, index));
    assert_eq!(open.load(Ordering::Relaxed), 0);
}

#[test]
fn an_empty_log_writes_its_topic_id_at_the_first_checkpoint() {
    let disk = MemDisk::new();
    let mut log = create(&disk, small());
    let metadata = || disk.exists("t-0/partition.metadata").unwrap();
    assert!(!metadata(), "thousands may be created at once");
    assert!(log.is_dirty(SyncKind::Checkpoint));
    sync(&mut log, &disk, SyncKind::Checkpoint);
    assert!(metadata() && !log.is_dirty(SyncKind::Checkpoint));
    disk.power_loss(1);
    let (log, report) = open(&disk, small(), OpenContext::unclean(Offset(0), true, NOW));
    assert!(metadata() && report.is_quiet() && !log.is_dirty(SyncKind::Checkpoint), "{report:?}");
}

#[test]
fn an_empty_log_of_the_reference_has_no_epochs_to_build() {
    let disk = MemDisk::new();
    disk.create_dir(DIR).unwrap();
    disk.open("t-0/00000000000000000000.log", OpenMode::CreateNew).unwrap();
    let epochs = disk.open("t-0/leader-epoch-checkpoint", OpenMode::CreateNew).unwrap();
    epochs.write_at(b"0\n0\n", 0).unwrap();
    let (_, report) = open(&disk, LogConfig::default(), OpenContext::clean(NOW));
    assert!(report.is_quiet(), "{report:?}");
}

#[test]
fn a_short_log_has_no_index_to_build_after_a_kill() {
    let disk = MemDisk::new();
    let mut log = create(&disk, LogConfig::default());
    assert!(try_append(&mut log, records(2).bytes(), Origin::Client).is_ok());
    sync(&mut log, &disk, SyncKind::Checkpoint);
    disk.process_crash();
    let (log, report) =
        open(&disk, LogConfig::default(), OpenContext::unclean(Offset(2), false, NOW));
    assert!(report.is_quiet(), "{report:?}");
    assert_eq!(contents(&log), [(0, 2)]);
}

/// Checks that a log can be recovered after a kill even if it has more segments than the limit on
/// open files.
#[test]
fn e5_a_log_may_have_more_segments_than_files_may_be_open() {
    let (mut logs, open, disk) = logs(1, usize::MAX, &small());
    let mut log = logs.remove(0);
    for _ in 0..400 {
        assert!(append(&mut log));
    }
    assert!(log.segment_count() > 30);
    drop(log);
    assert_eq!(open.load(Ordering::Relaxed), 0);
    let few = Arc::new(Limited { disk: disk.disk.clone(), most: 10, open: Arc::clone(&open) });
    for kind in [SyncKind::Data, SyncKind::Checkpoint] {
        let context = OpenContext::unclean(Offset(0), true, NOW);
        let (mut log, _) = Log::open(few.clone(), DIR, small(), &context).unwrap();
        assert!(log.durable_offset() < log.log_end_offset());
        let plan = log.dirty(kind).unwrap();
        plan.run(few.as_ref()).unwrap();
        log.mark_durable(&plan);
        assert_eq!(log.durable_offset(), log.log_end_offset());
        let left = open.load(Ordering::Relaxed);
        assert!(left <= 3, "{left} files stay open");
    }
}
