//! A producer that runs consecutive transactions, each with a consumer offset commit.

use std::time::Duration;

use headwater_client::consumer::{GroupMetadata, Offsets};
use headwater_client::producer::{Transaction, TransactionalProducer};
use headwater_client::{Admin, Consumer, Error, Record, Result};
use headwater_history::format::{EventKind, Step};

use super::{Cluster, NUMBERS};
use crate::recorder::Recorder;

/// Produces until the producer is fenced or gets a fatal error.
pub async fn write(cluster: &Cluster, mut recorder: Recorder, id: &str) -> Result<()> {
    let given = cluster.with(&[
        ("transactional.id", id),
        ("transaction.timeout.ms", "4000"),
        ("delivery.timeout.ms", "20000"),
        ("request.timeout.ms", "5000"),
        ("linger.ms", "2"),
    ]);

    let taken = vec![Step::Producer { id: id.to_owned() }];
    recorder.begin(false, taken.clone());
    let mut producer = match TransactionalProducer::from_properties(&cluster.runtime, &given).await
    {
        Ok(producer) => producer,
        Err(error) => {
            recorder.write(EventKind::Unknown, Vec::new());
            return Err(error);
        }
    };
    recorder.write(EventKind::Done, taken);

    // Create a consumer only to obtain its group metadata. The group has no members and only stores
    // offsets.
    let named = cluster.with(&[("group.id", id), ("enable.auto.commit", "false")]);
    let group = Consumer::from_properties(&cluster.runtime, &named)?.group_metadata()?;
    let mut next = u64::from(recorder.client()) * NUMBERS;
    let admin = Admin::from_properties(&cluster.runtime, &cluster.with(&[]))?;

    loop {
        if !cluster.pause.is_zero() {
            cluster.runtime.sleep(cluster.pause).await;
            // Record the committed offset again after the pause, because the group's coordinator
            // may have changed.
            recorder.begin(false, Vec::new());
            match current_offset(cluster, &admin, id).await {
                Ok(steps) => recorder.write(EventKind::Done, steps),
                Err(_) => recorder.write(EventKind::Failed, Vec::new()),
            }
        }

        let transaction = match producer.begin().await {
            Ok(transaction) => transaction,
            Err(error) if error.is_fenced() => return Ok(()),
            Err(_) => {
                cluster.runtime.sleep(Duration::from_millis(50)).await;
                continue;
            }
        };

        recorder.begin(true, Vec::new());
        let outcome = run_transaction(cluster, &mut recorder, &group, transaction, &mut next).await;
        if outcome.is_err_and(|error| error.is_fenced()) {
            return Ok(());
        }
    }
}

/// Fetches the committed offset from the current group coordinator. A stale coordinator serves
/// OffsetFetch but fails commits, so this first commits offsets for the other partitions to force
/// coordinator discovery.
async fn current_offset(cluster: &Cluster, admin: &Admin, group: &str) -> Result<Vec<Step>> {
    let others = cluster.places().into_iter().skip(1).map(|place| (place, 0_i64.into())).collect();
    for (_, altered) in admin.alter_group_offsets(group, others).await? {
        altered?;
    }
    cluster.fetch_offset(admin, group).await
}

/// Runs one transaction to completion.
async fn run_transaction(
    cluster: &Cluster,
    recorder: &mut Recorder,
    group: &GroupMetadata,
    transaction: Transaction<'_>,
    next: &mut u64,
) -> Result<()> {
    let mut steps = Vec::new();
    if let Err(error) =
        fill_transaction(cluster, recorder, group, &transaction, next, &mut steps).await
    {
        // Record the transaction as failed: no commit was requested, so it cannot take effect.
        recorder.write(EventKind::Failed, Vec::new());
        // Ignore an abort error, because the outcome is the same if the transaction is aborted
        // later.
        let _ = transaction.abort().await;
        return Err(error);
    }
    if cluster.below(5) == 0 {
        recorder.write(EventKind::Failed, Vec::new());
        return transaction.abort().await;
    }
    let outcome = transaction.commit().await;
    match &outcome {
        Ok(()) => recorder.write(EventKind::Done, steps),
        Err(error) if is_refusal(error) => recorder.write(EventKind::Failed, Vec::new()),
        Err(_) => recorder.write(EventKind::Unknown, Vec::new()),
    }
    outcome
}

/// Whether a transaction commit definitely failed. False for a fenced producer, because its earlier
/// attempt may have succeeded.
fn is_refusal(error: &Error) -> bool {
    !error.may_have_been_written() && !error.is_fenced()
}

async fn fill_transaction(
    cluster: &Cluster,
    recorder: &mut Recorder,
    group: &GroupMetadata,
    transaction: &Transaction<'_>,
    next: &mut u64,
    steps: &mut Vec<Step>,
) -> Result<()> {
    let mut sent = Vec::new();
    for _ in 0..1 + cluster.below(6) {
        *next += 1;
        let value = *next;
        let index = cluster.below(cluster.partitions.unsigned_abs().into()) as i32;
        let partition = format!("{}-{index}", cluster.topic);

        recorder.write(
            EventKind::Add,
            vec![Step::Send { partition: partition.clone(), value, offset: None }],
        );
        let record = Record::new(&cluster.topic, value.to_string()).with_partition(index);
        sent.push((partition, value, transaction.enqueue(record).await?));
    }

    for (partition, value, delivery) in sent {
        let offset = Some(delivery.await?.offset).filter(|offset| *offset >= 0);
        steps.push(Step::Send { partition, value, offset });
    }

    // Add an offset commit to the transaction, as if the client had consumed from a source topic.
    let partition = format!("{}-0", cluster.topic);
    let offset = i64::try_from(*next).unwrap_or(i64::MAX);
    let commit = Step::Commit { group: group.group.clone(), partition, offset };
    recorder.write(EventKind::Add, vec![commit.clone()]);
    steps.push(commit);
    let place = cluster.places().swap_remove(0);
    transaction.send_offsets(group, Offsets::from([(place, offset.into())])).await
}
