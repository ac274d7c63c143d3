//! A source connector for the REST API of Salesforce.
//!
//! In each polling round, the `task` module fetches the Salesforce object's description, reads its
//! deleted records, and then queries its records in the order of `SystemModstamp` and `Id`. The
//! `session` module sends the requests, with a token from `authentication`.
//!
//! Invariants
//! - A round ends before the delete log's `latestDateCovered`, the start of the oldest open
//!   transaction. `SystemModstamp` is set before the commit, so a cursor past that time would skip
//!   the transaction's records.
//! - A cursor has a time and an id, so records with the same time are neither skipped nor repeated.
//! - A round's deletes precede its records, so a record that was deleted and restored ends up
//!   present.
//! - Only Salesforce's clock is used for cursors.
//!
//! This crate does not use Salesforce's Bulk, Streaming or Pub/Sub APIs. It has been tested only
//! against mocks.

mod authentication;
mod cursor;
mod object;
mod session;
mod settings;
mod task;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};

use cursor::Position;
use object::Object;
use session::Session;
use settings::{INSTANCE, OBJECT, SalesforceConfig, Settings};
use task::Task;

/// The Salesforce source connector. It has the same class name and settings as Confluent's polling
/// connector.
pub struct SalesforceSource;

#[async_trait]
impl Connector for SalesforceSource {
    fn class(&self) -> &'static str {
        "io.confluent.connect.salesforce.SalesforceBulkApiSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "io.confluent.connect.salesforce.SalesforceBulkApiSourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        SalesforceConfig::declaration().config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        configure(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let Ok((settings, mut session)) = configure(properties, context) else { return Vec::new() };
        let (setting, outcome) = match session.authenticate().await {
            Ok(()) => (OBJECT, Object::describe(&mut session, &settings).await.map(drop)),
            Err(error) => (INSTANCE, Err(error)),
        };
        Vec::from_iter(
            outcome.err().map(|error| Problem::error(setting, format!("Check {setting}: {error}"))),
        )
    }
}

#[async_trait]
impl SourceConnector for SalesforceSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        let (settings, session) = configure(properties, &context)?;
        let position = offsets.get(&settings.partition()).map(Position::from_fields).transpose()?;
        Ok(Box::new(Task::new(settings, session, position.unwrap_or_default(), context)))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }

    async fn alter_offsets(
        &self,
        _: &Properties,
        offsets: &SourceOffsets,
        _: &Context,
    ) -> Result<bool> {
        offsets
            .iter()
            .filter_map(|(_, offset)| offset)
            .try_for_each(|it| Position::from_fields(it).map(drop))
            .map(|()| true)
    }
}

fn configure(properties: &Properties, context: &Context) -> Result<(Settings, Session), Problem> {
    let config = SalesforceConfig::declaration().parse(properties)?;
    let session = Session::new(&config, context)?;
    Ok((Settings::new(config), session))
}

#[cfg(test)]
mod tests;
