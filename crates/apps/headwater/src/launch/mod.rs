//! Runs a node, from its start to the signal that stops it.

pub mod banner;
mod child;
pub mod companion;
pub mod ephemeral;
pub mod first_definition;
pub mod first_topics;
pub mod former_tokens;
pub mod hidden_overrides;
pub mod port_file;
pub mod reserved_port;

use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_broker::api::Scope;
use headwater_broker::node::{self, Node};
use headwater_runtime::sync::{Either, Either3, select2, select3};
use headwater_runtime::{
    LocalBoxFuture, RealConfig, RealGround, Runtime, Signal, install_panic_policy,
    raise_open_file_limit,
};

use crate::cluster::waiting;
use crate::data_directory;
use crate::failure::Failure;
use crate::nodes::{RunFile, Running};
use crate::permissions::close_to_others;
use crate::services::{Plan, Supervisor, directory_beside};
use crate::storage::directories;
use crate::terminal::logging;
use companion::ChildCommand;
use ephemeral::Ephemeral;
use first_definition::FirstDefinition;
use first_topics::FirstTopic;
use port_file::PortFile;
use reserved_port::ReservedPort;

/// The value of `--port-file` that means standard output.
pub const STANDARD_OUTPUT: &str = "-";

/// Launch options: how the node was started, and the actions to take once it is ready.
#[derive(Default)]
pub struct Ready<'a> {
    /// The command, as `headwater list` shows it.
    pub command: &'static str,
    /// The file to which the node writes its port once it is ready; `-` means standard output.
    pub port_file: Option<PathBuf>,
    /// Print the banner on standard output. Otherwise readiness is only logged.
    pub banner: bool,
    /// This start has created the node's cluster.
    pub is_new_cluster: bool,
    /// Whether a client listener on 127.0.0.1 also binds the IPv6 loopback address `::1`.
    pub ipv6_loopback: bool,
    /// Whether the node belongs to the process that started it, such as a test.
    pub owned: bool,
    /// Whether startup fails if the node's run file cannot be written, because another process
    /// waits for that file to find the node.
    pub must_be_found: bool,
    /// The temporary directory, which is deleted even if the node is killed.
    pub ephemeral: Option<&'a Ephemeral>,
    /// Topics to create before the node reports that it is ready.
    pub topics: &'a [FirstTopic],
    /// A definition to apply before the node reports that it is ready.
    pub definition: Option<FirstDefinition>,
    /// A command whose exit stops the node.
    pub companion: Option<&'a ChildCommand>,
    /// The properties file for local clients, if they must authenticate.
    pub client_config: Option<PathBuf>,
    /// The services that run as a child process.
    pub services: Option<Plan>,
    /// A line to print on standard output when the node is ready.
    pub says: Option<&'static str>,
    /// Advice to add to the error if a listener's port is in use.
    pub port_conflict_hint: Option<&'static str>,
    /// Runs after all ports are bound, and before the node reports that it is ready or starts its
    /// services. An error fails the start.
    pub before_ready: Option<&'a dyn Fn() -> Result<(), Failure>>,
    /// A task to run once the node is ready. The node stops if it fails.
    pub then: Option<&'a PostStartTask>,
}

/// A task that needs a ready node.
pub type PostStartTask = dyn Fn(Runtime, Running) -> LocalBoxFuture<'static, Result<(), Failure>>;

/// Runs the node until SIGINT, SIGTERM or SIGHUP, or until the command started with it exits. A
/// second signal skips the clean shutdown.
pub fn run(config: NodeConfig, ready: &Ready<'_>) -> Result<ExitCode, Failure> {
    install_panic_policy();
    let config = crate::security_profile::name_services(config, ready.services.as_ref())?;
    close_directories_of(&config);
    ready.services.iter().for_each(Plan::close_directories);
    if let Some(file) = &ready.port_file {
        PortFile::clear(file)?;
    }
    match raise_open_file_limit() {
        Ok(limit) => tracing::debug!(limit, "open files"),
        Err(error) => tracing::warn!(%error, "cannot raise the limit of open files"),
    }
    let mut ground = RealConfig::default();
    if config.cores() > 0 {
        ground.data_cores = config.cores();
    }
    let ground = RealGround::start(&ground).map_err(|error| Failure::about("threads", error))?;
    ground.block_on(|runtime| serve(runtime, config, ready))
}

fn start_failure(error: &node::NodeError, ready: &Ready<'_>) -> Failure {
    match (error, ready.port_conflict_hint) {
        (node::NodeError::Listen(_, cause), Some(hint))
            if cause.kind() == io::ErrorKind::AddrInUse =>
        {
            Failure(format!("{error}\n{hint}"))
        }
        _ => Failure(error.to_string()),
    }
}

