//! An in-memory disk that is bound to one incarnation of a node and records its operations in the
//! trace.

use super::steps;
use super::trace::{Kind, hash_bytes};
use super::world::SimNode;
use headwater_disk::{DirEntry, Disk, DiskFile, MemDisk, OpenMode, Space};
use std::any::Any;
use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) struct SimDisk {
    inner: MemDisk,
    node: SimNode,
    /// The hash of the root path, which distinguishes this disk's files from those of the node's
    /// other disks.
    hash: u64,
}

struct SimFile {
    inner: Arc<dyn DiskFile>,
    disk: MemDisk,
    node: SimNode,
    path: String,
    /// A hash that identifies the simulated file, computed from its node, root directory and path.
    hash: u64,
}

/// A directory lock. Dropping it releases the lock, unless the node has crashed since.
pub(crate) struct SimLock {
    node: SimNode,
    root: PathBuf,
}

impl std::fmt::Debug for SimLock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SimLock({})", self.root.display())
    }
}

impl Drop for SimLock {
    fn drop(&mut self) {
        if let Some(mut world) = self.node.alive() {
            world.node(self.node.node).locks.retain(|root| *root != self.root);
        }
    }
}

fn dead() -> io::Error {
    io::Error::other("the node of this handle is dead")
}

impl SimNode {
    pub(crate) fn disk(&self, root: &Path) -> io::Result<SimDisk> {
        let mut world = self.alive().ok_or_else(dead)?;
        match world.node(self.node).disks.get(root) {
            Some(disk) => {
                let hash = hash_bytes(root.as_os_str().as_encoded_bytes()) ^ u64::from(self.node);
                Ok(SimDisk { inner: disk.clone(), node: self.clone(), hash })
            }
            None => Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("open directory {}: no such directory", root.display()),
            )),
        }
    }

    pub(crate) fn create_root(&self, root: &Path) -> io::Result<()> {
        let mut world = self.alive().ok_or_else(dead)?;
        world.node(self.node).disks.entry(root.to_owned()).or_default();
        Ok(())
    }

    pub(crate) fn lock_dir(&self, root: &Path) -> io::Result<SimLock> {
        let mut world = self.alive().ok_or_else(dead)?;
        let node = world.node(self.node);
        if !node.disks.contains_key(root) {
            return Err(io::Error::new(
                io::ErrorKind::NotFound,
                format!("lock {}: no such directory", root.display()),
            ));
        }
        if node.locks.iter().any(|locked| locked == root) {
            let words = format!("lock {}: another process holds it", root.display());
            return Err(io::Error::new(io::ErrorKind::ResourceBusy, words));
        }
        node.locks.push(root.to_owned());
        Ok(SimLock { node: self.clone(), root: root.to_owned() })
    }

    /// Records a disk operation in the trace; fails if the node has crashed.
    fn record_disk(
        &self,
        kind: Kind,
        what: &str,
        path: &str,
        position: u64,
        detail: u64,
    ) -> io::Result<()> {
        let mut world = self.alive().ok_or_else(dead)?;
        let subject = hash_bytes(path.as_bytes()) ^ hash_bytes(what.as_bytes());
        world.record(self.node, kind, subject, position, detail);
        world.trace.say(world.now, self.node, format_args!("  {what} {path}"));
        Ok(())
    }

    /// Modifies the disk. An I/O job may be paused before and after the change.
    fn change<T>(
        &self,
        (what, path): (&str, &str),
        (position, detail): (u64, u64),
        make: impl FnOnce() -> io::Result<T>,
    ) -> io::Result<T> {
        self.pause_at_change();
        self.record_disk(Kind::DiskChange, what, path, position, detail)?;
        let made = make();
        self.pause_at_change();
        made
    }

    fn sync(
        &self,
        what: &str,
        path: &str,
        sync: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        self.pause_at_sync(|| {
            self.record_disk(Kind::DiskSync, what, path, 0, 0)?;
            sync()
        })
    }
}

