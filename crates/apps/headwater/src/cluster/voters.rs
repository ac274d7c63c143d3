//! Keeps the voter set at one node or three. A quorum of two fails when either voter does, so that
//! size is only transitional.

use std::time::Duration;

use headwater_client::ErrorCode;

use super::session::Session;
use crate::failure::Failure;
use headwater_health::View;

/// The smallest quorum that survives the loss of a node.
pub const VOTERS: usize = 3;

/// How long a voter change is retried, for example while the previous change is uncommitted.
const PATIENCE: Duration = Duration::from_secs(60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Add(i32),
    Remove(i32),
}

/// The next voter change. Voters that are down are removed first and running ones last, which keeps
/// the largest majority.
fn next_change(view: &View, leaving: Option<i32>) -> Option<Change> {
    let stays = |id: &i32| Some(*id) != leaving;
    let (staying, going): (Vec<i32>, Vec<i32>) = view.voters().into_iter().partition(stays);
    let mut spare = view.those(|it| !it.is_voter && it.is_up && it.controller.is_some());
    spare.retain(stays);
    let wanted = if staying.len() + spare.len() >= VOTERS { VOTERS } else { 1 };
    let surplus =
        staying.iter().rev().min_by_key(|id| (view.is_up(**id), Some(**id) == view.leader));
    let surplus = surplus.filter(|_| leaving.is_some() && wanted == 1 && staying.len() > 1);
    match going.iter().chain(surplus).min_by_key(|id| view.is_up(**id)) {
        Some(id) if !view.is_up(*id) || staying.len() >= wanted => Some(Change::Remove(*id)),
        _ => spare.first().filter(|_| staying.len() < wanted).map(|id| Change::Add(*id)),
    }
}

/// Adds and removes quorum voters, one at a time, until the cluster has the intended voter set for
/// its nodes. `leaving` is a node that is being removed from the cluster.
pub async fn settle(session: &Session, leaving: Option<i32>) -> Result<View, Failure> {
    let deadline = session.runtime.now() + PATIENCE;
    loop {
        let view = with_candidates(session).await?;
        let Some(change) = next_change(&view, leaving) else { return Ok(view) };
        let (Change::Add(id) | Change::Remove(id)) = change;

        let member = &view.members[&id];
        let cluster = Some(view.cluster_id.clone());
        let listeners =
            member.controller.iter().map(|(name, at)| (name.clone(), at.host.clone(), at.port));
        let (outcome, done) = match change {
            Change::Add(_) => (
                session
                    .admin
                    .add_raft_voter(cluster, id, member.directory, listeners.collect())
                    .await,
                "is a voter",
            ),
            Change::Remove(_) => (
                session.admin.remove_raft_voter(cluster, id, member.directory).await,
                "is no voter any more",
            ),
        };

        let Err(error) = outcome else {
            session.say(format!("Node {id} {done}."));
            continue;
        };

        let was_done =
            matches!(error.code(), Some(ErrorCode::DuplicateVoter | ErrorCode::VoterNotFound));
        // Also retry while the node's lag is unknown: a new quorum leader learns an observer's
        // directory id only from the observer's next fetch.
        let passes = was_done || error.retriable() || member.lag.is_none();
        if !passes || session.runtime.now() > deadline {
            return Err(Failure(format!("Cannot change whether node {id} votes: {error:#}")));
        }

        session.pause().await;
    }
}

/// Fetches the cluster's state, adding the controller listener addresses of the nodes that could
/// become voters.
pub async fn with_candidates(session: &Session) -> Result<View, Failure> {
    let mut view = session.view().await?;
    let listener = view.controllers().next().map(|(name, _)| name.clone()).unwrap_or_default();
    if !view.has_static_voters() && view.members.values().any(|it| it.is_up && !it.is_voter) {
        for (id, address) in session.controllers(&view).await? {
            if let Some(member) = view.members.get_mut(&id) {
                member.controller.get_or_insert((listener.clone(), address));
            }
        }
    }
    Ok(view)
}

#[cfg(test)]
mod tests {
    use super::Change::{Add, Remove};
    use super::*;

    #[test]
    fn a_quorum_does_not_stay_at_two() {
        let cases: [(&str, Option<i32>, &[Change]); 14] = [
            ("vo", None, &[]),
            ("vob", None, &[]),
            ("vOo", None, &[]),
            ("voo", None, &[Add(2), Add(3)]),
            ("vvo", None, &[Add(3)]),
            ("vvVo", None, &[]),
            ("vvv", Some(2), &[Remove(2), Remove(3)]),
            ("vvv", Some(1), &[Remove(1), Remove(3)]),
            ("vVv", Some(3), &[Remove(2), Remove(3)]),
            ("vvo", Some(3), &[Remove(2)]),
            ("vvVo", Some(3), &[Remove(3), Add(4)]),
            ("vvvo", Some(3), &[Add(4), Remove(3)]),
            ("vo", Some(1), &[Add(2), Remove(1)]),
            ("vb", Some(1), &[]),
        ];

        for (nodes, leaving, expected) in cases {
            let mut view = View::sample(nodes, &[]);
            let step = || {
                let change = next_change(&view, leaving)?;
                let (Add(id) | Remove(id)) = change;
                view.members.get_mut(&id)?.is_voter = change == Add(id);
                Some(change)
            };
            assert_eq!(
                std::iter::from_fn(step).take(9).collect::<Vec<_>>(),
                expected,
                "{nodes} without {leaving:?}"
            );
        }
    }
}
