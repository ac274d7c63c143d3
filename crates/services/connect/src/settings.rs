//! The worker's settings, under Kafka Connect's names. The defaults are those of the service;
//! `worker_file` has Kafka's.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use headwater_connect_data::{ConnectError, Properties};
use headwater_connector_api::catalog::Catalog;
use headwater_connector_api::{Context, FileAccess, Plugin};
use headwater_host::Settings;
use headwater_host::definition::{
    Check, Definition, NULL, boolean, int, is, list, long, short, text,
};

use crate::features;
use crate::local_registry::LocalRegistry;

/// The version that plugins report.
pub(crate) const VERSION: &str = env!("CARGO_PKG_VERSION");
const JSON: &str = "org.apache.kafka.connect.json.JsonConverter";
/// Offsets are committed at least this often, so that little is repeated after a crash.
const MAX_COMMIT_INTERVAL: Duration = Duration::from_secs(1);

#[rustfmt::skip]
pub(crate) const ROWS: &[Definition] = &[
    text("group.id", is("headwater-connect")).doc("The group in which workers share tasks."),
    text("config.storage.topic", is("_headwater-connect-configs")).doc("The topic of connector and task configurations."),
    text("offset.storage.topic", is("_headwater-connect-offsets")).doc("The topic of source offsets."),
    text("status.storage.topic", is("_headwater-connect-status")).doc("The topic of connector and task statuses."),
    int("offset.storage.partitions", is("1")).at_least(-1.0).doc("The partitions of a new offsets topic."),
    int("status.storage.partitions", is("1")).at_least(-1.0).doc("The partitions of a new status topic."),
    short("config.storage.replication.factor", NULL).doc("Of a new topic. By default 3, or the number of brokers if there are fewer."),
    short("offset.storage.replication.factor", NULL).doc("Of a new topic. By default 3, or the number of brokers if there are fewer."),
    short("status.storage.replication.factor", NULL).doc("Of a new topic. By default 3, or the number of brokers if there are fewer."),
    text("config.storage.*", NULL).doc("Topic settings of a new config topic."),
    text("offset.storage.*", NULL).doc("Topic settings of a new offsets topic."),
    text("status.storage.*", NULL).doc("Topic settings of a new status topic."),
    text("offset.storage.file.filename", NULL).doc("The offsets file of a standalone worker."),
    long("offset.flush.interval.ms", is("60000")).at_least(0.0).doc("The time between offset commits, which is cut to one second. A source with transaction.boundary=interval uses the whole value."),
    text("exactly.once.source.support", is("enabled")).check(Check::OneOfAnyCase(&["disabled", "preparing", "enabled"]))
        .doc("Whether sources write records and offsets in transactions."),
    int("session.timeout.ms", NULL).at_least(1.0).doc("How long after its last heartbeat a worker leaves the group. By default 6000, or the brokers' minimum if that is higher."),
    int("heartbeat.interval.ms", is("1000")).at_least(1.0).doc("The time between heartbeats."),
    int("rebalance.timeout.ms", is("60000")).at_least(1.0).doc("How long the group waits for a worker in a rebalance."),
    int("scheduled.rebalance.max.delay.ms", is("0")).at_least(0.0).doc("How long the tasks of a lost worker wait for its return."),
    long("task.shutdown.graceful.timeout.ms", is("5000")).at_least(0.0).doc("How long a task may take to stop."),
    text("key.converter", is(JSON)).doc("The converter of keys, for connectors that name none."),
    text("value.converter", is(JSON)).doc("The converter of values, for connectors that name none."),
    text("header.converter", is("org.apache.kafka.connect.storage.SimpleHeaderConverter")).doc("The converter of headers, for connectors that name none."),
    text("key.converter.*", NULL).doc("Settings of that converter."),
    text("value.converter.*", NULL).doc("Settings of that converter."),
    text("header.converter.*", NULL).doc("Settings of that converter."),
    text("producer.*", NULL).doc("Settings of the tasks' producers."),
    text("consumer.*", NULL).doc("Settings of the tasks' consumers."),
    text("admin.*", NULL).doc("Settings of the tasks' admin clients."),
    text("connector.client.config.override.policy", is("All")).doc("Which client settings a connector may override: All, Allowlist, Principal or None."),
    list("connector.client.config.override.allowlist", is("")).doc("The client settings that the policy Allowlist allows."),
    boolean("topic.creation.enable", is("true")).doc("Whether sources create topics by their topic.creation settings."),
    boolean("topic.tracking.enable", is("true")).doc("Whether the topics that a connector uses are recorded."),
    boolean("topic.tracking.allow.reset", is("true")).doc("Whether that record can be reset."),
    list("config.providers", is("")).doc("The providers of variables, in a worker file. The service has file, directory and env."),
    text("config.providers.*", NULL).doc("Their classes and parameters."),
    list("allowed.paths", NULL).doc("The directories whose files connectors may use. By default connect-files in the services' directory."),
    list("denied.paths", is("")).doc("Directories that are never allowed. A node adds its log directories."),
    list("allowed.variables", is("")).doc("The environment variables that connectors may read. A name may end with *."),
    list("plugin.path", is("")).doc("The directories of Java plugins. They need kafka.libs."),
    text("plugin.discovery", NULL).doc("How the Java worker finds plugins, as in Kafka."),
    text("kafka.libs", NULL).doc("The libs directory of Apache Kafka, whose worker runs the Java plugins."),
    text("java.command", is("java")).doc("The program that runs the Java worker."),
    text("java.options", is("-Xmx2G")).doc("The options of its JVM, separated by spaces."),
    text("java.worker.*", NULL).doc("Further settings of the Java worker."),
    text("files.parent", NULL).internal().doc("The directory that has connect-files, if the workers of one machine share it."),
    text("initial.connectors", NULL).internal().doc("The connectors of connect-standalone's arguments, as JSON."),
];

