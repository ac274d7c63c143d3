//! Runs the outbox relay as a connector in a dedicated, embedded Connect worker.

use headwater_client::config::Properties;
use headwater_connector_outbox::{command_properties, table_definition};

use crate::failure::Failure;

/// Runs until a signal or a failure. `worker` has the settings of the Kafka clients and of the worker.
pub fn run_outbox(worker: Properties, connector: Properties) -> Result<(), Failure> {
    let connector = command_properties(connector).map_err(|error| Failure(error.to_string()))?;
    headwater_connect::run_connector(headwater_connector_table::CONNECTORS, worker, &connector)
        .map_err(Failure)
}

pub fn outbox_table(connector: &Properties) -> Result<String, Failure> {
    table_definition(connector).map_err(|error| Failure(error.to_string()))
}
