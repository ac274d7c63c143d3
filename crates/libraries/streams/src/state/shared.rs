//! The state database that the Streams applications in a thread pool share, in
//! `STATE_DIR/@pool/instance-N/stores`. Each application has a keyspace that is named after its id.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, Weak};

use fjall::{AbstractTree as _, Keyspace, KeyspaceCreateOptions, LsmError, SeqNo};
use headwater_client::Uuid;
use headwater_runtime::sync::lock;

use super::directory::Directory;
use super::disk::{Database, Disk, ExistingStore, OpenError, open_or_replace};
use crate::error::{Error, ErrorKind, Result};

/// The name of the state directory shared by a pool of streams applications. It cannot collide with
/// an application id, which is part of topic names and so cannot contain `@`.
const DIRECTORY: &str = "@pool";
const BLOCK_CACHE_BYTES: u64 = 64 << 20;

pub(crate) struct SharedDatabase {
    state_dir: PathBuf,
    opened: Mutex<Option<OpenDatabase>>,
}

/// A pool's open state database. The field order ensures that it closes before its directory is
/// unlocked.
struct OpenDatabase {
    database: Arc<Database>,
    keyspaces: BTreeMap<String, Weak<Disk>>,
    directory: Directory,
}

impl OpenDatabase {
    fn new(state_dir: &Path) -> Result<OpenDatabase> {
        // The shared state directory needs no Streams process id, because each application has its
        // own, so pass a zero id.
        let directory = Directory::lock(state_dir, DIRECTORY, Uuid::ZERO)?;
        let path = directory.path.join("stores");
        let database = open_or_replace(&path, || Database::open(&path, BLOCK_CACHE_BYTES))?;
        Ok(OpenDatabase { database, keyspaces: BTreeMap::new(), directory })
    }

    fn delete(&self, name: &str) -> Result<()> {
        let fjall = &self.database.fjall;
        if fjall.keyspace_exists(name) {
            let keyspace = fjall.keyspace(name, KeyspaceCreateOptions::default);
            self.database.check_write(keyspace.and_then(|it| {
                fjall.delete_keyspace(it.clone())?;
                if let Err(error) = release_tables(&it) {
                    tracing::warn!(
                        application_id = name,
                        %error,
                        "deleted state may take disk space until a restart"
                    );
                }
                Ok(())
            }))?;
        }
        Ok(())
    }
}

/// Frees the disk space of a deleted keyspace. fjall only unlinks its tables, and keeps them open
/// in its descriptor cache.
fn release_tables(keyspace: &Keyspace) -> std::result::Result<(), LsmError> {
    let tree = &keyspace.tree;
    let _no_flush = tree.get_flush_lock();
    tree.drop_range::<&[u8], _>(..)?;
    // Clear the memtables, because a queued flush would otherwise write a new table file from them.
    tree.clear()?;
    // Drop the old LSM tree versions, which keep their table files open. No reader needs them any
    // more.
    tree.get_version_history_lock().maintenance(keyspace.path(), SeqNo::MAX)
}

impl SharedDatabase {
    pub(crate) fn new(state_dir: &Path) -> SharedDatabase {
        SharedDatabase { state_dir: state_dir.to_owned(), opened: Mutex::default() }
    }

    /// Opens a streams application's keyspace in the shared state database. An unreadable keyspace
    /// is deleted and recreated empty, so that its state is restored.
    pub(super) fn open(&self, application_id: &str) -> Result<(Arc<Disk>, Vec<ExistingStore>)> {
        self.with_unused(application_id, |opened| {
            let mut outcome = Disk::open(&opened.database, application_id);
            if let Err(OpenError::Unreadable(reason)) = &outcome {
                tracing::warn!(
                    application_id, %reason, "deleting unreadable state; it will be restored"
                );
                opened.delete(application_id)?;
                outcome = Disk::open(&opened.database, application_id);
            }
            let (disk, found) = outcome.map_err(|error| error.at(&opened.directory.path))?;
            opened.keyspaces.insert(application_id.to_owned(), Arc::downgrade(&disk));
            Ok((disk, found))
        })
    }

    pub(crate) fn delete(&self, application_id: &str) -> Result<()> {
        if !self.state_dir.join(DIRECTORY).exists() {
            return Ok(());
        }
        self.with_unused(application_id, |opened| opened.delete(application_id))
    }

    /// Runs `work` on the shared state database, provided that it is writable and that no running
    /// instance uses the keyspace of `application_id`.
    fn with_unused<T>(
        &self,
        application_id: &str,
        work: impl FnOnce(&mut OpenDatabase) -> Result<T>,
    ) -> Result<T> {
        let has_failed = |it: &OpenDatabase| it.database.has_failed.load(Ordering::Relaxed);
        let mut slot = lock(&self.opened);
        slot.take_if(|it| has_failed(it) && Arc::strong_count(&it.database) == 1);
        let opened = match &mut *slot {
            Some(opened) => opened,
            closed => closed.insert(OpenDatabase::new(&self.state_dir)?),
        };
        opened.keyspaces.retain(|_, disk| disk.strong_count() > 0);
        if has_failed(opened) {
            Err(Error::new(
                ErrorKind::State,
                "the state database has failed, and other applications have not closed it yet",
            ))
        } else if opened.keyspaces.contains_key(application_id) {
            Err(Error::new(
                ErrorKind::State,
                format!("another instance in this pool uses the stores of {application_id}"),
            ))
        } else {
            work(opened)
        }
    }
}