/// How a worker was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// The Connect worker runs in Headwater's service host, in distributed mode and with restricted
    /// file access.
    Service,
    /// The worker was started by the `connect-distributed` command.
    Distributed,
    /// The worker was started by `connect-standalone`: it joins no group, and keeps connector
    /// configurations in memory and source offsets in a file.
    Standalone,
    /// The worker runs a connector inside a CLI command. Configurations are in memory, offsets are
    /// in a topic, and group membership selects the one process that runs it.
    Embedded,
}

/// A Connect worker's complete configuration: its mode, settings, plugins, allowed file paths and
/// local Schema Registry.
pub(crate) struct WorkerConfig {
    pub mode: Mode,
    pub settings: Settings,
    pub plugins: &'static [Plugin],
    pub files: FileAccess,
    pub registry: Option<LocalRegistry>,
    /// Whether the settings of all the services' Kafka clients include one of the partitioner.
    pub has_client_partitioner: bool,
    /// Set when the worker opens.
    pub catalog: OnceLock<Arc<dyn Catalog>>,
}

pub(crate) fn sets_partitioner(client: &Properties) -> bool {
    client.keys().any(|name| name.starts_with("partitioner."))
}

impl WorkerConfig {
    /// Creates the worker configuration. In service mode, connectors may access files in
    /// `default_directory` unless `allowed.paths` is set.
    pub(crate) fn new(
        mode: Mode,
        settings: Settings,
        plugins: &'static [Plugin],
        default_directory: Option<PathBuf>,
    ) -> Self {
        let paths = |name| settings.list(name).iter().map(PathBuf::from).collect();
        let files = match (settings.is_null("allowed.paths"), mode) {
            (false, _) => FileAccess::Restricted {
                allowed: paths("allowed.paths"),
                denied: paths("denied.paths"),
            },
            (true, Mode::Service) => FileAccess::Restricted {
                allowed: Vec::from_iter(default_directory),
                denied: paths("denied.paths"),
            },
            (true, _) => FileAccess::Unrestricted,
        };
        let catalog = OnceLock::new();
        Self {
            mode,
            settings,
            plugins,
            files,
            registry: None,
            has_client_partitioner: false,
            catalog,
        }
    }

    pub(crate) fn context(&self, connector: &str, task: u32) -> Context {
        Context::new(connector, task, self.files.clone()).with_catalog(self.catalog.get().cloned())
    }

    /// The topic of the Iceberg catalog.
    pub(crate) fn catalog_topic(&self) -> String {
        format!("{}-iceberg", self.text("config.storage.topic"))
    }

    /// A text setting; empty if it is not set.
    pub(crate) fn text(&self, name: &str) -> &str {
        self.settings.text(name).unwrap_or_default()
    }

    pub(crate) fn is_restricted(&self) -> bool {
        self.files != FileAccess::Unrestricted
    }

    pub(crate) fn has_java_worker(&self) -> bool {
        !self.settings.list("plugin.path").is_empty() && !self.text("kafka.libs").is_empty()
    }

    /// Whether the worker runs in distributed mode, in which connector configurations and statuses
    /// are stored in Kafka topics.
    pub(crate) fn is_distributed(&self) -> bool {
        matches!(self.mode, Mode::Service | Mode::Distributed)
    }

    pub(crate) fn is_exactly_once(&self) -> bool {
        self.mode != Mode::Standalone
            && self.text("exactly.once.source.support").eq_ignore_ascii_case("enabled")
    }

    /// The transactional id that serializes writes to the config topic, if the worker may use
    /// transactions.
    pub(crate) fn config_transactional_id(&self) -> Option<String> {
        let is_disabled = self.text("exactly.once.source.support").eq_ignore_ascii_case("disabled");
        (!is_disabled).then(|| format!("connect-cluster-{}", self.text("group.id")))
    }

    pub(crate) fn task_transactional_id(&self, connector: &str, task: u32) -> String {
        format!("{}-{connector}-{task}", self.text("group.id"))
    }

    pub(crate) fn commit_interval(&self) -> Duration {
        self.settings.millis("offset.flush.interval.ms").min(MAX_COMMIT_INTERVAL)
    }

    /// Finds a connector by its class name, or by its simple name with or without `Connector`.
    pub(crate) fn plugin(&self, name: &str) -> Result<Plugin, ConnectError> {
        let name = features::built_in_name(name.trim());
        let class = |plugin: &Plugin| plugin.connector().class();
        let is_alias = |plugin: &&Plugin| features::is_alias(name, class(plugin));
        let exact = self.plugins.iter().find(|plugin| class(plugin) == name);
        exact.or_else(|| self.plugins.iter().find(is_alias)).copied().ok_or_else(|| {
            if let Some(message) = features::missing_feature(name) {
                return ConnectError::config(message);
            }
            let classes: Vec<_> = self.plugins.iter().map(class).collect();
            ConnectError::config(format!(
                "Failed to find any class that implements Connector and which name matches {name}, \
                 available connectors are: {}. A Java plugin can run beside them: set plugin.path \
                 and headwater.connect.kafka.libs (docs/connectors/java-plugins.md).",
                classes.join(", ")
            ))
        })
    }
}
