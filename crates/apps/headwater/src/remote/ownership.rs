//! Keeps commands from changing the topics, subjects and groups of sources, views and sinks.
//!
//! Only the SQL service knows the owner of a topic. If it cannot be asked, the settings that it
//! gives these topics still show that there may be one.

use std::collections::BTreeSet;

use headwater_base::AclOperation;
use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};
use headwater_serdes::block_on;

use super::platform::{self, ServicesOption, Sources};
use super::registry::RegistryOption;
use super::servers::{self, ServerOption};
use super::topic::{self, TopicSettings};
use super::watch::Watch;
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

/// The prefix of the SQL service's internal topics and groups.
const SQL_PREFIX: &str = "_headwater-sql-";

/// Whether an internal topic or a group belongs to the query of a materialized view.
fn is_of_view(name: &str) -> bool {
    name.starts_with(SQL_PREFIX) && name.contains("-CMV_")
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
    with_lookup(server, async |lookup| lookup.require_free_connector(connector, group).await)
}

/// Fails for a subject of an owned topic, whose records are unreadable without their schemas.
pub fn require_free_subjects(
    registry: &RegistryOption,
    server: &ServerOption,
    subjects: &[String],
    option: &ForceOption,
) -> Result<(), Failure> {
    let of_topics = Vec::from_iter(subjects.iter().filter_map(|subject| {
        Some((subject, subject.strip_suffix("-key").or_else(|| subject.strip_suffix("-value"))?))
    }));
    if option.force || of_topics.is_empty() {
        return Ok(());
    }
    let in_use =
        |subject: &str, text: &str| refusal(&format!("The subject {subject} is in use. {text}"));

    // The SQL service is usually in the registry's process.
    let beside_registry =
        registry.find_services(server)?.map(|it| block_on(platform::owned_topics(&it)));
    let on_this_machine = || block_on(local_services(server)?.owned_topics()).ok();
    if let Some(owned) = beside_registry.and_then(Result::ok).or_else(on_this_machine) {
        return of_topics.iter().try_for_each(|(subject, topic)| {
            let found = owned.iter().find(|it| it.topic == *topic);
            found.map_or(Ok(()), |it| Err(in_use(subject, &it.explanation)))
        });
    }

    // The command needs no brokers, so they are asked only if the user has named them.
    if servers::named(server.server.as_deref(), server.command_config.as_deref())?.is_none() {
        return Ok(());
    }
    let search = with_lookup(server, async |lookup| {
        for (subject, topic) in &of_topics {
            if let Ownership::Owned(text) | Ownership::Unknown(text) =
                lookup.by_settings(topic).await
            {
                return Ok(Some(in_use(subject, &text)));
            }
        }
        Ok(None)
    });

    match search {
        Ok(refusal) => refusal.map_or(Ok(()), Err),
        Err(failure) => {
            warn_of_unknown_owner("a source or a view uses these subjects", &failure);
            Ok(())
        }
    }
}

fn warn_of_unknown_owner(question: &str, Failure(cause): &Failure) {
    let cause = cause.lines().next().unwrap_or_default();
    eprintln!("Warning: could not check whether {question}: {cause}");
}

/// The services of the cluster's nodes on this machine.
fn local_services(server: &ServerOption) -> Option<Sources> {
    let given = servers::client_properties(server).ok()?;
    let file = server.command_config.as_deref();
    Some(ServicesOption::default().of_servers(&given["bootstrap.servers"], file))
}

/// Connects to the brokers for a check.
fn with_lookup<T>(
    server: &ServerOption,
    check: impl AsyncFnOnce(&OwnerLookup<'_>) -> Result<T, Failure>,
) -> Result<T, Failure> {
    servers::ask(server, async |runtime, given| {
        let admin = Admin::from_properties(&runtime, &given)?;
        let lookup = OwnerLookup { runtime: &runtime, given: &given, admin: &admin, server };
        let outcome = Watch::of_cluster(&runtime, &given)?.run(check(&lookup)).await;
        admin.close();
        outcome
    })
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

    /// Fails for the group of a sink's connector. If Connect cannot be asked, the settings of the
    /// group's topics show whether it may be one.
    async fn require_free_connector(&self, connector: &str, group: &str) -> Result<(), Failure> {
        let topics = self.admin.list_topics(true).await.unwrap_or_default();
        let has_sql = topics.iter().any(|topic| topic.name.starts_with(SQL_PREFIX));
        let offsets = self.admin.list_group_offsets(group, None, false).await.unwrap_or_default();

        let mut input = None;
        for topic in BTreeSet::from_iter(offsets.into_iter().map(|(partition, _)| partition.topic))
        {
            if input.is_none() && self.has_owned_settings(&topic).await {
                input = Some(topic);
            }
        }

        let services = self.services(has_sql || input.is_some()).await;
        match (services.explain_connector_owner(connector).await, input) {
            (Ok(owner), _) => owner.map_or(Ok(()), |explanation| Err(refusal(&explanation))),
            (Err(failure), Some(topic)) => Err(refusal(&format!(
                "The group {group} reads {topic}, which has the settings of a source's table or a \
                 materialized view. So it may belong to a sink, which only ALTER SINK and DROP SINK \
                 should change. Connect could not be asked: {failure}"
            ))),
            (Err(failure), None) => {
                if has_sql {
                    warn_of_unknown_owner(&format!("a sink owns the group {group}"), &failure);
                }
                Ok(())
            }
        }
    }

    /// The services on this machine, or else those on the brokers' hosts if `may_be_owned`.
    async fn services(&self, may_be_owned: bool) -> Sources {
        let file = self.server.command_config.as_deref();
        let local = ServicesOption::default().of_servers(&self.given["bootstrap.servers"], file);
        if !may_be_owned || !local.is_empty() {
            return local;
        }
        Sources::at_brokers(self.runtime, self.given, file).await.unwrap_or(local)
    }

    async fn ask_services(&self, name: &str, has_owned_settings: bool) -> Ownership {
        match self.services(has_owned_settings).await.owned_topics().await {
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
