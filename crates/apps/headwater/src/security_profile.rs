//! Applies `headwater.security.profile=secured`, for every command that runs or formats a node.
//!
//! The profile has two parts. Node settings protect what only Headwater's services use, so an
//! existing cluster can take them one node at a time. Rules that could lock out another application
//! are cluster-wide settings, which only a new cluster gets by default.

use headwater_base::config::node::NodeConfig;
use headwater_base::config::protection::{PROFILE, PROTECT_SHARED_NAMES, SECURED};
use headwater_base::config::remote::METADATA_TOPIC;
use headwater_client::config::Properties;

use crate::services::state;

/// The settings that are true in a new cluster. `packaging/container/cluster` lists them too.
const NEW_CLUSTER_SETTINGS: [&str; 2] = ["headwater.acl.strict.subjects", PROTECT_SHARED_NAMES];

fn is_secured(texts: &Properties) -> bool {
    texts.get(PROFILE).is_some_and(|profile| profile.trim() == SECURED)
}

/// Adds the node settings of the profile that `texts` selects.
pub fn apply(texts: &mut Properties) {
    if !is_secured(texts) {
        return;
    }
    if texts.get("authorizer.class.name").is_none_or(|name| name.trim().is_empty()) {
        tracing::warn!("{PROFILE}={SECURED} protects nothing without authorizer.class.name");
    }

    state::protect(&texts.clone(), texts);

    // Protect the remote log metadata topic even without tiered storage: brokers would trust its
    // records once that is enabled.
    state::add_names(texts, "headwater.acl.protected.topics", METADATA_TOPIC);

    texts.entry("headwater.audit.enable".to_owned()).or_insert_with(|| "true".to_owned());
}

/// Returns the profile's cluster-wide settings for the bootstrap metadata. It omits those that the
/// node sets, because a cluster-wide value would override them.
pub fn new_cluster_settings(config: &NodeConfig) -> Properties {
    NEW_CLUSTER_SETTINGS
        .into_iter()
        .filter(|setting| is_secured(config.file_texts()) && !config.is_set(setting))
        .map(|setting| (setting.to_owned(), "true".to_owned()))
        .collect()
}
