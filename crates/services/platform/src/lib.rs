//! Shared JSON types: the services' status reports, and the REST bodies that the CLI commands and
//! the console read.
//!
//! | File | Job |
//! | --- | --- |
//! | `report.rs` | the [`Report`] of `GET /platform`: instances, jobs, and the owners of topics and groups |
//! | `problem.rs` | the kinds of problems, with their severities |
//! | `visibility.rs` | the part of a report that a caller may see |
//! | `connect.rs`, `provisioning.rs`, `prune.rs`, `verification.rs`, `sql.rs` | the bodies of Kafka Connect's REST API and of the SQL service |
//! | `definition.rs` | the bodies with which `headwater apply` compares SQL scripts with the catalog |
//! | `releases.rs` | what SQL servers and Connect workers announce, and the rule that decides which stored formats may be written |
//! | `json.rs` | conversions between bodies and JSON values, and the shared error body |
//! | `connectors.rs` | the jobs and problems that follow from connectors' statuses |
//! | `typescript.rs` | a test that generates the console's TypeScript types |
//!
//! This crate does no I/O, and does not depend on HTTP or Kafka.

pub mod connect;
mod connectors;
pub mod definition;
pub mod gaps;
pub mod json;
mod problem;
pub mod provisioning;
pub mod prune;
pub mod releases;
mod report;
pub mod sql;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod typescript;
pub mod verification;
mod visibility;

pub use problem::{Problem, ProblemKind, RecordLocation, Severity, Subject, SubjectKind};
pub use report::{DeadLetterTopic, Job, JobState, Owned, Report, ServiceReport};
pub use visibility::{NEEDS_READ, Visibility, has_connector_errors};
