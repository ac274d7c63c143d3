//! Java plugins: Kafka's own worker as a child process, for connectors with a class or feature that
//! this worker lacks.
//!
//! | File | Job |
//! | --- | --- |
//! | `error.rs` | why it has failed or is unavailable |
//! | `fallback.rs` | the features for which a native connector runs there, and the refusals that still apply |
//! | `process.rs` | one run of the JVM: its files, its password, its log, its end |
//! | `settings.rs` | its worker file and class path |
//! | `../rest/java.rs` | which requests go to it, and merged lists |
//!
//! The Java worker has its own group, config topic and status topic, and shares the offsets topic.
//! Only the leader of the native workers starts one, because Java workers must forward requests to
//! each other, which fails between loopback addresses on different machines.

mod error;
pub(crate) mod fallback;
mod process;
mod settings;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, header};
use headwater_base::backoff::Delays;
use headwater_connect_data::converters::CLOUD_EVENTS;
use headwater_connect_data::{Properties, SettingType, predicates, transforms};
use headwater_connector_api::Plugin;
use headwater_host::{CancellationToken, Context, HttpError, Peers};
use tokio::sync::{OnceCell, watch};
use tokio::time::{Instant, sleep, timeout};

use crate::config::selection::{WORKER, selects};
use crate::connector_file::NewConnector;
use crate::converters::{self, Class, Part};
use crate::settings::WorkerConfig;
use crate::store::{self, State, Table};
use crate::worker::{Assignment, Worker};
use error::{RunError, Unavailable};
use process::{Endpoint, Process};
pub(crate) use settings::class_path;

/// How long a request waits for the Java worker to start. It is shorter than the HTTP request
/// timeout, so that the error response can name the cause.
const START_TIMEOUT: Duration = Duration::from_secs(20);
/// The request timeout of Kafka Connect's REST server.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(90);
/// How long a read waits for the Java worker's latest configuration writes before it uses the
/// cached state.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);
const HEALTH_CHECK_INTERVAL: Duration = Duration::from_millis(250);
const MIN_RESTART_DELAY: Duration = Duration::from_secs(1);
/// The maximum backoff before a JVM restart. A run that lasts longer than this resets the backoff.
const MAX_RESTART_DELAY: Duration = Duration::from_secs(60);
/// Marks a request that another worker has forwarded, so that it is not forwarded again.
const FORWARDED: &str = "x-headwater-forwarded";

/// The connector settings that name a class that the native connector does not implement, such as a
/// custom partitioner.
fn foreign_settings(
    plugin: Plugin,
    config: &Properties,
) -> impl Iterator<Item = (&String, &String)> {
    let definition = plugin.connector().config_def();
    config.iter().filter(move |(name, value)| {
        let setting = definition
            .setting(name)
            .filter(|it| it.setting_type == SettingType::Class || name.ends_with(".class"));
        !value.contains("${") && setting.is_some_and(|it| it.check(name, Some(value)).is_err())
    })
}

/// Checks a configuration's file paths with the built-in connector of the same class, and returns
/// an error message if one is not allowed. This keeps users from bypassing the path restrictions
/// through the Java worker.
pub(crate) fn refused_path(worker: &WorkerConfig, config: &Properties) -> Option<String> {
    let connector = worker.plugin(config.get("connector.class")?).ok()?.connector();
    let mut supported = config.clone();
    for problem in connector.config_def().validate(config) {
        supported.remove(&problem.name);
    }
    let context = headwater_connector_api::Context::new("", 0, worker.files.clone());
    // Repeat the validation, each time without the settings that failed, because it may stop at the
    // first error before it checks a file path.
    loop {
        let problems = connector.validate(&supported, &context);
        let count = supported.len();
        supported.retain(|name, _| problems.iter().all(|it| it.is_warning || it.setting != *name));
        if context.path_refusal().is_some() || supported.len() == count {
            return context.path_refusal().map(str::to_owned);
        }
    }
}

