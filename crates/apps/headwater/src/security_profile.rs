//! Protects the services' state, for every command that runs or formats a node. Their own names are
//! protected by default, and `headwater.security.profile=secured` adds further rules.
//!
//! The profile has two parts. Node settings protect what only Headwater's services use, so an
//! existing cluster can take them one node at a time. Rules that could lock out another application
//! are cluster-wide settings, which only a new cluster gets by default.

use headwater_base::Principal;
use headwater_base::config::jaas;
use headwater_base::config::node::NodeConfig;
use headwater_base::config::protection::{
    PROFILE, PROTECT_SHARED_NAMES, SECURED, SERVICE_PRINCIPALS,
};
use headwater_base::config::remote::METADATA_TOPIC;
use headwater_client::config::Properties;

use crate::failure::Failure;
use crate::services::{Plan, state};

/// The settings that are true in a new cluster. `packaging/container/cluster` lists them too.
const NEW_CLUSTER_SETTINGS: [&str; 2] = ["headwater.acl.strict.subjects", PROTECT_SHARED_NAMES];

fn is_secured(texts: &Properties) -> bool {
    texts.get(PROFILE).is_some_and(|profile| profile.trim() == SECURED)
}

/// Adds the node settings of the profile that `texts` selects.
pub fn apply(texts: &mut Properties) {
    state::declare(texts);
    if !is_secured(texts) {
        // A user who writes the profile `kafka` asks for Kafka's rules.
        if texts.contains_key(PROFILE) {
            texts.entry(SERVICE_PRINCIPALS.to_owned()).or_insert_with(|| "User:*".to_owned());
        }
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

/// Names the principal of the node's own services in its configuration, unless the user has.
pub fn name_services(config: NodeConfig, services: Option<&Plan>) -> Result<NodeConfig, Failure> {
    let is_needed = config.authorizer.is_some() && !config.is_set(SERVICE_PRINCIPALS);
    let principal = services.filter(|_| is_needed).and_then(|plan| principal_of(&plan.client));
    let Some(principal) = principal else { return Ok(config) };

    let mut texts = config.file_texts().clone();
    texts.insert(SERVICE_PRINCIPALS.to_owned(), principal.to_string());
    Ok(NodeConfig::parse(&texts)?.0)
}

/// The principal of a client with these properties. Only a broker knows that of a certificate, a
/// ticket or a token.
fn principal_of(client: &Properties) -> Option<Principal> {
    let text =
        |name, default: &str| client.get(name).map_or(default, |it| it.trim()).to_uppercase();
    match text("security.protocol", "PLAINTEXT").as_str() {
        "PLAINTEXT" => return Some(Principal::anonymous()),
        "SSL" => return None,
        _ => {}
    }

    let mechanism = text("sasl.mechanism", "GSSAPI");
    let mut options = jaas::parse(client.get("sasl.jaas.config")?).ok()?.options;
    let has_password = (mechanism == "PLAIN" || mechanism.starts_with("SCRAM"))
        && options.get("tokenauth").is_none_or(|it| !it.eq_ignore_ascii_case("true"));
    options.remove("username").filter(|_| has_password).map(Principal::user)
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
