//! The command line. Each command has a file or a directory here, with its arguments; shared code
//! is outside this module.

mod acls;
mod apply;
mod arguments;
mod backup;
mod cluster;
mod configs;
mod connectors;
mod consume;
mod demo;
mod doctor;
mod examples;
mod flags;
mod groups;
mod help;
mod help_files;
mod internal;
mod kafka;
mod list;
mod logs;
mod mirror;
mod outbox;
mod outcomes;
mod produce;
mod recover;
mod redrive;
mod reset;
mod roles;
mod run;
mod schemas;
mod server;
mod services;
mod sql;
mod start;
mod status;
mod stop;
mod storage;
mod tiered;
mod time;
pub mod tools;
mod topics;
mod users;
mod why;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};

use crate::failure::Failure;
use crate::launch::{ephemeral, hidden_overrides};
use crate::terminal::logging::LogFormat;

/// A Kafka platform in one binary, compatible with Apache Kafka 4.4.0.
#[derive(Debug, Parser)]
#[command(name = "headwater", version, propagate_version = true, arg_required_else_help = true)]
pub struct Cli {
    /// What to log on standard error: error, warn, info, debug, or pairs such as
    /// `warn,headwater_broker=debug`. The environment variable HEADWATER_LOG does the same.
    #[arg(long, global = true, value_name = "FILTER")]
    pub log: Option<String>,
    /// The format of log lines.
    #[arg(
        long, global = true, value_enum, value_name = "FORMAT", default_value_t = LogFormat::Text
    )]
    pub log_format: LogFormat,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    /// The whole command tree.
    fn definition() -> clap::Command {
        help::with_headings(examples::with_examples(flags::with_synonyms(Self::command())))
    }

    /// Parses the process's arguments, and exits if they are invalid.
    pub fn read() -> Self {
        let words = Vec::from_iter(std::env::args_os());
        let mut cli = Self::from_words(&words)
            .or_else(|error| Self::with_verb_as_name(&words, error))
            .unwrap_or_else(|error| error.exit());

        if let Command::Start(arguments) = &mut cli.command {
            let format =
                (cli.log_format == LogFormat::Json).then(|| "--log-format=json".to_owned());
            arguments.logging =
                cli.log.iter().map(|filter| format!("--log={filter}")).chain(format).collect();
            if arguments.detached_in.is_some() {
                let hidden = hidden_overrides::receive();
                arguments
                    .overrides
                    .extend(hidden.unwrap_or_else(|error| clap::Error::from(error).exit()));
            }
        }
        cli
    }

    fn from_words(words: &[OsString]) -> Result<Self, clap::Error> {
        Self::from_arg_matches(&Self::definition().try_get_matches_from(words)?)
    }

    /// Parses a command line such as `groups config` or `connectors repair`, whose subcommand lacks
    /// its argument, with that word as the name of a group, a connector or a topic. The same goes
    /// for `groups help`. Returns `error` for any other command line.
    fn with_verb_as_name(words: &[OsString], error: clap::Error) -> Result<Self, clap::Error> {
        let lacks_argument = error.kind() == clap::error::ErrorKind::MissingRequiredArgument;
        let command = words
            .iter()
            .position(|word| ["groups", "connectors", "topics"].iter().any(|it| word == it));

        for (index, word) in words.iter().enumerate().skip(command.unwrap_or(words.len()) + 1) {
            if !lacks_argument && word != "help" {
                continue;
            }

            // After `--`, the word is a name.
            let rewritten = [&words[..index], &words[index + 1..], &["--".into(), word.clone()]];
            let Ok(mut cli) = Self::from_words(&rewritten.concat()) else { continue };
            match &mut cli.command {
                Command::Groups(it) if it.command.is_none() => it.usage_error = Some(error),
                Command::Connectors(it) if it.command.is_none() && lacks_argument => {
                    it.usage_error = Some(error);
                }
                Command::Topics(it)
                    if it.command.is_none()
                        && topics::VERBS_AS_NAMES.iter().any(|it| word == it) =>
                {
                    it.usage_error = Some(error);
                }
                _ => continue,
            }
            return Ok(cli);
        }
        Err(error)
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Start a local node, and format its storage on the first start.
    Start(start::StartArguments),
    /// Run a command, such as a test suite, with a temporary node whose address is in
    /// BOOTSTRAP_SERVERS.
    Run(run::RunArguments),
    /// Start a temporary node with real flights, a schema, a query, a connector and dead letters to
    /// explore.
    Demo(demo::DemoArguments),
    /// Start a node from a server.properties file, exactly as Kafka would read it.
    Server(server::ServerArguments),
    /// Run the HTTP services in front of a Headwater or Apache Kafka cluster.
    Services(services::ServicesArguments),
    /// Format and inspect log directories, as kafka-storage does.
    Storage(storage::StorageArguments),
    /// Make topics, users, schemas, connectors and SQL equal to a directory of files. With --check,
    /// the exit code is 3 if they differ, and 1 if the files cannot be applied.
    Apply(Box<apply::ApplyArguments>),
    /// Grow, balance or shrink a cluster, or check whether a node can stop.
    Cluster(cluster::ClusterArguments),
    /// List, describe, create, configure, count, copy, purge or delete topics.
    Topics(topics::TopicsArguments),
    /// Write each line of standard input as a record.
    Produce(produce::ProduceArguments),
    /// Show the records of a topic.
    Consume(consume::ConsumeArguments),
    /// Show the letters of a dead-letter topic by cause, or send them back.
    Redrive(Box<redrive::RedriveArguments>),
    /// List, show, compare, check, register and delete schemas.
    Schemas(schemas::SchemasArguments),
    /// List, apply, pause, restart and delete connectors, and show their status and lag.
    Connectors(connectors::ConnectorsArguments),
    /// Query topics with SQL, in a shell or from a script. The exit code is 1 if a statement fails,
    /// 2 if there is no response.
    Sql(sql::SqlArguments),
    /// List groups with their lag, or describe, configure or delete them.
    Groups(groups::GroupsArguments),
    /// List, describe, create or delete SCRAM users, or change a password.
    Users(users::UsersArguments),
    /// List, create or delete ACLs.
    Acls(acls::AclsArguments),
    /// Copy topics and group offsets from one cluster to another, and say when consumers can
    /// switch.
    Mirror(mirror::MirrorArguments),
    /// Send the rows of an outbox table to their topics, each exactly once.
    Outbox(outbox::OutboxArguments),
    /// List the running nodes.
    List(list::ListArguments),
    /// Stop a node, and wait until it has exited.
    Stop(stop::StopArguments),
    /// Show the log of a background node.
    Logs(logs::LogsArguments),
    /// Delete all data of `headwater start`, and stop the node if it runs.
    Reset(reset::ResetArguments),
    /// Show the health of a node or cluster. The exit code is 0 for a healthy one, 1 for one that
    /// needs attention, 2 if there is no response.
    Status(status::StatusArguments),
    /// Look for settings and usage that will cause trouble. The exit code is 1 if a finding is not
    /// advisory.
    Doctor(doctor::DoctorArguments),
    /// Copy topics, group offsets and ACLs of a running cluster to a directory, or add what is new
    /// to it.
    Backup(backup::BackupArguments),
    /// Verify a backup and show what it would restore; --execute restores it.
    Restore(backup::RestoreArguments),
    /// Verify the objects of tiered storage, or repair their metadata.
    Tiered(tiered::TieredArguments),
    /// Explain a failure, such as a denied request.
    Why(why::WhyArguments),
    /// Print a shell completion script.
    Completion {
        /// Which one.
        shell: clap_complete::Shell,
    },
    /// Write the manual's pages into a folder.
    #[command(hide = true)]
    Manual {
        /// The folder.
        dir: PathBuf,
    },
    /// Print the commands, the services' settings and the image's roles as JSON, for the manual's
    /// reference pages.
    #[command(hide = true)]
    Definitions,
    /// Delete a node's temporary folder when standard input ends.
    #[command(hide = true)]
    RemoveAtEnd {
        /// The folder.
        dir: PathBuf,
    },
    /// Kafka's command-line tools; `headwater kafka-dump-log …` runs one.
    Tools(tools::ToolsArguments),
}

