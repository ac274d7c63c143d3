//! The inputs and the outcome of a group operation.

use std::sync::Arc;

pub(crate) use headwater_coordinator::Ticket;

use crate::config::GroupConfig;
use crate::state::classic::group::ClassicGroup;
use crate::state::streams::soft::SoftChange;
use crate::state::{Refresh, Shard};
use crate::timers::{Deadline, TimerKey};

/// The time, configuration and cluster metadata that are passed to each group operation.
pub type Context<'a> = headwater_coordinator::Context<'a, GroupConfig>;

/// The outcome of a group operation.
pub type Decision = headwater_coordinator::Decision<Shard>;

/// A change to the group coordinator's in-memory state, such as a timer, that is not written to
/// `__consumer_offsets`.
#[derive(Clone, Debug)]
pub enum Soft {
    /// Replaces the in-memory state of a classic group.
    Group(Arc<ClassicGroup>),
    /// A change to the in-memory state of the streams group with this id. It is not written to the
    /// log.
    Streams(Arc<str>, SoftChange),
    /// Sets or cancels a timer.
    Timer(TimerKey, Option<Deadline>),
    /// A consumer group has refreshed its topic metadata.
    MetadataRefresh(Arc<str>, Refresh),
    /// Sets the deadline of the background job that resolves a group's subscription regexes to
    /// topics, or clears it when the job is done.
    Resolving(Arc<str>, Option<i64>),
}
