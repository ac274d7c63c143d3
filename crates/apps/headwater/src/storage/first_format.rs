//! Formats a node's log directories automatically at startup if none of them is formatted yet.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_base::config::node::NodeConfig;

use crate::failure::Failure;
use crate::security_profile;
use crate::storage::{self, Levels, Plan, Progress, Voter};

/// Formats the directories if none is formatted. `cluster_level` has the initial cluster-wide
/// broker settings.
pub fn if_new(
    config: &NodeConfig,
    cluster_id: &str,
    levels: Levels,
    cluster_level: BTreeMap<String, String>,
) -> Result<(), Failure> {
    let mut is_new = true;
    for directory in storage::directories(config) {
        match storage::read_meta_properties(Path::new(&directory)) {
            Ok(found) => is_new &= found.is_none(),
            // Do not treat an unreadable directory as new, which would format it. The node handles
            // the error when it starts.
            Err(_) => is_new = false,
        }
    }
    if !is_new {
        return Ok(());
    }

    let begins_quorum = config.roles.controller && config.quorum.voters.is_empty();
    if begins_quorum && config.quorum.bootstrap_servers.len() > 1 {
        return Err(Failure(
            "controller.quorum.bootstrap.servers names several controllers, and each would begin a \
             cluster of its own.\n\
             Name them in controller.quorum.voters, or run `headwater storage format` first."
                .to_owned(),
        ));
    }

    let voters = if begins_quorum { Some(vec![storage::standalone(config)?]) } else { None };
    with_voters(config, cluster_id, voters, levels, cluster_level)
}

/// Formats a node's directories. `initial_voters` is set for a founding voter of a dynamic quorum,
/// and is `None` for any other node.
pub fn with_voters(
    config: &NodeConfig,
    cluster_id: &str,
    initial_voters: Option<Vec<Voter>>,
    levels: Levels,
    mut cluster_level: BTreeMap<String, String>,
) -> Result<(), Failure> {
    cluster_level.extend(security_profile::new_cluster_settings(config));

    let plan = Plan {
        cluster_id: cluster_id.to_owned(),
        node_id: config.node_id,
        directories: storage::directories(config),
        metadata_directory: config.metadata_log_dir.clone(),
        initial_voters,
        controller_listener: config.listeners.controller_names[0].clone(),
        levels,
        cluster_level,
        credentials: Vec::new(),
        ignore_formatted: false,
    };

    let mut progress = Vec::new();
    let outcome = storage::format_directories(&plan, &mut progress);
    for line in progress {
        // Log the long list of bootstrap records at DEBUG, so that it does not dominate the log of
        // a first start.
        match line {
            Progress::BootstrapRecords(line) => {
                tracing::debug!(what = %line, "storage is formatted")
            }
            Progress::Step(line) => tracing::info!(what = %line, "storage is formatted"),
        }
    }

    Ok(outcome?)
}
