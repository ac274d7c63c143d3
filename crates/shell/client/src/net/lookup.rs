//! Chooses the broker for a request that any broker can handle, so that a silent one delays it only
//! briefly.

use std::future::pending;
use std::pin::pin;
use std::time::Duration;

use headwater_link::{Destination, Link, LinkError, LinkErrorKind};
use headwater_macros::boxed;
use headwater_runtime::Tick;
use headwater_runtime::sync::{Either, select2};

use super::absence::INQUIRY_PAUSE;
use super::cluster::{Cluster, NodeKey, no_node};
use super::together::first_of;
use crate::config::RecoveryStrategy;
use crate::error::{Error, Result};
use crate::machine::roster::Revision;

/// How long a connection attempt or a lookup may take before another broker is tried as well.
const NEXT_BROKER_AFTER: Duration = Duration::from_millis(500);

/// How long a client tries its own brokers before each question to those that it has forgotten.
const RECALL_PAUSE: Duration = Duration::from_secs(1);

/// The number of other brokers that a client connects to when it suspects one. One of them may be
/// down.
const ALTERNATIVES: usize = 2;

/// The connection attempts of one call of [`Cluster::any`].
#[derive(Default)]
struct Attempts {
    pending: Vec<(NodeKey, Link)>,
    last_error: Option<Error>,
}

impl Cluster {
    /// Prefers other brokers for lookups, because `node` has failed as a leader or coordinator. A
    /// broker that is cut off from its cluster still responds, and keeps naming itself.
    pub(crate) fn suspect(&self, node: i32) {
        self.inner.suspected.set(Some(node));

        // Connect in the background, so that no lookup waits for a broker that is down.
        let others = self.candidates().into_iter().filter(|other| *other >= 0 && *other != node);
        others.take(ALTERNATIVES).for_each(|other| drop(self.link(other)));
    }

    /// The nodes for a request that any broker can handle, in order of preference: the least loaded
    /// connected brokers, other brokers, the bootstrap servers, then the nodes that are silent.
    pub(super) fn candidates(&self) -> Vec<NodeKey> {
        let mut known: Vec<NodeKey> =
            self.inner.metadata.borrow().brokers().map(|broker| broker.id).collect();
        known.retain(|node| !self.is_node_absent(*node));

        let destinations = self.inner.destinations.borrow();
        let link_to = |node: &NodeKey| destinations.get(node).and_then(Destination::current);
        let turn = self.runtime().random_u64();
        let rank = |index: usize, node: &NodeKey| {
            let ready = link_to(node).filter(|link| link.is_ready());
            let shuffled = (index as u64).wrapping_add(turn) % 64;
            let is_suspected = self.inner.suspected.get() == Some(*node);
            (ready.is_none(), is_suspected, ready.map_or(0, Link::in_flight), shuffled)
        };
        let mut nodes: Vec<_> =
            known.iter().enumerate().map(|(index, node)| (rank(index, node), *node)).collect();
        nodes.sort_unstable();
        let mut nodes: Vec<NodeKey> = nodes.into_iter().map(|(_, node)| node).collect();

        // The only broker keeps its place, because the bootstrap servers lead to it too.
        let has_choice = nodes.len() != 1;
        if nodes.is_empty() || self.config().recovery == RecoveryStrategy::Rebootstrap {
            let bootstrap = self.config().bootstrap.len() as NodeKey;
            let first = (turn % u64::from(bootstrap.unsigned_abs().max(1))) as NodeKey;
            nodes.extend((0..bootstrap).map(|index| -1 - (index + first) % bootstrap));
        }
        if has_choice {
            nodes.sort_by_cached_key(|node| {
                let is_overdue = link_to(node).is_some_and(|it| it.is_overdue(NEXT_BROKER_AFTER));
                is_overdue || (*node < 0 && self.is_node_absent(*node))
            });
        }
        nodes
    }

    fn is_node_absent(&self, node: NodeKey) -> bool {
        self.address_of(node).is_some_and(|address| self.is_absent(&address))
    }

    /// An open connection to any broker.
    pub(crate) async fn any(&self, deadline: Tick) -> Result<Link> {
        self.any_except(None, deadline).await.map(|(_, link)| link)
    }

    /// Runs a request that changes nothing, or that may be repeated, at any broker. If the response
    /// takes long, a second broker is asked too, and the first response is used.
    pub(super) async fn look_up<T>(
        &self,
        deadline: Tick,
        ask: impl AsyncFn(&Link) -> Result<T>,
    ) -> Result<T> {
        let (node, link) = self.any_except(None, deadline).await?;
        let second = async {
            self.runtime().sleep(NEXT_BROKER_AFTER).await;
            if self.inner.metadata.borrow().brokers().count() != 1
                && let Ok((_, other)) = self.any_except(Some(node), deadline).await
                && let Ok(answer) = ask(&other).await
            {
                return answer;
            }
            pending().await
        };

        match select2(ask(&link), second).await {
            Either::First(outcome) => outcome,
            Either::Second(answer) => Ok(answer),
        }
    }

