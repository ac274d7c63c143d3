//! The client workloads: producers, consumers, topic administration and the final readers.

pub mod audit;
pub mod churn;
pub mod codes;
pub mod consumer;
pub mod delete_records;
pub mod fetch_session;
pub mod groups;
pub mod last_read;
pub mod moves;
pub mod producer;
pub mod queue;
pub mod reassign;
pub mod record;
pub mod retention;
pub mod topics;
pub mod transactions;

use std::cell::Cell;
use std::rc::Rc;

use headwater_base::Uuid;

/// A topic that workloads use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// The topic's name.
    pub name: String,
    /// The topic id.
    pub id: Uuid,
    /// The partition count.
    pub partitions: i32,
    /// Whether acks=all writes to this topic are acknowledged only after they are synced to disk.
    pub on_disk: bool,
    /// The topic is compacted: only the last record of each key must remain.
    pub compacted: bool,
}

/// The signal with which a scenario stops its workloads. Clones share the state.
#[derive(Clone, Default)]
pub struct Switch {
    stage: Rc<Cell<Stage>>,
}

/// Tells the simulated clients whether to keep running, finish their pending work, or stop.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    /// The simulated clients keep running their workload.
    #[default]
    Running,
    /// The simulated clients finish their pending work, and then stop.
    Finishing,
    /// The workload is over, and the clients must stop.
    Over,
}

impl Switch {
    /// The current stage.
    #[must_use]
    pub fn stage(&self) -> Stage {
        self.stage.get()
    }

    /// Sets the stage for all workloads that share this switch.
    pub fn set(&self, stage: Stage) {
        self.stage.set(stage);
    }
}