impl Command {
    /// Runs the command.
    pub fn run(&self) -> Result<ExitCode, Failure> {
        match self {
            Command::Start(arguments) => start::run(arguments),
            Command::Run(arguments) => run::run(arguments),
            Command::Demo(arguments) => demo::run(arguments),
            Command::RemoveAtEnd { dir } => ephemeral::remove_at_end(dir),
            Command::Server(arguments) if arguments.from_env => roles::run(arguments),
            Command::Server(arguments) => server::run(arguments),
            Command::Services(arguments) => services::run(arguments),
            Command::Storage(arguments) => storage::run(arguments),
            Command::Apply(arguments) => apply::run(arguments),
            Command::Cluster(arguments) => cluster::run(arguments),
            Command::Topics(arguments) => topics::run(arguments),
            Command::Produce(arguments) => produce::run(arguments),
            Command::Consume(arguments) => consume::run(arguments),
            Command::Redrive(arguments) => redrive::run(arguments),
            Command::Schemas(arguments) => schemas::run(arguments),
            Command::Connectors(arguments) => connectors::run(arguments),
            Command::Sql(arguments) => sql::run(arguments),
            Command::Groups(arguments) => groups::run(arguments),
            Command::Users(arguments) => users::run(arguments),
            Command::Acls(arguments) => acls::run(arguments),
            Command::Completion { shell } => help_files::completion(Cli::definition(), *shell),
            Command::Manual { dir } => help_files::manual(Cli::definition(), dir),
            Command::Definitions => help_files::definitions(Cli::definition()),
            Command::Mirror(arguments) => mirror::run(arguments),
            Command::Outbox(arguments) => outbox::run(arguments),
            Command::List(arguments) => list::run(arguments),
            Command::Stop(arguments) => stop::run(arguments),
            Command::Logs(arguments) => logs::run(arguments),
            Command::Reset(arguments) => reset::run(arguments),
            Command::Status(arguments) => status::run(arguments),
            Command::Doctor(arguments) => doctor::run(arguments),
            Command::Backup(arguments) => backup::run_backup(arguments),
            Command::Restore(arguments) => backup::run_restore(arguments),
            Command::Tiered(arguments) => tiered::run(arguments),
            Command::Why(arguments) => why::run(arguments),
            Command::Tools(arguments) => tools::administer(&arguments.command),
        }
    }

