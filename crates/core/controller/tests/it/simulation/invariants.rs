//! The invariants of the controller simulation.
//!
//! | invariant | |
//! |---|---|
//! | `leader_in_isr` | a leader is in the ISR, and not fenced |
//! | `candidates_are_replicas` | the ISR and the ELR (the candidates) are disjoint subsets of the replicas |
//! | `candidates_have_all` | candidates have all committed records, unless they have crashed and not registered since |
//! | `elections_are_clean` | only candidates are elected, except by the topic's policy, or the last leader if no candidate is left |
//! | `epochs_grow` | a new leader has a higher leader epoch, a new incarnation a higher broker epoch |
//! | `the_silent_are_fenced` | a broker is fenced after a session timeout without a heartbeat, even across a failover |
//! | `the_heard_stay` | a broker is not fenced before its session expires |
//! | `replay_agrees` | a standby and a snapshot have the state of the active controller |
//! | `transactions_are_whole` | nothing is left of a transaction that a controller did not end |
//! | `comes_to_rest` | without further failures brokers may stop, and partitions with a candidate have a leader |

use std::collections::BTreeSet;

use headwater_base::NodeId;
use headwater_metadata::{Image, LeaderRecoveryState, Partition};

#[derive(Debug)]
pub struct Violation {
    pub invariant: &'static str,
    pub what: String,
}

pub type Checked<T = ()> = Result<T, Violation>;

pub fn ensure(holds: bool, invariant: &'static str, what: impl std::fmt::Debug) -> Checked {
    if holds { Ok(()) } else { Err(Violation { invariant, what: format!("{what:?}") }) }
}

/// The replicas that the controller assumes to have all committed records.
pub fn candidates(partition: &Partition) -> impl Iterator<Item = &NodeId> {
    partition.isr.iter().chain(&partition.eligible_leader_replicas)
}

/// The actual state of a partition, independent of the controller's view.
pub struct Truth {
    /// The partition's metadata at the last check.
    pub known: Partition,
    /// The replicas that have all committed records.
    pub complete: BTreeSet<NodeId>,
    /// The topic allows unclean elections.
    pub may_lose: bool,
}

impl Truth {
    /// Checks the invariants of a partition's new controller state. `crashed` brokers are exempt
    /// from having all committed records, because the controller cannot know of their loss yet.
    pub fn follow(
        &mut self,
        now: &Partition,
        image: &Image,
        crashed: &BTreeSet<NodeId>,
    ) -> Checked {
        if *now != self.known {
            self.changed(now, crashed)?;
            self.known = now.clone();
        }
        let is_unfenced = image.cluster.broker(now.leader).is_some_and(|leader| !leader.fenced);
        ensure(
            !now.has_leader() || (now.isr.contains(&now.leader) && is_unfenced),
            "leader_in_isr",
            now,
        )?;
        let have_all = candidates(now).all(|id| self.complete.contains(id) || crashed.contains(id));
        ensure(have_all || self.may_lose, "candidates_have_all", (now, &self.complete))
    }

    fn changed(&mut self, now: &Partition, crashed: &BTreeSet<NodeId>) -> Checked {
        let before = &self.known;
        let distinct: BTreeSet<_> =
            candidates(now).filter(|id| now.replicas.contains(id)).collect();
        ensure(distinct.len() == candidates(now).count(), "candidates_are_replicas", now)?;
        self.complete.retain(|id| now.replicas.contains(id));
        if now.leader == before.leader {
            return Ok(());
        }
        ensure(now.leader_epoch > before.leader_epoch, "epochs_grow", (before, now))?;
        let recovers = now.leader_recovery_state == LeaderRecoveryState::Recovering;
        if now.has_leader() && recovers && candidates(before).all(|id| *id != now.leader) {
            let is_last_resort = *before.last_known_elr == [now.leader]
                && candidates(before).all(|id| crashed.contains(id));
            ensure(is_last_resort || self.may_lose, "elections_are_clean", (before, now))?;
            self.complete = BTreeSet::from([now.leader]);
        }
        Ok(())
    }
}
