//! Leaves a broker that is frozen or unreachable as soon as its cluster has fenced it.
//!
//! Such a broker closes no connection, so each request to it would wait for `request.timeout.ms`.
//! Instead, a client whose connection is overdue asks two other brokers for their metadata. If they
//! omit the silent broker, it is *absent*: all clients of the process close their connections to
//! it, idle ones too, and look up their leaders and coordinators again. A slow broker is still
//! listed, so its requests keep their timeouts.
//!
//! The abandoned requests fail as `Disconnected` with an unknown outcome, exactly as if the broker
//! had been killed. Producers therefore keep their sequences and epochs, and repeat EndTxn.

use std::cell::RefCell;
use std::future::pending;
use std::rc::{Rc, Weak};
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_link::{Link, LinkWatch};
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_runtime::Runtime;
use headwater_runtime::sync::{Notify, select2, select3};

use super::cluster::{Cluster, Inner, NodeKey, Topics};
use super::shared_roster::SharedRoster;
use super::together::together;
use crate::machine::roster::{Revision, Roster};

/// How long a response must be overdue before other brokers are asked.
const OVERDUE: Duration = Duration::from_secs(1);
/// The pause between two inquiries, which adds to the time that a failover takes.
pub(super) const INQUIRY_PAUSE: Duration = Duration::from_millis(250);
/// A silence that outlasts Kafka's default session timeout of a broker is most likely a response
/// that is delayed on purpose, as in a rebalance. The inquiries then have a longer pause.
const LONG_SILENCE: Duration = Duration::from_secs(12);
const LONG_INQUIRY_PAUSE: Duration = Duration::from_millis(750);
/// How long an inquiry waits for its first answer.
const INQUIRY_TIMEOUT: Duration = Duration::from_secs(3);
/// How long an inquiry waits for the other answer, because a second broker may be down.
const SECOND_ANSWER: Duration = Duration::from_millis(250);
/// How long the name of a broker may take to resolve. That of a lost one may no longer exist.
const RESOLVE_TIMEOUT: Duration = Duration::from_millis(500);
/// The number of brokers that an inquiry asks.
const WITNESSES: usize = 2;

/// The task that observes one connection until it is closed.
struct Observer {
    /// The connection can outlive its client, and must not keep the client alive.
    client: Weak<Inner>,
    roster: Arc<SharedRoster>,
    runtime: Runtime,
    watch: LinkWatch,
    node: NodeKey,
    address: HostPort,
    /// The id of the broker; `None` for a bootstrap server.
    broker: Option<i32>,
    /// The roster's revision when the connection was opened.
    opened_at: Revision,
}

impl Observer {
    async fn run(self) {
        let judged = select2(self.follow_roster(), self.inquire_while_overdue());
        select3(self.watch.closed(), judged, self.learn_brokers()).await;
    }

    /// Fills an empty roster through a bootstrap connection, because some clients never need
    /// metadata themselves. It waits first, so that a short command sends no additional request.
    async fn learn_brokers(&self) {
        if self.broker.is_none() {
            self.runtime.sleep(OVERDUE).await;
            if let Some(cluster) = self.cluster()
                && self.roster.lock().is_empty()
                && let Ok(Ok(link)) = cluster.link(self.node)
            {
                let deadline = cluster.after_ms(cluster.config().request_timeout_ms);
                // Ignore a failure: the client's own requests report it.
                let _ = cluster.metadata_at(&link, &Topics::None, false, deadline).await;
            }
        }
        pending().await
    }

    fn cluster(&self) -> Option<Cluster> {
        self.client.upgrade().map(|inner| Cluster { inner })
    }

    /// Closes the connection once any client has declared its broker absent.
    async fn follow_roster(&self) {
        loop {
            let declared = self.roster.declared.notified();
            let Some(cluster) = self.cluster() else { return pending().await };
            let is_absent = cluster
                .roster()
                .is_some_and(|roster| roster.is_absent_after(&self.address, self.opened_at));
            if is_absent {
                self.broker.into_iter().for_each(|broker| cluster.forget_broker(broker));
                return self.abort();
            }

            drop(cluster);
            declared.await;
        }
    }