async fn serve(
    runtime: Runtime,
    config: NodeConfig,
    ready: &Ready<'_>,
) -> Result<ExitCode, Failure> {
    let mut this = describe_starting_node(&config, ready);
    let run_file = run_file(&this, ready)?.map(Arc::new);
    let started = runtime.now();
    let mut signal = pin!(runtime.shutdown_signal());

    let saved_ports = ReservedPort::of_controllers([&config]);
    let record_validator = crate::services::record_validator(&config);
    let object_store = crate::object_store::open(&runtime, &config)?;
    let options =
        node::StartOptions { ipv6_loopback: ready.ipv6_loopback, record_validator, object_store };

    let waiting = waiting::log_cause(&runtime, config.metadata_log_dir.clone().into());
    let mut node = match select3(
        signal.as_mut(),
        node::start_with(&runtime, config, options),
        waiting,
    )
    .await
    {
        Either3::First(_) => return Ok(ExitCode::SUCCESS),
        Either3::Second(node) => node.map_err(|error| start_failure(&error, ready))?,
        Either3::Third(never) => match never {},
    };
    let took_ms = (runtime.now() - started).as_millis();
    drop(saved_ports);

    logging::attach(&node.broker().loggers);
    complete(&mut this, &node);

    let mut services = None;
    let outcome = serve_until_stopped(
        &runtime,
        (&mut node, &mut services),
        (this, run_file.as_ref()),
        ready,
        signal,
        took_ms,
    )
    .await;

    let stop = async {
        child::stop(services).await;
        node.stop().await
    };
    let stopped = match select2(stop, runtime.impatient_signal()).await {
        Either::First(stopped) => stopped,
        Either::Second(_) => {
            return Err(Failure(
                "stopped at once by a second signal; the next start will recover its logs"
                    .to_owned(),
            ));
        }
    };

    let code = outcome?;
    stopped.map_err(Failure::of)?;
    tracing::info!("stopped");
    Ok(code)
}

/// Announces that the node is ready, and waits until it has to stop.
async fn serve_until_stopped(
    runtime: &Runtime,
    (node, supervisor): (&mut Node, &mut Option<Supervisor>),
    (mut this, run_file): (Running, Option<&Arc<RunFile>>),
    ready: &Ready<'_>,
    signal: impl Future<Output = io::Result<Signal>>,
    took_ms: u128,
) -> Result<ExitCode, Failure> {
    this.kerberos_address = kerberos_address(node, &this);
    let directory = ready.client_config.as_deref().and_then(Path::parent);
    former_tokens::remove(runtime, node.broker(), directory).await?;
    let address = this.address().unwrap_or_default();
    first_topics::make(runtime, &address, ready.client_config.as_deref(), ready.topics).await?;

    let mut services =
        ready.services.as_ref().map(|plan| child::bind(plan, &mut this)).transpose()?;
    ready.before_ready.map_or(Ok(()), |step| step())?;

    let mut signal = pin!(signal);
    let listing = child::Listing::new(&this, run_file);
    if let Some(definition) = &ready.definition {
        // The definition may need the services, which otherwise start after the announcement.
        *supervisor = services.take().map(|bound| child::spawn(bound, &listing)).transpose()?;

        match select3(definition.apply(runtime, &this), node.failed(), signal.as_mut()).await {
            Either3::First(outcome) => outcome?,
            Either3::Second(why) => return Err(Failure(why)),
            Either3::Third(_) => return Ok(ExitCode::SUCCESS),
        }
    }

    // Write the node's addresses to its run file. `start --background` waits for this update.
    if let Err(error) = listing.publish() {
        tracing::warn!(%error, "cannot record the listeners of this node for `headwater list`");
    }
    let _port_file = announce(&this, ready)?;

    // Log Kafka's exact startup message, "Kafka Server started", because some tools wait for it in
    // a broker's log.
    let metrics = this.metrics.as_deref().unwrap_or("off");
    tracing::info!(listeners = this.listeners.join(","), metrics, took_ms, "Kafka Server started");

    if let Some(bound) = services {
        *supervisor = Some(child::spawn(bound, &listing)?);
    }

    let end = async {
        match ready.companion {
            Some(companion) => {
                companion
                    .run(
                        runtime,
                        &address,
                        ready.client_config.as_deref(),
                        this.services.as_deref(),
                        signal,
                    )
                    .await
            }
            None => {
                let signal = signal.await.map_err(|error| Failure::about("signals", error))?;
                tracing::info!(?signal, "stopping");
                Ok(ExitCode::SUCCESS)
            }
        }
    };
    let sequel = async {
        if let Some(then) = ready.then {
            then(runtime.clone(), this.clone()).await?;
        }
        std::future::pending().await
    };

    match select3(end, node.failed(), sequel).await {
        Either3::First(outcome) | Either3::Third(outcome) => outcome,
        Either3::Second(why) => Err(Failure(why)),
    }
}