    /// The default log filter: `info` for servers, and `warn` for interactive commands.
    pub fn default_log(&self) -> &'static str {
        match self {
            Command::Server(_) | Command::Services(_) | Command::Outbox(_) => "info",
            // Log at INFO for a background node, because its log file is the only record of what
            // happened.
            Command::Start(arguments) if arguments.detached_in.is_some() => "info",
            // Suppress connection warnings for the commands that report unreachable nodes in their
            // own output.
            Command::Cluster(_)
            | Command::Apply(_)
            | Command::Status(_)
            | Command::Stop(_)
            | Command::Doctor(_)
            | Command::Backup(_)
            | Command::Restore(_)
            | Command::Tiered(_)
            | Command::Topics(_)
            | Command::Redrive(_)
            | Command::Groups(_)
            | Command::Users(_)
            | Command::Acls(_)
            | Command::Produce(_) => "warn,headwater_link=error",
            // Suppress dead-letter warnings, because the demo produces dead letters on purpose.
            Command::Demo(_) => "warn,headwater_link=error,headwater_listener=error",
            Command::Consume(arguments) if !arguments.follow => "warn,headwater_link=error",
            _ => "warn",
        }
    }

    /// Whether the command starts a node and reports that to the user.
    pub fn announces_node(&self) -> bool {
        match self {
            Command::Start(arguments) => !arguments.quiet,
            Command::Demo(_) | Command::Server(_) => true,
            _ => false,
        }
    }
}
