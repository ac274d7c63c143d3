//! Statements that change the catalog.

use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use headwater_client::ErrorCode;
use headwater_host::AclOperation;
use headwater_sql::ast::Statement;
use headwater_sql::postgres::Condition;
use headwater_sql::{
    Catalog, Change, Collection, CollectionKind, ErrorKind, Host as _, PROCESSING_LOG,
    PersistentQuery, Planned, Prepared, dead_letter_topic,
};
use tokio::time::Instant;

use super::draft::{Draft, Staged};
use super::view_topics::FromPostgresPort;
use super::{Execution, quoted_message, warning};
use crate::catalog::owners::Owner;
use crate::catalog::transactions::{self, Record};
use crate::catalog::{Entry, State};
use crate::diagnostics::processing_log;
use crate::engine::registry_access;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::ksql::{CommandStatus, SUCCESS};
use crate::persistent::{self, cleanup, replacement};
use crate::server::{Call, path_segment};
use crate::topics::topic_settings::require_deletable;
use crate::topics::{inherited_retention, new_topics, offsets, table_topics};

/// How long a statement waits for the other servers to stop a query.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);
const SETTLE_INTERVAL: Duration = Duration::from_millis(50);

/// Builds a statement's ksqlDB command id, with which clients look up its status at `/status`.
pub(super) fn command_id(statement: &Statement) -> String {
    let of =
        |kind: &CollectionKind| if *kind == CollectionKind::Table { "table" } else { "stream" };
    let all = |id: &Option<String>| id.clone().unwrap_or_else(|| "ALL".to_owned());
    match statement {
        Statement::Create(create) => format!("{}/`{}`/create", of(&create.kind), create.name.text),
        Statement::InsertSelect { target, .. } => format!("stream/`{}`/create", target.text),
        Statement::Drop { kind, name, .. } => format!("{}/{}/drop", of(kind), name.text),
        Statement::Alter { kind, name, .. } => format!("{}/{}/alter", of(kind), name.text),
        Statement::CreateType { name, .. } => format!("type/{}/create", name.text),
        Statement::DropType { name, .. } => format!("type/{}/drop", name.text),
        Statement::CreateFunction(it) => format!("function/{}/create", it.name.text),
        Statement::DropFunction { name, .. } => format!("function/{}/drop", name.text),
        Statement::Object(it) => {
            let (verb, kind, name) = it.summary();
            let verb = verb.split(' ').next().unwrap_or(verb);
            format!("{}/{name}/{}", kind.to_lowercase(), verb.to_lowercase())
        }
        Statement::Manage(it) => {
            format!("{}/{}/{}", it.kind, it.name.text, it.action.verb().to_lowercase())
        }
        Statement::Pause(id) => format!("pause/{}/execute", all(id)),
        Statement::Resume(id) => format!("resume/{}/execute", all(id)),
        Statement::AlterQuery { id, .. } => format!("query/{id}/alter"),
        Statement::Terminate(id) => format!("terminate/{}/execute", all(id)),
        _ => "cluster/catalog/execute".to_owned(),
    }
}

/// The persistent queries in `catalog` that are missing from `other` or differ there.
fn differing_queries<'a>(catalog: &'a Catalog, other: &Catalog) -> Vec<&'a PersistentQuery> {
    catalog.queries().filter(|query| other.query(&query.id) != Some(query)).collect()
}

/// Validates a query's dead-letter topic. It must already exist, so that a user cannot create
/// topics through the services' principal.
async fn check_dead_letter_topic(call: &Call, query: &PersistentQuery) -> Result<()> {
    let Some(topic) = dead_letter_topic(&query.properties) else { return Ok(()) };
    if query.plan.sources().into_iter().chain(&query.plan.sink).any(|source| source.topic == topic)
    {
        return Err(Failure::statement(format!(
            "The dead-letter topic {topic} cannot be a source or the sink of the query."
        )));
    }
    let state = call.server.catalog().await?.current();
    super::owned_topics::check_dead_letters(&call.server, &state.catalog, topic)?;
    offsets::partitions(&call.caller.clients().admin()?, topic).await.map(drop)
}

