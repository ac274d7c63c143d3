//! The state of a streams group that is not in the log. A new coordinator starts without it.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_coordinator::ChangedTopics;

use super::task::TaskOffsets;
use super::topology::ConfiguredTopology;
use crate::state::{Group, Shard};

#[derive(Clone, Debug, Default)]
pub(crate) struct SoftState {
    /// The cached result of checking the topology against the topics. It is dropped when one of
    /// them changes.
    pub(crate) configured: Option<Arc<ConfiguredTopology>>,
    /// The member that asked the whole application to shut down. Reset when the group becomes
    /// empty.
    pub(crate) shutdown_requested_by: Option<Arc<str>>,
    /// The endpoint information epoch, incremented when the mapping of application endpoints to
    /// partitions changes.
    pub(crate) endpoint_epoch: Option<i32>,
    /// The task offsets that each member last reported.
    pub(crate) offsets: BTreeMap<Arc<str>, ReportedOffsets>,
}

/// The changelog offsets and end offsets that a streams group member has reported for its tasks.
#[derive(Clone, Debug, Default)]
pub struct ReportedOffsets {
    /// The changelog offsets of the task state that the member's process has on disk.
    pub(crate) current: Arc<TaskOffsets>,
    /// The end offsets of the changelogs.
    pub(crate) end: Arc<TaskOffsets>,
}

/// A change to the part of a streams group's state that is kept only in memory and not written to
/// the log.
#[derive(Clone, Debug)]
pub enum SoftChange {
    /// Stores the result of validating the group's topology against the cluster's current topics.
    Configured(Arc<ConfiguredTopology>),
    /// Sets or clears the member that requested the shutdown of the whole application.
    Shutdown(Option<Arc<str>>),
    /// Sets the group's endpoint information epoch, which changes when members' interactive query
    /// endpoints do.
    EndpointEpoch(i32),
    /// Sets the task offsets that a member has reported, or with `None` removes them because the
    /// member has left.
    Offsets(Arc<str>, Option<ReportedOffsets>),
}

impl Shard {
    pub(crate) fn apply_streams_soft(&mut self, group: Arc<str>, change: SoftChange) {
        let state = self.streams.entry(group).or_default();
        match change {
            SoftChange::Configured(configured) => state.configured = Some(configured),
            SoftChange::Shutdown(member) => state.shutdown_requested_by = member,
            SoftChange::EndpointEpoch(epoch) => state.endpoint_epoch = Some(epoch),
            SoftChange::Offsets(member, Some(offsets)) => {
                drop(state.offsets.insert(member, offsets))
            }
            SoftChange::Offsets(member, None) => drop(state.offsets.remove(&member)),
        }
    }

    /// Invalidates the cached topology validation of each streams group that uses a changed topic,
    /// so that its next heartbeat validates again.
    pub(crate) fn streams_topics_changed(&mut self, changed: &ChangedTopics) {
        for (id, state) in &mut self.streams {
            if let Some(Group::Streams(group)) = self.groups.get(id)
                && let Some(topology) = &group.topology
                && changed.names.iter().any(|name| topology.required_topics.contains(&**name))
            {
                state.configured = None;
            }
        }
    }
}
