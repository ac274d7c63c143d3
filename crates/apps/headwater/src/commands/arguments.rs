//! Shared command-line arguments, such as a topic or a node, that can be given either positionally
//! or with a flag.

use std::path::{Path, PathBuf};

use crate::failure::Failure;
use crate::remote::{credentials, servers};

/// `TOPIC` or `--topic TOPIC`.
#[derive(Debug, Default, clap::Args)]
pub struct TopicArgument {
    /// The topic.
    #[arg(required_unless_present = "topic_flag")]
    pub topic: Option<String>,
    /// The same as TOPIC.
    #[arg(long = "topic", value_name = "TOPIC", conflicts_with = "topic")]
    pub topic_flag: Option<String>,
}

impl TopicArgument {
    pub fn name(&self) -> &str {
        self.topic.as_deref().or(self.topic_flag.as_deref()).unwrap_or_default()
    }
}

/// A node of this machine: `NODE`, `--data DIR` or `--server HOST:PORT`.
#[derive(Debug, clap::Args)]
#[group(id = "local_node", multiple = false)]
pub struct NodeArgument {
    /// The node's port, or its data directory; not needed if only one node is running.
    node: Option<String>,
    /// The node with this data directory.
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The node of this machine with this address or port.
    #[arg(long, value_name = "HOST:PORT")]
    server: Option<String>,
}

impl NodeArgument {
    /// Returns the port or data directory with which the command line selects a local node, in the
    /// form that [`crate::nodes::choose`] expects.
    pub fn name(&self) -> Result<Option<String>, Failure> {
        let Some(server) = &self.server else {
            return Ok(self.node.clone().or(self.data.as_deref().map(directory_name)));
        };
        let port =
            servers::whole(server).and_then(|address| credentials::node_at(&address)?.port());
        let unknown = || {
            Failure(format!(
                "No node of this machine listens at {server}. `headwater list` shows the nodes."
            ))
        };
        Ok(Some(port.ok_or_else(unknown)?.to_string()))
    }
}

/// Formats a data directory as a command-line argument. A name that could be mistaken for a port
/// number gets the prefix `./`.
pub fn directory_name(directory: &Path) -> String {
    let name = directory.display().to_string();
    if name.parse::<u16>().is_ok() { format!("./{name}") } else { name }
}

/// Rejects a command line that has a resource name before the subcommand (`NAME describe` instead
/// of `describe NAME`), because the name would be ignored.
pub fn refuse_name_before_verb(name: Option<&String>, has_verb: bool) -> Result<(), Failure> {
    match name.filter(|_| has_verb) {
        Some(name) => {
            Err(Failure(format!("Put the name {name} after the command, as in `describe {name}`.")))
        }
        None => Ok(()),
    }
}
