//! Checks the node directories that `start --cluster` finds against the cluster's metadata.

use std::path::{Path, PathBuf};

use headwater_log::names::{META_PROPERTIES, RECOVERY_POINT_CHECKPOINT};
use headwater_raft::METADATA_DIR;

use super::checks;
use crate::failure::Failure;
use crate::storage::Membership;
use crate::{data_directory, nodes};
use headwater_health::words;

/// The directories of the `count` nodes in `root`; empty for a new cluster.
pub fn nodes(root: &Path, count: u16) -> Result<Vec<PathBuf>, Failure> {
    let found = data_directory::nodes_in(root);
    let members: Vec<Membership> =
        found.iter().map(|it| Membership::read(it).unwrap_or_default()).collect();
    let Some(newest) = members.iter().max_by_key(|it| it.last_offset) else { return Ok(found) };

    if found.len() < usize::from(count)
        && newest.last_offset.is_none()
        && found.iter().all(|it| has_never_run(it))
    {
        // The cluster's first start was interrupted while formatting the node directories. Undo the
        // partial formatting and start over.
        found
            .iter()
            .try_for_each(|it| unformat(it).map_err(|error| Failure::about(it.display(), error)))?;
        return Ok(Vec::new());
    }

    for (directory, member) in found.iter().zip(&members) {
        checks::not_removed(directory)?;
        if member.brokers.contains(&member.node_id) && !newest.contains(member.node_id) {
            return Err(checks::removed(directory));
        }
    }

    let mut absent = newest.others();
    absent.retain(|id| members.iter().all(|it| it.node_id != *id));
    if found.len() != usize::from(count) {
        return Err(Failure(wrong_count(root, found.len(), &absent)));
    }
    if !absent.is_empty() {
        eprintln!(
            "This command does not start {}: the cluster has more members than {} holds. Start \
             each with its own --data, or remove it with `headwater cluster remove`.",
            words::nodes(&absent),
            root.display()
        );
    }

    Ok(found)
}

/// Checks that `--secure` may create a CA for an existing cluster: all its nodes must be stopped
/// and have their data in `directories`, so that all of them restart with the CA.
pub fn may_secure(directories: &[PathBuf]) -> Result<(), Failure> {
    for directory in directories {
        if nodes::node_on(directory)?.is_some() {
            return Err(Failure(
                "--secure: stop all nodes first, with `headwater stop --all`. Nothing was changed."
                    .to_owned(),
            ));
        }
        if Membership::read(directory).is_some_and(|it| it.others().len() >= directories.len()) {
            return checks::may_secure_alone(directory);
        }
    }
    Ok(())
}

fn wrong_count(root: &Path, found: usize, absent: &[i32]) -> String {
    let holds = format!("{} holds {found} nodes. `--cluster {found}` starts them", root.display());
    match absent.first() {
        None => format!("{holds}, and `--join` adds one."),
        Some(id) => format!(
            "{holds}. The data of {} is not there.\nTo replace a lost node, start the others, then \
             `headwater start --data NEW-DIR --join HOST:PORT` and `headwater cluster remove \
             {id}`.",
            words::nodes(absent)
        ),
    }
}

/// Whether a formatted directory has never been opened by a node.
fn has_never_run(directory: &Path) -> bool {
    let Ok(entries) = std::fs::read_dir(directory) else { return false };
    let has_partitions =
        entries.flatten().any(|it| it.path().is_dir() && it.file_name() != METADATA_DIR);
    let traces = [
        directory.join(METADATA_DIR).join("quorum-state"),
        directory.join(RECOVERY_POINT_CHECKPOINT),
    ];
    !has_partitions
        && !traces.iter().any(|it| it.exists())
        && matches!(nodes::node_on(directory), Ok(None))
}

fn unformat(directory: &Path) -> std::io::Result<()> {
    let log = directory.join(METADATA_DIR);
    if log.exists() {
        std::fs::remove_dir_all(log)?;
    }
    std::fs::remove_file(directory.join(META_PROPERTIES))
}
