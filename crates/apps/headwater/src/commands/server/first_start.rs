//! The definition that the container image applies to a new cluster.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_base::config::node::NodeConfig;

use crate::failure::Failure;
use crate::launch::first_definition::{ApplyOptions, FirstDefinition, Marker};

/// Reads `HEADWATER_APPLY` and `HEADWATER_APPLY_OPTIONS`, and decides whether this start applies.
pub fn pending_definition(config: &NodeConfig) -> Result<Option<FirstDefinition>, Failure> {
    let words = std::env::var("HEADWATER_APPLY_OPTIONS").unwrap_or_default();
    let options = ApplyOptions {
        apply: std::env::var_os("HEADWATER_APPLY").filter(|it| !it.is_empty()).map(PathBuf::from),
        apply_options: words.split_whitespace().map(str::to_owned).collect(),
    };

    let data = Path::new(&config.metadata_log_dir);
    let quorum = &config.quorum;
    let is_only_voter =
        config.roles.controller && quorum.voters.len() <= 1 && quorum.bootstrap_servers.len() <= 1;
    let marker = if is_only_voter { Marker::NewCluster } else { Marker::Undecided };
    options.pending(data, (!has_run(data)).then_some(marker), false)
}

/// Whether a node has a metadata log. A script may have formatted the storage just before.
fn has_run(data: &Path) -> bool {
    match fs::read_dir(data.join("__cluster_metadata-0")) {
        Ok(files) => {
            files.flatten().any(|file| file.path().extension().is_some_and(|it| it == "log"))
        }
        Err(error) => error.kind() != std::io::ErrorKind::NotFound,
    }
}
