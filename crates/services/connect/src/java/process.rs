//! One run of the Java worker's JVM.

use std::fs::{self, DirBuilder, File};
use std::io::{self, Read as _};
use std::net::{Ipv4Addr, TcpListener};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use axum::http::HeaderValue;
use headwater_client::config::properties;
use headwater_connect_data::Properties;
use headwater_connector_api::FileAccess;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::time::timeout;

use super::error::RunError;
use crate::connector_file::NewConnector;
use crate::settings::{Mode, WorkerConfig};

/// How long the JVM may take to stop its tasks and commit their offsets.
const STOP_TIMEOUT: Duration = Duration::from_secs(8);
const MAX_LOG_LINE_BYTES: u64 = 8192;
const USER: &str = "headwater";
const AUTHENTICATION_PACKAGE: &str = "org.apache.kafka.connect.rest.basic.auth.extension";

/// A shell script that execs the JVM and leaves a watchdog reading a pipe from this process. On a
/// line of input, the watchdog sends SIGTERM. On EOF, also after SIGKILL of this process, it
/// deletes the directory (`$0`) and kills the process group. The kernel's parent-death signal would
/// need `unsafe`, and is tied to the spawning thread.
const LAUNCHER: &str = r#"exec 3<&0 </dev/null
{ read -r _ && kill -TERM $$ && read -r _; rm -rf -- "$0"; kill -KILL 0; } <&3 >/dev/null 2>&1 &
exec "$@" 3<&- 2>&1"#;

/// The Java worker's Log4j configuration. The level is WARN, because at INFO Kafka logs connectors'
/// settings.
const LOG_SETTINGS: &str = "appender.out.type=Console\nappender.out.name=out\n\
    appender.out.layout.type=PatternLayout\n\
    appender.out.layout.pattern=%p %X{connector.context}%m (%c{1})%n\nrootLogger.level=WARN\n\
    rootLogger.appenderRef.out.ref=out\n";

/// The URL and credentials of the Java worker's REST server.
#[derive(Clone)]
pub(super) struct Endpoint {
    pub url: String,
    pub authorization: HeaderValue,
}

/// The Java worker's process. Dropping this handle kills the JVM.
pub(super) struct Process {
    pub endpoint: Endpoint,
    child: Child,
    watchdog: ChildStdin,
}

impl Process {
    /// Starts the Java Connect worker's JVM. In standalone mode, `initial` lists the connectors
    /// that it starts with.
    pub(super) fn spawn(
        config: &WorkerConfig,
        mut file: Properties,
        initial: &[NewConnector],
    ) -> io::Result<Self> {
        let mut command = java_command(config)?;

        // Pick a free loopback port. If another process binds it before the JVM does, this start
        // fails and the next one picks another port.
        let url = format!("http://{}", TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?);
        let extensions = format!("{AUTHENTICATION_PACKAGE}.BasicAuthSecurityRestExtension");
        file.extend(properties([
            ("listeners", url.as_str()),
            ("rest.extension.classes", &extensions),
        ]));
        file.remove("admin.listeners");

        if config.mode == Mode::Standalone {
            inherit_offsets(
                config.text("offset.storage.file.filename").as_ref(),
                file["offset.storage.file.filename"].as_ref(),
            )?;
        }

        let password = random_text()?;
        let directory = std::path::absolute(std::env::temp_dir())?
            .join(format!("headwater-java-{}", random_text()?));
        DirBuilder::new().mode(0o700).create(&directory)?;

        let mut spawn = || {
            command.extend(write_files(&directory, config.mode, &file, &password, initial)?);
            let mut shell = Command::new("sh");
            shell.arg("-c").arg(LAUNCHER).arg(&directory).args(&command);
            // Run the JVM in the first allowed directory, so that both workers resolve relative
            // paths in config variables the same way.
            if let FileAccess::Restricted { allowed, .. } = &config.files {
                shell.current_dir(allowed.first().filter(|it| it.is_dir()).unwrap_or(&directory));
            }
            shell
                .process_group(0)
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()
        };

        let mut child = spawn().inspect_err(|_| drop(fs::remove_dir_all(&directory)))?;
        tracing::info!(pid = child.id(), "starting the Java worker");
        tokio::spawn(log_output(child.stdout.take().expect("it is piped")));

        let login = format!(
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{USER}\" \
             password=\"{password}\";"
        );
        let client = properties([
            ("security.protocol", "SASL_PLAINTEXT"),
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", &login),
        ]);
        let authorization =
            headwater_host::basic_authorization(&client).expect("it has a user and a password");

        Ok(Self {
            endpoint: Endpoint { url, authorization },
            watchdog: child.stdin.take().expect("it is piped"),
            child,
        })
    }

