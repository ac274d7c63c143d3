//! The setting with which a connector selects the native worker or the Java worker.

use headwater_connect_data::Properties;
use headwater_connector_api::Problem;

pub(crate) const WORKER: &str = "headwater.worker";

pub(crate) fn selects(config: &Properties, worker: &str) -> bool {
    config.get(WORKER).is_some_and(|it| it.trim().eq_ignore_ascii_case(worker))
}

/// Returns a validation error if the connector's configuration selects the Java worker but is being
/// handled by the native worker.
pub(super) fn check(config: &Properties) -> Option<Problem> {
    let message = format!(
        "{WORKER}=java needs a new connector, and a worker with plugin.path and \
         headwater.connect.kafka.libs."
    );
    selects(config, "java").then(|| Problem::error(WORKER, message))
}
