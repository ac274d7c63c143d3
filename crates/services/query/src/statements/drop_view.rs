//! What DROP takes with a view: the topic that it owns, and with CASCADE the views that read it.

use std::sync::Arc;

use headwater_host::AclOperation;
use headwater_sql::ast::{Name, Statement};
use headwater_sql::{Catalog, Change, CollectionKind, Command, Host as _, Prepared};

use super::{Executed, Execution, audit};
use crate::catalog::State;
use crate::failure::Result;
use crate::ksql::entity::Entity;
use crate::server::Server;
use crate::topics::topic_settings::require_deletable;

/// Marks the call of a statement that has come through the PostgreSQL port.
#[derive(Clone, Copy)]
pub(crate) struct FromPostgresPort;

/// Adds the views that read `view`, each after its own readers.
fn add_readers<'a>(catalog: &'a Catalog, view: &'a str, found: &mut Vec<&'a str>) {
    let readers = catalog.readers(view).filter(|query| query.plan.is_view());
    for reader in readers.filter_map(|query| query.owner.as_deref()) {
        if reader != view && !found.contains(&reader) {
            add_readers(catalog, reader, found);
            found.push(reader);
        }
    }
}

/// Whether a consumer group of another program than SQL has offsets or members for a topic.
async fn has_reading_group(server: &Server, topic: &str) -> Result<bool> {
    let (admin, own_prefix) = (server.context.clients().admin()?, server.name(""));
    for group in admin.list_groups().await? {
        if group.id.starts_with(&own_prefix) {
            continue;
        }

        // Other kinds of groups, such as those of Connect's workers, have no description.
        let members = admin.describe_group(&group.id).await.map(|it| it.members);
        let assigned = members.unwrap_or_default().into_iter().flat_map(|it| it.assignment);
        let committed = admin.last_committed_offsets(&group.id).await?.into_iter().map(|it| it.0);
        if assigned.chain(committed).any(|partition| partition.topic == topic) {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Execution<'_> {
    /// A view that is created on the port without a topic's name owns its topic, as in PostgreSQL it
    /// owns its rows. Records that in a CREATE, and lets a DROP delete the topic.
    pub(super) async fn apply_topic_ownership(&self, state: &State, prepared: &mut Prepared) {
        match (self.statement, &mut prepared.command.change) {
            (Statement::Create(create), Change::Create { source, query: Some(query), .. }) => {
                query.owns_topic = source.is_view
                    && prepared.create_topic.is_some()
                    && self.call.extensions.get::<FromPostgresPort>().is_some()
                    && create.properties.iter().all(|(name, _)| name.text != "KAFKA_TOPIC");
            }
            (_, Change::Drop(name)) if prepared.delete_topic.is_none() => {
                let Some(topic) = state.catalog.owned_topic(name) else { return };
                match self.reason_to_keep(state, topic).await {
                    Ok(None) => prepared.delete_topic = Some(topic.to_owned()),
                    Ok(Some(reason)) => {
                        self.host.warn(format!("The topic {topic} remains. {reason}"))
                    }
                    Err(it) => self.host.warn(format!("The topic {topic} remains. {}", it.message)),
                }
            }
            _ => {}
        }
    }

    async fn reason_to_keep(&self, state: &State, topic: &str) -> Result<Option<&'static str>> {
        self.call.require(AclOperation::Delete, topic).await?;
        require_deletable(&self.call.server, topic).await?;
        if state.catalog.collections().filter(|it| it.topic == topic).count() > 1 {
            return Ok(Some("A stream or table is declared for it."));
        }

        let is_read = has_reading_group(&self.call.server, topic).await?;
        Ok(is_read.then_some("A consumer group reads it."))
    }

    /// DROP MATERIALIZED VIEW … CASCADE. Each view is a command of its own, so all are tried on a
    /// copy of the catalog first.
    pub(super) async fn drop_with_readers(&self, state: &State, name: &Name) -> Result<Entity> {
        let mut readers = Vec::new();
        if let Some(view) = state.catalog.collection(&name.text).filter(|it| it.is_view) {
            add_readers(&state.catalog, &view.name, &mut readers);

            let mut rehearsed = state.catalog.clone();
            for key in readers.iter().copied().chain([view.name.as_str()]) {
                self.call
                    .require(AclOperation::Describe, &state.catalog.require(key)?.topic)
                    .await?;
                let command = Command::from(Change::Drop(key.to_owned()));
                self.authorize_name(state, &command).await?;
                rehearsed.apply(&command)?;
            }
        }

        for reader in readers {
            let statement = &Statement::Drop {
                kind: CollectionKind::Table,
                name: Name { text: reader.to_owned(), position: name.position },
                if_exists: true,
                delete_topic: false,
                is_view: true,
                cascades: false,
            };
            let (properties, host) = (self.properties.clone(), Arc::clone(&self.host));
            let execution = Execution { statement, properties, host, ..*self };
            let outcome = Box::pin(execution.change()).await.map(Executed::Entity);
            audit::record(self.call, state, statement, &outcome);
            outcome?;
        }
        Box::pin(self.change()).await
    }
}
