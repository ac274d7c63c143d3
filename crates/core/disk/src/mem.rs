//! An in-memory disk that simulates power loss and I/O errors, for the log's tests and the
//! simulated runtime.
//!
//! Deterministic: the same calls and seeds produce the same contents. A power loss keeps or drops
//! unsynced changes independently for each directory entry and file sector. Handles opened before a
//! power loss return errors after it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use super::mem_file::MemFile;
use super::mem_node::{DirNode, FileNode, Node, NodeId};
use super::{DirEntry, Disk, DiskFile, OpenMode, Space};

const ROOT: NodeId = 0;

/// A seeded random number generator (splitmix64) for power loss simulation.
pub(super) struct SplitMix64(u64);

impl SplitMix64 {
    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        (z ^ (z >> 31)) % limit
    }
}

/// The disk operations that an injected [`Fault`] makes fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// Calls of `read_at` fail.
    Read,
    /// `write_at` and `write_vectored_at`. A prefix of the bytes may be written.
    Write,
    /// The injected fault fails `sync_data` and `sync_dir` calls. A later sync never makes the
    /// changes of a failed sync durable.
    Sync,
    /// Calls of `create_dir`, `rename`, `remove_file`, `remove_dir`, `truncate` and `allocate`
    /// fail, as does `open` in a mode that may create the file.
    Change,
}

/// An injected I/O error.
#[derive(Clone, Debug)]
pub struct Fault {
    /// The kind of operation that fails.
    pub kind: FaultKind,
    /// Only operations on paths that contain this string fail. An empty string matches all paths.
    pub path: String,
    /// Number of matching operations that succeed before the first failure.
    pub after: u64,
    /// Number of matching operations that fail.
    pub times: u64,
    /// The error's kind (`Other` for EIO, `StorageFull` for ENOSPC).
    pub error: io::ErrorKind,
}

/// Operation counters of a disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskStats {
    /// Calls of `open`.
    pub opens: u64,
    /// The number of `read_at` calls on this in-memory disk's files.
    pub reads: u64,
    /// Total bytes read.
    pub bytes_read: u64,
    /// Calls of `write_at` and `write_vectored_at`.
    pub writes: u64,
    /// Total bytes written.
    pub bytes_written: u64,
    /// Calls of `sync_data`.
    pub file_syncs: u64,
    /// The number of directory syncs (`sync_dir` calls).
    pub dir_syncs: u64,
    /// The number of calls that modify the disk, including syncs.
    pub changes: u64,
}

#[derive(Clone)]
pub(super) struct State {
    pub(super) nodes: BTreeMap<NodeId, Node>,
    next_node: NodeId,
    /// Incremented at each simulated crash, which invalidates older file handles.
    pub(super) life: u64,
    faults: Vec<Fault>,
    /// Number of mutating calls left before the simulated power failure; `None` for no limit.
    pub(super) changes_left: Option<u64>,
    pub(super) capacity: u64,
    reported_space: Option<Space>,
    /// Syncs of paths that contain this string succeed without making anything durable.
    pub(super) syncs_lie: Option<String>,
    pub(super) stats: DiskStats,
    ignores_case: bool,
}

/// An in-memory disk. Clones share its contents; [`MemDisk::fork`] copies them.
#[derive(Clone)]
pub struct MemDisk {
    state: Arc<Mutex<State>>,
}

impl Default for MemDisk {
    fn default() -> Self {
        Self::new()
    }
}

