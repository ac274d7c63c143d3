//! Moving replicas, and waiting until the new ones are in sync.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::admin::{ElectionType, TransactionFilter};
use headwater_client::{ErrorCode, TopicPartition};
use headwater_operations::loss::check_copyable;
use headwater_operations::placement::{Move, plan};

use super::session::Session;
use crate::failure::Failure;
use headwater_health::words::{nodes, things};
use headwater_health::{IntegrityReport, Placed, View};

/// The maximum number of partitions in one admin request, because the controller rejects an
/// operation that generates more than 10,000 metadata records.
const AT_ONCE: usize = 1_000;
/// The interval between progress messages during a long wait.
const PROGRESS: Duration = Duration::from_secs(15);

/// Raises the replication factor of `topics`, or of all topics, to at least `wanted`. Returns the
/// number of partitions changed.
pub async fn replicate(
    session: &Session,
    wanted: usize,
    topics: &[String],
) -> Result<usize, Failure> {
    let view = session.view().await?;
    let brokers = view.brokers().len();
    if brokers < wanted {
        return Err(Failure(format!(
            "Unable to replicate the partition {wanted} time(s): The target replication factor of \
             {wanted} cannot be reached because only {brokers} broker(s) are registered."
        )));
    }
    require_topics(&view, topics)?;
    let is_meant = |it: &Placed| topics.is_empty() || topics.contains(&it.name.topic);
    reassign(session, None, |it| if is_meant(it) { wanted } else { 0 }).await
}

fn require_topics(view: &View, topics: &[String]) -> Result<(), Failure> {
    match topics.iter().find(|name| view.partitions.iter().all(|it| it.name.topic != **name)) {
        Some(unknown) => {
            Err(Failure(format!("There is no topic {unknown}. `headwater topics` lists them.")))
        }
        None => Ok(()),
    }
}

/// The replicas of some topics above a replication factor.
#[derive(Default)]
pub struct Surplus {
    pub replicas: usize,
    moves: Vec<Move>,
}

impl Surplus {
    /// Each partition keeps replicas that are in sync: its preferred leader, and then those in
    /// other racks and on the brokers that have kept the fewest.
    pub async fn find(
        session: &Session,
        wanted: usize,
        topics: &[String],
    ) -> Result<Self, Failure> {
        let view = session.view().await?;
        require_topics(&view, topics)?;

        let under_way = session.admin.list_partition_reassignments(None).await?;
        if let Some((name, _)) = under_way.iter().find(|(it, _)| topics.contains(&it.topic)) {
            return Err(Failure(format!(
                "{name} is being reassigned. Try again when that has ended."
            )));
        }

        // Only Headwater's brokers report damage.
        let damaged = IntegrityReport::of(&session.admin, &view.brokers(), &[])
            .await
            .unwrap_or_default()
            .damaged;
        if let Some(name) = damaged.keys().find(|it| topics.contains(&it.topic)) {
            return Err(Failure(format!(
                "{name} has a damaged replica, which needs the others for its repair."
            )));
        }

        let rack = |id: &i32| view.members.get(id).and_then(|member| member.rack.as_ref());
        let mut loads = BTreeMap::<i32, usize>::new();
        let mut surplus = Self::default();
        for it in view
            .partitions
            .iter()
            .filter(|it| topics.contains(&it.name.topic) && it.replicas.len() > wanted)
        {
            let mut kept = Vec::<i32>::new();
            while kept.len() < wanted {
                let free = it
                    .replicas
                    .iter()
                    .filter(|id| it.isr.contains(id) && view.is_up(**id) && !kept.contains(*id));
                let neighbors = |id| kept.iter().filter(|other| rack(other) == rack(id)).count();
                let best =
                    free.min_by_key(|id| (**id != it.replicas[0], neighbors(*id), loads.get(*id)));
                let id = *best.ok_or_else(|| {
                    Failure(format!("{} has fewer than {wanted} replicas in sync.", it.name))
                })?;

                *loads.entry(id).or_default() += usize::from(!kept.is_empty());
                kept.push(id);
            }

            surplus.replicas += it.replicas.len() - wanted;
            surplus.moves.push((it.name.clone(), kept));
        }
        Ok(surplus)
    }

    /// Deletes the replicas, and returns the number of changed partitions.
    pub async fn remove(self, session: &Session) -> Result<usize, Failure> {
        let names = BTreeSet::from_iter(self.moves.iter().map(|(name, _)| name.clone()));

        for moves in self.moves.chunks(AT_ONCE) {
            let moves = moves.iter().map(|(name, kept)| (name.clone(), Some(kept.clone())));
            for (partition, outcome) in
                session.admin.alter_partition_reassignments(moves.collect(), true).await?
            {
                outcome.map_err(|error| Failure::about(partition, error))?;
            }
        }

        wait_for(session, &names).await?;
        Ok(names.len())
    }
}

