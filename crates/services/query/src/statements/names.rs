//! Authorizes the use of stream and table names, which form one namespace for all users.
//!
//! A statement resolves a name to a stream or table first, and only then to a topic, ignoring case.
//! So the user who creates a stream or table controls which rows other users read under its name,
//! and where their inserts go.

use axum::http::StatusCode;
use headwater_host::{AclOperation, Clients, Resource};
use headwater_sql::ast::{Create, Statement};
use headwater_sql::{Change, Command, Source};

use super::Execution;
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::properties;
use crate::server::Call;

/// The topics that a stream or table shadows in SQL: those with the same name, ignoring case, other
/// than its own topic. Covers only topics that `clients` can list.
async fn hidden_topics(clients: &Clients, source: &Source) -> Result<Vec<String>> {
    let names = clients.admin()?.list_topics().await?.into_iter().map(|topic| topic.name);
    Ok(names
        .filter(|name| name.eq_ignore_ascii_case(&source.name) && *name != source.topic)
        .collect())
}

/// Returns the SQL statement that created a stream or table, or an empty string if the statement
/// reads a topic that the caller may not describe.
pub(super) async fn visible_statement<'a>(
    call: &Call,
    state: &State,
    source: &'a Source,
) -> Result<&'a str> {
    // Return an empty statement for the processing log, which is not in the catalog and has no
    // owner.
    let Some(ownership) = state.owners.sources.get(&source.name) else { return Ok("") };
    let topics: Vec<&str> = ownership.read_topics.iter().map(String::as_str).collect();
    let allowed = call.caller.may_on_topics(AclOperation::Describe, &topics).await?;
    Ok(if allowed.contains(&false) { "" } else { &source.statement })
}

impl Execution<'_> {
    /// Checks that the caller may create, change or drop the catalog object that a command names.
    /// Returns the topics that the object may shadow by having their name; `None` means any topic.
    pub(super) async fn authorize_name(
        &self,
        state: &State,
        command: &Command,
    ) -> Result<Option<Vec<String>>> {
        if self.call.caller.may(AclOperation::Alter, Resource::Cluster).await? {
            return Ok(None);
        }
        let owner_of_source = |name: &String| state.owners.sources.get(name).map(|it| &it.user);
        match &command.change {
            Change::Create { source, .. } => {
                self.require_owner(&source.name, owner_of_source(&source.name))?;
                return self.authorize_hiding(source).await.map(Some);
            }
            Change::Drop(name) => self.require_owner(name, owner_of_source(name))?,
            Change::DropType(name) => self.require_owner(name, state.owners.types.get(name))?,
            _ => {}
        }
        Ok(None)
    }

    fn require_owner(&self, name: &str, owner: Option<&String>) -> Result<()> {
        let Some(owner) = owner.filter(|owner| *owner != self.call.caller.name()) else {
            return Ok(());
        };
        let message = format!(
            "{name} belongs to User:{owner}. Other users need ALTER on the cluster to change or \
             drop it."
        );
        Err(Failure::http(StatusCode::FORBIDDEN, message))
    }

    /// Requires READ and WRITE on each topic that a stream or table would shadow by having its
    /// name, because SQL statements that name the topic then use the stream or table instead.
    async fn authorize_hiding(&self, source: &Source) -> Result<Vec<String>> {
        let hidden = hidden_topics(self.call.server.context.clients(), source).await?;
        for topic in &hidden {
            for operation in [AclOperation::Read, AclOperation::Write] {
                self.call.require(operation, topic).await.map_err(|denial| {
                    let message = format!(
                        "The name {} would hide the topic {topic}. {}",
                        source.name, denial.message
                    );
                    Failure::new(denial.code, message)
                })?;
            }
        }
        Ok(hidden)
    }

    /// Rejects an ambiguous name that refers both to another user's stream or table and to a topic
    /// created later. That user was never authorized to shadow the topic.
    pub(super) async fn require_unambiguous(&self, state: &State, source: &Source) -> Result<()> {
        let caller = &self.call.caller;
        let ownership = &state.owners.sources[&source.name];
        let Some(may_hide) =
            ownership.may_hide.as_ref().filter(|_| ownership.user != caller.name())
        else {
            return Ok(());
        };
        let hidden = hidden_topics(caller.clients(), source).await?;
        let Some(hidden) = hidden.iter().find(|topic| !may_hide.contains(topic)) else {
            return Ok(());
        };
        let Source { name, kind, topic, .. } = source;
        Err(Failure::statement(format!(
            "The name {name} is ambiguous: it is the topic {hidden}, and a {kind} of User:{} on \
             the topic {topic}. Drop the {kind}, or create one with another name.",
            ownership.user
        )))
    }

    /// Fails CREATE … IF NOT EXISTS if the existing object differs from the statement's, so that a
    /// script cannot continue with the wrong one.
    pub(super) fn require_same_definition(&self, state: &State) -> Result<()> {
        match self.statement {
            Statement::Create(create)
                if let Some(Source { kind, name, topic, .. }) =
                    state.catalog.source(&create.name.text)
                    && let Some(wanted) =
                        self.topic_of(create).filter(|wanted| wanted != topic) =>
            {
                Err(Failure::statement(format!(
                    "The {kind} {name} exists already, but not on the topic {wanted}."
                )))
            }
            Statement::CreateType { name, ty, .. }
                if state
                    .catalog
                    .types()
                    .any(|(known, existing)| known == name.text && existing != ty)
                    && state.owners.types[&name.text] != self.call.caller.name() =>
            {
                Err(Failure::statement(format!(
                    "Another user has defined the type {} differently.",
                    name.text
                )))
            }
            _ => Ok(()),
        }
    }

    /// The topic that a statement names, or else the default topic of its query.
    fn topic_of(&self, create: &Create) -> Option<String> {
        if let Some((_, topic)) =
            create.properties.iter().find(|(name, _)| name.text == "KAFKA_TOPIC")
        {
            return Some(topic.text());
        }
        let mut properties =
            properties::effective(self.call.server.context.settings(), &self.properties);
        let prefix = properties.remove("ksql.output.topic.name.prefix").unwrap_or_default();
        create.query.is_some().then(|| prefix + &create.name.text)
    }
}
