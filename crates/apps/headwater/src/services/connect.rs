//! The Kafka Connect support that the `headwater` binary supplies: reading configuration files, and
//! applying the log levels set through `/admin/loggers`.

use std::path::Path;
use std::sync::LazyLock;

use headwater_broker::loggers::{LogLevel, Loggers, ROOT};
use headwater_client::config::Properties;
use headwater_connect::{LogControl, NewConnector};

use crate::failure::Failure;
use crate::terminal::logging;

static LOGGERS: LazyLock<Loggers> = LazyLock::new(|| {
    let loggers = Loggers::default();
    logging::attach(&loggers);
    loggers
});

pub(super) fn control_log() {
    headwater_connect::control_log(LogControl {
        root_level: || LOGGERS.all()[ROOT].name(),
        set_level: |logger, level| LOGGERS.set(logger, LogLevel::of(level)),
    });
}

/// Runs a Connect worker until a signal stops it: in standalone mode if `connector_files` is given,
/// otherwise in distributed mode.
pub fn run_connect_worker(
    file: Properties,
    connector_files: Option<&[String]>,
) -> Result<(), Failure> {
    control_log();
    let outcome = match connector_files {
        Some(files) => {
            let connectors: Result<Vec<_>, _> =
                files.iter().map(|file| connector(Path::new(file))).collect();
            headwater_connect::run_standalone(
                headwater_connector_table::CONNECTORS,
                file,
                &connectors?,
            )
        }
        None => headwater_connect::run_distributed(headwater_connector_table::CONNECTORS, file),
    };
    outcome.map_err(Failure::of)
}

/// Reads a connector's JSON or properties file and converts it to a request body for
/// `POST /connectors`.
pub fn read_connector_file(file: &Path) -> Result<String, Failure> {
    connector(file).map(|connector| connector.to_json())
}

fn connector(file: &Path) -> Result<NewConnector, Failure> {
    let bytes = std::fs::read(file).map_err(|error| Failure::about(file.display(), error))?;
    NewConnector::from_file(&bytes).map_err(|error| Failure::about(file.display(), error))
}