/// Returns the first plugin class in a connector's configuration that requires running the
/// connector on the Java worker.
pub(crate) fn foreign_class<'a>(
    worker: &'a WorkerConfig,
    config: &'a Properties,
) -> Option<&'a str> {
    let value = |name: &str| config.get(name).map(|it| it.trim());
    let class = value("connector.class").filter(|_| !selects(config, "native"))?;
    let is_native =
        |it: &Plugin| !selects(config, "java") && !fallback::prefers_installed_plugin(worker, *it);
    let Some(plugin) = worker.plugin(class).ok().filter(is_native) else {
        return Some(class);
    };
    let converters = Part::ALL.into_iter().filter_map(|part| {
        let class = value(part.setting())
            .or(plugin.connector().default_converter())
            .unwrap_or(worker.text(part.setting()));
        let lacks_feature = |found: Class| {
            found.name() == CLOUD_EVENTS && converters::create(worker, config, part).is_err()
        };
        Class::find(class, part).is_none_or(lacks_feature).then_some(class)
    });
    let classes = |list: &'static str| {
        let aliases = value(list).unwrap_or_default().split(',');
        aliases.filter_map(move |alias| value(&format!("{list}.{}.type", alias.trim())))
    };
    let transforms = classes("transforms").filter(|class| transforms::find(class).is_none());
    let predicates = classes("predicates").filter(|class| predicates::find(class).is_none());
    let own = foreign_settings(plugin, config).map(|(_, class)| class.trim());
    converters.chain(transforms).chain(predicates).chain(own).next()
}

/// The connectors in the Java worker's config topic.
#[derive(Default)]
struct JavaConfigs(BTreeMap<String, Properties>);

impl State for JavaConfigs {
    fn apply(&mut self, key: &str, value: Option<&[u8]>) -> Option<()> {
        if let Some(name) = key.strip_prefix("connector-") {
            match value {
                Some(bytes) => {
                    let config = serde_json::from_slice(bytes)
                        .ok()
                        .and_then(|json| store::configs::properties(&json));
                    self.0.insert(name.to_owned(), config.unwrap_or_default())
                }
                None => self.0.remove(name),
            };
        }
        Some(())
    }
}

/// A request for the Java worker or for another worker.
pub(crate) struct Call<'a> {
    pub method: Method,
    /// The request path, including the query string.
    pub path: &'a str,
    /// The HTTP headers of the caller's request. Credentials in them are forwarded to the leader
    /// worker, but never to the Java worker.
    pub headers: &'a HeaderMap,
    pub body: Bytes,
}

impl Call<'_> {
    pub(crate) fn is_forwarded(&self) -> bool {
        self.headers.contains_key(FORWARDED)
    }

    /// Forwards the request to another worker of the group, with the caller's credentials. It is
    /// abandoned if `replaced` completes, which means that another worker is responsible now.
    pub(crate) async fn forward(
        &self,
        peers: &Peers,
        url: &str,
        replaced: impl Future<Output = ()>,
    ) -> Result<Response<Bytes>, HttpError> {
        let mut request = request(url, self, self.headers.get(header::AUTHORIZATION))?;
        request.headers_mut().insert(FORWARDED, HeaderValue::from_static("1"));
        peers.send_until_replaced(request, replaced).await
    }
}

pub(crate) struct JavaWorker {
    context: Context,
    /// A separate HTTP client for the Java worker, because the host's client refuses plain HTTP if
    /// the host uses TLS.
    loopback: Peers,
    names: OnceCell<Table<JavaConfigs>>,
    /// The Java worker's REST endpoint, or the reason why it is unavailable.
    endpoint: watch::Sender<Result<Endpoint, Unavailable>>,
}

impl JavaWorker {
    pub(crate) fn new(context: Context) -> Self {
        let loopback = Peers::trusting(Properties::new(), REQUEST_TIMEOUT)
            .expect("no properties are valid properties");
        Self {
            context,
            loopback,
            names: OnceCell::new(),
            endpoint: watch::Sender::new(Err(Unavailable::Starting)),
        }
    }

    /// The names of the Java worker's connectors. A distributed worker knows them even while the
    /// Java worker is down.
    pub(crate) async fn names(&self, worker: &Worker) -> Result<BTreeSet<String>, HttpError> {
        if !worker.config.is_distributed() {
            let call = Call {
                method: Method::GET,
                path: "/connectors",
                headers: &HeaderMap::new(),
                body: Bytes::new(),
            };
            let response = self.send(worker, call, true).await.ok();
            return Ok(response
                .and_then(|it| serde_json::from_slice(it.body()).ok())
                .unwrap_or_default());
        }
        let topic = settings::own_name(&worker.config, "config.storage.topic");
        let table = self
            .names
            .get_or_try_init(|| {
                Table::open(store::topic(&worker.base, &worker.config, "config", &topic))
            })
            .await?;
        let _ = timeout(REFRESH_TIMEOUT, table.refresh()).await;
        Ok(table.read(|names| names.0.keys().cloned().collect()))
    }

    /// Returns a connector's settings as read from the config topic by the last call of
    /// [`Self::names`]. Returns `None` if there is no config topic.
    pub(crate) fn config(&self, name: &str) -> Option<Properties> {
        self.names.get()?.read(|names| names.0.get(name).cloned())
    }

