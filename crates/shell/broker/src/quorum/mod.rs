//! This node's part in the metadata quorum: the Raft state machine, the metadata log, the
//! controller and the resulting metadata images. One task on the control core runs all of them.
//!
//! ```text
//! submit → controller decides → batch → log append → controller applies → sync (grouped) → high watermark
//!        → image → subscribers, in order → the image is visible → response
//! ```
//!
//! One task, [`driver`], owns three parts: the node's [`replica`] of the metadata log, the
//! [`metadata_loader`] that applies committed records, and the [`active`] controller, which exists
//! only while this node leads. Voters and observers run the same task; only the Raft state machine
//! treats them differently.
//!
//! Where the active controller is on another node, requests reach it through the
//! [`controller_channel`].
//!
//! Invariants
//! - A failed decision changes nothing: it is applied to a copy, which replaces the controller only
//!   once its batch is in the log.
//! - While a sync runs, inputs go on being decided and appended; the next sync covers all of them.
//! - A response is sent once everything that the controller had applied by then is committed and
//!   published.
//! - A controller that resigns is dropped with all that was not committed. The next one begins with
//!   the standby.
//! - No record is written while nothing happens.
//! - A failed sync, or a write of `quorum-state` that failed, ends the driver: the node must stop.
//!
//! The quorum module does not handle client connections, manage partitions (see [`Subscriber`]) or
//! implement metadata operations (see the controller).

mod active;
mod config;
mod controller_channel;
mod driver;
mod error;
mod foreign;
mod handle;
mod load;
mod metadata_loader;
mod metadata_log;
mod metrics;
mod operation;
mod publish;
mod quorum_links;
mod records;
pub(crate) mod recovery;
mod replica;
mod replies;
mod snapshots;
mod status;
mod storage;
#[cfg(test)]
mod tests;
mod wiring;

pub use config::QuorumConfig;
pub use controller_channel::ControllerChannel;
pub use driver::start;
pub use error::{EncodeFailure, InvalidRecord, QuorumError, SubmitError, UnusableSnapshot};
pub use foreign::ForeignCall;
pub use handle::{QuorumHandle, RunningQuorum};
pub use publish::Subscriber;
pub use status::{QuorumDescription, QuorumStatus};
