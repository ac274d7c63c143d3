//! `headwater`: a Kafka node in one binary.
//!
//! This crate is the command line only: it reads arguments, files and the environment, formats
//! storage, and starts the node of `headwater-broker` on the real runtime backend.
//!
//! [`commands`] has one file or directory for each command. The other modules are what commands
//! share; none of them imports a command, and `cargo xtask layers` refuses an import cycle.
//!
//! | Module | Job |
//! | --- | --- |
//! | [`launch`] | runs a node, from its start to the signal that stops it |
//! | [`cluster`] | views and changes of a running cluster |
//! | [`remote`] | how a command reaches a node: addresses, credentials, metrics |
//! | [`nodes`] | the registry of running nodes |
//! | [`services`] | the table of services, and their settings |
//! | [`storage`] | formats and inspects log directories |
//! | [`terminal`] | log lines and other terminal output |

mod address;
mod cluster;
mod commands;
mod data_directory;
mod failure;
mod kerberos;
mod launch;
mod listener_names;
mod nodes;
mod object_store;
mod permissions;
mod remote;
mod schema_file;
mod security_profile;
mod services;
mod settings;
mod storage;
mod terminal;

use std::io::IsTerminal as _;
use std::process::ExitCode;

use commands::{Cli, tools};
use terminal::logging;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    if let Err(failure) = kerberos::select_krb5_conf() {
        eprintln!("{failure}");
        return ExitCode::FAILURE;
    }

    // Kafka's tools run before any other initialization, so that they start in milliseconds.
    if let Some(code) = tools::run_by_name() {
        return code;
    }

    let cli = Cli::read();
    if cfg!(debug_assertions) && cli.command.announces_node() && std::io::stderr().is_terminal() {
        eprintln!(
            "This build is not optimized. For real use and benchmarks, build with --release."
        );
    }

    let outcome = logging::start(cli.log.as_deref(), cli.command.default_log(), cli.log_format)
        .and_then(|()| cli.command.run());
    match outcome {
        Ok(code) => code,
        Err(failure) => {
            eprintln!("{failure}");
            ExitCode::FAILURE
        }
    }
}
