//! Measures the log that a source's database retains for it while no task does so. That is when it
//! grows: a stopped or failed connector keeps its replication slot.

use std::time::Duration;

use headwater_connector_api::Plugin;
use headwater_host::platform::connect::RETAINED_BYTES;
use tokio::time::{sleep, timeout};

use crate::config::ConnectorConfig;
use crate::status::LiveStatus;
use crate::store::TaskId;
use crate::store::statuses::{RunState, Subject};
use crate::worker::Worker;

const INTERVAL: Duration = Duration::from_secs(10);
/// The pause after a failure, so that a wrong password does not fill the database's log.
const INTERVAL_AFTER_FAILURE: Duration = Duration::from_secs(60);
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);

/// Keeps the gauge in the connector's own status current. It returns if the connector retains no log.
pub(crate) async fn watch(worker: &Worker, connector: &ConnectorConfig, status: &LiveStatus) {
    let Plugin::Source(source) = connector.plugin else { return };
    if !source.retains_log(connector.properties()) {
        return;
    }

    let mut delay = INTERVAL;
    loop {
        sleep(std::mem::replace(&mut delay, INTERVAL)).await;
        if has_active_task(worker, connector.name()) {
            status.context.remove_gauge(RETAINED_BYTES);
            continue;
        }

        // The task's own status reports an unavailable database, and the last value stays.
        let context = connector.context(&worker.config);
        match timeout(QUERY_TIMEOUT, source.retained_bytes(connector.properties(), &context)).await
        {
            Ok(Ok(bytes)) => status.context.set_gauge(RETAINED_BYTES, bytes),
            _ => delay = INTERVAL_AFTER_FAILURE,
        }
    }
}

fn has_active_task(worker: &Worker, connector: &str) -> bool {
    let task = Subject::Task(TaskId::new(connector, 0));
    let is_active = worker.statuses.read(|stored| {
        stored.statuses.get(&task).is_some_and(|status| {
            matches!(status.state, RunState::Running | RunState::Paused)
                && status.details.retrying.is_none()
        })
    });
    is_active && worker.exists(&task)
}

/// The latest measurement of any worker.
pub(crate) fn bytes(worker: &Worker, connector: &str) -> Option<i64> {
    let subjects =
        [Subject::Connector(connector.to_owned()), Subject::Task(TaskId::new(connector, 0))];
    worker.statuses.read(|stored| {
        let mut statuses = subjects.iter().filter_map(|subject| stored.statuses.get(subject));
        statuses.find_map(|status| status.details.gauges.get(RETAINED_BYTES).copied())
    })
}
