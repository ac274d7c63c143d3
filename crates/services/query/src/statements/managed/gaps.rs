//! REPAIR and ACKNOWLEDGE GAP.

use axum::http::Method;
use headwater_host::platform::gaps::{ConnectorGap, GapList, GapState};
use headwater_sql::ast::ConnectorKind;
use headwater_sql::{Host as _, SourceOrSink};

use super::built_input::require_built;
use super::require_ready;
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::statements::connectors::{path, request};
use crate::statements::{Execution, warning};
use crate::topics::offsets::ranges;
use crate::topics::table_topics::expired_rows;

impl Execution<'_> {
    pub(super) async fn repair(
        &self,
        state: &State,
        managed: &SourceOrSink,
        id: Option<&str>,
        is_forced: bool,
    ) -> Result<Entity> {
        let mut gaps = self.open_gaps(managed, id).await?;
        if managed.kind == ConnectorKind::Sink {
            return self.rewrite_table(state, managed).await;
        }

        let manual = Vec::from_iter(gaps.extract_if(.., |gap| !gap.is_repairable));
        for ConnectorGap { id, remedy, .. } in manual {
            self.host.warn(format!("The gap {id} cannot be repaired. {remedy}"));
        }
        if gaps.is_empty() {
            return Ok(warning(format!("The source {} has no such gap to repair.", managed.name)));
        }

        for ConnectorGap { id, .. } in gaps {
            let resource = format!("/gaps/{id}/repair?force={is_forced}");
            self.connector(managed).send(Method::POST, &resource, None).await?;
        }
        self.completed("Began to repair", managed).await
    }

    async fn rewrite_table(&self, state: &State, sink: &SourceOrSink) -> Result<Entity> {
        // The rewrite would take the rows whose records have expired for stale ones.
        let input = state.catalog.require(&sink.tables[0].sql_name)?;
        require_built(state, input)?;
        let ranges = ranges(&self.call.server.context.clients().admin()?, &input.topic).await?;
        if let Some(expired) = expired_rows(&self.call.server, input, &ranges).await? {
            return Err(Failure::statement(format!(
                "{} A repair would delete those rows. To do that, run DROP SINK and CREATE SINK.",
                expired.message
            )));
        }

        let path = format!("/provisioning{}", path(&sink.connector_name(), "/rewrite"));
        request(self.call, Method::POST, &path, None).await?;
        self.completed("Began to repair", sink).await
    }

    pub(super) async fn acknowledge_gap(&self, managed: &SourceOrSink, id: &str) -> Result<Entity> {
        let Some(ConnectorGap { id, revision, .. }) =
            self.open_gaps(managed, Some(id)).await?.pop()
        else {
            return Ok(warning(format!("The gap {id} has already ended.")));
        };

        let resource = format!("/gaps/{id}/acknowledge?revision={revision}");
        self.connector(managed).send(Method::POST, &resource, None).await?;
        self.completed("Altered", managed).await
    }

    /// The gap with this `id`, or all gaps, as far as they are open.
    async fn open_gaps(
        &self,
        managed: &SourceOrSink,
        id: Option<&str>,
    ) -> Result<Vec<ConnectorGap>> {
        self.require_adopted(managed).await?;
        require_ready(managed)?;
        let connector = self.connector(managed);
        connector.require_own().await?;

        let list: Option<GapList> = connector.get("/gaps").await?;
        let mut gaps = list.map(|list| list.gaps).unwrap_or_default();
        gaps.retain(|gap| id.is_none_or(|id| gap.id == id));
        if let (Some(id), []) = (id, &gaps[..]) {
            let SourceOrSink { kind, name, .. } = managed;
            return Err(Failure::statement(format!(
                "The {kind} {name} has no gap {id}. DESCRIBE {} {name} lists its gaps.",
                kind.keyword()
            )));
        }

        gaps.retain(|gap| matches!(gap.state, GapState::Open | GapState::Repairing));
        Ok(gaps)
    }
}
