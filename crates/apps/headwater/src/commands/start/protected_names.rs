//! Stores the configured names of the services' topics, groups and transactional ids in a secured
//! data directory.
//!
//! The names must stay protected after a restart: an `--override` applies to one start only, but a
//! config topic that it named still contains passwords, and other nodes may still use it.

use std::path::Path;

use headwater_base::properties;
use headwater_client::config::Properties;
use headwater_security::acl::ProtectedResources;

use super::files::{self, PUBLIC};
use crate::failure::Failure;
use crate::services::{Plan, state};
use crate::settings;

const FILE: &str = ".headwater_protected";

/// Adds the protected resource names stored in the data directory to the
/// `headwater.acl.protected.*` settings in `lists`.
pub fn add_stored(directory: &Path, lists: &mut Properties) -> Result<(), Failure> {
    let stored = read(directory)?;
    for (_, setting) in ProtectedResources::SETTINGS {
        if let Some(names) = stored.get(setting) {
            state::add_names(lists, setting, names);
        }
    }
    Ok(())
}

pub fn store(directory: &Path, overrides: &[String]) -> Result<(), Failure> {
    let mut node = Properties::new();
    settings::apply_overrides(&mut node, overrides)?;
    merge(directory, state::configured_names(&Plan::of_node(&node)?.settings))
}

pub fn copy(from: &Path, to: &Path) -> Result<(), Failure> {
    merge(to, read(from)?)
}

fn read(directory: &Path) -> Result<Properties, Failure> {
    let file = directory.join(FILE);
    if file.exists() { settings::read(&file) } else { Ok(Properties::new()) }
}

fn merge(directory: &Path, mut lists: Properties) -> Result<(), Failure> {
    add_stored(directory, &mut lists)?;
    if lists == read(directory)? {
        return Ok(());
    }
    let text =
        properties::write(lists.iter().map(|(setting, names)| (setting.as_str(), names.as_str())));
    files::put(directory, FILE, PUBLIC, &text)
}
