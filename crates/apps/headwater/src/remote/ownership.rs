//! Keeps commands from changing the topics, subjects and groups of sources, views and sinks.
//!
//! Only the SQL service knows the owner of a topic. If it cannot be asked, the settings that it
//! gives these topics still show that there may be one.

use headwater_base::AclOperation;
use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};

use super::platform::{ServicesOption, Sources};
use super::servers::{ServerOption, client_properties};
use super::topic::{self, TopicSettings};
use crate::failure::Failure;

/// The `delete.retention.ms` of the topics that sources and views create, which is 100 years.
pub const OWNED_TOMBSTONE_RETENTION_MS: &str = "3153600000000";

#[derive(Debug, Default, clap::Args)]
pub struct ForceOption {
    /// Go ahead even if a source, view or sink of SQL owns what is changed.
    #[arg(long)]
    pub force: bool,
}

/// The failure of a command that needs `--force`.
pub fn refusal(explanation: &str) -> Failure {
    Failure(format!("{explanation}\nNothing was changed. --force goes ahead anyway."))
}

/// Whether an internal topic or a group belongs to the query of a materialized view.
fn is_of_view(name: &str) -> bool {
    name.starts_with("_headwater-sql-") && name.contains("-CMV_")
}

/// Fails for the group of a view or of a sink, whose offsets match its state or its table.
pub fn require_free_group(
    server: &ServerOption,
    group: &str,
    option: &ForceOption,
) -> Result<(), Failure> {
    if option.force {
        return Ok(());
    }

    if is_of_view(group) {
        return Err(refusal(&format!(
            "The group {group} has the offsets of a materialized view. CREATE OR REPLACE \
             MATERIALIZED VIEW computes it again, and DROP MATERIALIZED VIEW deletes the group."
        )));
    }

    let Some(connector) = group.strip_prefix("connect-") else { return Ok(()) };
    let explanation = local_services(server).and_then(|it| it.explain_connector_owner(connector));
    explanation.map_or(Ok(()), |it| Err(refusal(&it)))
}

/// Fails for a subject of an owned topic, whose records are unreadable without their schemas.
pub fn require_free_subjects(
    server: &ServerOption,
    subjects: &[String],
    option: &ForceOption,
) -> Result<(), Failure> {
    let services = (!option.force).then(|| local_services(server)).flatten();
    for owned in services.and_then(|it| it.owned_topics().ok()).unwrap_or_default() {
        let is_own = |subject: &&String| {
            subject.strip_prefix(&owned.topic).is_some_and(|it| ["-key", "-value"].contains(&it))
        };
        if let Some(subject) = subjects.iter().find(is_own) {
            let explanation = owned.explanation;
            return Err(refusal(&format!("The subject {subject} is in use. {explanation}")));
        }
    }
    Ok(())
}

/// The services of the cluster's nodes on this machine.
fn local_services(server: &ServerOption) -> Option<Sources> {
    let given = client_properties(server).ok()?;
    let file = server.command_config.as_deref();
    Some(ServicesOption::default().of_servers(&given["bootstrap.servers"], file))
}

pub enum Ownership {
    Free,
    /// With the sentences that explain it.
    Owned(String),
    /// The topic has the settings of an owned one, and no SQL service has responded.
    Unknown(String),
}

pub struct OwnerLookup<'a> {
    pub runtime: &'a Runtime,
    pub given: &'a Properties,
    pub admin: &'a Admin,
    pub server: &'a ServerOption,
}

impl OwnerLookup<'_> {
    /// Fails unless the topic is known to have no owner, or the user insists.
    pub async fn require_free(&self, name: &str, option: &ForceOption) -> Result<(), Failure> {
        if option.force {
            return Ok(());
        }

        if is_of_view(name) {
            return Err(refusal(&format!(
                "The topic {name} has the state of a materialized view. DROP MATERIALIZED VIEW \
                 deletes it."
            )));
        }

        // A view can also write to a topic that existed before it, with other settings.
        match self.ask_services(name, self.has_owned_settings(name).await).await {
            Ownership::Free => Ok(()),
            Ownership::Owned(text) | Ownership::Unknown(text) => Err(refusal(&text)),
        }
    }

    /// For a write, which must not depend on the services unless its topic looks owned.
    pub async fn by_settings(&self, name: &str) -> Ownership {
        if self.has_owned_settings(name).await {
            self.ask_services(name, true).await
        } else {
            Ownership::Free
        }
    }

    /// A failure is left for the command itself to report.
    async fn has_owned_settings(&self, name: &str) -> bool {
        let described = topic::describe(self.admin, name).await;
        if !described.is_ok_and(|topic| topic::allows(&topic, AclOperation::DescribeConfigs)) {
            return false;
        }

        let settings = TopicSettings::request(self.admin, name).await.unwrap_or_default();
        settings.get("delete.retention.ms") == Some(OWNED_TOMBSTONE_RETENTION_MS)
    }

    async fn ask_services(&self, name: &str, has_owned_settings: bool) -> Ownership {
        let file = self.server.command_config.as_deref();
        let mut sources =
            ServicesOption::default().of_servers(&self.given["bootstrap.servers"], file);
        if has_owned_settings
            && sources.is_empty()
            && let Ok(at_brokers) = Sources::at_brokers(self.runtime, self.given, file).await
        {
            sources = at_brokers;
        }

        match sources.owned_topics() {
            Ok(owned) => {
                let found = owned.into_iter().find(|it| it.topic == name);
                found.map_or(Ownership::Free, |topic| Ownership::Owned(topic.explanation))
            }
            Err(failure) if has_owned_settings => Ownership::Unknown(format!(
                "The topic {name} has the settings of a source's table or a materialized view, \
                 which only SQL statements should change. The SQL service could not be asked: \
                 {failure}"
            )),
            Err(_) => Ownership::Free,
        }
    }
}
