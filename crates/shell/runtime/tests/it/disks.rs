//! Files behave the same on both runtime backends.

use crate::backends::{on_both, on_real, on_sim};
#[cfg(target_os = "linux")]
use crate::played::play;
use headwater_runtime::{Disk, OpenMode, Runtime};
use headwater_testkit::TempDir;
use std::io::{self, IoSlice};
use std::path::PathBuf;
use std::sync::Arc;

fn on_both_disks(question: fn(&dyn Disk)) {
    on_both(move |runtime: Runtime| async move {
        let folder = TempDir::new("runtime");
        let root = folder.join("a/b");
        runtime.create_root(&root).unwrap();
        runtime.create_root(&root).unwrap();
        question(&*runtime.disk(&root).unwrap());
    });
}

fn kind<T>(result: io::Result<T>) -> io::ErrorKind {
    result.err().expect("an error").kind()
}

#[test]
fn files_keep_what_is_written_where_it_is_written() {
    on_both_disks(|disk| {
        let file = disk.open("f", OpenMode::Create).unwrap();
        assert!(file.is_empty().unwrap());
        file.write_at(b"hello", 3).unwrap();
        let parts = [IoSlice::new(b"ab"), IoSlice::new(b""), IoSlice::new(b"cde")];
        file.write_vectored_at(&parts, 8).unwrap();
        let mut buffer = [9; 20];
        assert_eq!(file.read_at(&mut buffer, 0).unwrap(), 13);
        assert_eq!(&buffer[..13], b"\0\0\0helloabcde");
        assert_eq!(file.read_at(&mut buffer, 13).unwrap(), 0);
        file.truncate(5).unwrap();
        file.allocate(8).unwrap();
        assert_eq!(file.len().unwrap(), 8);
        file.allocate(2).unwrap();
        file.allocate(0).unwrap();
        assert_eq!(file.read_at(&mut buffer, 0).unwrap(), 8);
        assert_eq!(&buffer[..8], b"\0\0\0he\0\0\0");
        file.sync_data().unwrap();
        // A second handle opens the same file, and a deleted file stays accessible through its open
        // handles.
        assert_eq!(disk.open("f", OpenMode::Existing).unwrap().len().unwrap(), 8);
        disk.remove_file("f").unwrap();
        assert_eq!(file.len().unwrap(), 8);
    });
}

#[test]
fn reserving_space_does_not_change_the_length() {
    on_both_disks(|disk| {
        let file = disk.open("f", OpenMode::Create).unwrap();
        file.write_at(b"hello", 0).unwrap();
        file.reserve(1 << 20).unwrap();
        file.reserve(0).unwrap();
        assert_eq!(file.len().unwrap(), 5);
        file.write_at(b"world", 5).unwrap();
        file.truncate(10).unwrap();
        let mut buffer = [9; 20];
        assert_eq!(file.read_at(&mut buffer, 0).unwrap(), 10);
        assert_eq!(&buffer[..10], b"helloworld");
    });
}

#[cfg(target_os = "linux")]
#[test]
fn truncation_frees_reserved_space() {
    on_real(|runtime: Runtime| async move {
        use std::os::unix::fs::MetadataExt;
        let folder = TempDir::new("runtime");
        let disk = runtime.disk(&folder).unwrap();
        let file = disk.open("f", OpenMode::Create).unwrap();
        let taken = || std::fs::metadata(folder.join("f")).unwrap().blocks() * 512;
        file.reserve(1 << 20).unwrap();
        // Also accept zero allocated blocks, because the file system may not support preallocation.
        assert!(taken() == 0 || taken() >= 1 << 20, "{}", taken());
        file.truncate(0).unwrap();
        assert_eq!(taken(), 0);
    });
}

#[test]
fn many_parts_are_written_whole() {
    on_both_disks(|disk| {
        let file = disk.open("f", OpenMode::Create).unwrap();
        let part: Vec<u8> = (0..100).collect();
        let parts = vec![IoSlice::new(&part); 3000];
        file.write_vectored_at(&parts, 0).unwrap();
        let mut read = vec![0; 300_001];
        assert_eq!(file.read_at(&mut read, 0).unwrap(), 300_000);
        assert!(read[..300_000].chunks(100).all(|chunk| chunk == part));
    });
}

