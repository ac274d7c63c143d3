//! Threads, admin connections and a state database that many applications of one process share.

use std::cell::RefCell;
use std::path::Path;
use std::rc::{Rc, Weak};
use std::sync::{Arc, Mutex};

use headwater_client::config::Properties;
use headwater_client::shared::BaseConfig;
use headwater_client::{Admin, Runtime};
use headwater_runtime::sync::{lock, oneshot};
use headwater_runtime::{RealConfig, RealGround};

use crate::error::{Error, ErrorKind, Result};
use crate::state::SharedDatabase;

thread_local! {
    /// The admin client shared by the streams instances on this pool thread. The reference is weak,
    /// so the client is dropped when no instance uses it.
    static ADMIN: RefCell<Weak<Admin>> = const { RefCell::new(Weak::new()) };
}

/// Runs many applications of one cluster and one principal on a fixed number of threads.
///
/// Applications in a pool share threads, but each keeps its own group members, consumers, producers
/// and transactions. Their processing functions must not block, because that delays the other
/// applications on the thread. The threads end when all clones of the pool and all instances are
/// dropped.
#[derive(Clone)]
pub struct Pool(pub(crate) Arc<Shared>);

pub(crate) struct Shared {
    /// The runtime, whose cores are those for stream threads followed by one for background work.
    pub(crate) runtime: Runtime,
    pub(crate) database: SharedDatabase,
    base: BaseConfig,
    /// The number of stream threads on each stream core.
    loads: Mutex<Vec<usize>>,
    /// For each stream core, the queue of the stream threads that have more work.
    turns: Vec<tokio::sync::Mutex<()>>,
    _stop: oneshot::Sender<()>,
}

impl Pool {
    /// Starts `threads` processing threads, plus two threads for heartbeats and background work.
    /// The state store database in `state_dir` is not opened until an application has state stores.
    ///
    /// # Errors
    /// A thread cannot be started.
    pub async fn start(base: &BaseConfig, state_dir: &Path, threads: usize) -> Result<Pool> {
        let threads = threads.max(1);
        let (started, has_started) = oneshot::channel();
        let (stop, stopped) = oneshot::channel::<()>();
        let main = move |runtime| async move {
            drop(started.send(runtime));
            let _ = stopped.await;
        };
        RealGround::start_beside("streams-control", RealConfig { data_cores: threads + 1 }, main)
            .map_err(|error| {
            Error::new(ErrorKind::Config, format!("cannot start the stream threads: {error}"))
        })?;
        Ok(Pool(Arc::new(Shared {
            runtime: has_started.await.map_err(|_| Error::stopped())?,
            database: SharedDatabase::new(state_dir),
            base: base.clone(),
            loads: Mutex::new(vec![0; threads]),
            turns: (0..threads).map(|_| tokio::sync::Mutex::new(())).collect(),
            _stop: stop,
        })))
    }

    /// Deletes an application's stores from the pool's database. This blocks on the disk.
    ///
    /// # Errors
    /// The application still runs in this pool, or the database has failed.
    pub fn delete_state(&self, application_id: &str) -> Result<()> {
        self.0.database.delete(application_id)
    }
}

impl Shared {
    pub(crate) fn background_core(&self) -> usize {
        self.turns.len()
    }

    /// The admin client of the calling thread, which must be one of this pool's.
    pub(crate) fn admin(&self) -> Result<Rc<Admin>> {
        if let Some(admin) = ADMIN.with_borrow(Weak::upgrade) {
            return Ok(admin);
        }
        let overrides =
            Properties::from([("client.id".to_owned(), "streams-pool-admin".to_owned())]);
        let admin = Rc::new(self.base.local_admin(&self.runtime, &overrides)?);
        ADMIN.set(Rc::downgrade(&admin));
        Ok(admin)
    }
}

/// The cores of one instance's stream threads.
pub(crate) struct Placement {
    pub(crate) pool: Arc<Shared>,
    pub(crate) cores: Vec<usize>,
}

impl Placement {
    /// Assigns each new stream thread to the core that has the fewest stream threads.
    pub(crate) fn new(pool: &Pool, threads: usize) -> Placement {
        let mut loads = lock(&pool.0.loads);
        let choose = |_| {
            let core =
                (0..loads.len()).min_by_key(|core| loads[*core]).expect("a pool has a stream core");
            loads[core] += 1;
            core
        };
        Placement { pool: Arc::clone(&pool.0), cores: (0..threads).map(choose).collect() }
    }

    /// Yields to the other busy stream threads on this core. They resume one at a time with socket
    /// polling in between, so each request of a commit waits for only one thread's turn, however
    /// many applications are busy.
    pub(crate) async fn yield_turn(&self, thread: usize) {
        let _first_in_queue = self.pool.turns[self.cores[thread]].lock().await;
        tokio::task::yield_now().await;
    }
}

impl Drop for Placement {
    fn drop(&mut self) {
        let mut loads = lock(&self.pool.loads);
        self.cores.iter().for_each(|core| loads[*core] -= 1);
    }
}