/// Moves all replicas off a node, and returns their number.
pub async fn drain(session: &Session, node: i32) -> Result<usize, Failure> {
    reassign(session, Some(node), |it| it.replicas.len()).await
}

/// Reassigns partitions until none is left to move, including those of topics created in the
/// meantime.
async fn reassign(
    session: &Session,
    leaving: Option<i32>,
    wanted: impl Fn(&Placed) -> usize,
) -> Result<usize, Failure> {
    let admin = &session.admin;
    if session
        .view()
        .await?
        .partitions
        .iter()
        .any(|it| it.name.topic.starts_with("__") && it.replicas.len() == 1)
    {
        // Before adding replicas, wait for the coordinators to move records that are stored in the
        // wrong partition of an internal topic; that works only with one replica. ListGroups and
        // ListTransactions return once it is done.
        admin.list_groups(&[], &[]).await?;
        admin.list_transactions(&TransactionFilter::default()).await?;
    }

    let mut moved = BTreeSet::new();
    loop {
        let mut view = session.view().await?;
        let under_way: BTreeMap<_, _> =
            admin.list_partition_reassignments(None).await?.into_iter().collect();

        let mut awaited = BTreeSet::new();
        for partition in view.partitions.iter_mut().filter(|it| wanted(it) > 0) {
            let Some(ongoing) = under_way.get(&partition.name) else { continue };
            if leaving.is_none_or(|node| ongoing.replicas.contains(&node)) {
                awaited.insert(partition.name.clone());
            }
            partition.replicas.clone_from(&ongoing.replicas);
            partition.replicas.retain(|id| !ongoing.removing_replicas.contains(id));
        }

        let planned = plan(&view, leaving, &wanted);
        let current: BTreeMap<_, _> =
            view.partitions.iter().map(|it| (&it.name, &it.replicas)).collect();
        let copied =
            planned.iter().filter(|(name, to)| to.iter().any(|id| !current[name].contains(id)));
        let copied: BTreeSet<_> = copied.map(|(name, _)| name).collect();
        if !copied.is_empty() {
            check_copyable(admin, &|name| copied.contains(name)).await?;
        }

        for moves in planned.chunks(AT_ONCE) {
            let moves = moves.iter().map(|(name, replicas)| (name.clone(), Some(replicas.clone())));
            for (partition, outcome) in
                admin.alter_partition_reassignments(moves.collect(), true).await?
            {
                match outcome {
                    Ok(()) => drop(awaited.insert(partition)),
                    Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
                    Err(error) => return Err(Failure::about(partition, error)),
                }
            }
        }

        if awaited.is_empty() {
            break;
        }
        wait_for(session, &awaited).await?;
        moved.extend(awaited);
    }

    let moved = Vec::from_iter(moved);
    for partitions in moved.chunks(AT_ONCE) {
        // Ignore per-partition election errors: a preferred replica that cannot lead yet is elected
        // automatically later.
        admin.elect_leaders(ElectionType::Preferred, Some(partitions)).await?;
    }
    Ok(moved.len())
}

/// Waits for the reassignments without a timeout, because they may take hours. The user sees the
/// progress and can interrupt.
async fn wait_for(session: &Session, awaited: &BTreeSet<TopicPartition>) -> Result<(), Failure> {
    let mut told = session.runtime.now();
    loop {
        let mut left = session.admin.list_partition_reassignments(None).await?;
        left.retain(|(name, _)| awaited.contains(name));
        // Pause even after the final poll, because brokers learn that a reassignment is complete
        // shortly after the controller does.
        session.pause().await;
        let Some((example, _)) = left.first() else { return Ok(()) };
        if session.runtime.now().since(told) >= PROGRESS {
            told = session.runtime.now();
            // Check for damage again, because the reassignment can be the first to read a corrupt
            // range.
            let names: BTreeSet<_> = left.iter().map(|(name, _)| name).collect();
            check_copyable(&session.admin, &|name| names.contains(name)).await?;
            let mut down = session.view().await?.those(|it| !it.is_up);
            down.retain(|id| left.iter().any(|(_, it)| it.adding_replicas.contains(id)));
            let cause = if down.is_empty() {
                String::new()
            } else {
                format!(" The new replicas on {} are down.", nodes(&down))
            };
            session.say(format!(
                "Waiting for the replicas of {}, such as {example}.{cause}",
                things(left.len() as u64, "partition")
            ));
        }
    }
}
