//! `headwater cluster grow`: reconfigures three nodes into a cluster that tolerates the loss of any
//! one of them.

use headwater_client::Target;
use headwater_client::admin::FeatureUpdate;
use headwater_controller::features::ELIGIBLE_LEADER_REPLICAS;
use headwater_operations::balance::{DEFAULT_THROTTLE, Plan};

use super::balance;
use super::defaults::{self, FACTORS, IN_SYNC};
use super::replicas::replicate;
use super::session::{CLAIM_PREFIX, Session};
use super::voters::{self, VOTERS};
use crate::failure::Failure;
use crate::terminal::OutputFormat;
use headwater_health::View;
use headwater_health::words::{nodes, things};

const REPLICAS: usize = 3;
const MIN_IN_SYNC: usize = 2;
/// How many times to poll a broker's metadata while waiting for a newly joined node to appear in
/// it.
const LOOKS: usize = 100;
/// The UpdateFeatures `upgrade_type` that raises a feature level.
const UPGRADE: i8 = 1;

pub async fn run(session: &Session) -> Result<(), Failure> {
    let view = session.view().await?;
    let brokers = view.brokers();
    if brokers.len() < REPLICAS {
        let way_out = match missing(&view) {
            Some(down) => format!("Start {} first.", nodes(&down)),
            None => "`headwater start --join HOST:PORT` adds one.".to_owned(),
        };
        return Err(Failure(format!(
            "This needs three brokers that are up, and there is only {}. {way_out}",
            nodes(&brokers)
        )));
    }

    let voters = voters::settle(session, None).await?.voters();
    if let Some(factor) = defaults::of_brokers(session, FACTORS, |it| it.max(REPLICAS)).await? {
        session.say(format!("New topics get {factor} replicas."));
    }

    let moved = replicate(session, REPLICAS, &[]).await?;
    if moved > 0 {
        session.say(format!(
            "Copied {}: all topics have {REPLICAS} replicas, the internal ones too.",
            things(moved as u64, "partition")
        ));
    }

    // Raise the minimum ISR after the reassignment, or writes would be rejected while the second
    // replica is being copied.
    defaults::of_state_topics(session, |it| it.max(MIN_IN_SYNC)).await?;
    if let Some(count) = defaults::of_brokers(session, IN_SYNC, |it| it.max(MIN_IN_SYNC)).await? {
        session.say(format!("min.insync.replicas is {count}."));
    }

    // Enable eligible leader replicas last, because a change of `min.insync.replicas` makes the
    // controller clear them.
    enable_eligible_leaders(session).await?;

    session.say(match voters.len() {
        VOTERS.. => "The cluster survives the loss of any one node.".to_owned(),
        _ => format!(
            "The cluster still depends on {}: there are no three controllers that can vote.",
            nodes(&voters)
        ),
    });
    Ok(())
}

/// The brokers that are down, if starting them would give the cluster at least three live brokers.
fn missing(view: &View) -> Option<Vec<i32>> {
    let down = view.those(|it| !it.is_up && it.broker.is_some());
    (view.brokers().len() + down.len() >= REPLICAS).then_some(down)
}

/// Enables the eligible leader replicas feature. Without it, a partition whose replicas have all
/// stopped stays offline until the one that stopped last returns.
async fn enable_eligible_leaders(session: &Session) -> Result<(), Failure> {
    let finalized = session.admin.api_versions(&Target::Any).await?.finalized_features;
    if finalized.iter().any(|it| it.name == ELIGIBLE_LEADER_REPLICAS && it.max_version_level > 0) {
        return Ok(());
    }
    let update = FeatureUpdate {
        feature: ELIGIBLE_LEADER_REPLICAS.to_owned(),
        level: 1,
        upgrade_type: UPGRADE,
    };
    for (_, outcome) in session.admin.update_features(vec![update], false).await? {
        session.say(match outcome {
            Ok(()) => format!(
                "{ELIGIBLE_LEADER_REPLICAS} is 1: partitions do not wait for the node that stopped \
                 last."
            ),
            // Report the error but continue. An old `metadata.version` does not support eligible
            // leader replicas, and the cluster survives the loss of a node without them.
            Err(error) => format!("{ELIGIBLE_LEADER_REPLICAS} stays 0: {error}"),
        });
    }
    Ok(())
}

/// Completes `headwater start --join` once `node` is ready, growing the metadata quorum if needed.
/// A cluster that already has enough voters keeps its operator's configuration.
pub async fn after_join(session: &Session, node: i32, balances: bool) -> Result<(), Failure> {
    let mut view = session.view().await?;
    for _ in 0..LOOKS {
        if view.is_up(node) {
            break;
        }
        session.pause().await;
        view = session.view().await?;
    }

    // Delete the topic that reserved this node id during the join. On later starts the topic no
    // longer exists.
    session.admin.delete_topics(&[format!("{CLAIM_PREFIX}{node}")]).await?;

    let voters = view.voters();
    if !voters.contains(&node) {
        session.say(format!("Node {node} has joined as a broker and an observer of the quorum."));
    }

    if voters.len() >= VOTERS {
        for down in view.those(|it| !it.is_up && !voters.contains(&node)) {
            session.say(format!(
                "Node {down} is down. If it is gone for good, `headwater cluster remove {down}` \
                 replaces it."
            ));
        }

        let is_empty = !view.partitions.is_empty()
            && view.partitions.iter().all(|it| !it.replicas.contains(&node));
        if is_empty && !balances && view.those(|it| !it.is_up).is_empty() {
            session.say("It has no replicas yet. `headwater cluster balance` gives it its share.");
        }
    } else if view.brokers().len() >= REPLICAS {
        run(session).await?;
    } else if let Some(down) = missing(&view) {
        session.say(format!(
            "The cluster depends on {} until three brokers are up. Start {}, and then type \
             `headwater cluster grow`.",
            nodes(&voters),
            nodes(&down)
        ));
    } else {
        session.say(format!(
            "The cluster depends on {} until a third node joins: two voters would stop when either \
             does.",
            nodes(&voters)
        ));
    }

    if balances {
        balance::run(session, Plan::of, Some(DEFAULT_THROTTLE), OutputFormat::Text).await
    } else {
        Ok(())
    }
}