    /// The class or setting that makes a connector run in the Java worker. `None` if there is no
    /// config topic to read its settings from.
    pub(crate) fn reason(&self, worker: &WorkerConfig, name: &str) -> Option<String> {
        let config = self.config(name)?;
        let selection = selects(&config, "java").then_some(WORKER);
        selection
            .or_else(|| foreign_class(worker, &config))
            .or_else(|| fallback::lacking_features(worker, &config).pop())
            .map(str::to_owned)
    }

    /// Sends a REST request to the local Java worker, or forwards it if another worker leads the
    /// Connect group. If `waits` is set, waits for the Java worker to start.
    pub(crate) async fn send(
        &self,
        worker: &Worker,
        call: Call<'_>,
        waits: bool,
    ) -> Result<Response<Bytes>, HttpError> {
        let unavailable = |cause: &Unavailable| {
            HttpError::new(
                StatusCode::SERVICE_UNAVAILABLE,
                format!("The Java worker is not available. {cause}"),
            )
        };
        let mut endpoint = self.endpoint.subscribe();
        let mut assignment = worker.assignment.subscribe();
        let deadline = sleep(if waits { START_TIMEOUT } else { Duration::ZERO });
        tokio::pin!(deadline);

        loop {
            let (state, leader) = (
                endpoint.borrow_and_update().clone(),
                other_leader(worker, &assignment.borrow_and_update()),
            );
            let cause = match (leader, state) {
                (Some(_), _) if call.is_forwarded() => Unavailable::LeaderChanging,
                (Some(url), _) => {
                    let has_moved = |now: &Assignment| now.is_member && now.leader_url != url;
                    let replaced = async {
                        // The wait cannot fail, because the worker owns the sender.
                        let _ = worker.assignment.subscribe().wait_for(has_moved).await;
                    };
                    let outcome = call.forward(self.context.peers(), &url, replaced).await;

                    // The former leader may have executed the request, so only one that can be
                    // repeated goes to the new leader.
                    let is_repeatable = [Method::GET, Method::PUT].contains(&call.method);
                    if outcome.is_err() && is_repeatable && has_moved(&assignment.borrow()) {
                        continue;
                    }
                    return outcome;
                }
                (None, Ok(child)) => return self.send_to(&child, &call).await,
                (None, Err(cause)) => cause,
            };

            tokio::select! {
                _ = endpoint.changed() => {}
                _ = assignment.changed() => {}
                () = &mut deadline => return Err(unavailable(&cause)),
            }
        }
    }

    async fn send_to(
        &self,
        child: &Endpoint,
        call: &Call<'_>,
    ) -> Result<Response<Bytes>, HttpError> {
        self.loopback.send(request(&child.url, call, Some(&child.authorization))?).await
    }

    /// Keeps a Java worker running while this worker leads. Returns after `stop`, when the process
    /// has ended.
    pub(crate) async fn supervise(
        &self,
        worker: &Worker,
        initial: &[NewConnector],
        stop: &CancellationToken,
    ) {
        let mut assignment = worker.assignment.subscribe();
        let mut delays = Delays::new(MIN_RESTART_DELAY, MAX_RESTART_DELAY);

        loop {
            let leads = async {
                assignment
                    .wait_for(|it| it.is_leader || !worker.config.is_distributed())
                    .await
                    .is_ok()
            };
            if stop.run_until_cancelled(leads).await.is_none() || stop.is_cancelled() {
                return;
            }

            let started = Instant::now();
            let Err(cause) = self.run_once(worker, initial, stop).await else { continue };

            let delay = delays.after_run(started.elapsed());
            tracing::error!(
                cause = cause.to_string(),
                delay_s = delay.as_secs(),
                "the Java worker has failed; restarting it"
            );
            self.endpoint.send_modify(|state| *state = Err(Unavailable::Restarting(cause.into())));
            stop.run_until_cancelled(sleep(delay)).await;
        }
    }

