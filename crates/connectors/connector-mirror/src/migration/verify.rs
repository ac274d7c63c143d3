//! Compares all committed records of both clusters by checksums. It uses none of the mirror's
//! state.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hasher as _};

use headwater_connector_api::{Properties, Result};

use super::settings::Comparison;
use super::{Outcome, context, fail_on_warning};
use crate::checkpoint;
use crate::cluster::Cluster;
use crate::scanner::{Scan, Scanner};
use crate::source::topics::{self, Admins};

#[derive(PartialEq, Eq)]
struct Summary {
    records: u64,
    checksum: u64,
}

/// Verifies a migration by comparing every mirrored partition between the source and target
/// clusters. `connector` is the configuration of either the source connector or the checkpoint
/// connector.
///
/// # Errors
/// A cluster cannot be read. A partition that differs is a failure in the result.
pub async fn verify(connector: &Properties) -> Result<Outcome> {
    let flow = checkpoint::flow(connector, &context())?;
    let admins = Admins::new(&flow)?;
    if flow.naming.is_identity {
        admins.refuse_same_cluster().await?;
    }

    let topics = topics::mirrored(&flow, &admins).await?;
    let copies = topics::list_copies(&flow, &admins, topics.keys()).await?;
    let retention = Comparison::read(&flow, &admins, &topics).await?.retention;
    let sources = topics::extents(&flow, admins.of(Cluster::Source), &topics).await?;
    let targets = topics::extents(&flow, admins.of(Cluster::Target), &copies).await?;

    let mut source_scanner = Scanner::new(&flow, Cluster::Source)?;
    let mut target_scanner = Scanner::new(&flow, Cluster::Target)?;
    let mut outcome = Outcome::for_topics(&flow, &topics, &copies);

    for (partition, source) in sources {
        let remote = flow.remote_partition(&partition);
        let Some(target) = targets.get(&remote) else { continue };

        let is_compacted = retention.get(&partition.topic).is_some_and(|it| it.is_compacted);
        let summarize = async |scan: Scan<'_>| {
            if is_compacted { latest_values(scan).await } else { in_order(scan, 0).await }
        };
        let original =
            summarize(source_scanner.scan(&partition, source.start..source.end).await?).await?;
        let copy = summarize(target_scanner.scan(&remote, target.start..target.end).await?).await?;

        let unit = if is_compacted { "keys" } else { "records" };
        let count = original.records;
        let older = copy.records.saturating_sub(count);
        if original == copy {
            outcome.results.push(format!("{partition}: {count} {unit} are equal."));
        } else if !is_compacted
            && source.start > 0
            && older > 0
            && original
                == in_order(target_scanner.scan(&remote, target.start..target.end).await?, older)
                    .await?
        {
            outcome.results.push(format!(
                "{partition}: {count} records are equal. The target also has {older} older ones."
            ));
        } else {
            outcome.failures.push(format!(
                "{partition}: the checksums differ. The source has {count} {unit}, and the target \
                 {}.",
                copy.records
            ));
        }
    }

    fail_on_warning(&flow).map(|()| outcome)
}

async fn in_order(mut scan: Scan<'_>, skipped: u64) -> Result<Summary> {
    for _ in 0..skipped {
        scan.next().await?;
    }
    let mut hasher = DefaultHasher::new();
    let mut records = 0;
    while let Some(record) = scan.next().await? {
        hasher.write_u64(record.content);
        records += 1;
    }
    Ok(Summary { records, checksum: hasher.finish() })
}

/// Counts and checksums the latest value of each key. Earlier records are not comparable, because
/// the two clusters compact at different times.
async fn latest_values(mut scan: Scan<'_>) -> Result<Summary> {
    let mut latest = HashMap::new();
    while let Some(record) = scan.next().await? {
        if record.is_tombstone {
            latest.remove(&record.key);
        } else {
            latest.insert(record.key, record.content);
        }
    }
    Ok(Summary {
        records: latest.len() as u64,
        checksum: latest.into_values().fold(0, u64::wrapping_add),
    })
}
