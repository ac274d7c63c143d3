//! Short commands for people beside Kafka's tools: `topics`, `produce`, `consume`, `groups`. One file per command.
//!
//! They find the broker by themselves, say in a sentence what went wrong, and end with 0 only when all went well.

mod consume;
mod groups;
mod produce;
mod topics;

use headwater_client::admin::IsolationLevel;
use headwater_client::{Admin, ErrorCode};

pub use consume::run as consume;
pub use groups::run as groups;
pub use produce::run as produce;
pub use topics::run as topics;

use crate::cli::ServerOption;
use crate::failure::Failure;
use crate::servers::ask;

/// Ends of partitions are those of all records.
const READ_ALL: IsolationLevel = IsolationLevel::ReadUncommitted;

/// What went wrong with a topic.
fn about_topic(name: &str, error: &headwater_client::Error) -> Failure {
    match error.code() {
        Some(ErrorCode::UnknownTopicOrPartition) => {
            Failure(format!("There is no topic {name}. `headwater topics` lists them."))
        }
        _ => Failure(format!("topic {name}: {error}")),
    }
}

/// The same for what an administrator asks.
fn administer<T, F: Future<Output = Result<T, Failure>>>(
    server: &ServerOption,
    question: impl FnOnce(Admin) -> F,
) -> Result<T, Failure> {
    ask(server, async move |runtime, given| question(Admin::from_properties(&runtime, &given)?).await)
}
