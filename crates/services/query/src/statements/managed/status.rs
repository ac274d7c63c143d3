//! SHOW and DESCRIBE for sources and sinks.

use axum::http::StatusCode;
use headwater_host::AclOperation;
use headwater_sql::ast::{ConnectorKind, Name};
use headwater_sql::{Host as _, SourceOrSink};

use super::find;
use crate::catalog::State;
use crate::failure::Result;
use crate::health::listings;
use crate::ksql::entity::Entity;
use crate::mutex::lock;
use crate::statements::Execution;

impl Execution<'_> {
    pub(in crate::statements) async fn list_managed(
        &self,
        state: &State,
        kind: ConnectorKind,
    ) -> Result<Entity> {
        let all = state.catalog.connectors().filter(|it| it.kind == kind);
        self.list_visible(state, kind, all.collect()).await
    }

    async fn list_visible(
        &self,
        state: &State,
        kind: ConnectorKind,
        mut all: Vec<&SourceOrSink>,
    ) -> Result<Entity> {
        let visible = self.call.visible_topics(state).await?;
        all.retain(|it| state.catalog.tables_of(it).iter().all(|it| visible.contains(&it.topic)));

        // A table that a group does not write yet has no member under which it could be listed.
        for (group, reasons) in lock(&self.call.server.unwritten_tables).iter() {
            if all.iter().any(|it| it.group.as_ref() == Some(group)) {
                reasons.iter().for_each(|reason| self.host.warn(format!("{group}: {reason}")));
            }
        }

        let statuses = listings::connectors(self.call, state, &all).await?;
        Ok(match kind {
            ConnectorKind::Source => Entity::Sources { sources: statuses },
            ConnectorKind::Sink => Entity::Sinks { sinks: statuses },
        })
    }

    pub(in crate::statements) async fn describe_managed(
        &self,
        state: &State,
        kind: ConnectorKind,
        name: &Name,
    ) -> Result<Entity> {
        if kind == ConnectorKind::Sink && state.catalog.sink_group(&name.text).is_some() {
            return self.list_visible(state, kind, state.catalog.members_of(&name.text)).await;
        }

        let managed = find(state, kind, name)?;
        for table in state.catalog.tables_of(managed) {
            self.call.require(AclOperation::Describe, &table.topic).await?;
        }

        let status = listings::connectors(self.call, state, &[managed]).await?.remove(0);
        let settings = match self.connector(managed).settings().await {
            // Settings need more rights than statuses.
            Err(failure) if failure.status() == StatusCode::FORBIDDEN => None,
            settings => Some(settings?),
        };
        Ok(Entity::ManagedDescription { status: Box::new(status), settings })
    }
}
