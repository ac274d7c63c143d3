//! Authorizes the use of stream and table names, which form one namespace for all users.
//!
//! A statement resolves a name to a stream or table first, and only then to a topic, ignoring case.
//! So the user who creates a stream or table controls which rows other users read under its name,
//! and where their inserts go.

use axum::http::StatusCode;
use headwater_host::{AclOperation, Clients, Resource};
use headwater_sql::ast::{Create, Statement, Subject};
use headwater_sql::{
    Change, Collection, Column, ColumnRole, Command, ObjectChange, Planned, RelationName,
    SqlFunction, Type,
};

use super::Execution;
use crate::catalog::State;
use crate::catalog::owners::Ownership;
use crate::failure::{Failure, Result};
use crate::properties;
use crate::server::Call;

/// The topics that a relation shadows in SQL: those with its name, ignoring case. Covers only topics
/// that `clients` can list.
async fn hidden_topics(clients: &Clients, name: &str) -> Result<Vec<String>> {
    let topics = clients.admin()?.list_topics().await?.into_iter().map(|topic| topic.name);
    Ok(topics.filter(|topic| topic.eq_ignore_ascii_case(name)).collect())
}

/// The first property in which `existing` is not the stream or table that `create` describes.
/// `planned` is what the statement would have created.
fn difference(
    create: &Create,
    planned: &Collection,
    existing: &Collection,
) -> Option<&'static str> {
    let formats = |source: &Collection| {
        [&source.key_format, &source.value_format].map(|it| (it.format, it.unwrapped, it.delimiter))
    };
    let columns = |source: &Collection, is_key: bool| {
        let of_part = source.columns.iter().filter(|it| (it.role == ColumnRole::Key) == is_key);
        Vec::from_iter(of_part.map(|column| match column.ty {
            // The digits of a view's decimals depend on its release and on what it has replaced.
            Type::Decimal { .. } if source.is_view => {
                Column { ty: Type::decimal(1, 0), ..column.clone() }
            }
            _ => column.clone(),
        }))
    };

    // Inferred columns change with the topic, and ALTER can add value columns.
    let is_inferred = create.columns.is_empty() && create.query.is_none() && create.view.is_none();
    let has_columns = columns(existing, true) == columns(planned, true)
        && columns(existing, false).starts_with(&columns(planned, false));
    [
        ("kind", (existing.kind, existing.is_view) == (planned.kind, planned.is_view)),
        ("format", formats(existing) == formats(planned)),
        ("columns", is_inferred || has_columns),
        ("window", existing.window == planned.window),
        ("TIMESTAMP", existing.timestamp == planned.timestamp),
    ]
    .into_iter()
    .find_map(|(property, is_equal)| (!is_equal).then_some(property))
}

