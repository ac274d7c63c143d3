//! Membership in a group with a custom protocol type. One state machine is shared by the
//! application's handle, which receives its events, and a background task on the client thread,
//! which sends its requests.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use headwater_base::config::definition::{int, is};
use headwater_base::config::{Definition, Value};
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Either, Notify, oneshot, select2};

use super::settings::{Options, common_settings};
use super::{AdminBuilder, ClientThread};
use crate::config::ClientConfig;
use crate::error::{Error, ErrorKind, Result};
use crate::machine::member::custom::{
    Action, CustomMember, GroupEvent, GroupRequest, GroupResponse,
};
use crate::machine::member::rebalance::{MemberSettings, ResponseContext};
use crate::net::cluster::Cluster;
use crate::net::group::GroupTimeouts;
use crate::net::routing::Target;

/// The timeout settings, with the defaults of Kafka Connect.
const SESSION_TIMEOUT: Definition = int("session.timeout.ms", is("10000")).at_least(1.0);
const HEARTBEAT_INTERVAL: Definition = int("heartbeat.interval.ms", is("3000")).at_least(1.0);
const REBALANCE_TIMEOUT: Definition = int("rebalance.timeout.ms", is("60000")).at_least(1.0);
/// The timeout for leaving the group.
const LEAVE_MS: u64 = 5_000;

/// Settings of a [`GroupMember`]. `set` accepts admin client settings, `session.timeout.ms`,
/// `heartbeat.interval.ms` and `rebalance.timeout.ms`.
#[derive(Clone, Debug)]
#[must_use = "`build` makes the member"]
pub struct GroupMemberBuilder {
    options: Options,
    group: String,
    protocol_type: String,
    protocols: Vec<(String, Vec<u8>)>,
}

common_settings!(GroupMemberBuilder);

impl GroupMemberBuilder {
    pub(super) fn new(options: Options, group: &str, protocol_type: &str) -> GroupMemberBuilder {
        let group = group.to_owned();
        let protocol_type = protocol_type.to_owned();
        GroupMemberBuilder { options, group, protocol_type, protocols: Vec::new() }
    }

    /// Adds a protocol that this member supports, with the metadata that the leader gets for it.
    /// The first is the preferred one.
    pub fn protocol(mut self, name: &str, metadata: impl Into<Vec<u8>>) -> GroupMemberBuilder {
        self.protocols.push((name.to_owned(), metadata.into()));
        self
    }

    /// How long the coordinator keeps a member that sends no heartbeats (`session.timeout.ms`, 10
    /// s).
    pub fn session_timeout(self, timeout: Duration) -> GroupMemberBuilder {
        self.set(SESSION_TIMEOUT.name, timeout.as_millis())
    }

    /// The time between heartbeats, by which a member also learns of a rebalance
    /// (`heartbeat.interval.ms`, 3 s).
    pub fn heartbeat_interval(self, interval: Duration) -> GroupMemberBuilder {
        self.set(HEARTBEAT_INTERVAL.name, interval.as_millis())
    }

    /// How long the coordinator waits for this member in a rebalance (`rebalance.timeout.ms`, 60
    /// s).
    pub fn rebalance_timeout(self, timeout: Duration) -> GroupMemberBuilder {
        self.set(REBALANCE_TIMEOUT.name, timeout.as_millis())
    }

    /// Builds the group member, which connects and joins on the first call of
    /// [`GroupMember::next`].
    ///
    /// # Errors
    /// [`ErrorKind::Config`] for an invalid setting, or without a protocol.
    pub fn build(mut self) -> Result<GroupMember> {
        let timeouts = GroupTimeouts {
            session_ms: self.milliseconds(&SESSION_TIMEOUT)?,
            rebalance_ms: self.milliseconds(&REBALANCE_TIMEOUT)?,
        };
        let heartbeat_ms = self.milliseconds(&HEARTBEAT_INTERVAL)?;

        if heartbeat_ms >= timeouts.session_ms {
            return Err(Error::new(
                ErrorKind::Config,
                "Heartbeat must be set lower than the session timeout",
            ));
        }
        if self.group.is_empty() || self.protocol_type.is_empty() {
            return Err(Error::new(
                ErrorKind::Config,
                "the group id and the protocol type must not be empty",
            ));
        }

        let thread = self.options.thread_or_common()?;
        let config = AdminBuilder { options: self.options }.config()?;
        let settings = MemberSettings {
            group: self.group.clone(),
            instance_id: None,
            protocol_type: self.protocol_type,
            session_timeout_ms: timeouts.session_ms,
            heartbeat_ms,
            rebalance_timeout_ms: timeouts.rebalance_ms,
            backoff: config.retry_backoff,
        };

        let machine = Mutex::new(CustomMember::new(settings, self.protocols)?);
        let shared = Arc::new(Shared {
            group: self.group,
            machine,
            wake_task: Notify::new(),
            wake_handle: Notify::new(),
        });

        let (stop, stopped) = oneshot::channel();
        let (report_left, left) = oneshot::channel();
        let driven = Arc::clone(&shared);
        thread.begin(move |runtime| async move {
            // Ignore a failure to send the result of leaving the group, which only means that the
            // member's handle was dropped.
            let _ = report_left.send(drive(&runtime, config, &driven, timeouts, stopped).await);
        })?;

        Ok(GroupMember { shared, stop, left: Some(left), _thread: thread })
    }

