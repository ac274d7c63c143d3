//! Reads a dead-letter topic and sends its records back to where they failed. `headwater redrive`
//! and the console's dead-letter page call [`preview`] and [`execute`], whose futures run on any
//! executor.
//!
//! | File | Job |
//! | --- | --- |
//! | `run.rs` | one pass over the topic: what happens to each letter |
//! | `letter.rs` | the headers of Spring Kafka, Kafka Connect, Kafka Streams and share groups |
//! | `reader.rs`, `sources.rs` | read the dead-letter topic, and the records that letters only refer to |
//! | `topics.rs` | which topics may receive records |
//! | `content.rs`, `edit.rs` | filters and edits, also of keys and values with a registered schema |
//! | `ledger.rs`, `sender.rs` | the offsets that were sent, and the transactions that record them |
//! | `options.rs`, `report.rs` | what a caller passes and receives |
//!
//! **Invariants.** A redriven record and the ledger entry that marks its dead letter as sent are
//! committed in one transaction. The ledger is read only after the previous redrive of the topic is
//! fenced. A redrive stops at the end offsets that the topic had when it started. [`preview`]
//! writes nothing. Memory holds a few fetch responses, one transaction, and one bit per redriven
//! offset.
//!
//! A redrive works with any Kafka broker, and never deletes a dead letter.

mod content;
mod edit;
mod ledger;
mod letter;
mod options;
mod reader;
mod report;
mod run;
mod sender;
mod sources;
mod topics;

use headwater_client::Error;

pub use edit::{Edit, EditError};
pub use headwater_filter::Filter;
pub use ledger::LEDGER_TOPIC;
pub use ledger::copy::LedgerCopy;
pub use letter::source_topic;
pub use options::Options;
pub use report::{Cause, EditExample, Progress, Report, SkipReason, Skipped, Target};
pub use run::{execute, preview};

/// Returns a function that prefixes an error with the name of the affected resource, which the
/// broker's message omits.
fn about(resource: impl std::fmt::Display) -> impl Fn(Error) -> Error {
    move |error| Error::new(error.kind(), format!("{resource}: {error:#}"))
}
