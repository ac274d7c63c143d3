//! The invariant `joins_after_fetch`: no replica joins the ISR without a fetch since it left.
//!
//! This check ignores the leader's record of follower fetches, because that is under test. It
//! infers that a replica has not fetched if its process was down, or its log directory offline,
//! from before it left the ISR until it rejoined.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::{NodeId, TopicIdPartition};
use headwater_metadata::Image;

use super::convergence::Replicas;
use crate::invariants::{Violation, require};
use crate::server::{Phase, Server};

/// The maximum time between sending a Fetch request and the leader handling it, unless an injected
/// fault delays the request.
const IN_FLIGHT: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct IsrWatch {
    replicas: BTreeMap<(TopicIdPartition, NodeId), Member>,
}

/// The observed state of one replica.
struct Member {
    is_in_sync: bool,
    last_in_sync: Duration,
    /// The time of the last check at which the replica could have sent a fetch, or had one delayed.
    last_fetching: Duration,
}

impl IsrWatch {
    /// Checks that no replica has rejoined the ISR without fetching since it left. `may_delay` is
    /// true while a fault that delays requests is active.
    pub(super) fn look(
        &mut self,
        (now, may_delay): (Duration, bool),
        image: &Image,
        servers: &[Server],
        open: &BTreeMap<TopicIdPartition, Replicas>,
    ) -> Result<(), Violation> {
        for server in servers {
            let node = server.id();
            let is_off = server.phase() == Phase::Off;
            for (topic, (partition, state)) in
                image.topics.iter().flat_map(|topic| topic.partitions().map(move |it| (topic, it)))
            {
                let Some(directory) = state.directory(node) else { continue };
                let id = TopicIdPartition { topic_id: topic.id, partition };
                let replica = open.get(&id).and_then(|replicas| replicas.get(&node));
                let is_silent =
                    is_off || replica.is_some_and(|it| it.directory().failure().is_some());

                let is_in_sync = state.isr.contains(&node);
                let first = Member { is_in_sync, last_in_sync: now, last_fetching: now };
                let member = self.replicas.entry((id, node)).or_insert(first);
                if !is_silent || may_delay {
                    member.last_fetching = now;
                }

                // Check that a replica joins the ISR only after a fetch. The leader is exempt,
                // because an election adds it without one.
                if is_in_sync && !member.is_in_sync && state.leader != node {
                    let is_online = image
                        .cluster
                        .broker(node)
                        .is_some_and(|it| it.has_online_directory(directory));
                    let may_have_fetched = member.last_fetching + IN_FLIGHT >= member.last_in_sync;
                    require(
                        "joins_after_fetch",
                        may_have_fetched && (is_online || !is_silent),
                        || {
                            format!(
                                "node {node} cannot fetch {}-{partition} since {:?}, was in sync \
                                 until {:?}, and has joined: {state:?}",
                                topic.name, member.last_fetching, member.last_in_sync
                            )
                        },
                    )?;
                }

                member.is_in_sync = is_in_sync;
                if is_in_sync {
                    member.last_in_sync = now;
                }
            }
        }

        Ok(())
    }
}
