//! Assigns connections to cores. [`core_balancing`] has the rules; this module measures core load
//! and triggers migrations.
//!
//! ```text
//! connection was served ─every 10 ms→ its core's load is measured ─Migration→ connections that are served there ─→ other core
//! ```
//!
//! There is no timer: a core's load is measured only after it has served a connection, so an idle
//! node does no work. A stale measurement counts as zero load.

use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use headwater_runtime::{Runtime, Tick};

use crate::machine::core_balancing::{self, Busy, Migration};

/// How often a core measures its load.
const LOOK_EVERY: Duration = Duration::from_millis(10);
/// How long a load measurement stays valid.
const BELIEVED_FOR: Duration = Duration::from_millis(100);

/// A CPU core's measured load, and the connection migrations that it has started.
#[derive(Debug, Default)]
struct Core {
    /// The time of the last measurement, in nanoseconds of the runtime's clock, and the thread's
    /// CPU time at that point.
    looked: AtomicU64,
    used: AtomicU64,
    busy: AtomicU32,
    /// The number of connection migrations that this core has started.
    migrations: AtomicU64,
    ongoing: Mutex<Option<Ongoing>>,
}

#[derive(Debug)]
struct Ongoing {
    migration: Migration,
    until: Tick,
    /// The number of connections on the CPU core that have already checked whether they must move
    /// to another core.
    seen: usize,
}

impl Core {
    fn busy(&self, now: Tick) -> Busy {
        let looked = Tick(self.looked.load(Ordering::Relaxed));
        if now.since(looked) > BELIEVED_FOR { 0 } else { self.busy.load(Ordering::Relaxed) }
    }

    fn ongoing(&self) -> std::sync::MutexGuard<'_, Option<Ongoing>> {
        self.ongoing.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Balances connections across a node's CPU cores by their load.
#[derive(Debug)]
pub struct CoreBalancer {
    cores: Vec<Core>,
}

impl CoreBalancer {
    #[must_use]
    pub fn new(cores: usize) -> Arc<Self> {
        Arc::new(Self { cores: (0..cores.max(1)).map(|_| Core::default()).collect() })
    }

    /// Chooses the CPU core that will first serve a newly accepted connection.
    #[must_use]
    pub fn first(self: &Arc<Self>, now: Tick) -> CoreSlot {
        self.on(core_balancing::first_core(&self.busy(now)))
    }

    fn on(self: &Arc<Self>, core: usize) -> CoreSlot {
        CoreSlot {
            seen: self.cores[core].migrations.load(Ordering::Relaxed),
            balancer: Arc::clone(self),
            core,
        }
    }

    fn busy(&self, now: Tick) -> Vec<Busy> {
        self.cores.iter().map(|core| core.busy(now)).collect()
    }

    /// Measures the load of the calling core, `me`, since its last measurement, and starts a
    /// migration if needed.
    fn look(&self, me: usize, runtime: &Runtime, now: Tick) {
        let core = &self.cores[me];
        let used = runtime.core_time();
        let since = now.since(Tick(core.looked.load(Ordering::Relaxed))).as_nanos().max(1);
        let before = Duration::from_nanos(core.used.load(Ordering::Relaxed));
        let share = used.saturating_sub(before).as_nanos() * 1_000 / since;
        // Average with the previous value, so that a short burst does not trigger a migration.
        let busy = (core.busy(now) + Busy::try_from(share.min(1_000)).unwrap_or(1_000)) / 2;
        core.busy.store(busy, Ordering::Relaxed);
        core.used.store(u64::try_from(used.as_nanos()).unwrap_or(u64::MAX), Ordering::Relaxed);
        core.looked.store(now.0, Ordering::Relaxed);
        if let Some(migration) = core_balancing::migration(me, &self.busy(now)) {
            *core.ongoing() = Some(Ongoing { migration, until: now + LOOK_EVERY, seen: 0 });
            core.migrations.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// A connection's assignment to a core.
#[derive(Debug)]
pub struct CoreSlot {
    balancer: Arc<CoreBalancer>,
    core: usize,
    /// The sequence number of the last request to move connections off this core that this
    /// connection has checked.
    seen: u64,
}

impl CoreSlot {
    #[must_use]
    pub fn core(&self) -> usize {
        self.core
    }

    /// The core that the connection should migrate to, if any. Call after the connection has done
    /// work.
    pub fn next(&mut self, runtime: &Runtime, now: Tick) -> Option<CoreSlot> {
        let core = &self.balancer.cores[self.core];
        if now.since(Tick(core.looked.load(Ordering::Relaxed))) >= LOOK_EVERY {
            self.balancer.look(self.core, runtime, now);
        }
        let migrations = core.migrations.load(Ordering::Relaxed);
        if std::mem::replace(&mut self.seen, migrations) == migrations {
            return None;
        }
        let mut ongoing = core.ongoing();
        let ongoing = ongoing.as_mut().filter(|ongoing| now < ongoing.until)?;
        ongoing.seen += 1;
        match ongoing.migration {
            Migration::All(to) => Some(self.balancer.on(to)),
            Migration::EveryOther(to) => (ongoing.seen % 2 == 0).then(|| self.balancer.on(to)),
        }
    }
}