    /// Waits for the JVM's end, and says how it ended.
    pub(super) async fn ended(&mut self) -> RunError {
        match self.child.wait().await {
            Ok(status) if status.code() == Some(127) => RunError::CommandNotFound,
            Ok(status) => RunError::Exited(status),
            Err(error) => RunError::Wait(error),
        }
    }

    pub(super) async fn stop(mut self) {
        if self.watchdog.write_all(b"\n").await.is_err()
            || timeout(STOP_TIMEOUT, self.child.wait()).await.is_err()
        {
            tracing::warn!("the Java worker did not stop in time; killing it");
            let _ = self.child.kill().await;
        }
    }
}

/// Builds the command line that starts the Java worker's JVM.
fn java_command(config: &WorkerConfig) -> io::Result<Vec<String>> {
    let jars = super::class_path(config).map_err(io::Error::other)?;
    let mut command = vec![config.text("java.command").to_owned()];
    command.extend(config.text("java.options").split_whitespace().map(str::to_owned));
    if config.is_restricted() {
        // Disable automatic config providers, because a connector's own settings could define one
        // that reads any file.
        command.push("-Dorg.apache.kafka.automatic.config.providers=none".to_owned());
    }
    command.extend([
        "-cp".to_owned(),
        Vec::from_iter(jars.iter().map(|jar| jar.display().to_string())).join(":"),
    ]);
    Ok(command)
}

/// Writes the configuration files for a Java Connect worker, and returns the JVM arguments that
/// start the worker with them. The arguments contain no secrets.
fn write_files(
    directory: &Path,
    mode: Mode,
    file: &Properties,
    password: &str,
    initial: &[NewConnector],
) -> io::Result<Vec<String>> {
    let write = |name: &str, text: &str| {
        let path: PathBuf = directory.join(name);
        fs::write(&path, text).map(|()| path.display().to_string())
    };

    let users = write("users.properties", &format!("{USER}={password}\n"))?;
    let jaas = format!(
        "KafkaConnect {{ {AUTHENTICATION_PACKAGE}.PropertyFileLoginModule required file={users:?}; \
         }};\n"
    );

    let entries = file.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let mut arguments = vec![
        format!("-Djava.security.auth.login.config={}", write("jaas.conf", &jaas)?),
        format!("-Dlog4j2.configurationFile={}", write("log4j2.properties", LOG_SETTINGS)?),
        format!(
            "org.apache.kafka.connect.cli.Connect{}",
            if mode == Mode::Standalone { "Standalone" } else { "Distributed" }
        ),
        write("worker.properties", &headwater_base::properties::write(entries))?,
    ];
    for (index, connector) in initial.iter().enumerate() {
        arguments.push(write(&format!("connector-{index}.json"), &connector.to_json())?);
    }

    Ok(arguments)
}

/// Gives the Java worker a copy of the native worker's offsets file, unless it already has its own.
/// Two processes cannot share the file. The copy includes any offsets that an earlier Java worker
/// stored in it.
fn inherit_offsets(ours: &Path, its: &Path) -> io::Result<()> {
    if ours.exists() && !its.exists() {
        let partial = its.with_added_extension("tmp");
        fs::copy(ours, &partial)?;
        fs::rename(partial, its)?;
    }
    Ok(())
}

fn random_text() -> io::Result<String> {
    let mut bytes = [0; 16];
    File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(format!("{:032x}", u128::from_le_bytes(bytes)))
}

async fn log_output(output: ChildStdout) {
    let mut output = BufReader::new(output);
    let mut line = Vec::new();
    while (&mut output)
        .take(MAX_LOG_LINE_BYTES)
        .read_until(b'\n', &mut line)
        .await
        .is_ok_and(|length| length > 0)
    {
        tracing::warn!("Java worker: {}", String::from_utf8_lossy(&line).trim_end());
        line.clear();
    }
}
