//! The worker's metrics, under the names that the JMX exporter's example rules give Kafka Connect's.
//!
//! Alerts add these series up over all workers, so only one worker reports each. A task is reported
//! where it runs. The leader reports the connectors, the tasks of lost workers, and everything that
//! runs on its Java worker.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use headwater_client::traffic;
use headwater_connector_api::Plugin;
use headwater_host::metrics_text::{Kind, Text};
use headwater_host::platform::connect::Listing;

use crate::retained_log;
use crate::settings::VERSION;
use crate::status::RecordErrors;
use crate::store::TaskId;
use crate::store::statuses::{RunState, Subject};
use crate::worker::Worker;

/// Kafka Connect's state of a task that was deleted and has not stopped yet.
const DESTROYED: &str = "destroyed";
const TASK_STATES: [&str; 6] =
    ["running", "paused", "failed", "unassigned", "restarting", DESTROYED];
const UNKNOWN: &str = "unknown";

struct ConnectorSample {
    status: String,
    class: String,
    kind: String,
    version: String,
    retained_bytes: Option<i64>,
}

struct TaskSample {
    status: String,
    /// `None` for a task that does not run in this process.
    errors: Option<RecordErrors>,
}

/// The label that a metric family is named after, and the label's value.
type ConnectorFamily = (&'static str, fn(&ConnectorSample) -> &str);

const CONNECTOR_FAMILIES: [ConnectorFamily; 4] = [
    ("status", |it| &it.status),
    ("connector_class", |it| &it.class),
    ("connector_type", |it| &it.kind),
    ("connector_version", |it| &it.version),
];

/// A metric family's name, help text and value function.
type ErrorFamily = (&'static str, &'static str, fn(RecordErrors) -> u64);

const ERROR_FAMILIES: [ErrorFamily; 2] = [
    (
        "kafka_connect_task_error_total_record_failures",
        "Records that failed since the task's start.",
        |it| it.failed,
    ),
    (
        "kafka_connect_task_error_total_records_skipped",
        "Failed records that were tolerated.",
        |it| it.skipped,
    ),
];

/// The connectors and tasks that one worker reports.
pub(crate) struct WorkerSample {
    connectors: BTreeMap<String, ConnectorSample>,
    tasks: BTreeMap<TaskId, TaskSample>,
    local_task_states: Vec<RunState>,
    is_rebalancing: bool,
}

fn label(state: RunState) -> String {
    state.to_string().to_lowercase()
}

impl WorkerSample {
    pub(crate) fn take(worker: &Worker, java_connectors: &Listing) -> Self {
        let mut sample = Self {
            connectors: BTreeMap::new(),
            tasks: BTreeMap::new(),
            local_task_states: worker.local.task_states(),
            is_rebalancing: worker.is_rebalancing.load(Ordering::Relaxed),
        };

        if worker.is_leader() {
            sample.add_java_connectors(java_connectors);
            for id in &worker.assignment.borrow().waiting {
                let status = label(RunState::Unassigned);
                sample.tasks.insert(id.clone(), TaskSample { status, errors: None });
            }
        }

        for (subject, live) in worker.local.all() {
            let status =
                if worker.exists(&subject) { label(live.state()) } else { DESTROYED.to_owned() };
            match subject {
                Subject::Connector(name) => sample.add_native_connector(worker, name, status),
                Subject::Task(id) => {
                    let errors = Some(live.record_errors());
                    sample.tasks.insert(id, TaskSample { status, errors });
                }
            }
        }

        sample
    }

    fn add_native_connector(&mut self, worker: &Worker, name: String, status: String) {
        let plugin = worker.configs.table.read(|configs| {
            let class = configs.connectors.get(&name)?.config.get("connector.class")?;
            worker.config.plugin(class).ok()
        });
        let kind = match plugin {
            Some(Plugin::Source(_)) => "source",
            Some(Plugin::Sink(_)) => "sink",
            None => UNKNOWN,
        };

        let connector = ConnectorSample {
            status,
            class: plugin.map_or(UNKNOWN, |it| it.connector().class()).to_owned(),
            kind: kind.to_owned(),
            version: VERSION.to_owned(),
            retained_bytes: retained_log::bytes(worker, &name),
        };
        self.connectors.insert(name, connector);
    }

    fn add_java_connectors(&mut self, listing: &Listing) {
        for (name, listed) in listing {
            let Some(status) = &listed.status else { continue };
            let class =
                listed.info.as_ref().and_then(|it| it.config.get("connector.class")?.as_deref());
            let connector = ConnectorSample {
                status: label(status.connector.state),
                class: class.unwrap_or(UNKNOWN).to_owned(),
                kind: status.kind.clone(),
                version: status.connector.version.as_deref().unwrap_or(UNKNOWN).to_owned(),
                retained_bytes: None,
            };
            self.connectors.insert(name.clone(), connector);

            for task in &status.tasks {
                let id = TaskId::new(name, task.id.unwrap_or_default());
                self.tasks.insert(id, TaskSample { status: label(task.state), errors: None });
            }
        }
    }

    /// Writes the metrics that name no connector, which every caller may see.
    pub(crate) fn write_totals(&self, text: &mut Text) {
        const TASKS: &str = "headwater_connect_tasks";
        text.family(TASKS, Kind::Gauge, "The tasks of this worker, by state.");
        for state in [RunState::Running, RunState::Paused, RunState::Failed] {
            let count = self.local_task_states.iter().filter(|it| **it == state).count();
            text.sample(TASKS, &[("state", &label(state))], count);
        }

        let unassigned = label(RunState::Unassigned);
        let tasks = self.tasks.values().filter(|it| it.status != unassigned).count();
        let gauges = [
            ("connector_count", "Connectors on this worker.", self.connectors.len()),
            ("task_count", "Tasks on this worker.", tasks),
            ("rebalance_rebalancing", "1 during a rebalance.", self.is_rebalancing.into()),
        ];
        for (name, help, value) in gauges {
            text.single(&format!("kafka_connect_worker_{name}"), Kind::Gauge, help, value);
        }

        write_clients(text);
    }

    /// Writes the metrics of each connector and task.
    pub(crate) fn write_details(&self, text: &mut Text) {
        for (property, value) in CONNECTOR_FAMILIES {
            let family = format!("kafka_connect_connector_{property}");
            text.family(&family, Kind::Gauge, &format!("1, with the label {property}."));
            for (name, connector) in &self.connectors {
                text.sample(&family, &[("connector", name), (property, value(connector))], true);
            }
        }

        const RETAINED: &str = "headwater_connect_retained_log_bytes";
        text.family(RETAINED, Kind::Gauge, "The log that a source's database keeps for it.");
        for (name, connector) in &self.connectors {
            if let Some(bytes) = connector.retained_bytes {
                text.sample(RETAINED, &[("connector", name)], bytes.max(0).unsigned_abs());
            }
        }

        const STATUS: &str = "kafka_connect_connector_task_status";
        text.family(STATUS, Kind::Gauge, "1, with the label status.");
        for (id, task) in &self.tasks {
            let number = id.task.to_string();
            let labels =
                [("connector", &*id.connector), ("task", &number), ("status", &task.status)];
            text.sample(STATUS, &labels, true);
        }

        for (family, help, value) in ERROR_FAMILIES {
            text.family(family, Kind::Gauge, help);
            for (id, task) in &self.tasks {
                let Some(errors) = task.errors else { continue };
                let number = id.task.to_string();
                text.sample(
                    family,
                    &[("connector", &id.connector), ("task", &number)],
                    value(errors),
                );
            }
        }

        self.write_task_counts(text, "total", |_| true);
        for state in TASK_STATES {
            self.write_task_counts(text, state, |task| task.status == state);
        }
    }

    fn write_task_counts(
        &self,
        text: &mut Text,
        name: &str,
        is_counted: impl Fn(&TaskSample) -> bool,
    ) {
        let mut counts: BTreeMap<&str, usize> =
            self.connectors.keys().map(|name| (name.as_str(), 0)).collect();
        for (id, task) in &self.tasks {
            *counts.entry(&id.connector).or_default() += usize::from(is_counted(task));
        }

        let family = format!("kafka_connect_worker_connector_{name}_task_count");
        text.family(&family, Kind::Gauge, &format!("A connector's {name} tasks."));
        for (connector, count) in counts {
            text.sample(&family, &[("connector", connector)], count);
        }
    }
}

fn write_clients(text: &mut Text) {
    let kinds = [
        ("producer", &traffic::PRODUCERS),
        ("consumer", &traffic::CONSUMERS),
        ("admin_client", &traffic::ADMINS),
    ];
    for (kind, traffic) in kinds {
        let name = format!("kafka_{kind}_connection_count");
        text.single(&name, Kind::Gauge, "Open connections of such clients.", traffic.connections());
    }

    text.single(
        "kafka_producer_outgoing_byte_total",
        Kind::Counter,
        "Bytes that this process's producers sent.",
        traffic::PRODUCERS.bytes_out.get(),
    );
    text.single(
        "kafka_consumer_incoming_byte_total",
        Kind::Counter,
        "Bytes that this process's consumers received.",
        traffic::CONSUMERS.bytes_in.get(),
    );
}