#[test]
fn names_and_errors() {
    on_both_disks(|disk| {
        assert_eq!(kind(disk.open("none", OpenMode::Existing)), io::ErrorKind::NotFound);
        disk.create_dir("dir").unwrap();
        assert_eq!(kind(disk.create_dir("dir")), io::ErrorKind::AlreadyExists);
        assert_eq!(kind(disk.create_dir("no/dir")), io::ErrorKind::NotFound);
        disk.open("dir/b", OpenMode::CreateNew).unwrap();
        assert_eq!(kind(disk.open("dir/b", OpenMode::CreateNew)), io::ErrorKind::AlreadyExists);
        disk.open("dir/a", OpenMode::Create).unwrap();
        let names: Vec<_> = disk.list("dir").unwrap().into_iter().map(|entry| entry.name).collect();
        assert_eq!(names, ["a", "b"]);
        assert!(disk.list("").unwrap()[0].is_dir);
        assert_eq!(kind(disk.list("none")), io::ErrorKind::NotFound);
        assert_eq!(kind(disk.remove_dir("dir")), io::ErrorKind::DirectoryNotEmpty);
        disk.rename("dir/a", "dir/b").unwrap();
        assert!(!disk.exists("dir/a").unwrap());
        disk.rename("dir", "other").unwrap();
        disk.sync_dir("").unwrap();
        disk.sync_dir("other").unwrap();
        disk.remove_file("other/b").unwrap();
        assert_eq!(kind(disk.remove_file("other/b")), io::ErrorKind::NotFound);
        disk.remove_dir("other").unwrap();
        assert!(disk.list("").unwrap().is_empty());
        let error = disk.open("none", OpenMode::Existing).err().unwrap();
        assert!(error.to_string().contains("none"), "{error}");
    });
}

#[test]
fn a_directory_lock_is_exclusive() {
    on_both(|runtime| async move {
        let folder = TempDir::new("runtime");
        let root = folder.join("data");
        assert_eq!(kind(runtime.lock_dir(&root)), io::ErrorKind::NotFound);
        assert_eq!(kind(runtime.disk(&root)), io::ErrorKind::NotFound);
        runtime.create_root(&root).unwrap();
        let lock = runtime.lock_dir(&root).unwrap();
        assert_eq!(kind(runtime.lock_dir(&root)), io::ErrorKind::ResourceBusy);
        drop(lock);
        runtime.lock_dir(&root).unwrap();
    });
}

#[test]
fn a_directory_lock_excludes_a_java_record_lock() {
    use rustix::fs::{FlockOperation, fcntl_lock};
    let folder = TempDir::new("runtime");
    let root: PathBuf = folder.to_path_buf();
    on_real(move |runtime| {
        let lock = runtime.lock_dir(&root).unwrap();
        let attempt = || {
            let file = std::fs::OpenOptions::new()
                .read(true)
                .write(true)
                .open(root.join(".lock"))
                .unwrap();
            fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive)
        };
        assert!(attempt().is_err());
        // The directory must still be locked after the first attempt closed its file: closing
        // releases per-process locks, but not an open file description lock.
        assert!(attempt().is_err());
        drop(lock);
        assert!(attempt().is_ok());
        async {}
    });
}

#[test]
fn the_page_cache_is_asked_before_reading() {
    let folder = TempDir::new("runtime");
    let root: PathBuf = folder.to_path_buf();
    on_real(move |runtime| {
        let file = runtime.disk(&root).unwrap().open("f", OpenMode::Create).unwrap();
        async move {
            file.write_at(&vec![5; 300_000], 0).unwrap();
            assert!(runtime.is_cached(&*file, 0, 300_000));
            assert!(runtime.is_cached(&*file, 4095, 2));
            assert!(runtime.is_cached(&*file, 0, 0));
            let mut buffer = vec![0; 10_000];
            // Skip the check if `read_nowait` returns `None`, as it does on file systems without
            // non-blocking reads.
            if let Some(count) = runtime.read_nowait(&*file, &mut buffer, 295_000).unwrap() {
                assert_eq!(count, 5_000);
                assert!(buffer[..count].iter().all(|byte| *byte == 5));
            }
        }
    });
}