    async fn inquire_while_overdue(&self) {
        let mut is_holder = false;
        loop {
            self.watch.overdue(OVERDUE).await;
            let Some(cluster) = self.cluster().filter(|cluster| !cluster.is_closed()) else {
                return pending().await;
            };

            let now_ms = self.runtime.wall_clock_ms();
            let broker = self.broker.or_else(|| cluster.roster()?.broker_at(&self.address));
            let may_ask =
                cluster.roster().is_some_and(|mut roster| roster.claim(broker, is_holder, now_ms));
            let answers = match may_ask {
                true => cluster.inquire(Some(&self.address)).await,
                false => Vec::new(),
            };
            is_holder = !answers.is_empty();

            let may_be_lost = broker.is_none() && self.may_lead_to_departed(&cluster).await;
            if self.watch.is_overdue(OVERDUE)
                && broker.map_or(may_be_lost, |broker| self.judge(&cluster, broker, &answers))
            {
                return self.abort();
            }

            drop(cluster);
            let is_long = self.watch.is_overdue(LONG_SILENCE);
            self.runtime.sleep(if is_long { LONG_INQUIRY_PAUSE } else { INQUIRY_PAUSE }).await;
        }
    }

    /// Whether a bootstrap address that no broker advertises may have led to a broker that has left
    /// since. A load balancer's can lead to any broker, and another name of a broker only to that.
    async fn may_lead_to_departed(&self, cluster: &Cluster) -> bool {
        let roster = cluster.roster().filter(|roster| roster.has_departure_after(self.opened_at));
        let Some(brokers) = roster.map(|roster| roster.addresses()) else { return false };
        let Some(peer) = self.watch.peer() else { return true };

        let listing_if_peer = async |(address, is_listed): (HostPort, bool)| {
            let resolve = self.runtime.resolve(&address.host, address.port);
            let sockets = self.runtime.timeout(RESOLVE_TIMEOUT, resolve).await.ok()?.ok()?;
            sockets.contains(&peer).then_some(is_listed)
        };
        let listings = together(brokers.into_iter().map(listing_if_peer)).await;

        // Several brokers have one socket address behind a proxy that routes by their TLS names.
        !listings.into_iter().flatten().eq([true])
    }

    /// Decides whether the silent connection to `broker` must be closed, and tells the other clients
    /// if that broker is absent.
    fn judge(&self, cluster: &Cluster, broker: i32, answers: &[MetadataResponse]) -> bool {
        let mut listed = answers.iter().flat_map(|answer| &answer.brokers);
        if answers.is_empty() || listed.any(|listed| listed.node_id == broker) {
            return false;
        }

        let is_news =
            cluster.roster().is_some_and(|mut roster| roster.declare_absent(broker, &self.address));
        if is_news {
            tracing::info!(
                broker, address = %self.address,
                "closing the connections to a broker that does not respond and has left the cluster"
            );
        }
        cluster.forget_broker(broker);
        self.roster.declared.notify_waiters();
        true
    }

    fn abort(&self) {
        let address = &self.address;
        self.watch.abort(match self.broker {
            Some(id) => {
                format!("broker {id} at {address} does not respond and has left the cluster")
            }
            None => format!("{address} does not respond, and a broker has left the cluster"),
        });
    }
}

impl Cluster {
    /// Starts to observe a connection, unless that has been done. Controllers are not observed,
    /// because they stay in the quorum when they fail.
    pub(super) fn observe(&self, link: &Link, node: NodeKey, address: &HostPort) {
        if !self.config().controllers
            && let Some(watch) = link.take_watch()
        {
            let observer = Observer {
                client: Rc::downgrade(&self.inner),
                roster: Arc::clone(&self.inner.roster),
                runtime: self.runtime().clone(),
                watch,
                node,
                address: address.clone(),
                broker: self.broker_of(node),
                opened_at: self.inner.roster.lock().revision(),
            };
            self.runtime().spawn_detached("link-observer", observer.run());
        }
    }

