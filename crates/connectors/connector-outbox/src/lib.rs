//! The outbox relay: a source connector that sends each row of an outbox table exactly once.
//!
//! The relay reads unsent rows in sequence order, has the worker commit them in one Kafka
//! transaction with a receipt (a source offset that lists the rows), and then marks them as sent or
//! deletes them. A new task first does that last step for the rows of the stored receipt.
//!
//! Invariants
//! - There is no cursor, so a row that commits late is read by a later poll.
//! - At most one batch is in Kafka and not yet marked, and the stored offset names it.
//! - A row that has failed holds back the later rows of its aggregate, and no others. This state is
//!   in the table.
//! - One task at a time has the table's lock. Safety does not depend on it: Kafka fences all but
//!   one task of a connector.
//!
//! Out of scope for this crate: Kafka clients and the Connect worker.

mod command;
mod event;
mod lock;
mod notification;
mod receipt;
mod relay;
mod settings;
mod table;

use headwater_connect_data::{ConfigDef, Properties, Result};
use headwater_connector_api::{
    Connector, Context, Problem, SourceConnector, SourceOffsets, SourceTask, async_trait,
};
use headwater_database::Connection;

use relay::Relay;
use settings::{Settings, TABLE, URL};
use table::Outbox;

pub use command::{command_properties, table_definition};
pub use table::create_table;

/// The source connector that relays the rows of a database outbox table to Kafka.
pub struct OutboxSource;

#[async_trait]
impl Connector for OutboxSource {
    fn class(&self) -> &'static str {
        "headwater.connect.OutboxSourceConnector"
    }

    fn task_class(&self) -> &'static str {
        "headwater.connect.OutboxSourceTask"
    }

    fn config_def(&self) -> ConfigDef {
        settings::config_def()
    }

    fn validate(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        Settings::parse(properties, context).err().into_iter().collect()
    }

    async fn check(&self, properties: &Properties, context: &Context) -> Vec<Problem> {
        let checked = async {
            let settings = Settings::parse(properties, context)?;
            let connection = Connection::open(&settings.database).await;
            let mut connection =
                connection.map_err(|error| Problem::error(URL, format!("Check {URL}: {error}")))?;
            Outbox::describe(&mut connection, &settings)
                .await
                .map_err(|error| Problem::error(TABLE, error.message()))
        };
        checked.await.err().into_iter().collect()
    }
}

#[async_trait]
impl SourceConnector for OutboxSource {
    async fn start(
        &self,
        properties: &Properties,
        offsets: &SourceOffsets,
        context: Context,
    ) -> Result<Box<dyn SourceTask>> {
        Ok(Box::new(
            Relay::start(Settings::require(properties, &context)?, offsets, context).await?,
        ))
    }

    fn supports_exactly_once(&self, _: &Properties) -> bool {
        true
    }
}
