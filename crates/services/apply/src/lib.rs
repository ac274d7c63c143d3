//! `headwater apply`: makes a cluster and its services equal to a directory of files, as their
//! client (decision 155).
//!
//! | Path | Job |
//! | --- | --- |
//! | `files.rs`, `secrets.rs` | read the directory, and the users' passwords |
//! | `cluster.rs` | the clients of a cluster and of its services |
//! | `topics.rs`, `users.rs`, `registry.rs`, `connect.rs`, `sql.rs` | read, validate and write one kind of object |
//! | `run.rs` | plans, writes, and plans again until nothing is left |
//! | `export.rs` | writes a cluster's definition into a directory |
//!
//! **Invariants.** Nothing is stored between two runs. Planning writes nothing, and every write can
//! be repeated, so a run may be interrupted or may overlap another. No message has a secret.
//!
//! `headwater-definition` decides what changes. A request to a service has its client's timeouts.

mod cluster;
pub mod connect;
mod error;
mod export;
mod files;
mod refusal;
mod registry;
mod run;
mod secrets;
mod sql;
mod topics;
mod users;

pub use cluster::{Cluster, Conventions, Services};
pub use error::{Error, Result};
pub use export::{Exported, export};
pub use files::load;
pub use headwater_definition::plan::{Options, Plan};
pub use headwater_definition::{Definition, Problem};
pub use run::Run;