/// Returns the SQL statement that created a stream or table, or an empty string if the statement
/// reads a topic that the caller may not describe.
pub(crate) async fn visible_statement<'a>(
    call: &Call,
    state: &'a State,
    source: &'a Collection,
) -> Result<&'a str> {
    // Return an empty statement for the processing log, which is not in the catalog and has no
    // owner.
    let Some(ownership) = state.owners.sources.get(&source.name) else { return Ok("") };
    let topics: Vec<&str> = ownership.read_topics.iter().map(String::as_str).collect();
    let allowed = call.may_on_listed_topics(AclOperation::Describe, &topics).await?;
    Ok(if allowed.contains(&false) { "" } else { state.catalog.statement_of(source) })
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
                // A replacement cannot change the kind or the format, and its query may have
                // created the topic.
                let own = state.catalog.collection(&source.name).map(|_| source.topic.as_str());
                return self
                    .authorize_hiding(&state.catalog.hiding_name_of(source), own)
                    .await
                    .map(Some);
            }
            Change::Object(change) => return self.authorize_object(state, change).await,
            Change::BuildView(query) if let Some(name) = &query.owner => {
                self.require_owner(name, owner_of_source(name))?
            }
            Change::Drop(name) => self.require_owner(name, owner_of_source(name))?,
            Change::DropType(name) => self.require_owner(name, state.owners.types.get(name))?,
            Change::PutFunction(SqlFunction { name, .. }) | Change::DropFunction(name) => {
                self.require_owner(name, state.owners.functions.get(name))?
            }
            _ => {}
        }
        Ok(None)
    }

    async fn authorize_object(
        &self,
        state: &State,
        change: &ObjectChange,
    ) -> Result<Option<Vec<String>>> {
        let (key, new_name) = match change {
            // The topics of the schema's views begin with this name.
            ObjectChange::CreateSchema(name) => {
                let prefix = RelationName::new(name, "").in_ksqldb();
                return self.require_creation(&prefix).await.map(|()| None);
            }
            ObjectChange::DropSchema(name) | ObjectChange::Comment(Subject::Schema(name), _) => {
                match state.owners.schemas.get(name) {
                    None => {
                        self.call.caller.require(AclOperation::Alter, Resource::Cluster).await?
                    }
                    owner => self.require_owner(name, owner)?,
                }
                return Ok(None);
            }
            ObjectChange::PutView(name, views) => (&views[0].key, Some(name)),
            ObjectChange::Rename { key, name, .. } => (key, Some(name)),
            ObjectChange::DropView(key)
            | ObjectChange::Comment(Subject::Relation(key) | Subject::Column(key, _), _) => {
                (key, None)
            }
        };

        self.require_owner(key, state.owners.sources.get(key).map(|it| &it.user))?;
        let Some(name) = new_name else { return Ok(None) };
        let name = name.in_ksqldb();

        let is_new = matches!(change, ObjectChange::Rename { .. })
            || !state.owners.sources.contains_key(key);
        if is_new {
            self.require_creation(&name).await?;
        }

        let own = state.catalog.collection(key).map(|view| view.topic.as_str());
        self.authorize_hiding(&name, own).await.map(Some)
    }

    /// No broker checks a statement that creates no topic. Without this, any user could take the name
    /// of a table that a source will capture.
    async fn require_creation(&self, name: &str) -> Result<()> {
        if !self.call.caller.may(AclOperation::Create, Resource::Cluster).await? {
            self.call.caller.require(AclOperation::Create, Resource::Topic(name)).await?;
        }
        Ok(())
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
    /// name, because SQL statements that name the topic then use the stream or table instead. That
    /// includes its own topic, because the definition decides how records are read and written.
    async fn authorize_hiding(&self, name: &str, exempt: Option<&str>) -> Result<Vec<String>> {
        let mut hidden = hidden_topics(self.call.server.context.clients(), name).await?;
        hidden.retain(|topic| Some(topic.as_str()) != exempt);
        for topic in &hidden {
            for operation in [AclOperation::Read, AclOperation::Write] {
                self.call.require(operation, topic).await.map_err(|denial| {
                    let message = format!(
                        "The name {name} would hide the topic {topic}. {} Another name needs no such right.",
                        denial.message
                    );
                    Failure::new(denial.code, message)
                })?;
            }
        }
        Ok(hidden)
    }

    /// Rejects an ambiguous name that refers both to another user's relation and to a topic created
    /// later. That user was never authorized to shadow the topic.
    pub(super) async fn require_unambiguous(&self, state: &State, key: &str) -> Result<()> {
        let caller = &self.call.caller;
        let Some(Ownership { user, may_hide: Some(may_hide), .. }) =
            state.owners.sources.get(key).filter(|it| it.user != caller.name())
        else {
            return Ok(());
        };

        let (name, source) = (state.catalog.hiding_name(key), state.catalog.collection(key));
        let is_unauthorized = |topic: &&String| {
            source.is_none_or(|it| it.topic != **topic) && !may_hide.contains(topic)
        };
        let hidden = hidden_topics(caller.clients(), &name).await?;
        let Some(hidden) = hidden.iter().find(is_unauthorized) else { return Ok(()) };

        let kind = source.map_or("view".to_owned(), |it| it.kind.to_string());
        let place = source.map(|it| format!(" on the topic {}", it.topic)).unwrap_or_default();
        Err(Failure::statement(format!(
            "The name {name} is ambiguous: it is the topic {hidden}, and a {kind} of \
             User:{user}{place}. Drop the {kind}, or create one with another name."
        )))
    }

    /// Compares the existing object of CREATE … IF NOT EXISTS with the statement's, so that a script
    /// cannot continue with the wrong one. Returns the statement's warning, which begins with
    /// `message`. If the caller owns the object, a different definition only extends the warning.
    pub(super) async fn compare_definitions(
        &self,
        state: &State,
        message: String,
    ) -> Result<String> {
        self.require_same_topic_or_type(state)?;
        let Statement::Create(create) = self.statement else { return Ok(message) };
        let Some(existing @ Collection { kind, name, .. }) =
            state.catalog.collection(&create.name.text)
        else {
            return Ok(message);
        };

        let owner = &state.owners.sources[name].user;
        let is_own = owner == self.call.caller.name() || !self.call.caller.is_authenticated();
        let mut vacant = state.clone();
        vacant.catalog = state.catalog.without_collection(name);
        vacant.owners.sources.remove(name);
        let prepared = match self.plan(&vacant, self.statement).await {
            Ok(Planned::Command(prepared)) => prepared,
            Err(failure) if !is_own => return Err(failure),
            _ => return Ok(message),
        };
        let Change::Create { source, .. } = &prepared.command.change else { return Ok(message) };

        match difference(create, source, existing) {
            None => Ok(message),
            Some(property) if is_own => Ok(format!("{message} It differs in its {property}.")),
            Some(property) => Err(Failure::statement(format!(
                "The {kind} {name} of User:{owner} exists already, but differs in its {property}."
            ))),
        }
    }

    fn require_same_topic_or_type(&self, state: &State) -> Result<()> {
        match self.statement {
            Statement::Create(create)
                if let Some(Collection { kind, name, topic, .. }) =
                    state.catalog.collection(&create.name.text)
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
        (create.query.is_some() || create.view.is_some()).then(|| prefix + &create.name.text)
    }
}