    fn milliseconds(&mut self, setting: &Definition) -> Result<u64> {
        let given = self.options.settings.take(setting.name);
        match given.map_or_else(|| Ok(setting.default_value()), |text| setting.parse(&text))? {
            Value::Integer(ms) => Ok(ms.unsigned_abs()),
            _ => unreachable!("the setting is an integer with a default"),
        }
    }
}

struct Shared {
    group: String,
    machine: Mutex<CustomMember>,
    wake_task: Notify,
    wake_handle: Notify,
}

impl Shared {
    fn machine(&self) -> MutexGuard<'_, CustomMember> {
        self.machine.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the member's state machine, and wakes the background task to act on the change.
    fn update<T>(&self, change: impl FnOnce(&mut CustomMember) -> T) -> T {
        let result = change(&mut self.machine());
        self.wake_task.notify_one();
        result
    }
}

/// A member of a classic group whose protocol is not the consumer's, such as a worker of Kafka
/// Connect or a node of a schema registry. The coordinator tracks the members and elects one, which
/// assigns opaque bytes to each. Heartbeats are sent in the background. A member that is dropped
/// leaves its group.
///
/// ```no_run
/// use headwater_client::shared::{GroupEvent, GroupMember};
///
/// # async fn f() -> headwater_client::Result<()> {
/// let mut member = GroupMember::builder("localhost:9092", "schedulers", "election").protocol("v0", "host-a").build()?;
/// loop {
///     match member.next().await? {
///         GroupEvent::Elected { generation, members } => {
///             let active = members.iter().map(|it| it.metadata.clone()).min().unwrap_or_default();
///             member.assign(&generation, members.into_iter().map(|it| (it.member_id, active.clone())));
///         }
///         GroupEvent::Assigned { assignment, .. } => println!("active: {}", assignment == b"host-a"),
///         GroupEvent::Rebalancing | GroupEvent::Lost => println!("not active"),
///     }
/// }
/// # }
/// ```
pub struct GroupMember {
    shared: Arc<Shared>,
    /// Dropping this sender makes the background task leave the group.
    stop: oneshot::Sender<()>,
    /// Receives the result of leaving the group when the member's background task ends.
    left: Option<oneshot::Receiver<Result<()>>>,
    /// Keeps the client thread alive.
    _thread: ClientThread,
}

impl fmt::Debug for GroupMember {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("GroupMember").field(&self.shared.group).finish()
    }
}

impl GroupMember {
    /// A builder for a group member with these bootstrap servers (comma-separated `host:port`).
    pub fn builder(
        bootstrap_servers: &str,
        group: &str,
        protocol_type: &str,
    ) -> GroupMemberBuilder {
        GroupMemberBuilder::new(Options::new(bootstrap_servers), group, protocol_type)
    }

    /// Joins or rejoins the group if necessary, and waits for the next group event. Dropping the
    /// future loses no event.
    ///
    /// # Errors
    /// The coordinator's error, such as a missing permission or a protocol that the other members
    /// do not support. The next call retries. An unreachable coordinator is not an error: the call
    /// keeps waiting.
    pub async fn next(&mut self) -> Result<GroupEvent> {
        while let Some(left) = &mut self.left {
            let changed = self.shared.wake_handle.notified();
            if let Some(event) = self.shared.update(CustomMember::next_event) {
                return event;
            }
            if let Either::Second(_) = select2(changed, left).await {
                self.left = None;
            }
        }
        Err(Error::closed())
    }

