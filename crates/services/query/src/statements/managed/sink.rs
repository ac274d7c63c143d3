//! CREATE SINK, and what the replacement of a view means for its sinks.

use std::collections::BTreeSet;

use headwater_host::platform::provisioning::{Plan, Rows};
use headwater_sql::ast::{DatabaseUrl, TableMapping};
use headwater_sql::{Collection, Consistency, Format, Host as _, PersistentQuery, SourceOrSink};

use super::built_input::require_built;
use super::connect::Address;
use super::{columns, omitted_fields, require_ready, require_same_definition};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::ksql::entity::Entity;
use crate::statements::Execution;
use crate::topics::offsets::ranges;
use crate::topics::table_topics::{expired_rows, expiring_rows, old_results};
use crate::topics::topic_settings::TopicSettings;

/// The words of Connect's refusal of a table that has another sink's token, or none.
const FOREIGN_TABLE: &str = "exists, and this sink has not created it";
/// How many dropped sinks with the same table name are tried. Each needs a check of the database.
const MAX_TRIED_SINKS: usize = 20;

impl Execution<'_> {
    pub(super) async fn create_sink(
        &self,
        state: &State,
        sink: SourceOrSink,
        url: &DatabaseUrl,
        table: &TableMapping,
    ) -> Result<Entity> {
        columns::require_rows(state.catalog.require(&table.sql_name)?, url.expose())?;
        let (sink, plan) = self.check_sink(state, sink, Address::Url(url), table).await?;
        self.raise_topic_settings(state, &sink, &plan).await?;
        self.create_connector(state, &sink, Vec::new(), &plan.config).await
    }

    /// Creates a sink that [`Self::check_sink`] has planned, without waiting for its task.
    pub(super) async fn put_sink(
        &self,
        state: &State,
        sink: &SourceOrSink,
        plan: &Plan,
    ) -> Result<()> {
        self.raise_topic_settings(state, sink, plan).await?;
        self.put_connector(state, sink, Vec::new(), &plan.config).await
    }

    async fn raise_topic_settings(
        &self,
        state: &State,
        sink: &SourceOrSink,
        plan: &Plan,
    ) -> Result<()> {
        let topic = &state.catalog.require(&sink.tables[0].sql_name)?.topic;
        for (name, least) in &plan.topic_settings {
            let settings = TopicSettings::read(&self.call.server, topic).await?.unwrap_or_default();
            if settings.get(name).parse::<i64>().ok() < least.parse().ok() {
                let admin = self.call.caller.clients().admin()?;
                admin.set_topic_config(topic, &[(name.as_str(), Some(least.as_str()))]).await?;
            }
        }
        Ok(())
    }

    /// All checks of a CREATE SINK. It returns the sink with its table and its database.
    pub(super) async fn check_sink(
        &self,
        state: &State,
        mut sink: SourceOrSink,
        address: Address<'_>,
        table: &TableMapping,
    ) -> Result<(SourceOrSink, Plan)> {
        let server = &self.call.server;
        let input = state.catalog.require(&table.sql_name)?;
        self.authorize_topics(sink.kind, vec![input]).await?;
        self.require_unambiguous(state, &input.name).await?;
        let rows = columns::rows(&state.catalog, input, None)?;

        if let Some(writer) = state.catalog.materializer(&input.name)
            && let Some(problem) = old_results(server, writer).await?
        {
            return Err(Failure::statement(problem.message));
        }
        let ranges = ranges(&server.context.clients().admin()?, &input.topic).await?;
        let expired = expired_rows(server, input, &ranges).await?;
        let expiring = expiring_rows(server, &state.catalog, input).await?;
        expired.into_iter().chain(expiring).for_each(|warning| self.host.warn(warning.message));

        if ranges.len() > 1 && has_whole_transactions(state, &input.name) {
            self.host.warn(format!(
                "The sink's table can show part of a transaction, because the topic of {} has \
                 several partitions.",
                input.name
            ));
        }

        sink.tables = vec![TableMapping { sql_name: input.name.clone(), ..table.clone() }];
        let new_token = sink.token.clone();
        let mut plan = self.plan_new_sink(state, &mut sink, address, (&input.topic, rows)).await?;
        if sink.token != new_token {
            require_built(state, input)?;
        }
        let format = &input.value_format;
        if !input.keeps_rows() && format.format == Format::Avro && !format.unwrapped {
            let paths = self.omitted_fields(input, ranges.iter().any(|it| it.end > 0))?;
            let setting =
                |it| (omitted_fields::SETTING.to_owned(), serde_json::json!(it).to_string());
            plan.config.extend(paths.map(setting));
        }
        plan.notes.drain(..).for_each(|note| self.host.warn(note));
        sink.database.clone_from(&plan.database);
        require_same_definition(state, &sink)?;
        Ok((sink, plan))
    }

    /// The fields that a stream leaves out of its schemas; `None` if those are not known yet.
    fn omitted_fields(
        &self,
        stream: &Collection,
        has_records: bool,
    ) -> Result<Option<BTreeSet<String>>> {
        let subject = format!("{}-value", stream.topic);
        let texts = tokio::task::block_in_place(|| self.host.schema_history(&subject))?;
        let schemas = Vec::from_iter(texts.iter().filter_map(|it| serde_json::from_str(it).ok()));

        // The first producer of an empty topic can have more fields than the stream wants.
        let is_known = |_: &&_| has_records || !schemas.iter().all(omitted_fields::is_derived);
        let Some(first) = schemas.first().filter(is_known) else { return Ok(None) };

        let first = omitted_fields::of_schema(stream, first);
        let all = schemas.iter().flat_map(|schema| omitted_fields::of_schema(stream, schema));
        let all = BTreeSet::from_iter(all);
        let later = Vec::from_iter(all.difference(&first).map(String::as_str));
        if !later.is_empty() {
            self.host.warn(format!(
                "The sink leaves out these fields, which later schemas of the topic have and {} does \
                 not declare: {}. To store them, declare them, and create the sink into a new table.",
                stream.name,
                later.join(", ")
            ));
        }
        Ok(Some(all))
    }

    /// If the table exists, the sink takes the token of the dropped sink that has created it. The
    /// connector then checks that the table suits the input.
    pub(super) async fn plan_new_sink(
        &self,
        state: &State,
        sink: &mut SourceOrSink,
        address: Address<'_>,
        (topic, rows): (&str, Rows),
    ) -> Result<Plan> {
        let is_foreign = |failure: &Failure| failure.message.contains(FOREIGN_TABLE);
        let refusal = match self.connector(sink).plan_sink(address, topic, rows.clone()).await {
            Err(failure)
                if is_foreign(&failure) && state.catalog.connector(&sink.name).is_none() =>
            {
                failure
            }
            outcome => return outcome,
        };

        let dropped = state.catalog.dropped_sinks(&sink.tables[0].table, &sink.cluster_id);
        for former in dropped.into_iter().take(MAX_TRIED_SINKS) {
            sink.token.clone_from(&former.token);
            match self.connector(sink).plan_sink(address, topic, rows.clone()).await {
                Err(failure) if is_foreign(&failure) => {}
                outcome => return outcome,
            }
        }
        Err(refusal)
    }

    /// Gives the sinks of a view the columns of its next query. That precedes the switch, because a
    /// sink ignores a field that it does not know.
    pub(in crate::statements) async fn widen_sinks(
        &self,
        state: &State,
        next: &PersistentQuery,
    ) -> Result<()> {
        let view = state.catalog.require(next.owner.as_deref().unwrap_or_default())?;

        for sink in state.catalog.sinks_of(&view.name) {
            let rows = columns::rows(&state.catalog, view, Some(next))?;
            if rows != columns::rows(&state.catalog, view, None)? {
                require_ready(sink)?;
                let connector = self.connector(sink);
                let plan = connector.plan_sink(Address::Stored, &view.topic, rows).await?;
                connector.patch_tasks(&plan.config).await?;
            }
        }
        Ok(())
    }
}

fn has_whole_transactions(state: &State, name: &str) -> bool {
    let view = state.catalog.materializer(name).filter(|query| query.plan.is_view());
    view.is_some_and(|query| {
        matches!(state.catalog.consistency(&query.plan), Consistency::WholeTransactions { .. })
    })
}