    /// An open connection to any node that does not have the address of `excluded`.
    #[boxed]
    async fn any_except(
        &self,
        excluded: Option<NodeKey>,
        deadline: Tick,
    ) -> Result<(NodeKey, Link)> {
        let mut connecting = pin!(self.connect_to_any(excluded, deadline));
        let learning = select2(self.adopt_brokers(), self.recall_brokers(excluded));
        if let Either::First(outcome) = select2(&mut connecting, learning).await {
            return outcome;
        }

        // The earlier attempts continue in the pool.
        self.connect_to_any(excluded, deadline).await
    }

    /// Tries the candidates in order. An attempt that takes long continues beside the next ones.
    async fn connect_to_any(
        &self,
        excluded: Option<NodeKey>,
        deadline: Tick,
    ) -> Result<(NodeKey, Link)> {
        let excluded = excluded.and_then(|node| self.address_of(node));
        let mut attempts = Attempts::default();
        loop {
            let mut retry_at = deadline;
            for node in self.candidates() {
                let is_pending = attempts.pending.iter().any(|(pending, _)| *pending == node);
                if is_pending || (excluded.is_some() && self.address_of(node) == excluded) {
                    continue;
                }

                match self.link(node) {
                    Ok(Ok(link)) => attempts.pending.push((node, link)),
                    Ok(Err(rest_until)) => {
                        retry_at = retry_at.min(rest_until);
                        attempts.last_error = attempts.last_error.or_else(|| self.last_error(node));
                        continue;
                    }
                    Err(error) if self.is_closed() => return Err(error),
                    // The broker has left the cluster since the candidates were listed.
                    Err(_) => {
                        retry_at = retry_at.min(self.after_ms(1));
                        continue;
                    }
                }

                let until = deadline.min(self.now() + NEXT_BROKER_AFTER);
                if let Some(open) = self.first_open(&mut attempts, until).await? {
                    return Ok(open);
                }
                if self.now() >= deadline {
                    return Err(no_node(attempts.last_error.as_ref()));
                }
                retry_at = retry_at.min(self.after_ms(1));
            }

            if let Some(open) = self.first_open(&mut attempts, retry_at).await? {
                return Ok(open);
            }
            if self.now() >= deadline {
                return Err(no_node(attempts.last_error.as_ref()));
            }
        }
    }

    /// Waits until one of the pending attempts ends, or until `until`. Returns the connection if
    /// that attempt has succeeded, and fails only if it would fail at every broker.
    async fn first_open(
        &self,
        attempts: &mut Attempts,
        until: Tick,
    ) -> Result<Option<(NodeKey, Link)>> {
        let ready = first_of(attempts.pending.iter().map(|(_, link)| link.ready()));
        let Ok((index, outcome)) = self.runtime().timeout_at(until, ready).await else {
            return Ok(None);
        };

        let attempt = attempts.pending.remove(index);
        match outcome {
            Ok(versions) => {
                self.record_features(&versions);
                Ok(Some(attempt))
            }
            Err(error) if is_final(&error) => Err(error.into()),
            Err(error) => {
                attempts.last_error = Some(error.into());
                Ok(None)
            }
        }
    }

    /// Lets a client whose bootstrap servers do not respond continue with the brokers that other
    /// clients of the process know. Never returns for a client that knows brokers itself.
    ///
    /// The cluster must have lost a broker. Otherwise the bootstrap address may be slow to respond
    /// because it now leads to another cluster, which a new client must follow.
    async fn adopt_brokers(&self) {
        let knows_brokers = || self.inner.metadata.borrow().brokers().next().is_some();
        let are_all_absent = self.config().bootstrap.iter().all(|address| self.is_absent(address));
        if !are_all_absent {
            self.runtime().sleep(NEXT_BROKER_AFTER).await;
        }

        while !knows_brokers() && !self.config().controllers {
            let silent = self.config().bootstrap.first();
            let answers = self.inquire(silent).await;
            let may_adopt = self.inner.adopts_any_brokers.get()
                || self.roster().is_some_and(|it| it.has_departure_after(Revision::default()));
            if may_adopt && !answers.is_empty() {
                self.apply_metadata(&answers);
                return;
            }
            self.runtime().sleep(INQUIRY_PAUSE).await;
        }
        pending().await
    }

    /// Lets a client that reaches none of its brokers ask those that it has forgotten. They may have
    /// returned, and a client that only talks to a coordinator would not have noticed.
    async fn recall_brokers(&self, excluded: Option<NodeKey>) {
        // With an excluded node, the client has a connection.
        while excluded.is_none() && !self.config().controllers {
            self.runtime().sleep(RECALL_PAUSE).await;

            let known = Vec::from_iter(self.inner.metadata.borrow().brokers().map(|it| it.id));
            let forgotten = match self.roster() {
                Some(roster) if !known.is_empty() => roster.addresses_except(&known),
                _ => continue,
            };

            let answers = self.inquire_at(forgotten).await;
            if !answers.is_empty() {
                return self.apply_metadata(&answers);
            }
        }
        pending().await
    }
}

/// Whether a connection error is permanent, so that a retry at any broker would fail too.
fn is_final(error: &LinkError) -> bool {
    match error.kind {
        LinkErrorKind::UnsupportedVersion | LinkErrorKind::Handshake => true,
        LinkErrorKind::Refused(code) => !code.is_retriable(),
        _ => false,
    }
}
