//! SHOW and DESCRIBE for sources and sinks.

use axum::http::StatusCode;
use headwater_host::AclOperation;
use headwater_sql::ast::{ConnectorKind, Name};

use super::find;
use crate::catalog::State;
use crate::failure::Result;
use crate::health::listings;
use crate::ksql::entity::Entity;
use crate::statements::Execution;

impl Execution<'_> {
    pub(in crate::statements) async fn list_managed(
        &self,
        state: &State,
        kind: ConnectorKind,
    ) -> Result<Entity> {
        let visible = self.call.visible_topics(state).await?;
        let mut all = Vec::from_iter(state.catalog.connectors().filter(|it| it.kind == kind));
        all.retain(|it| state.catalog.tables_of(it).iter().all(|it| visible.contains(&it.topic)));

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
