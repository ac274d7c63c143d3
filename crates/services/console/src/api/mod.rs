//! The request and response types of the console's JSON API. Each submodule's documentation lists
//! its routes. A test generates `web/src/lib/api/types.ts` from these types.
//!
//! - All paths are below `/api`. A request body is `application/json` unless its route says
//!   otherwise.
//! - Offsets and producer ids are text ([`Int64`]). Times are milliseconds since the epoch. Counts,
//!   sizes and rates are numbers.
//! - A failure has a status of 400 or more and an [`ApiError`]. A success without a response type
//!   is 204.
//! - A *stream* is `application/x-ndjson`, one event per line. Closing the connection ends the
//!   work.
//! - Names that can hold any character (groups, users, transactional ids) travel in the query or
//!   the body, never in the path.
//! - In read-only mode every route that changes something responds with 403 and the kind
//!   `read_only`.
//! - A change that would damage a source, view or sink has the kind `conflict`, unless its query
//!   has `force=true`.

mod access;
mod brokers;
mod clients;
mod common;
mod dead_letters;
mod erasure;
mod groups;
mod overview;
mod produce;
mod reassignment;
mod records;
mod schemas;
mod session;
mod topics;
#[cfg(test)]
mod typescript;

pub use access::*;
pub use brokers::*;
pub use clients::*;
pub use common::*;
pub use dead_letters::*;
pub use erasure::*;
pub use groups::*;
pub use overview::*;
pub use produce::*;
pub use reassignment::*;
pub use records::*;
pub use schemas::*;
pub use session::*;
pub use topics::*;
