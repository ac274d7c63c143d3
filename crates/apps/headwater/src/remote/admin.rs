//! What `topics`, `consume` and `groups` share.

use headwater_client::admin::IsolationLevel;
use headwater_client::{Admin, ErrorCode};

use super::servers::{ServerOption, ask};
use crate::failure::Failure;

/// Ends of partitions are those of all records.
pub const READ_ALL: IsolationLevel = IsolationLevel::ReadUncommitted;

/// What went wrong with a topic.
pub fn about_topic(name: &str, error: &headwater_client::Error) -> Failure {
    match error.code() {
        Some(ErrorCode::UnknownTopicOrPartition) => {
            Failure(format!("There is no topic {name}. `headwater topics` lists them."))
        }
        _ => Failure(format!("topic {name}: {error}")),
    }
}

/// Runs requests with an admin client.
pub fn administer<T, F: Future<Output = Result<T, Failure>>>(
    server: &ServerOption,
    question: impl FnOnce(Admin) -> F,
) -> Result<T, Failure> {
    ask(server, async move |runtime, given| question(Admin::from_properties(&runtime, &given)?).await)
}
