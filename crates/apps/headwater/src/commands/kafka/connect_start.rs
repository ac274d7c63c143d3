//! Implements Kafka Connect's start scripts: `connect-standalone WORKER CONNECTOR…` and
//! `connect-distributed WORKER`.

use headwater_client::config::Properties;
use headwater_tools::console::Console;
use headwater_tools::files::parse_properties;
use headwater_tools::jaas_file::complete_client;

use crate::failure::Failure;
use crate::services;
use crate::terminal::logging::{self, LogFormat};

pub fn standalone(arguments: &[String], console: &mut Console) -> i32 {
    let usage = "connect-standalone connect-standalone.properties [connector1.properties \
                 connector2.json ...]";
    run(arguments.first(), arguments.get(1..), usage, console)
}

pub fn distributed(arguments: &[String], console: &mut Console) -> i32 {
    let file = arguments.first().filter(|first| arguments.len() == 1 || first.starts_with('-'));
    run(file, None, "connect-distributed connect-distributed.properties", console)
}

fn run(
    worker: Option<&String>,
    connectors: Option<&[String]>,
    usage: &str,
    console: &mut Console,
) -> i32 {
    let failure = match worker.map(String::as_str) {
        Some("-daemon") => "-daemon is not supported: use a service manager, or `&`.".to_owned(),
        Some(file) if !file.starts_with('-') => {
            let started = logging::start(None, "info", LogFormat::Text);
            match started
                .and_then(|()| services::run_connect_worker(read_worker_file(file)?, connectors))
            {
                Ok(()) => return 0,
                Err(failure) => failure.0,
            }
        }
        _ => format!("USAGE: {usage}"),
    };
    console.error_line(failure);
    1
}

fn read_worker_file(file: &str) -> Result<Properties, Failure> {
    let bytes = std::fs::read(file).map_err(|error| Failure::about(file, error))?;
    let properties = parse_properties(&bytes).map_err(|error| Failure::about(file, error))?;
    Ok(complete_client(properties)?)
}
