//! The state of a tiered replica, for the metrics and the tier report.

use headwater_remote::{Activity, RemoteError, ReplicaStatus};
use headwater_storage::partition::Partition;

use crate::broker::Broker;

/// The names of the kinds of tiered storage problems, as they appear in metric labels and in the
/// broker's tiered storage report.
pub(crate) const PROBLEM_KINDS: [&str; 8] =
    ["copy", "delete", "read", "retention", "gap", "disabled", STORE_PROBLEM, "owner"];
/// The kind of problem of a replica whose broker cannot reach the store, or has the wrong one.
pub(crate) const STORE_PROBLEM: &str = "store";
/// The maximum length of an error message in a replica's tiered storage status. Object store errors
/// can contain a whole HTTP response.
const MAX_CAUSE_CHARS: usize = 400;

pub(crate) struct TierState {
    /// The size and copy lag of the replica's remote log; `None` until the broker has read its
    /// remote log metadata.
    pub(crate) remote: Option<ReplicaStatus>,
    /// The current tiered storage problems, each with its kind, such as `copy` or `read`, and its
    /// cause.
    pub(crate) problems: Vec<(&'static str, String)>,
}

impl TierState {
    /// Returns a replica's tiered storage status and problems; `None` if its topic is not tiered.
    pub(crate) fn of(broker: &Broker, partition: &Partition) -> Option<Self> {
        if !partition.settings().topic.tier.is_enabled {
            return None;
        }
        let Some(manager) = &broker.remote else {
            let cause = "remote.log.storage.system.enable is false".to_owned();
            return Some(Self { remote: None, problems: vec![("disabled", cause)] });
        };
        let status = manager.status(partition).unwrap_or_default();
        let problems = status
            .problems
            .iter()
            .map(|(activity, error)| (kind(*activity, error), cause(error)))
            .collect();
        Some(Self { problems, remote: status.tiered_end.is_some().then_some(status) })
    }
}

fn kind(activity: Activity, error: &RemoteError) -> &'static str {
    match activity {
        _ if matches!(error, RemoteError::Gap(_)) => "gap",
        Activity::StoreCheck if matches!(error, RemoteError::NotOwner(_)) => "owner",
        Activity::StoreCheck => STORE_PROBLEM,
        Activity::Copy => "copy",
        Activity::Delete => "delete",
        Activity::Read => "read",
        Activity::Retention => "retention",
    }
}

/// The error as one line of limited length.
fn cause(error: &RemoteError) -> String {
    error
        .to_string()
        .chars()
        .take(MAX_CAUSE_CHARS)
        .map(|it| if it.is_control() { ' ' } else { it })
        .collect()
}