    /// Runs the Java worker until it ends. Returns `Ok` if it was stopped on purpose.
    async fn run_once(
        &self,
        worker: &Worker,
        initial: &[NewConnector],
        stop: &CancellationToken,
    ) -> Result<(), RunError> {
        let count = worker.admin.run(async |admin| admin.count_brokers_for_replicas().await);
        let Some(brokers) = stop.run_until_cancelled(count).await else {
            return Ok(());
        };

        let brokers = brokers.flatten().map_err(RunError::NoBroker)?;
        let file = settings::worker_file(&worker.config, self.context.client_properties(), brokers);
        let mut process = Process::spawn(&worker.config, file, initial).map_err(RunError::Spawn)?;
        let child = process.endpoint.clone();
        let mut assignment = worker.assignment.subscribe();

        let serve = async {
            let health = Call {
                method: Method::GET,
                path: "/health",
                headers: &HeaderMap::new(),
                body: Bytes::new(),
            };
            while !self
                .send_to(&child, &health)
                .await
                .is_ok_and(|response| response.status().is_success())
            {
                sleep(HEALTH_CHECK_INTERVAL).await;
            }

            tracing::info!(url = child.url, "the Java worker is ready");
            self.endpoint.send_modify(|state| *state = Ok(child.clone()));
            std::future::pending().await
        };

        tokio::select! {
            cause = process.ended() => return Err(cause),
            // Stop the Java worker only when another worker becomes the leader. Keep it running
            // while there is no leader, such as during a broker outage.
            _ = async {
                assignment.wait_for(|it| other_leader(worker, it).is_some()).await.is_ok()
            } => {}
            () = stop.cancelled() => {}
            () = serve => {}
        }

        self.endpoint.send_modify(|state| *state = Err(Unavailable::Starting));
        process.stop().await;
        Ok(())
    }
}

/// The leader's URL, if the leader is known and is another worker.
fn other_leader(worker: &Worker, assignment: &Assignment) -> Option<String> {
    (worker.config.is_distributed() && assignment.is_member && !assignment.is_leader)
        .then(|| assignment.leader_url.clone())
}