impl Execution<'_> {
    /// Plans and authorizes the statement, creates what it needs, and adds its command to `draft`.
    pub(super) async fn stage_command(&self, draft: &mut Draft) -> Result<Entity> {
        let (server, state) = (&self.call.server, Arc::clone(&draft.state));
        self.create_processing_log_if_read(&state).await?;
        self.refuse_dropping_view_as_table(&state).await?;
        let mut prepared = match Box::pin(self.plan_in(draft)).await? {
            Planned::Command(prepared) => prepared,
            Planned::Nothing(message) => {
                return self.compare_definitions(&state, message).await.map(warning);
            }
            Planned::Insert(_) | Planned::Select(_) => {
                unreachable!("`run` takes these statements")
            }
        };

        Box::pin(self.apply_topic_ownership(draft, &mut prepared)).await?;
        let mut after = state.catalog.clone();
        after.apply(&prepared.command)?;
        let may_hide = self.authorize_name(&state, &prepared.command).await?;
        self.authorize(&state, &after, &prepared).await?;
        Box::pin(self.extend_grants(&state)).await?;
        if let Some(query) = prepared.command.query() {
            Box::pin(self.pin_inputs(&state, query)).await?;
        }
        if let Some(topic) = &prepared.delete_topic {
            require_deletable(server, topic).await?;
        }
        if let Some(text) = server.denials.check_resume(&state, &prepared.command)? {
            self.host.warn(text);
        }
        let owner = match prepared.command.query() {
            Some(_) => Owner::of(&self.call.caller).await?,
            None => None,
        };

        // The gate is also asked now, so that a refused statement creates nothing.
        let of_record = if draft.is_first() { 0 } else { transactions::FORMAT_LEVEL };
        let level = prepared.command.version.max(of_record);
        server.catalog().await?.admit(level, self.call.authorization.as_ref()).await?;
        if draft.is_rehearsal {
            persistent::views::check_planned(server, &prepared).await?;
            draft.new_topics.extend(prepared.create_topic.clone());
        } else {
            Box::pin(self.provide(draft, &after, &mut prepared)).await?;
        }

        let entry = Entry {
            user: self.call.caller.name().to_owned(),
            may_hide,
            owner,
            message: prepared.message.clone(),
            statement: self.text.to_owned(),
            ..Entry::new(&state, command_id(self.statement), &prepared.command)?
        };
        let query = prepared.command.query();
        let query_id = Some(query.map(|it| it.id.clone()));
        let entity = Entity::CurrentStatus {
            command_id: entry.command_id.clone(),
            command_status: CommandStatus { message: prepared.message, query_id, status: SUCCESS },
            command_sequence_number: entry.sequence,
        };
        let staged = Staged {
            deleted_topic: prepared.delete_topic,
            next_query: query.filter(|it| it.replacement.is_some()).map(|it| it.id.clone()),
            ..Staged::new(self.statement, &state)
        };
        draft.push(Record::Command(Box::new(entry)), staged);
        Ok(entity)
    }

    /// Checks the cluster for a command, creates what it needs there, and completes its query.
    async fn provide(
        &self,
        draft: &mut Draft,
        after: &Catalog,
        prepared: &mut Prepared,
    ) -> Result<()> {
        let (server, state) = (&self.call.server, Arc::clone(&draft.state));
        persistent::views::check_creation(self.call, &state, prepared, &*self.host).await?;
        if let Some(query) = prepared.command.query() {
            Box::pin(persistent::admission::check(server, &state, query)).await?;
        }

        self.prepare(&state, after, prepared).await?;
        draft.new_topics.extend(prepared.create_topic.clone());

        let Some(query) = prepared.command.query_mut() else { return Ok(()) };
        if state.catalog.query(&query.id).is_none() {
            persistent::complete(server, &state.application(&query.id), query, &*self.host).await?;
        }
        for warning in persistent::cautions::of_statement(server, [&state.catalog, after], query) {
            self.host.warn(warning);
        }
        Ok(())
    }

    /// A materialized view is a table for ksqlDB's clients, but not for PostgreSQL's.
    async fn refuse_dropping_view_as_table(&self, state: &State) -> Result<()> {
        let Statement::Drop { name, is_view: false, .. } = self.statement else { return Ok(()) };
        let view = state.catalog.collection(&name.text).filter(|it| it.is_view);
        let Some(view) = view.filter(|_| self.call.extensions.get::<FromPostgresPort>().is_some())
        else {
            return Ok(());
        };

        self.call.require_visible(state, view).await?;
        let name = state.catalog.shown_name(&view.name);
        let message = format!("{name} is not a table. Use DROP MATERIALIZED VIEW.");
        Err(headwater_sql::Error::new(message).with_cause(Condition::WrongObjectType).into())
    }

    /// Creates the processing log topic if a new persistent query reads it. Otherwise the topic
    /// would not exist until its first entry.
    async fn create_processing_log_if_read(&self, state: &State) -> Result<()> {
        let (Statement::Create(_) | Statement::InsertSelect { .. }) = self.statement else {
            return Ok(());
        };
        if state.catalog.collection(PROCESSING_LOG).is_some()
            || self.statement.relations().iter().all(|it| it.text != PROCESSING_LOG)
        {
            return Ok(());
        }
        let topic = &self.call.server.processing_log.topic;
        self.call.require(AclOperation::Read, topic).await?;
        let admin = self.call.server.context.clients().admin()?;
        if admin.describe_topic(topic).await.is_err() {
            processing_log::create_topic(&admin, topic).await?;
            new_topics::await_topic(&admin, topic).await;
        }
        Ok(())
    }

    /// Checks that the caller has the ACLs to run each query that the statement starts, changes or
    /// stops. The check is needed because queries run as the services' principal, not as the
    /// caller.
    async fn authorize(&self, state: &State, after: &Catalog, prepared: &Prepared) -> Result<()> {
        let mut needed: Vec<(AclOperation, &str)> = Vec::new();
        needed.extend(prepared.delete_topic.as_deref().map(|topic| (AclOperation::Delete, topic)));

        // Also check the caller's permissions for the queries that RESUME or OR REPLACE would
        // restart after a failure, even if the statement does not change the catalog.
        let restarted = after.queries().filter(|query| match &prepared.command.change {
            Change::SetPaused(Some(id), false) | Change::SetProperties(id, _) => *id == query.id,
            Change::SetPaused(None, false) => {
                let instance = self.call.server.persistent.get(&state.application(&query.id));
                instance.is_some_and(|it| it.error.is_some())
            }
            _ => prepared.command.query().is_some_and(|it| it.id == query.id),
        });
        let mut affected: Vec<&PersistentQuery> = restarted.collect();
        affected.extend(differing_queries(&state.catalog, after));
        affected.extend(differing_queries(after, &state.catalog));

        for query in affected {
            needed.extend(
                dead_letter_topic(&query.properties).map(|topic| (AclOperation::Write, topic)),
            );
            needed.extend(
                query
                    .plan
                    .sources()
                    .into_iter()
                    .map(|source| (AclOperation::Read, source.topic.as_str())),
            );
            needed.extend(
                query.plan.sink.as_ref().map(|sink| (AclOperation::Write, sink.topic.as_str())),
            );
        }
        // A SOURCE table has no sink, and READ must not suffice to make another user's skip
        // records.
        if let Change::SetProperties(id, _) = &prepared.command.change
            && let Some(query) = after.query(id).filter(|query| query.plan.sink.is_none())
            && state.origins.get(id).is_none_or(|origin| origin.user != self.call.caller.name())
        {
            needed.push((AclOperation::Write, &query.plan.sources()[0].topic));
        }
        needed.extend(
            after
                .collections()
                .filter(|it| state.catalog.collection(&it.name) != Some(it))
                .map(|it| (AclOperation::Describe, it.topic.as_str())),
        );

        for (operation, topic) in needed {
            self.call.require(operation, topic).await?;
        }

        let count = after.queries().count();
        let limit = self.call.server.context.settings().size("query.persistent.active.limit");
        if count > limit && count > state.catalog.queries().count() {
            let setting = "headwater.sql.query.persistent.active.limit";
            return Err(Failure::statement(format!(
                "There are already {limit} persistent queries ({setting}). TERMINATE one first."
            )));
        }
        Ok(())
    }

    /// Registers the schemas and creates the topics that a catalog change needs before it is
    /// applied. They are not removed if the change then fails.
    async fn prepare(&self, state: &State, after: &Catalog, prepared: &Prepared) -> Result<()> {
        let altered = match &prepared.command.change {
            Change::SetProperties(id, _) => after.query(id),
            _ => None,
        };
        if let Some(query) = prepared.command.query().or(altered) {
            check_dead_letter_topic(self.call, query).await?;
        }

        for (subject, schema) in &prepared.schemas {
            tokio::task::block_in_place(|| self.host.register_schema(subject, schema)).map_err(
                |error| match error.kind {
                    ErrorKind::Forbidden => Failure::from(error),
                    _ => Failure::statement(error.message),
                },
            )?;
        }

        if let Some(mut topic) = prepared.create_topic.clone() {
            inherited_retention::inherit(&self.call.server, &mut topic, &prepared.retention_inputs)
                .await?;
            new_topics::create(&self.call.caller.clients().admin()?, &topic).await?;
        }
        if let Change::BuildView(next) = &prepared.command.change {
            self.widen_sinks(state, next).await?;
        }
        if let Some(next) = prepared.command.query().filter(|it| it.replacement.is_some()) {
            replacement::create_staging_topic(&self.call.server, state, next).await?;
        }

        if let Change::Create { source, .. } = &prepared.command.change
            && !table_topics::compact_if_requested(self.call, after, source).await?
            && let Some(warning) =
                table_topics::expiring_rows(&self.call.server, after, source).await?
        {
            self.host.warn(warning.message);
        }

        for query in differing_queries(after, &state.catalog) {
            if state.catalog.query(&query.id).is_none() {
                persistent::commit_start_offsets(&self.call.server, state, query).await?;
            }
        }
        Ok(())
    }

    /// Deletes a dropped stream's or table's topic and its registry subjects, so that a new stream
    /// of this name can have other columns.
    pub(super) async fn delete_topic(
        &self,
        topic: &str,
        state: &State,
        after: &Catalog,
    ) -> Result<()> {
        // Wait for the terminated queries to stop, because a running one could auto-create the
        // deleted topic again.
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        for query in differing_queries(&state.catalog, after) {
            while !cleanup::delete_group(&self.call.server, &state.application(&query.id)).await?
                && Instant::now() < deadline
            {
                tokio::time::sleep(SETTLE_INTERVAL).await;
            }
        }

        match state.catalog.collections().find(|source| source.topic == topic) {
            Some(source) => self.delete_topic_of(source).await,
            None => Ok(()),
        }
    }

    pub(super) async fn delete_topic_of(&self, source: &Collection) -> Result<()> {
        let topic = &source.topic;
        match self.call.caller.clients().admin()?.delete_topic(topic).await {
            Err(error) if !error.is(ErrorCode::UnknownTopicOrPartition) => {
                return Err(Failure::unavailable(format!(
                    "It was dropped, but its topic {topic} was not deleted: {error:#}"
                )));
            }
            _ => {}
        }

        let Some((urls, authorization)) =
            registry_access(&self.call.server, self.call.authorization.clone())
        else {
            return Ok(());
        };
        let url = urls.split(',').next().unwrap_or_default().trim().trim_end_matches('/');

        for (part, format) in [("key", &source.key_format), ("value", &source.value_format)] {
            if ["AVRO", "PROTOBUF", "JSON_SR"].contains(&format.format.name()) {
                let url = format!("{url}/subjects/{}-{part}", path_segment(topic));
                let (status, body) = self
                    .call
                    .server
                    .send_as(authorization.as_ref(), Method::DELETE, &url, None)
                    .await?;
                if !status.is_success() && status.as_u16() != 404 {
                    return Err(Failure::http(
                        status,
                        format!(
                            "The topic was deleted, but not the subject {topic}-{part}: {}",
                            quoted_message(&body)
                        ),
                    ));
                }
            }
        }
        Ok(())
    }
}
