//! Carries the schemas of exported records from one schema registry to another, for the console and
//! for `headwater consume` and `produce`.
//!
//! [`SchemaExporter`] describes the schemas of the records that are written to a file.
//! [`SchemaTranslator`] gives imported records the ids that these schemas have in the target's
//! registry.
//!
//! **Invariants.** A translation changes only the schema id of a key or value. A record that the
//! export decoded either reads the same in the target, or is refused, or gets a notice.
//!
//! **Out of scope:** the file formats, which `headwater-import` reads, and brokers.

mod error;
mod exporter;
mod matching;
mod registration;
mod subject;
mod translator;

pub use error::{Error, ErrorKind, Notice};
pub use exporter::SchemaExporter;
pub use registration::Mode;
pub use translator::SchemaTranslator;

/// How many versions of a subject, the newest ones, are exported or compared with a record.
const MAX_VERSIONS: usize = 100;
/// The longest chain of references from one schema to another.
const MAX_REFERENCE_DEPTH: usize = 32;
