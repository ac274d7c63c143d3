//! The rules of a Confluent-compatible Schema Registry: subjects, versions, ids, contexts,
//! compatibility settings and modes.
//!
//! A [`Registry`] is a state machine that is replicated through the topic `_schemas`. A write
//! operation takes `&self` and returns a
//! [`Decision`]: the records to append and the response. Only [`Registry::apply`] changes the state.
//!
//! **Invariants.** Replaying the log gives the same state, also after compaction. Within a context
//! an id names one schema and is never assigned twice. Only key types that Confluent's registry
//! reads are written. A clone is cheap, so readers can work on snapshots.
//!
//! **Out of scope:** HTTP, Kafka, users and other registry instances. The schema languages are in
//! `headwater-schema`.

mod apply;
mod association;
mod compatibility;
mod config;
mod definition;
mod delete;
mod error;
mod lazy;
mod lookup;
mod metadata;
mod mode;
mod name;
mod read;
mod record;
mod references;
mod register;
pub mod response;
mod state;
mod tags;
mod usage;

pub use apply::ApplyError;
pub use association::{Association, AssociationFilter};
pub use config::{CompatibilityLevel, Config};
pub use definition::{Definition, Guid, Reference, SchemaRequest};
pub use error::{Error, ErrorCode};
pub use lazy::SchemaText;
pub use metadata::{Metadata, Rule, RuleSet};
pub use mode::Mode;
pub use name::{Context, Subject, SubjectPrefix, VersionSelector};
pub use read::Deleted;
pub use record::{Decision, Record};
pub use state::{Entry, Registry};
pub use tags::TagRequest;
