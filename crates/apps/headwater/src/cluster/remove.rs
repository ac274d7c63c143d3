//! `headwater cluster remove`: removes a node permanently, whether it is running or not.

use headwater_client::{ErrorCode, TopicPartition};
use headwater_operations::balance;

use super::defaults::{self, FACTORS, IN_SYNC};
use super::replicas::drain;
use super::session::Session;
use super::voters;
use crate::failure::Failure;
use crate::storage::REMOVED_FILE;
use crate::terminal::{OutputFormat, Reporter};
use headwater_health::View;
use headwater_health::words::{nodes, things};

/// Why a node cannot be removed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum Refusal {
    #[error("There is no node {node}. The cluster has {}.", nodes(.members))]
    UnknownNode { node: i32, members: Vec<i32> },
    #[error("Node {node} is the last broker that is up.")]
    LastBroker { node: i32 },
    #[error("Node {node} is needed while others are down. Start or remove {} first.", nodes(.down))]
    OthersDown { node: i32, down: Vec<i32> },
    #[error(
        "Node {node} is one of controller.quorum.voters, which cannot change. \
         docs/operate/quorum.md explains how to make them dynamic."
    )]
    StaticVoter { node: i32 },
    #[error("Node {node} is the only voter, and no other controller is up to take its place.")]
    OnlyVoter { node: i32 },
    #[error(
        "Node {node} may have the only whole copy of {}, such as {example}. Start it again.\n\
         To give these records up, delete their topics or use `kafka-leader-election \
         --election-type unclean`.",
        things(*.count, "partition")
    )]
    OnlyCopy { node: i32, count: u64, example: TopicPartition },
    #[error(
        "{partition} has no leader. Start {} first: the removal lowers min.insync.replicas, and \
         the controller then no longer knows which replica is complete.",
        nodes(.replicas)
    )]
    NoLeader { partition: TopicPartition, replicas: Vec<i32> },
}

pub async fn run(session: &Session, node: i32) -> Result<(), Failure> {
    let view = voters::with_candidates(session).await?;
    check(&view, node).map_err(Failure::of)?;

    if view.members[&node].broker.is_some() {
        lower_defaults(session, view.those(|it| it.broker.is_some()).len() - 1).await?;
    }

    cancel_moves_to(session, &view, node).await?;
    let moved = drain(session, node).await?;
    if moved > 0 {
        session.say(format!("Moved {} off node {node}.", things(moved as u64, "partition")));
    }

    let voters = if view.has_static_voters() {
        view.voters()
    } else {
        voters::settle(session, Some(node)).await?.voters()
    };
    if voters.contains(&node) {
        return Err(Failure::of(Refusal::OnlyVoter { node }));
    }

    match session.admin.unregister_broker(node).await {
        Err(error) if error.code() == Some(ErrorCode::BrokerIdNotRegistered) => {}
        outcome => outcome?,
    }

    // Drain again, because topics created in the meantime may have replicas on the node.
    drain(session, node).await?;

    session.say(match crate::nodes::member(&view.cluster_id, node) {
        Some(own) if crate::nodes::end(&own).is_ok() => {
            // Mark the data directories as removed, or a later `start` would register the node
            // again.
            for directory in &own.data {
                let marker = std::path::Path::new(directory).join(REMOVED_FILE);
                std::fs::write(&marker, "")
                    .map_err(|error| Failure::about(marker.display(), error))?;
            }
            format!(
                "Node {node} is removed and stopped. Nothing needs its data in {}",
                own.data.join(", ")
            )
        }
        _ if view.is_up(node) => {
            format!("Node {node} is removed. Stop it; nothing needs its data.")
        }
        _ => format!("Node {node} is removed. Nothing needs its data."),
    });

    if voters.len() < voters::VOTERS {
        session.say(format!("The cluster depends on {} now.", nodes(&voters)));
    }
    Ok(())
}

