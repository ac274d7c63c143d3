//! Helpers for the `headwater` subcommands, such as `topics`, that use an admin client.

use headwater_client::admin::IsolationLevel;
use headwater_client::{Admin, ErrorCode};
use headwater_tools::diagnosis::Topics;

use super::servers::{ServerOption, ask};
use super::watch::Watch;
use crate::failure::Failure;

/// The isolation level `read_uncommitted`, used to list end offsets that include the records of
/// open transactions.
pub const READ_ALL: IsolationLevel = IsolationLevel::ReadUncommitted;

/// The common part of Apache Kafka's messages "Excessively large number of partitions per request"
/// and "Unable to perform excessively large batch operation", which our controller also sends. No
/// code identifies them: a `CreateTopicPolicy` causes POLICY_VIOLATION too.
const TOO_LARGE: &str = "xcessively large";

/// The error message for a failed operation on a topic.
pub fn about_topic(name: &str, error: &headwater_client::Error) -> Failure {
    match error.code() {
        Some(ErrorCode::UnknownTopicOrPartition) => {
            Failure(format!("There is no topic {name}. `headwater topics` lists them."))
        }
        Some(ErrorCode::PolicyViolation) if error.message().contains(TOO_LARGE) => {
            Failure(format!(
                "topic {name}: {error} One request creates at most 10,000 partitions (9,999 in \
                 Apache Kafka). `kafka-topics --alter --partitions` adds more."
            ))
        }
        _ => Failure(format!("topic {name}: {error}")),
    }
}

/// Runs admin requests under a watchdog that covers all topics, because the requests may depend on
/// any partition's leader.
pub fn administer<T, F: Future<Output = Result<T, Failure>>>(
    server: &ServerOption,
    question: impl FnOnce(Admin) -> F,
) -> Result<T, Failure> {
    ask(server, async move |runtime, given| {
        let admin = Admin::from_properties(&runtime, &given)?;
        Watch::new(&runtime, &given, Topics::All)?.run(question(admin)).await
    })
}