impl MemDisk {
    /// An empty disk of unlimited size.
    pub fn new() -> Self {
        let mut nodes = BTreeMap::new();
        nodes.insert(ROOT, Node::Dir(DirNode::default()));
        let state = State {
            nodes,
            next_node: ROOT + 1,
            life: 0,
            faults: Vec::new(),
            changes_left: None,
            capacity: u64::MAX,
            reported_space: None,
            syncs_lie: None,
            stats: DiskStats::default(),
            ignores_case: false,
        };
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Makes file name lookups case-insensitive, like the default file system of macOS.
    pub fn ignore_case(&self) {
        self.lock().ignores_case = true;
    }

    /// An independent copy of the disk, including unsynced changes. Open file handles still refer
    /// to the original disk.
    pub fn fork(&self) -> Self {
        let mut state = self.lock().clone();
        state.life += 1;
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Simulates a power loss. The seed decides which unsynced directory changes survive, and which
    /// unsynced writes each 512-byte sector keeps. Open handles become invalid; faults and limits
    /// are cleared.
    pub fn power_loss(&self, seed: u64) {
        let mut state = self.lock();
        let mut dice = SplitMix64(seed);
        for node in state.nodes.values_mut() {
            match node {
                Node::File(file) => file.lose_power(&mut dice),
                Node::Dir(dir) => dir.lose_power(&mut dice),
            }
        }
        state.restart();
        state.drop_unreachable();
    }

    /// Simulates a process crash: all writes survive. Open handles become invalid, and faults are
    /// cleared.
    pub fn process_crash(&self) {
        self.lock().restart();
    }

    /// Simulates a power failure after `changes` more mutating calls: all later ones fail.
    pub fn fail_after_changes(&self, changes: u64) {
        self.lock().changes_left = Some(changes);
    }

    /// Schedules an I/O error.
    pub fn inject(&self, fault: Fault) {
        self.lock().faults.push(fault);
    }

    /// Clears all injected faults.
    pub fn heal(&self) {
        let mut state = self.lock();
        state.faults.clear();
        state.changes_left = None;
    }

    /// Limits the total size of all files. A write beyond the limit fails with `StorageFull`.
    pub fn set_capacity(&self, bytes: u64) {
        self.lock().capacity = bytes;
    }

    /// Overrides the result of [`Disk::space`], to simulate other programs using the file system.
    /// Reported free space never exceeds the unused capacity. Only [`MemDisk::set_capacity`] limits
    /// writes.
    pub fn report_space(&self, space: Space) {
        self.lock().reported_space = Some(space);
    }

    /// Inverts one bit of a file, on the medium and in the page cache. `bit` counts from the file's
    /// beginning. Pending writes stay pending.
    ///
    /// # Errors
    /// `NotFound` if there is no such file, or it is shorter.
    pub fn flip_bit(&self, path: &str, bit: u64) -> io::Result<()> {
        let mut state = self.lock();
        let node = state.find(path);
        match node.and_then(|node| state.nodes.get_mut(&node)) {
            Some(Node::File(file)) if bit / 8 < file.bytes.len() as u64 => {
                file.flip_bit(bit);
                Ok(())
            }
            _ => Err(not_found(path)),
        }
    }

    /// Makes syncs of paths that contain `path` succeed without effect, like a drive that ignores
    /// cache flushes or a program that omits a sync. Use it to verify that a durability test
    /// detects data loss.
    pub fn ignore_syncs(&self, path: &str) {
        self.lock().syncs_lie = Some(path.to_owned());
    }

    /// Reverts [`MemDisk::ignore_syncs`].
    pub fn honor_syncs(&self) {
        self.lock().syncs_lie = None;
    }

    /// Marks a file's unsynced data as clean, so that no later sync makes it durable. Simulates a
    /// kernel that loses the dirty flag of a page modified during writeback.
    pub fn forget_unsynced(&self, path: &str) {
        let mut state = self.lock();
        let node = state.find(path);
        if let Some(Node::File(file)) = node.and_then(|node| state.nodes.get_mut(&node)) {
            file.forget_pending();
        }
    }

    /// The total size of all files in bytes, including reserved space.
    pub fn used(&self) -> u64 {
        self.lock().used()
    }

    /// The current operation counters.
    pub fn stats(&self) -> DiskStats {
        self.lock().stats
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

pub(super) fn not_found(path: &str) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("{path}: no such file or folder"))
}

fn split(path: &str) -> (&str, &str) {
    match path.rfind('/') {
        Some(slash) => (&path[..slash], &path[slash + 1..]),
        None => ("", path),
    }
}

impl State {
    fn restart(&mut self) {
        self.life += 1;
        self.faults.clear();
        self.changes_left = None;
    }

    fn drop_unreachable(&mut self) {
        let mut reached = vec![ROOT];
        let mut next = 0;
        while next < reached.len() {
            if let Some(Node::Dir(dir)) = self.nodes.get(&reached[next]) {
                reached.extend(dir.names.values().copied());
            }
            next += 1;
        }
        reached.sort_unstable();
        self.nodes.retain(|id, _| reached.binary_search(id).is_ok());
    }

    fn used(&self) -> u64 {
        let len = |node: &Node| if let Node::File(file) = node { file.taken() } else { 0 };
        self.nodes.values().map(len).sum()
    }

    pub(super) fn room(&self) -> u64 {
        if self.capacity == u64::MAX { u64::MAX } else { self.capacity.saturating_sub(self.used()) }
    }

    fn find(&self, path: &str) -> Option<NodeId> {
        let mut node = ROOT;
        for name in path.split('/').filter(|name| !name.is_empty()) {
            match self.nodes.get(&node) {
                Some(Node::Dir(dir)) if self.ignores_case => {
                    node =
                        *dir.names.iter().find(|(stored, _)| stored.eq_ignore_ascii_case(name))?.1;
                }
                Some(Node::Dir(dir)) => node = *dir.names.get(name)?,
                _ => return None,
            }
        }
        Some(node)
    }

    fn dir(&mut self, path: &str) -> io::Result<&mut DirNode> {
        let id = self.find(path).ok_or_else(|| not_found(path))?;
        match self.nodes.get_mut(&id) {
            Some(Node::Dir(dir)) => Ok(dir),
            _ => Err(io::Error::new(io::ErrorKind::NotADirectory, format!("{path}: not a folder"))),
        }
    }

    fn add(&mut self, path: &str, node: Node) -> io::Result<NodeId> {
        let (dir, name) = split(path);
        let id = self.next_node;
        self.dir(dir)?.link(name, id);
        self.next_node += 1;
        self.nodes.insert(id, node);
        Ok(id)
    }

    /// The injected error, if any, for the next operation of this kind.
    pub(super) fn fault(&mut self, kind: FaultKind, path: &str) -> Option<io::Error> {
        let changing = kind != FaultKind::Read;
        if changing {
            self.stats.changes += 1;
            match &mut self.changes_left {
                Some(0) => return Some(io::Error::other("the power is off")),
                Some(left) => *left -= 1,
                None => {}
            }
        }
        let hit = |fault: &&mut Fault| {
            fault.kind == kind && path.contains(&fault.path) && fault.times > 0
        };
        let fault = self.faults.iter_mut().find(hit)?;
        if fault.after > 0 {
            fault.after -= 1;
            return None;
        }
        fault.times -= 1;
        Some(io::Error::new(fault.error, format!("{path}: injected fault")))
    }

    pub(super) fn lies(&self, path: &str) -> bool {
        self.syncs_lie.as_ref().is_some_and(|lie| path.contains(lie))
    }

    pub(super) fn change(&mut self, path: &str) -> io::Result<()> {
        self.fault(FaultKind::Change, path).map_or(Ok(()), Err)
    }
}

impl Disk for MemDisk {
    fn open(&self, path: &str, mode: OpenMode) -> io::Result<Arc<dyn DiskFile>> {
        let mut state = self.lock();
        state.stats.opens += 1;
        let node = match (state.find(path), mode) {
            (Some(_), OpenMode::CreateNew) => {
                return Err(io::Error::new(
                    io::ErrorKind::AlreadyExists,
                    format!("{path}: exists"),
                ));
            }
            (Some(node), _) if matches!(state.nodes.get(&node), Some(Node::File(_))) => node,
            (Some(_), _) => {
                return Err(io::Error::new(
                    io::ErrorKind::IsADirectory,
                    format!("{path}: a folder"),
                ));
            }
            (None, OpenMode::Existing) => return Err(not_found(path)),
            (None, _) => {
                state.change(path)?;
                state.add(path, Node::File(FileNode::default()))?
            }
        };
        let life = state.life;
        drop(state);
        Ok(Arc::new(MemFile { disk: self.clone(), node, life, path: path.to_owned() }))
    }

    fn list(&self, dir: &str) -> io::Result<Vec<DirEntry>> {
        let mut state = self.lock();
        let names = state.dir(dir)?.names.clone();
        let entry = |(name, node): (String, NodeId)| DirEntry {
            is_dir: matches!(state.nodes.get(&node), Some(Node::Dir(_))),
            name,
        };
        Ok(names.into_iter().map(entry).collect())
    }

    fn exists(&self, path: &str) -> io::Result<bool> {
        Ok(self.lock().find(path).is_some())
    }

    fn create_dir(&self, path: &str) -> io::Result<()> {
        let mut state = self.lock();
        if state.find(path).is_some() {
            return Err(io::Error::new(io::ErrorKind::AlreadyExists, format!("{path}: exists")));
        }
        state.change(path)?;
        state.add(path, Node::Dir(DirNode::default())).map(|_| ())
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let mut state = self.lock();
        let node = state.find(from).ok_or_else(|| not_found(from))?;
        let ((from_dir, from_name), (to_dir, to_name)) = (split(from), split(to));
        if from_dir != to_dir {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                format!("{from} to {to}: another folder"),
            ));
        }
        if let Some(target) = state.find(to)
            && matches!(state.nodes.get(&target), Some(Node::Dir(dir)) if !dir.names.is_empty())
        {
            return Err(io::Error::new(
                io::ErrorKind::DirectoryNotEmpty,
                format!("{to}: not empty"),
            ));
        }
        state.change(from)?;
        state.dir(from_dir)?.rename(from_name, to_name, node);
        Ok(())
    }

