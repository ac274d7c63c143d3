//! The polling source: each table or query has a `Poller`, and one background task runs them in
//! turn.

mod bounds;
mod lock_watch;
mod migrations;
mod poller;
mod rows;
mod settings;
mod tables;
mod task;
mod writers;

use std::time::Duration;

use headwater_connect_data::{ConfigDef, ConnectError, Properties, Result};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};
use headwater_database::Connection;

use crate::connection::URL;
use poller::Poller;
use settings::{Mode, Settings};
use tables::Subject;
use task::Task;

/// A source connector that polls database tables, compatible with Confluent's
/// `JdbcSourceConnector`.
pub struct JdbcSource;

#[async_trait]
impl Connector for JdbcSource {
    fn class(&self) -> &'static str {
        "io.confluent.connect.jdbc.JdbcSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.jdbc.source.JdbcSourceTask"
    }

    fn passes_on(&self, setting: &str) -> bool {
        setting.starts_with("connection.")
    }

    fn config_def(&self) -> ConfigDef {
        settings::config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        check(properties, context).await.err().into_iter().collect()
    }

    async fn task_configs(
        &self,
        properties: &Properties,
        max_tasks: usize,
        context: &Context,
    ) -> Result<Vec<Properties>> {
        let settings = parse(properties, context)?;
        if settings.query.is_some() {
            return Ok(vec![Properties::new()]);
        }
        let names =
            tables::discover(&mut Connection::open(&settings.database).await?, &settings).await?;
        Ok(tables::distribute(&names, max_tasks))
    }

    fn reconfigure_interval(&self, properties: &Properties) -> Option<Duration> {
        settings::table_poll_interval(properties)
    }
}

#[async_trait]
impl SourceConnector for JdbcSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let settings = parse(properties, &context)?;
        let subjects = match &settings.query {
            Some(query) => vec![Subject::Query(query.clone())],
            None => tables::assigned(properties, settings.database.dialect())?,
        };
        let mut connection = Connection::open(&settings.database).await?;
        if context.task_id() == 0 && settings.query.is_none() {
            migrations::report_removed_tables(&mut connection, offsets, &settings, &context)
                .await?;
        }

        for subject in &subjects {
            let offset = offsets.get(&subject.partition()).map(tracing::field::display);
            tracing::info!(mode = %settings.mode, offset, "polling {subject}");
        }
        let pollers =
            subjects.into_iter().map(|subject| Poller::new(subject, offsets, &settings)).collect();
        Ok(Box::new(Task::spawn(connection, pollers, settings, context)))
    }

    /// Exactly-once delivery requires a mode with an incrementing column, because only that gives
    /// each row a unique source offset.
    fn supports_exactly_once(&self, properties: &Properties) -> bool {
        properties
            .get("mode")
            .is_some_and(|mode| Mode::parse(&mode.trim().to_lowercase()).has_incrementing())
    }
}

fn parse(properties: &Properties, context: &Context) -> Result<Settings> {
    Settings::parse(properties, context).map_err(|problem| ConnectError::config(problem.message))
}

async fn check(properties: &Properties, context: &Context) -> Result<(), Problem> {
    let settings = Settings::parse(properties, context)?;
    let unreachable =
        |error: headwater_database::Error| Problem::error(URL, format!("Check {URL}: {error}"));
    let mut connection = Connection::open(&settings.database).await.map_err(unreachable)?;

    let (setting, subjects) = match &settings.query {
        Some(query) => ("query", vec![Subject::Query(query.clone())]),
        None => (
            "mode",
            tables::discover(&mut connection, &settings)
                .await
                .map_err(unreachable)?
                .into_iter()
                .map(Subject::Table)
                .collect(),
        ),
    };
    if subjects.is_empty() {
        return Err(Problem::warning(
            "table.whitelist",
            "No table matches table.whitelist and the other filters yet.",
        ));
    }

    for subject in subjects {
        let mut poller = Poller::new(subject, &SourceOffsets::new(), &settings);
        poller
            .describe(&mut connection, &settings)
            .await
            .map_err(|error| Problem::error(setting, error.message()))?;
    }
    Ok(())
}