impl SimFile {
    fn write(
        &self,
        position: u64,
        detail: u64,
        write: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        self.node.change(("write", &self.path), (position, detail), || {
            self.node.write_meets_syncs(self.hash);
            write()
        })
    }
}

impl Disk for SimDisk {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        let inner =
            self.node.change(("open", path), (mode as u64, 0), || self.inner.open(path, mode))?;
        let disk = self.inner.clone();
        let node = self.node.clone();
        let hash = self.hash.rotate_left(7) ^ hash_bytes(path.as_bytes());
        Ok(Arc::new(SimFile { inner, disk, node, path: path.to_owned(), hash }))
    }

    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
        drop(self.node.alive().ok_or_else(dead)?);
        self.inner.list(dir)
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        drop(self.node.alive().ok_or_else(dead)?);
        self.inner.exists(path)
    }

    fn create_dir(&self, path: &str) -> io::Result<()> {
        self.node.change(("create directory", path), (0, 0), || self.inner.create_dir(path))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let to_hash = hash_bytes(to.as_bytes());
        self.node.change(("rename", from), (0, to_hash), || self.inner.rename(from, to))
    }

    fn remove_file(&self, path: &str) -> io::Result<()> {
        self.node.change(("remove", path), (0, 0), || self.inner.remove_file(path))
    }

    fn remove_dir(&self, path: &str) -> io::Result<()> {
        self.node.change(("remove directory", path), (0, 0), || self.inner.remove_dir(path))
    }

    fn leads_to(&self, path: &str, file: &dyn DiskFile) -> io::Result<bool> {
        drop(self.node.alive().ok_or_else(dead)?);
        let file = file.as_any().downcast_ref::<SimFile>();
        file.map_or(Ok(true), |file| self.inner.leads_to(path, &*file.inner))
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        self.node.sync("sync directory", dir, || self.inner.sync_dir(dir))
    }

    fn space(&self) -> io::Result<Option<Space>> {
        self.inner.space()
    }

    fn give_way(&self, again: bool) -> bool {
        steps::give_way(again)
    }
}

impl DiskFile for SimFile {
    fn len(&self) -> io::Result<u64> {
        self.inner.len()
    }

    fn read_at(&self, buf: &mut [u8], position: u64) -> io::Result<usize> {
        self.inner.read_at(buf, position)
    }

    fn read_cached_at(&self, buf: &mut [u8], position: u64) -> io::Result<Option<usize>> {
        if self.node.is_cold_by_chance() {
            return Ok(None);
        }
        self.inner.read_at(buf, position).map(Some)
    }

    fn write_at(&self, data: &[u8], position: u64) -> io::Result<()> {
        self.write(position, hash_bytes(data), || self.inner.write_at(data, position))
    }

    fn write_vectored_at(&self, parts: &[IoSlice<'_>], position: u64) -> io::Result<()> {
        let detail = parts.iter().fold(0_u64, |hash, part| hash.rotate_left(5) ^ hash_bytes(part));
        self.write(position, detail, || self.inner.write_vectored_at(parts, position))
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.node.change(("truncate", &self.path), (len, 0), || self.inner.truncate(len))
    }

    fn sync_data(&self) -> io::Result<()> {
        self.node.sync_begins(self.hash);
        let synced = self.node.sync("sync", &self.path, || self.inner.sync_data());
        self.node.sync_ends(self.hash);
        synced?;
        if self.node.alive().is_some_and(|world| world.config.syncs_forget) {
            self.disk.forget_unsynced(&self.path);
        }
        Ok(())
    }

    fn allocate(&self, len: u64) -> io::Result<()> {
        self.node.change(("allocate", &self.path), (len, 0), || self.inner.allocate(len))
    }

    fn reserve(&self, len: u64) -> io::Result<()> {
        self.node.change(("reserve", &self.path), (len, 0), || self.inner.reserve(len))
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}