#[test]
fn simulated_files_are_cold_by_chance() {
    let mut answers = [0; 2];
    for seed in 0..200 {
        let (cached, read) = on_sim(seed, |runtime| async move {
            let root = std::path::Path::new("/data");
            runtime.create_root(root).unwrap();
            let file = runtime.disk(root).unwrap().open("f", OpenMode::Create).unwrap();
            file.write_at(b"contents", 0).unwrap();
            let read = runtime.read_nowait(&*file, &mut [0; 20], 0).unwrap();
            (runtime.is_cached(&*file, 0, 8), read)
        })
        .0;
        answers[0] += u32::from(cached);
        answers[1] += u32::from(read == Some(8));
    }
    assert!(answers.iter().all(|hot| (150..200).contains(hot)), "{answers:?}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn what_was_dropped_from_the_page_cache_is_cold() {
    let folder = TempDir::on_disk("runtime");
    let root: PathBuf = folder.to_path_buf();
    on_real(move |runtime| {
        let disk: Arc<dyn Disk> = runtime.disk(&root).unwrap();
        async move {
            let file = disk.open("f", OpenMode::Create).unwrap();
            file.write_at(&vec![5; 8 << 20], 0).unwrap();
            file.sync_data().unwrap();

            let real = file.as_any().downcast_ref::<headwater_runtime::RealFile>().unwrap();
            headwater_testkit::wait_until("the pages are evicted", || real.drop_from_cache());

            let mut byte = [0; 1];
            let mut look =
                |position| file.read_at(&mut byte, position).map_err(|error| error.kind());
            let look_at_once =
                || file.read_cached_at(&mut [0], 4 << 20).map_err(|error| error.kind());
            // Try several times to get a page cache miss: the non-blocking read starts a disk read,
            // which may complete before the call returns, often so on a busy machine.
            let is_cold = || real.drop_from_cache() && look_at_once() == Ok(None);
            headwater_testkit::wait_until("a read misses the page cache", is_cold);

            assert_eq!(look(4 << 20), Ok(1), "others wait");
            assert_eq!(look_at_once(), Ok(Some(1)));
            assert!(runtime.is_cached(&*file, 4 << 20, 1));
            assert!(
                !runtime.is_cached(&*file, 0, 8 << 20),
                "one hot page does not make the range hot"
            );
        }
    });
}

#[test]
fn an_uncached_read_leaves_the_page_cache_as_it_is() {
    let folder = TempDir::new("runtime");
    let root: PathBuf = folder.to_path_buf();
    on_real(move |runtime| {
        let disk: Arc<dyn Disk> = runtime.disk(&root).unwrap();
        async move {
            let contents: Vec<u8> = (0..(1 << 20) + 77).map(|at| (at % 251) as u8).collect();
            let file = disk.open("f", OpenMode::Create).unwrap();
            file.write_at(&contents, 0).unwrap();
            file.sync_data().unwrap();
            let is_cold = file
                .as_any()
                .downcast_ref::<headwater_runtime::RealFile>()
                .unwrap()
                .drop_from_cache();
            let uncached = disk.open_uncached("f").unwrap();
            for (position, len) in
                [(0, 4_096), (5, 61), (4_000, 900_000), (1 << 20, 5_000), (2 << 20, 10)]
            {
                let mut buffer = vec![0; len];
                let read = uncached.read_at(&mut buffer, position as u64).unwrap();
                let expected =
                    contents.get(position..contents.len().min(position + len)).unwrap_or_default();
                assert!(buffer[..read] == *expected, "{len} bytes at {position}");
            }
            assert!(!is_cold || !runtime.is_cached(&*file, 400_000, 400_000));
        }
    });
}

#[cfg(target_os = "linux")]
#[test]
fn a_failed_nonblocking_read_falls_back_to_a_blocking_read() {
    // Emulate each way in which `preadv2` can fail. Linux 5.9 and 5.10 return 0 if the read would
    // block; other systems lack non-blocking reads or fail them.
    for errno in [0, libc::EIO, libc::EAGAIN, libc::EINVAL, libc::ENOSYS, libc::EOPNOTSUPP] {
        play(libc::SYS_preadv2, errno, || {
            let folder = TempDir::new("runtime");
            on_real(|runtime| {
                let disk: Arc<dyn Disk> = runtime.disk(&folder).unwrap();
                async move {
                    let file = disk.open("f", OpenMode::Create).unwrap();
                    file.write_at(&[5; 10_000], 0).unwrap();

                    let look = |position| {
                        let mut buffer = [0; 4_000];
                        let count =
                            file.read_at(&mut buffer, position).map_err(|error| error.kind())?;
                        assert!(buffer[..count].iter().all(|byte| *byte == 5));
                        Ok::<_, io::ErrorKind>(count)
                    };

                    for (position, expected) in [(0, 4_000), (8_000, 2_000), (10_000, 0)] {
                        let read = runtime.read_nowait(&*file, &mut [0; 4_000], position).unwrap();
                        assert!(
                            read.is_none_or(|count| count == expected),
                            "{errno}, {position}: {read:?}"
                        );
                        let seen = file.read_cached_at(&mut [0; 4_000], position).unwrap();
                        assert!(
                            seen.is_none_or(|seen| seen == expected),
                            "{errno}, {position}: {seen:?}"
                        );
                        assert_eq!(
                            look(position),
                            Ok(expected),
                            "{errno}, {position}, with waiting"
                        );
                    }
                }
            });
        });
    }
}
