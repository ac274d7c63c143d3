//! `headwater`: a Kafka node in one binary.
//!
//! This crate is the command line only: it reads arguments, files and the environment, formats storage, and starts the
//! node of `headwater-broker` on the real ground. One file per command.

mod address;
mod banner;
mod cli;
mod cluster;
mod companion;
mod credentials;
mod data_directory;
mod ephemeral;
mod everyday;
mod failure;
mod first_format;
mod first_topics;
mod from_env;
mod help_files;
mod hidden_overrides;
mod kafka;
mod launch;
mod log_json;
mod logging;
mod nodes;
mod port_file;
mod run;
mod server;
mod servers;
mod settings;
mod start;
mod status;
mod storage;
mod tools;
mod why;
mod words;

use std::process::ExitCode;

use cli::{Cli, Command};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // First of all and without anything else: a tool starts in milliseconds.
    if let Some(code) = tools::run_by_name() {
        return code;
    }
    let cli = Cli::read();
    let outcome = logging::start(cli.log.as_deref(), cli.command.default_log(), cli.log_format).and_then(
        |()| match &cli.command {
            Command::Start(arguments) => start::run(arguments),
            Command::Run(arguments) => run::run(arguments),
            Command::RemoveAtEnd { dir } => ephemeral::remove_at_end(dir),
            Command::Server(arguments) => server::run(arguments),
            Command::Storage(arguments) => storage::run(arguments),
            Command::Cluster(arguments) => cluster::run(arguments),
            Command::Topics(arguments) => everyday::topics(arguments),
            Command::Produce(arguments) => everyday::produce(arguments),
            Command::Consume(arguments) => everyday::consume(arguments),
            Command::Groups(arguments) => everyday::groups(arguments),
            Command::Completion { shell } => help_files::completion(*shell),
            Command::Manual { dir } => help_files::manual(dir),
            Command::List(arguments) => nodes::list(arguments),
            Command::Stop(arguments) => nodes::stop(arguments),
            Command::Logs(arguments) => nodes::logs(arguments),
            Command::Reset(arguments) => nodes::reset(arguments),
            Command::Status(arguments) => status::run(arguments),
            Command::Why(arguments) => why::run(arguments),
            Command::Tools(arguments) => tools::administer(&arguments.command),
        },
    );
    match outcome {
        Ok(code) => code,
        Err(failure) => {
            eprintln!("{failure}");
            ExitCode::FAILURE
        }
    }
}
