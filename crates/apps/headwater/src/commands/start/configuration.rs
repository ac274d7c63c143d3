//! Builds a node's configuration from its data directory and the command line.

use std::path::Path;

use headwater_base::config::node::NodeConfig;

use super::StartArguments;
use super::member::Member;
use super::private;
use super::protected_names;
use super::secure::{self, Secured};
use super::services;
use super::tiered;
use crate::failure::Failure;
use crate::services::{Plan, state};
use crate::settings;

/// The configuration with which a directory was last started, apart from its overrides.
pub fn stored_configuration(directory: &Path, overrides: &[String]) -> Result<NodeConfig, Failure> {
    let arguments = StartArguments {
        overrides: overrides.to_vec(),
        allow_public: true,
        ..StartArguments::default()
    };
    let member = Member::of(directory, &arguments)?;
    let secured = Secured::of(directory, &arguments)?;
    configuration(directory, &member, &arguments, secured.as_ref())
}

/// Builds and validates the configuration. Nothing is written.
pub fn configuration(
    directory: &Path,
    member: &Member,
    arguments: &StartArguments,
    secured: Option<&Secured>,
) -> Result<NodeConfig, Failure> {
    let directory = std::path::absolute(directory)
        .map_err(|error| Failure::about(directory.display(), error))?;
    let text = directory
        .to_str()
        .ok_or_else(|| Failure::about(directory.display(), "the name is not UTF-8"))?;
    if text.contains(',') {
        return Err(Failure(format!(
            "{text}: a directory with a comma in its name cannot hold data (log.dirs is a list)"
        )));
    }

    let mut texts = member.properties(text);
    if let Some(secured) = secured {
        secured.configure(&mut texts);
    }
    if member.listen.port == 0 {
        // If the Kafka listener uses port 0, give the metrics endpoint an ephemeral port too,
        // because several nodes probably run on this machine.
        texts.insert("headwater.metrics.listener".to_owned(), "127.0.0.1:0".to_owned());
    }
    if !arguments.preparations.faults.is_empty() {
        texts.insert("headwater.faults".to_owned(), arguments.preparations.faults.join(","));
    }
    services::allow_short_sessions(member, arguments, &mut texts);

    settings::apply_overrides(&mut texts, &arguments.overrides)?;
    if let Some(location) = tiered::location(&directory, arguments.tiered_storage.as_deref())? {
        if Path::new(&location).starts_with(&directory) {
            return Err(Failure(format!(
                "--tiered-storage {location} must be outside the data directory."
            )));
        }
        crate::object_store::apply_location(&mut texts, &location)?;
    }

    if secured.is_some() {
        secure::add_super_users(&mut texts);
        let services = Plan::of_node(&texts)?;

        // A secured directory has these names protected, even if it lacks the cluster-wide setting
        // for them.
        state::protect_shared_names(&mut texts);
        protected_names::add_stored(&directory, &mut texts)?;
        secure::accept_sign_on(&services, &mut texts);
    }

    let config = settings::check(&texts)?;
    if !arguments.allow_public {
        private::check(&config)?;
    }
    Ok(config)
}