    fn remove_file(&self, path: &str) -> io::Result<()> {
        let mut state = self.lock();
        let node = state.find(path).ok_or_else(|| not_found(path))?;
        if !matches!(state.nodes.get(&node), Some(Node::File(_))) {
            return Err(io::Error::new(io::ErrorKind::IsADirectory, format!("{path}: a folder")));
        }
        state.change(path)?;
        let (dir, name) = split(path);
        state.dir(dir)?.unlink(name);
        Ok(())
    }

    fn remove_dir(&self, path: &str) -> io::Result<()> {
        let mut state = self.lock();
        if !state.dir(path)?.names.is_empty() {
            return Err(io::Error::new(
                io::ErrorKind::DirectoryNotEmpty,
                format!("{path}: not empty"),
            ));
        }
        state.change(path)?;
        let (dir, name) = split(path);
        state.dir(dir)?.unlink(name);
        Ok(())
    }

    fn leads_to(&self, path: &str, file: &dyn DiskFile) -> io::Result<bool> {
        let file = file.as_any().downcast_ref::<MemFile>();
        Ok(file.is_none_or(|file| self.lock().find(path) == Some(file.node)))
    }

    fn space(&self) -> io::Result<Option<Space>> {
        let state = self.lock();
        Ok(state.reported_space.map(|space| Space { free: space.free.min(state.room()), ..space }))
    }

    fn sync_dir(&self, dir: &str) -> io::Result<()> {
        let mut state = self.lock();
        state.stats.dir_syncs += 1;
        let fault = state.fault(FaultKind::Sync, dir);
        let powered = state.changes_left != Some(0);
        let lies = state.lies(dir);
        let node = state.dir(dir)?;
        match fault {
            Some(error) if powered => {
                node.forget_pending();
                Err(error)
            }
            Some(error) => Err(error),
            None if lies => Ok(()),
            None => {
                node.sync();
                Ok(())
            }
        }
    }
}
