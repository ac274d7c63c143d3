//! Group events and their reasons, for logging and metrics.

use std::fmt;
use std::sync::Arc;

/// The kinds of group events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EventKind {
    /// A rebalance begins.
    Rebalance,
    /// The join phase of a rebalance has completed, so the group has a new generation with a known
    /// set of members.
    Generation,
    /// The group became stable: the assignment for its current generation is complete.
    Stable,
    /// The coordinator evicted a member.
    Evicted,
    /// A member left, or an administrator removed it.
    Left,
    /// The group has no member any more.
    Empty,
    /// The group changes its protocol.
    Migrated,
    /// A static member rejoined, which fences the previous member with the same instance id.
    Replaced,
}

impl EventKind {
    pub const ALL: [EventKind; 8] = [
        EventKind::Rebalance,
        EventKind::Generation,
        EventKind::Stable,
        EventKind::Evicted,
        EventKind::Left,
        EventKind::Empty,
        EventKind::Migrated,
        EventKind::Replaced,
    ];

    /// The event kind's label in logs and metrics.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            EventKind::Rebalance => "rebalance",
            EventKind::Generation => "generation",
            EventKind::Stable => "stable",
            EventKind::Evicted => "evicted",
            EventKind::Left => "left",
            EventKind::Empty => "empty",
            EventKind::Migrated => "migrated",
            EventKind::Replaced => "replaced",
        }
    }
}

/// The timeout or size limit that caused a group member's eviction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Limit {
    /// The member's session timed out.
    Session,
    /// The member did not rejoin or revoke its partitions within the rebalance timeout.
    Rebalance,
    /// The member sent no SyncGroup within the rebalance timeout.
    Sync,
    /// A new member did not rejoin with its assigned id within the session timeout.
    FirstJoin,
    /// The group is full (`group.max.size`).
    Size,
}

impl Limit {
    pub const ALL: [Limit; 5] =
        [Limit::Session, Limit::Rebalance, Limit::Sync, Limit::FirstJoin, Limit::Size];

    /// The label of this eviction cause in logs and metrics.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Limit::Session => "session",
            Limit::Rebalance => "rebalance",
            Limit::Sync => "sync",
            Limit::FirstJoin => "first join",
            Limit::Size => "size",
        }
    }
}

/// An evicted member, the limit that it exceeded, and the measured value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Eviction {
    /// The member id.
    pub member: Arc<str>,
    /// `client.id`; empty if unknown.
    pub client: String,
    /// The timeout or group size limit that caused the eviction.
    pub limit: Limit,
    /// The value of the limit that caused the eviction: a timeout in milliseconds, or a number of
    /// members for [`Limit::Size`].
    pub limit_value: i64,
    /// The time that the coordinator waited in milliseconds, or the member count for
    /// [`Limit::Size`].
    pub measured: i64,
    /// Milliseconds since the member's last heartbeat, join, sync or commit; `None` if unknown.
    pub silent_ms: Option<i64>,
    /// The phrase after the member's name in the message, such as "did not join again".
    pub what: String,
    /// The member has sent nothing since this node loaded the group, so its last contact is
    /// unknown.
    pub since_load: bool,
}

impl fmt::Display for Eviction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { member, client, limit, limit_value, measured, what, .. } = self;
        write!(f, "member {member}")?;
        if !client.is_empty() {
            write!(f, " (client {client})")?;
        }
        if *limit == Limit::Size {
            return write!(f, " {what}: there are {measured} members, the limit is {limit_value}");
        }
        write!(f, " {what} for {measured} ms")?;
        if self.since_load {
            f.write_str(", since this coordinator took over")?;
        }
        let of = match limit {
            Limit::Session | Limit::FirstJoin => "session",
            Limit::Rebalance | Limit::Sync | Limit::Size => "rebalance",
        };
        write!(f, "; the {of} timeout is {limit_value} ms")?;
        match self.silent_ms.filter(|_| !matches!(limit, Limit::Session | Limit::FirstJoin)) {
            Some(silent_ms) => write!(f, "; last heard of {silent_ms} ms ago"),
            None => Ok(()),
        }
    }
}

/// A group or offset change to report in logs and metrics, once the operation's records are
/// appended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A change of a group's state or membership.
    Group(GroupEvent),
    /// The number of offsets committed.
    OffsetsCommitted(usize),
    /// The number of offsets deleted by request.
    OffsetsDeleted(usize),
    /// The number of offsets that expired.
    OffsetsExpired(usize),
}

/// A change of a group's state or membership. The message for an evicted member includes its id,
/// the limit that it exceeded and the measured value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupEvent {
    pub kind: EventKind,
    /// The group id.
    pub group: Arc<str>,
    /// The group's generation or epoch.
    pub generation: i32,
    /// The details, if the event is an eviction.
    pub eviction: Option<Box<Eviction>>,
    /// A human-readable reason for the group event.
    pub reason: String,
}

impl GroupEvent {
    /// Creates a group event that has no member eviction details.
    pub(crate) fn new(
        kind: EventKind,
        group: &Arc<str>,
        generation: i32,
        reason: impl Into<String>,
    ) -> Self {
        Self { kind, group: Arc::clone(group), generation, eviction: None, reason: reason.into() }
    }

    pub(crate) fn evicted(group: &Arc<str>, generation: i32, eviction: Eviction) -> Self {
        let reason = eviction.to_string();
        let eviction = Some(Box::new(eviction));
        Self { kind: EventKind::Evicted, group: Arc::clone(group), generation, eviction, reason }
    }

    /// For a member eviction, returns the name of the limit that the member exceeded. Empty for
    /// other events.
    #[must_use]
    pub fn limit(&self) -> &'static str {
        self.eviction.as_ref().map_or("", |eviction| eviction.limit.name())
    }
}

impl fmt::Display for GroupEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} group={} generation={}: {}",
            self.kind.name(),
            self.group,
            self.generation,
            self.reason
        )
    }
}

/// The reason to log when a static member replaces another with the same instance id.
pub(crate) fn replaced(
    new: &str,
    old: &str,
    instance: Option<&str>,
    silent_ms: Option<i64>,
) -> String {
    let instance = instance.unwrap_or_default();
    let last = silent_ms
        .map(|silent_ms| format!(", last heard of {silent_ms} ms ago"))
        .unwrap_or_default();
    format!("static member {new} takes the place of member {old} of instance {instance}{last}")
}