    /// The process's roster, unless it describes another cluster than this client's.
    pub(super) fn roster(&self) -> Option<MutexGuard<'_, Roster>> {
        self.inner.roster.lock_for(self.inner.metadata.borrow().cluster_id.as_deref())
    }

    pub(super) fn is_absent(&self, address: &HostPort) -> bool {
        self.roster().is_some_and(|roster| roster.is_absent(address))
    }

    /// Forgets a broker as a leader, a coordinator and a destination of lookups, until a response
    /// lists it again.
    pub(super) fn forget_broker(&self, broker: i32) {
        self.inner.metadata.borrow_mut().forget_broker(broker);
        self.inner.coordinators.borrow_mut().retain(|_, coordinator| *coordinator != broker);
    }

    /// Asks up to two brokers other than `silent` which brokers the cluster has. Returns only
    /// answers of the roster's cluster, and applies them to the roster.
    pub(super) async fn inquire(&self, silent: Option<&HostPort>) -> Vec<MetadataResponse> {
        let mut addresses = self.roster().map(|roster| roster.witnesses()).unwrap_or_default();
        if addresses.is_empty() && self.config().bootstrap.len() > 1 {
            // The cluster may have had only one running broker when it was last asked.
            addresses = self.config().bootstrap.to_vec();
        }

        addresses.retain(|address| Some(address) != silent);
        self.inquire_at(addresses).await
    }

    /// As [`Self::inquire`], at up to two of these addresses.
    pub(super) async fn inquire_at(&self, addresses: Vec<HostPort>) -> Vec<MetadataResponse> {
        let Some(cluster_id) = self.roster().and_then(|it| it.cluster_id().map(str::to_owned))
        else {
            return Vec::new();
        };

        let deadline = self.now() + INQUIRY_TIMEOUT;
        let answers = RefCell::new(Vec::new());
        let answered = Notify::new();
        let asked = together(self.witness_links(addresses).into_iter().map(async |link| {
            if let Ok(answer) = self.request_metadata(&link, &Topics::None, false, deadline).await
                && answer.cluster_id.as_ref() == Some(&cluster_id)
                && !answer.brokers.is_empty()
            {
                answers.borrow_mut().push(answer);
                answered.notify_one();
            }
        }));
        let has_waited = async {
            answered.notified().await;
            self.runtime().sleep(SECOND_ANSWER).await;
        };
        // Ignore a timeout: without answers, the silent broker keeps its connections.
        let _ = self.runtime().timeout_at(deadline, select2(asked, has_waited)).await;

        let answers = answers.take();
        if let Some(mut roster) = self.inner.roster.lock_for(Some(&cluster_id)) {
            answers.iter().for_each(|answer| roster.apply(answer));
        }
        answers
    }

    /// Connections for an inquiry. They are separate from the pool's, on which a fetch may be
    /// waiting, and are kept for the next inquiry.
    fn witness_links(&self, mut addresses: Vec<HostPort>) -> Vec<Link> {
        if addresses.is_empty() || self.is_closed() {
            return Vec::new();
        }

        // Keep the connections that respond, and choose the other brokers at random.
        let mut links = self.inner.witnesses.borrow_mut();
        let has_choice = addresses.len() > WITNESSES;
        links.retain(|(address, link)| {
            let is_silent = has_choice && link.is_overdue(INQUIRY_TIMEOUT);
            addresses.contains(address) && link.closed().is_none() && !is_silent
        });
        addresses.retain(|address| links.iter().all(|(connected, _)| connected != address));
        while links.len() < WITNESSES && !addresses.is_empty() {
            let index = self.runtime().random_u64() % addresses.len() as u64;
            let address = addresses.swap_remove(index as usize);
            let link = Link::open_quietly(self.runtime(), &self.inner.links, address.clone());
            links.push((address, link));
        }

        links.iter().map(|(_, link)| link.clone()).collect()
    }
}
