//! Runs the outbox relay as a connector in a dedicated, embedded Connect worker.

use headwater_client::config::Properties;
use headwater_connector_outbox::{command_properties, table_definition};

use crate::failure::Failure;

/// Runs the outbox relay until it receives a signal or fails. `worker` holds the settings of the
/// Connect worker and its Kafka clients.
pub fn run_outbox(worker: Properties, connector: Properties) -> Result<(), Failure> {
    let connector = command_properties(connector).map_err(Failure::of)?;
    headwater_connect::run_connector(headwater_connector_table::CONNECTORS, worker, &connector)
        .map_err(Failure::of)
}

pub fn outbox_table(connector: &Properties) -> Result<String, Failure> {
    table_definition(connector).map_err(Failure::of)
}