/// The address that the broker has registered for its main client listener, if that has GSSAPI.
fn kerberos_address(node: &Node, running: &Running) -> Option<String> {
    let (listener, _) = running.listeners.first()?.split_once("://")?;
    let has_gssapi = node.broker().config.file().logins(listener)?.kerberos.is_some();

    let image = node.broker().image();
    let endpoint = image.cluster.broker(node.broker().node_id)?.listeners.get(listener)?;
    has_gssapi.then(|| HostPort { host: endpoint.host.clone(), port: endpoint.port }.to_string())
}

/// The contents of the run file before the node has started.
fn describe_starting_node(config: &NodeConfig, ready: &Ready<'_>) -> Running {
    let of = |key: &str| {
        config.file_texts().get(key).map(|text| text.trim().to_owned()).unwrap_or_default()
    };
    Running {
        node_id: config.node_id.0.to_string(),
        roles: of("process.roles"),
        command: ready.command.to_owned(),
        // Store the data directories as absolute paths, because the commands that read the run file
        // may have other working directories.
        data: directories(config).into_iter().map(whole_path).collect(),
        log: log_file(),
        owned: ready.owned,
        client_config: ready.client_config.as_ref().map(|file| file.display().to_string()),
        ..Running::this_process()
    }
}

fn whole_path(folder: String) -> String {
    std::path::absolute(&folder).map_or(folder, |path| path.display().to_string())
}

/// The path of standard error, if it is a regular file.
fn log_file() -> Option<String> {
    let path = headwater_runtime::os::descriptor_path(std::io::stderr().as_fd())?;
    path.metadata().ok().filter(std::fs::Metadata::is_file)?;
    path.to_str().map(str::to_owned)
}

/// Writes the run file, through which `headwater list` and `headwater stop` find this node. A
/// failure is only a warning, unless another process is waiting for the file.
fn run_file(this: &Running, ready: &Ready<'_>) -> Result<Option<RunFile>, Failure> {
    match RunFile::of_this_user(this) {
        Ok(file) => Ok(Some(file)),
        Err(error) if ready.must_be_found => {
            Err(Failure::about("the directory of run files", error))
        }
        Err(error) => {
            tracing::warn!(%error, "`headwater list` and `stop` will not find this node");
            Ok(None)
        }
    }
}

/// Fills in the node details that are known only after startup, such as its bound addresses and
/// cluster id. Client listeners are listed first.
fn complete(this: &mut Running, node: &Node) {
    let mut bound: Vec<_> = node.bound().iter().collect();
    bound.sort_by_key(|bound| bound.scope != Scope::Broker);
    this.listeners =
        bound.iter().map(|bound| format!("{}://{}", bound.name, bound.address)).collect();
    let scheme = if node.encrypts_metrics() { "https://" } else { "" };
    this.metrics = node.metrics_address().map(|address| format!("{scheme}{address}"));
    this.cluster_id = node.cluster_id().to_owned();
    let image = node.broker().image();
    let off =
        banner::GROUP_FEATURES.iter().filter(|(feature, _)| image.features.level(feature) == 0);
    this.features_off = off.map(|(feature, _)| (*feature).to_owned()).collect();
}

/// Writes the port file and prints the readiness output.
pub fn announce(this: &Running, ready: &Ready<'_>) -> Result<Option<PortFile>, Failure> {
    let mut text = ready.says.map(|line| format!("{line}\n")).unwrap_or_default();
    let file = match (&ready.port_file, this.port()) {
        (Some(file), Some(port)) if file.as_os_str() == STANDARD_OUTPUT => {
            text.push_str(&format!("{port}\n"));
            None
        }
        (Some(file), Some(port)) => Some(PortFile::write(file, port, |file| {
            if let Some(ephemeral) = ready.ephemeral {
                ephemeral.keep(file);
            }
        })?),
        _ => None,
    };
    if ready.banner {
        text.push_str(&banner::text(
            this,
            ready.is_new_cluster,
            &banner::program(),
            "Ctrl-C stops it.",
        ));
    }
    let mut out = io::stdout().lock();
    let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
    written.map_err(|error| Failure::about("standard output", error))?;
    Ok(file)
}

/// Closes a node's log directories, and the services' directories beside them, to other accounts.
/// One that is not formatted may be a mistyped path, and is left alone.
fn close_directories_of(config: &NodeConfig) {
    let logs = config.log_dirs.iter().chain([&config.metadata_log_dir]).map(Path::new);
    for directory in logs.filter(|directory| data_directory::is_of_node(directory)) {
        close_to_others(directory);
        close_to_others(&directory_beside(directory));
    }
}