fn request(
    url: &str,
    call: &Call<'_>,
    authorization: Option<&HeaderValue>,
) -> Result<Request<Bytes>, HttpError> {
    let builder = Request::builder()
        .method(&call.method)
        .uri(format!("{url}{}", call.path))
        .header(header::CONTENT_TYPE, "application/json");
    let builder = authorization
        .into_iter()
        .fold(builder, |builder, value| builder.header(header::AUTHORIZATION, value));
    builder
        .body(call.body.clone())
        .map_err(|error| HttpError::new(StatusCode::BAD_GATEWAY, error.to_string()))
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;
    use headwater_connect_data::{ConfigDef, ConnectError, Setting};
    use headwater_connector_api::{Connector, SinkConnector, SinkTask, async_trait};
    use headwater_host::Settings;

    use super::*;
    use crate::settings::{Mode, ROWS};

    #[test]
    fn any_class_that_we_lack_sends_a_connector_to_java() {
        let settings = Settings::parse(ROWS, "", &Properties::new()).expect("defaults");
        let plugins = const {
            &[headwater_connector_api::Plugin::Source(&headwater_connector_files::FileStreamSource)]
        };
        let worker = WorkerConfig::new(Mode::Distributed, settings, plugins, None);
        let native = properties([
            ("connector.class", "FileStreamSource"),
            ("transforms", "t"),
            ("transforms.t.type", "org.apache.kafka.connect.transforms.Filter"),
            ("transforms.unused.type", "x.Unused"),
            ("predicates", " p"),
        ]);
        assert_eq!(foreign_class(&worker, &native), None);
        for setting in
            ["connector.class", "header.converter", "transforms.t.type", "predicates.p.type"]
        {
            let mut config = native.clone();
            config.insert(setting.to_owned(), "x.Foreign".to_owned());
            assert_eq!(foreign_class(&worker, &config), Some("x.Foreign"), "{setting}");
        }
    }

    struct Partitioned;

    impl Connector for Partitioned {
        fn class(&self) -> &'static str {
            "test.Partitioned"
        }

        fn task_class(&self) -> &'static str {
            "test.PartitionedTask"
        }

        fn config_def(&self) -> ConfigDef {
            ConfigDef::new()
                .define(Setting::class("partitioner").one_of(&["x.Native"]))
                .define(
                    Setting::string("connection.url")
                        .one_of(&["jdbc:postgresql://database.invalid/unused"]),
                )
                .define(Setting::string("parquet.codec").one_of(&["gzip"]))
                .define(Setting::string("auth.type").one_of(&["basic"]))
                .refuse(&["acl"], "unsafe")
                .refuse(&["timestamp.fields.list"], "not implemented")
        }
    }

    #[async_trait]
    impl SinkConnector for Partitioned {
        async fn start(
            &self,
            _: &Properties,
            _: headwater_connector_api::Context,
        ) -> Result<Box<dyn SinkTask>, ConnectError> {
            Err(ConnectError::fatal("It is never started."))
        }
    }

    #[test]
    fn a_lacking_feature_sends_a_connector_to_java_unless_anything_else_is_refused() {
        let settings = Settings::parse(ROWS, "", &Properties::new()).expect("defaults");
        let worker = WorkerConfig::new(
            Mode::Service,
            settings,
            const { &[Plugin::Sink(&Partitioned)] },
            None,
        );

        let feature = "timestamp.fields.list";
        for (setting, expected) in [
            ((WORKER, "auto"), true),
            ((WORKER, "native"), false),
            ((feature, ""), false),
            (("acl", "x"), false),
            (("encryption", "on"), false),
        ] {
            let config = properties([
                ("name", "n"),
                ("topics", "t"),
                ("connector.class", "Partitioned"),
                (feature, "x"),
                setting,
            ]);
            assert_eq!(fallback::lacks_only_features(&worker, &config), expected, "{setting:?}");
        }

        for (format, expected) in [("json", None), ("avro", Some(CLOUD_EVENTS))] {
            let config = properties([
                ("connector.class", "Partitioned"),
                ("value.converter", CLOUD_EVENTS),
                ("value.converter.serializer.type", format),
            ]);
            assert_eq!(foreign_class(&worker, &config), expected);
        }
    }

    #[tokio::test]
    async fn a_lacking_database_or_choice_is_a_feature_and_hides_no_refusal() {
        let settings = Settings::parse(ROWS, "", &Properties::new()).expect("defaults");
        let worker = WorkerConfig::new(
            Mode::Service,
            settings,
            const { &[Plugin::Sink(&Partitioned)] },
            None,
        );

        for (setting, expected) in [
            (("connection.url", "jdbc:oracle:thin:@db:1521:orcl"), 0),
            (("connection.url", "jdbc:h2:/data/file"), 1),
            (("parquet.codec", "brotli"), 0),
            (("auth.type", "kerberos"), 1),
        ] {
            let mut config =
                properties([("connector.class", "Partitioned"), ("topics", "t"), setting]);
            assert_eq!(
                fallback::lacks_only_features(&worker, &config),
                expected == 0,
                "{setting:?}"
            );
            assert_eq!(fallback::refusals(&worker, &config).await.len(), expected, "{setting:?}");

            config.insert("acl".to_owned(), "on".to_owned());
            assert_eq!(
                fallback::refusals(&worker, &config).await.len(),
                expected + 1,
                "{setting:?}"
            );
        }
    }

    #[tokio::test]
    async fn a_java_class_does_not_hide_a_refusal() {
        let settings = Settings::parse(ROWS, "", &Properties::new()).expect("defaults");
        let worker = WorkerConfig::new(
            Mode::Service,
            settings,
            const { &[Plugin::Sink(&Partitioned)] },
            None,
        );
        for class in ["value.converter", "transforms.t.type", "partitioner"] {
            for (setting, selection, expected) in [
                ("timestamp.fields.list", "auto", 0),
                ("acl", "auto", 1),
                ("encryption", "auto", 1),
                ("acl", "java", 0),
            ] {
                let config = properties([
                    ("connector.class", "Partitioned"),
                    ("topics", "t"),
                    ("transforms", "t"),
                    (class, "x.Foreign"),
                    (setting, "on"),
                    (WORKER, selection),
                ]);
                let refusals = fallback::refusals(&worker, &config).await;
                assert_eq!(refusals.len(), expected, "{class}, {setting}: {refusals:?}");
            }
        }
    }

    #[test]
    fn a_class_setting_or_a_selection_sends_a_connector_to_java_and_a_refusal_does_not() {
        let settings = Settings::parse(ROWS, "", &Properties::new()).expect("defaults");
        let plugins = const {
            &[Plugin::Sink(&Partitioned), Plugin::Sink(&headwater_connector_files::FileStreamSink)]
        };
        let worker = WorkerConfig::new(Mode::Service, settings, plugins, None);
        for (partitioner, selection, expected) in [
            ("x.Native", "auto", None),
            ("x.Foreign", "auto", Some("x.Foreign")),
            ("x.Foreign", "native", None),
            ("x.Native", "java", Some("Partitioned")),
        ] {
            let config = properties([
                ("connector.class", "Partitioned"),
                ("partitioner", partitioner),
                (WORKER, selection),
                ("acl", "x"),
            ]);
            assert_eq!(foreign_class(&worker, &config), expected);
        }
        let outside = properties([
            ("connector.class", "FileStreamSink"),
            ("file", "/outside"),
            (WORKER, "java"),
        ]);
        assert!(refused_path(&worker, &outside).is_some());
    }
}
