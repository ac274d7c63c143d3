//! What must hold.
//!
//! | invariant | |
//! |---|---|
//! | `leader_in_isr` | a leader is in the ISR, and not fenced |
//! | `candidates_are_replicas` | the ISR and the eligible replicas are different ones of the replicas |
//! | `candidates_have_all` | they have all committed records, unless they have crashed and not registered since |
//! | `elections_are_clean` | nobody else is elected, except by the topic's policy, or the last leader when none of them is left |
//! | `epochs_grow` | another leader has a higher leader epoch, another incarnation a higher broker epoch |
//! | `the_silent_are_fenced` | after a session's time without a heartbeat, also over a failover |
//! | `the_heard_stay` | and not before |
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

/// Those that the controller takes to have all committed records.
pub fn candidates(partition: &Partition) -> impl Iterator<Item = &NodeId> {
    partition.isr.iter().chain(&partition.eligible_leader_replicas)
}

/// What is true of a partition, whatever the controller thinks.
pub struct Truth {
    /// The partition at the last look.
    pub known: Partition,
    /// Who has all committed records.
    pub complete: BTreeSet<NodeId>,
    /// Its topic allows unclean elections.
    pub may_lose: bool,
}

impl Truth {
    /// Holds the partition as it is `now` against what was. The controller cannot know yet that the `crashed` have lost records.
    pub fn follow(&mut self, now: &Partition, image: &Image, crashed: &BTreeSet<NodeId>) -> Checked {
        if *now != self.known {
            self.changed(now, crashed)?;
            self.known = now.clone();
        }
        let is_unfenced = image.cluster.broker(now.leader).is_some_and(|leader| !leader.fenced);
        ensure(!now.has_leader() || (now.isr.contains(&now.leader) && is_unfenced), "leader_in_isr", now)?;
        let have_all = candidates(now).all(|id| self.complete.contains(id) || crashed.contains(id));
        ensure(have_all || self.may_lose, "candidates_have_all", (now, &self.complete))
    }

    fn changed(&mut self, now: &Partition, crashed: &BTreeSet<NodeId>) -> Checked {
        let before = &self.known;
        let distinct: BTreeSet<_> = candidates(now).filter(|id| now.replicas.contains(id)).collect();
        ensure(distinct.len() == candidates(now).count(), "candidates_are_replicas", now)?;
        self.complete.retain(|id| now.replicas.contains(id));
        if now.leader == before.leader {
            return Ok(());
        }
        ensure(now.leader_epoch > before.leader_epoch, "epochs_grow", (before, now))?;
        let recovers = now.leader_recovery_state == LeaderRecoveryState::Recovering;
        if now.has_leader() && recovers && candidates(before).all(|id| *id != now.leader) {
            let is_last_resort =
                *before.last_known_elr == [now.leader] && candidates(before).all(|id| crashed.contains(id));
            ensure(is_last_resort || self.may_lose, "elections_are_clean", (before, now))?;
            self.complete = BTreeSet::from([now.leader]);
        }
        Ok(())
    }
}
