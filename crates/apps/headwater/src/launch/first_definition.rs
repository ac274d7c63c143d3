//! Applies a definition at the first start of a new cluster, before the node reports that it is
//! ready: `--apply DIR`.
//!
//! A restart applies nothing, because old files could restore revoked rights. So a marker file in
//! the data directory exists from before the first start until the definition has been applied, and
//! only a start that finds it applies.

use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use headwater_runtime::Runtime;

use crate::failure::Failure;
use crate::nodes::Running;
use crate::remote::service_clients::VARIABLES;

const MARKER_FILE: &str = ".headwater_apply";
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The definition of a new cluster.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct ApplyOptions {
    /// Apply this directory, as `headwater apply` does, before a new cluster is ready. A restart
    /// applies nothing.
    #[arg(long, value_name = "DIR")]
    pub apply: Option<PathBuf>,
    /// An option for that `headwater apply`, such as --test-cluster or --secrets=DIR; can be
    /// repeated.
    #[arg(
        long = "apply-option",
        value_name = "OPTION",
        requires = "apply",
        allow_hyphen_values = true
    )]
    pub apply_options: Vec<String>,
}

/// What a node knows about its cluster at its first start. The marker file has it as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Marker {
    /// The cluster is new, and has all its brokers when the definition is applied.
    AllRunning,
    /// The cluster is new, and other brokers may still be starting.
    NewCluster,
    /// The node is new, and its cluster may not be.
    Undecided,
}

impl Marker {
    fn text(self) -> &'static str {
        match self {
            Marker::AllRunning => "all-running\n",
            Marker::NewCluster => "new-cluster\n",
            Marker::Undecided => "undecided\n",
        }
    }

    /// Any other text, such as that of an interrupted write, counts as undecided.
    pub fn read(file: &Path) -> Result<Marker, Failure> {
        let text = fs::read(file).map_err(|error| Failure::about(file.display(), error))?;
        let known = [Marker::AllRunning, Marker::NewCluster];
        Ok(known.into_iter().find(|it| it.text().as_bytes() == text).unwrap_or(Marker::Undecided))
    }

    pub fn write(self, file: &Path) -> Result<(), Failure> {
        let write = || {
            fs::create_dir_all(directory_of(file))?;
            let mut opened = File::create(file)?;
            opened.write_all(self.text().as_bytes())?;
            opened.sync_all()?;
            File::open(directory_of(file))?.sync_all()
        };
        write().map_err(|error| Failure::about(file.display(), error))
    }
}

fn directory_of(marker: &Path) -> &Path {
    marker.parent().expect("the marker is in a data directory")
}

/// The removal is synced, because a marker that reappeared would apply old files.
fn remove(marker: &Path) -> Result<(), Failure> {
    if !marker.exists() {
        return Ok(());
    }
    let removed =
        fs::remove_file(marker).and_then(|()| File::open(directory_of(marker))?.sync_all());
    removed.map_err(|error| Failure::about(marker.display(), error))
}

/// A definition that this start has to apply.
pub struct FirstDefinition {
    directory: PathBuf,
    options: Vec<String>,
    marker: PathBuf,
    is_quiet: bool,
}

impl ApplyOptions {
    /// Decides whether this start applies the definition. `first_start` is set if the node has
    /// never run, and the call must then precede its first write.
    pub fn pending(
        &self,
        data: &Path,
        first_start: Option<Marker>,
        is_quiet: bool,
    ) -> Result<Option<FirstDefinition>, Failure> {
        let marker = data.join(MARKER_FILE);
        // After a start without a definition, the cluster is no longer new.
        let Some(directory) = &self.apply else { return remove(&marker).map(|()| None) };

        if let Some(state) = first_start {
            fs::metadata(directory).map_err(|error| Failure::about(directory.display(), error))?;
            state.write(&marker)?;
        } else if !marker.exists() {
            if !is_quiet {
                let directory = directory.display();
                eprintln!(
                    "The cluster exists, so {directory} is not applied. `headwater apply` does."
                );
            }
            return Ok(None);
        }

        let (directory, options) = (directory.clone(), self.apply_options.clone());
        Ok(Some(FirstDefinition { directory, options, marker, is_quiet }))
    }
}

/// A process that is killed if the start ends before it.
struct Applying(Child);

impl Drop for Applying {
    fn drop(&mut self) {
        // Both fail only if the process has already ended.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl FirstDefinition {
    /// Runs `headwater apply` against `node`. It is a process of its own, because it blocks on
    /// files and on the services, which a node's threads must not.
    pub async fn apply(&self, runtime: &Runtime, node: &Running) -> Result<(), Failure> {
        let failed = |error| Failure::about("the process of --apply", error);
        let mut process = Applying(self.command(node)?.spawn().map_err(failed)?);

        loop {
            match process.0.try_wait().map_err(failed)? {
                None => runtime.sleep(POLL_INTERVAL).await,
                Some(status) if status.success() => return remove(&self.marker),
                Some(_) => {
                    let directory = self.directory.display();
                    return Err(Failure(format!(
                        "{directory} was not applied. The next start tries again."
                    )));
                }
            }
        }
    }

    fn command(&self, node: &Running) -> Result<Command, Failure> {
        let no_broker =
            || Failure("Only a node with the role broker can apply a definition.".into());
        let defaults = [
            ("--server", Some(node.address().ok_or_else(no_broker)?)),
            ("--command-config", node.client_config.clone()),
            ("--services-url", node.services.clone()),
        ];

        let mut command = Command::new(headwater_runtime::os::executable());
        command.arg0("headwater").arg("apply").arg("--first-start").arg(&self.marker);
        for (flag, value) in defaults {
            if self.options.iter().all(|option| option.split('=').next() != Some(flag)) {
                command.args(value.map(|value| format!("{flag}={value}")));
            }
        }
        command.args(&self.options).arg("--").arg(&self.directory);

        // These variables would name the services of another cluster.
        for name in VARIABLES {
            command.env_remove(name);
        }
        // Standard output may be reserved for the port.
        let output = if self.is_quiet { Stdio::null() } else { io::stderr().into() };
        command.stdin(Stdio::null()).stdout(output);
        Ok(command)
    }
}