    /// Completes the rebalance of a [`GroupEvent::Elected`] with the assignment of each member id.
    /// A member that is left out gets an empty one. It has no effect if that generation has ended,
    /// which the next events report.
    pub fn assign(
        &self,
        generation: &super::Generation,
        assignments: impl IntoIterator<Item = (String, Vec<u8>)>,
    ) {
        let assignments: BTreeMap<_, _> = assignments.into_iter().collect();
        self.shared.update(|machine| machine.assign(generation.id, assignments));
    }

    /// Replaces the supported protocols and their metadata, from the next join on.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] for an empty list.
    pub fn set_protocols(
        &self,
        protocols: impl IntoIterator<Item = (String, Vec<u8>)>,
    ) -> Result<()> {
        let protocols = protocols.into_iter().collect();
        self.shared.update(|machine| machine.set_protocols(protocols))
    }

    /// Joins again, after a [`GroupEvent::Rebalancing`]. The coordinator rebalances the whole group
    /// only if this member is the leader or its metadata has changed; otherwise the member gets its
    /// assignment again.
    pub fn rejoin(&self) {
        self.shared.update(CustomMember::rejoin);
    }

    /// Leaves the group, so that the others rebalance at once.
    ///
    /// # Errors
    /// LeaveGroup did not succeed within five seconds. The coordinator then removes the member
    /// after the session timeout.
    pub async fn leave(self) -> Result<()> {
        drop(self.stop);
        self.left.ok_or_else(Error::closed)?.await.map_err(|_| Error::closed())?
    }
}

/// Runs the group membership protocol on the client thread.
async fn drive(
    runtime: &Runtime,
    config: ClientConfig,
    shared: &Arc<Shared>,
    timeouts: GroupTimeouts,
    stopped: oneshot::Receiver<()>,
) -> Result<()> {
    let cluster = Cluster::new(runtime, config.clone());
    select2(stopped, send_requests(&cluster, shared, timeouts)).await;
    cluster.close();
    let Some(request) = shared.machine().leave() else { return Ok(()) };
    // Send LeaveGroup on a new connection: the coordinator may be holding a JoinGroup on the old
    // one, and it responds in order.
    let cluster = Cluster::new(runtime, config);
    let outcome = cluster.leave_group(request, cluster.after_ms(LEAVE_MS)).await;
    cluster.close();
    outcome
}

async fn send_requests(cluster: &Cluster, shared: &Arc<Shared>, timeouts: GroupTimeouts) {
    let runtime = cluster.runtime();
    loop {
        let woken = shared.wake_task.notified();
        let now_ms = cluster.now().as_millis();
        let (action, has_news) = {
            let mut machine = shared.machine();
            (machine.next_action(now_ms), machine.has_news())
        };
        if has_news {
            shared.wake_handle.notify_one();
        }
        match action {
            Action::Wait(None) => woken.await,
            Action::Wait(Some(until_ms)) => {
                select2(woken, runtime.sleep(Duration::from_millis(until_ms - now_ms))).await;
            }
            Action::Send(number, request) => {
                let exchange =
                    exchange(cluster.clone(), Arc::clone(shared), number, request, timeouts);
                runtime.spawn_detached("group-request", exchange);
            }
        }
    }
}

async fn exchange(
    cluster: Cluster,
    shared: Arc<Shared>,
    number: u64,
    request: GroupRequest,
    timeouts: GroupTimeouts,
) {
    let response = match request {
        GroupRequest::Join(request) => {
            GroupResponse::Join(cluster.join_group(&request, timeouts).await)
        }
        GroupRequest::Sync(request) => {
            GroupResponse::Sync(cluster.sync_group(&request, timeouts).await)
        }
        GroupRequest::Heartbeat(request) => {
            GroupResponse::Heartbeat(cluster.group_heartbeat(&request, timeouts).await)
        }
    };
    if let GroupResponse::Join(Err(error))
    | GroupResponse::Sync(Err(error))
    | GroupResponse::Heartbeat(Err(error)) = &response
    {
        tracing::debug!(group = %shared.group, %error, "no response from the group coordinator");
    }

    let at = ResponseContext {
        now_ms: cluster.now().as_millis(),
        random: cluster.runtime().random_u64(),
    };
    if shared.update(|machine| machine.handle(number, at, response)) {
        cluster.lost(&Target::Group(shared.group.clone()));
    }
}