/// Cancels the reassignments to `node` that an interrupted balance run left behind. If there are
/// none, an existing replication throttle is only reported, because it may be intentional.
async fn cancel_moves_to(session: &Session, view: &View, node: i32) -> Result<(), Failure> {
    let mut moves = session.admin.list_partition_reassignments(None).await?;
    moves.retain(|(_, it)| it.adding_replicas.contains(&node) && !it.removing_replicas.is_empty());
    let partitions: Vec<_> = moves.into_iter().map(|(name, _)| name).collect();
    if !partitions.is_empty() {
        let mut reporter =
            Reporter::new(if session.quiet { OutputFormat::Json } else { OutputFormat::Text });
        balance::cancel(&session.runtime, &session.admin, &partitions, &mut reporter).await?;
    } else if let Some(topic) = balance::throttled_topics(&session.admin, view).await?.first() {
        session.say(format!(
            "The replication of {topic} is throttled, which can slow the removal. `headwater \
             cluster balance --cancel` removes all throttles."
        ));
    }
    Ok(())
}

/// Lowers the default replication factor and `min.insync.replicas` for a cluster that shrinks to
/// `brokers` brokers, so that topics can still be created, and written to while one broker is down.
async fn lower_defaults(session: &Session, brokers: usize) -> Result<(), Failure> {
    let in_sync = |it: usize| it.min(brokers.max(2) - 1);
    defaults::of_state_topics(session, in_sync).await?;
    if let Some(count) = defaults::of_brokers(session, IN_SYNC, in_sync).await? {
        session.say(format!("min.insync.replicas is {count}."));
    }
    if let Some(factor) = defaults::of_brokers(session, FACTORS, |it| it.min(brokers)).await? {
        session.say(format!("New topics get {}.", things(factor as u64, "replica")));
    }
    Ok(())
}

/// Checks that the node can be removed, before anything is changed.
fn check(view: &View, node: i32) -> Result<(), Refusal> {
    let Some(member) = view.members.get(&node) else {
        return Err(Refusal::UnknownNode { node, members: view.those(|_| true) });
    };
    if view.brokers().iter().all(|id| *id == node) {
        return Err(Refusal::LastBroker { node });
    }
    let down = view.those(|it| !it.is_up);
    if member.is_up && !down.is_empty() {
        return Err(Refusal::OthersDown { node, down });
    }
    if member.is_voter && view.has_static_voters() {
        return Err(Refusal::StaticVoter { node });
    }
    if member.is_voter && view.those(|it| it.controller.is_some()) == [node] {
        return Err(Refusal::OnlyVoter { node });
    }
    let lost: Vec<_> =
        view.partitions.iter().filter(|it| it.leader < 0 && it.replicas.contains(&node)).collect();
    let Some(example) = lost.first() else { return check_eligible_leaders(view, node) };
    Err(Refusal::OnlyCopy { node, count: lost.len() as u64, example: example.name.clone() })
}

/// Refuses to remove a broker if fewer than three would remain and a partition has no leader. Such
/// a removal lowers `min.insync.replicas`, which makes the controller clear the eligible leader
/// replicas.
fn check_eligible_leaders(view: &View, node: i32) -> Result<(), Refusal> {
    let lowers =
        view.members[&node].broker.is_some() && view.those(|it| it.broker.is_some()).len() <= 3;
    let Some(waiting) = view.partitions.iter().find(|it| lowers && it.leader < 0) else {
        return Ok(());
    };
    Err(Refusal::NoLeader { partition: waiting.name.clone(), replicas: waiting.replicas.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removal_that_would_lose_records_or_the_quorum_is_refused() {
        let cases: [(&str, &[i32], i32, &str); 6] = [
            ("vvv", &[1], 4, "The cluster has nodes 1, 2 and 3."),
            ("vO", &[1], 1, "last broker"),
            ("vvV", &[1, 2, 3], 2, "Start or remove node 3 first."),
            ("vb", &[1], 1, "only voter"),
            ("vvV", &[3], 3, "only whole copy of 1 partition, such as t-0"),
            ("vBB", &[2], 3, "t-0 has no leader. Start node 2 first"),
        ];
        for (nodes, replicas, node, expected) in cases {
            let said =
                check(&View::sample(nodes, &[replicas]), node).expect_err(expected).to_string();
            assert!(said.contains(expected), "{said}");
        }
        assert_eq!(check(&View::sample("vvV", &[&[3, 1]]), 3), Ok(()));
        assert_eq!(check(&View::sample("vBBb", &[&[2]]), 3), Ok(()));
        assert_eq!(check(&View::sample("vo", &[&[1]]), 1), Ok(()));
    }
}
