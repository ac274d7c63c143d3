//! The command that `headwater run` executes. It starts when the node is ready, and the node stops
//! when it exits.

use std::ffi::OsString;
use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::pin::pin;
use std::process::{Command, ExitCode, ExitStatus};

use headwater_runtime::sync::{Either, oneshot, select2};
use headwater_runtime::{Runtime, Signal, terminate};

use crate::data_directory::LIBRDKAFKA_FILE;
use crate::failure::Failure;
use crate::services;

/// The base exit code for a command that was killed by a signal. As in shells, the signal's number
/// is added to it.
const SIGNALLED: i32 = 128;

/// A command, with the environment variables that pass the node's address to it.
#[derive(Debug, Default)]
pub struct ChildCommand {
    /// The child process's program name, followed by its arguments.
    pub words: Vec<OsString>,
    /// The names of the environment variables that pass the node's address to the child command.
    pub variables: Vec<String>,
}

impl ChildCommand {
    /// Runs the command and returns its exit code. Ctrl-C reaches it from the terminal; other
    /// termination signals are forwarded. `signal` must already be registered, or a signal that
    /// arrives while the command starts would be missed.
    pub async fn run(
        &self,
        runtime: &Runtime,
        address: &str,
        client_config: Option<&Path>,
        services_url: Option<&str>,
        signal: impl Future<Output = io::Result<Signal>>,
    ) -> Result<ExitCode, Failure> {
        let (program, arguments) =
            self.words.split_first().ok_or_else(|| Failure("there is no command".to_owned()))?;
        let about = |error| Failure::about(program.display(), error);

        let variables = self.variables.iter().map(|name| (name, address));
        let mut command = Command::new(program);
        if let Some(file) = client_config {
            command.env("HEADWATER_CLIENT_CONFIG", file);
            command.env("HEADWATER_LIBRDKAFKA_CONFIG", file.with_file_name(LIBRDKAFKA_FILE));
        }
        command.envs(services_url.map(services::url_variables).unwrap_or_default());
        let mut child = command.args(arguments).envs(variables).spawn().map_err(about)?;
        let pid = child.id();

        let (ended, end) = oneshot::channel();
        // Ignore a failure to send the exit status: the receiver is dropped if the node has failed.
        let wait = move || drop(ended.send(child.wait()));
        std::thread::Builder::new().name("command".to_owned()).spawn(wait).map_err(about)?;

        let mut end = pin!(end);
        let mut next = select2(end.as_mut(), signal).await;
        loop {
            match next {
                Either::First(Ok(status)) => return Ok(code(status.map_err(about)?)),
                Either::First(Err(closed)) => {
                    return Err(Failure::about(program.display(), closed));
                }
                Either::Second(Ok(Signal::Interrupt)) => {}
                // Terminate the child command on this signal. Ignore errors, because the child may
                // have exited already.
                Either::Second(Ok(_)) => drop(terminate(pid)),
                Either::Second(Err(error)) => return Err(Failure::about("signals", error)),
            }
            next = select2(end.as_mut(), runtime.shutdown_signal()).await;
        }
    }
}

fn code(status: ExitStatus) -> ExitCode {
    let code = status.code().or(status.signal().map(|signal| SIGNALLED + signal));
    code.and_then(|code| u8::try_from(code).ok()).map_or(ExitCode::FAILURE, ExitCode::from)
}
