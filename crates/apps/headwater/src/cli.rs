//! The command line.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand, ValueEnum};

use crate::data_directory::MOST_NODES;
use crate::first_topics::{self, FirstTopic};
use crate::hidden_overrides;

/// A Kafka platform in one binary, compatible with Apache Kafka 4.3.1.
#[derive(Debug, Parser)]
#[command(name = "headwater", version, propagate_version = true, arg_required_else_help = true)]
pub struct Cli {
    /// What to log on standard error: error, warn, info, debug, or pairs such as `warn,headwater_broker=debug`. The
    /// environment variable HEADWATER_LOG does the same.
    #[arg(long, global = true, value_name = "FILTER")]
    pub log: Option<String>,
    /// How a log line looks: text for people, or one JSON object.
    #[arg(long, global = true, value_enum, value_name = "FORMAT", default_value_t = LogFormat::Text)]
    pub log_format: LogFormat,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

impl Cli {
    /// Reads this process's arguments, or ends it.
    pub fn read() -> Self {
        let mut cli = Self::parse();
        if let Command::Start(arguments) = &mut cli.command {
            let format = (cli.log_format == LogFormat::Json).then(|| "--log-format=json".to_owned());
            arguments.logging =
                cli.log.iter().map(|filter| format!("--log={filter}")).chain(format).collect();
            if arguments.detached_in.is_some() {
                let hidden = hidden_overrides::receive();
                arguments.overrides.extend(hidden.unwrap_or_else(|error| clap::Error::from(error).exit()));
            }
        }
        cli
    }
}

/// How log lines look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// A sentence and its fields.
    Text,
    /// One JSON object.
    Json,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Start a node of its own on this machine, with its storage made on the first start.
    Start(StartArguments),
    /// Run a command, such as a test suite, with a node of its own; BOOTSTRAP_SERVERS tells it where that is.
    Run(RunArguments),
    /// Start a node from a server.properties file, exactly as Kafka would read it.
    Server(ServerArguments),
    /// Format storage and look at it, as kafka-storage does.
    Storage(StorageArguments),
    /// Give a cluster three replicas of everything, or remove one of its nodes.
    Cluster(ClusterArguments),
    /// List topics, or create and delete some.
    Topics(TopicsArguments),
    /// Write each line of standard input as a record.
    Produce(ProduceArguments),
    /// Show the records of a topic.
    Consume(ConsumeArguments),
    /// List groups, or show how far one is behind.
    Groups(GroupsArguments),
    /// List the nodes that run.
    List(ListArguments),
    /// Stop a node, and wait until it has ended.
    Stop(StopArguments),
    /// Show what a node in the background has logged.
    Logs(LogsArguments),
    /// Delete all data of `headwater start`, and stop the node if it runs.
    Reset(ResetArguments),
    /// Show how a running node is, on one screen. The exit code is 0 for a healthy one, 1 for one that needs somebody, 2
    /// when nothing answers.
    Status(StatusArguments),
    /// Say why something did not work.
    Why(WhyArguments),
    /// Print the completion of this command line for a shell.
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
    /// Delete a node's temporary folder when standard input ends.
    #[command(hide = true)]
    RemoveAtEnd {
        /// The folder.
        dir: PathBuf,
    },
    /// Kafka's command-line tools; `headwater kafka-dump-log …` runs one.
    Tools(ToolsArguments),
}

impl Command {
    /// What is logged when nobody says: a server tells its story, a command that a person watches only its troubles.
    pub fn default_log(&self) -> &'static str {
        match self {
            Command::Server(_) => "info",
            // Nobody watches it; who looks later wants to know what happened.
            Command::Start(arguments) if arguments.detached_in.is_some() => "info",
            // They tell of nodes that are down in their own words.
            Command::Cluster(_) | Command::Status(_) => "warn,headwater_link=error",
            _ => "warn",
        }
    }
}

/// What a node for tests has from the beginning.
#[derive(Clone, Debug, Default, Args)]
pub struct Preparations {
    /// A topic that is there when the node is ready; can be repeated.
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS]", value_parser = first_topics::parse)]
    pub topics: Vec<FirstTopic>,
    /// Something that goes wrong on purpose, such as produce:1%:NOT_ENOUGH_REPLICAS, fetch:5%:200ms or produce:1x:drop; can be
    /// repeated.
    #[arg(long = "fault", value_name = "API:HOW OFTEN:WHAT")]
    pub faults: Vec<String>,
}

/// Arguments of `run`.
#[derive(Debug, Args)]
pub struct RunArguments {
    /// Another variable that gets the node's address, beside BOOTSTRAP_SERVERS; can be repeated.
    #[arg(long = "env", value_name = "NAME")]
    pub variables: Vec<String>,
    /// Set a configuration key, as in a server.properties file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    #[command(flatten)]
    pub preparations: Preparations,
    /// The command and its arguments.
    #[arg(required = true, trailing_var_arg = true, value_name = "COMMAND")]
    pub command: Vec<OsString>,
}

/// Arguments of `start`.
#[derive(Debug, Default, Args)]
pub struct StartArguments {
    /// Folder for all data. Without it: `$XDG_DATA_HOME/headwater`, by default `~/.local/share/headwater`.
    #[arg(long, value_name = "DIR", conflicts_with = "ephemeral")]
    pub data: Option<PathBuf>,
    /// Where clients connect; a port alone is one of 127.0.0.1. Port 0 takes any free port. Without it: 127.0.0.1:9092, or where a
    /// node of a cluster was before.
    #[arg(long, alias = "port", value_name = "HOST:PORT")]
    pub listen: Option<String>,
    /// Start so many nodes as one cluster, on the ports from --listen on. Without --data they are in `headwater-cluster` beside the
    /// usual folder.
    #[arg(long, value_name = "NODES", value_parser = clap::value_parser!(u16).range(1..=i64::from(MOST_NODES)))]
    pub cluster: Option<u16>,
    /// Become a node of the cluster of this broker. With the third node all topics get three replicas.
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["cluster", "ephemeral"])]
    pub join: Option<String>,
    /// Let nodes of other machines reach this one's controller, at this port of the host in --listen. The folder remembers both.
    #[arg(long, value_name = "PORT", conflicts_with = "cluster")]
    pub controller_port: Option<u16>,
    /// This is a process behind --cluster in a terminal, and ends with that.
    #[arg(long, hide = true)]
    pub watched: bool,
    /// The options for the log, which the processes behind --cluster get too.
    #[arg(skip)]
    pub logging: Vec<String>,
    /// Write the port into this file while the node is ready; `-` writes it on standard output.
    #[arg(long, value_name = "FILE")]
    pub port_file: Option<PathBuf>,
    /// Keep the data in a temporary folder and delete it at the end.
    #[arg(long)]
    pub ephemeral: bool,
    /// Return when the node is ready, and let it run on; `headwater stop` ends it, `headwater logs` shows its log.
    #[arg(long, conflicts_with = "with_parent")]
    pub background: bool,
    /// End with the process that started this one, however that ends: for tests.
    #[arg(long)]
    pub with_parent: bool,
    /// This is the process behind --background, and its folder.
    #[arg(long, hide = true, value_name = "DIR")]
    pub detached_in: Option<PathBuf>,
    /// Print nothing on standard output.
    #[arg(long, short)]
    pub quiet: bool,
    /// Set a configuration key, as in a server.properties file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Listen on an address that others can reach although there is no authentication.
    #[arg(long)]
    pub allow_public: bool,
    /// Ask everybody for a password, and encrypt: makes certificates and a first user. The folder stays secured.
    #[arg(long, conflicts_with = "insecure")]
    pub secure: bool,
    /// Ask nobody, although the folder is secured.
    #[arg(long)]
    pub insecure: bool,
    #[command(flatten)]
    pub preparations: Preparations,
}

/// Arguments of `server`.
#[derive(Debug, Args)]
pub struct ServerArguments {
    /// The server.properties file.
    #[arg(long, short, value_name = "FILE", required_unless_present = "from_env")]
    pub config: Option<PathBuf>,
    /// Take the configuration from variables such as KAFKA_NODE_ID and CLUSTER_ID, as the image apache/kafka does, and format the
    /// storage at the first start.
    #[arg(long, conflicts_with = "config")]
    pub from_env: bool,
    /// Set a configuration key over the file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Write the port of the first listener into this file once the node is ready.
    #[arg(long, value_name = "FILE")]
    pub port_file: Option<PathBuf>,
}

/// Which cluster is asked.
#[derive(Debug, Args)]
pub struct ServerOption {
    /// A broker of the cluster, or a port of this machine. Without it: $BOOTSTRAP_SERVERS, your only node, or localhost:9092.
    #[arg(long, short, global = true, value_name = "HOST:PORT")]
    pub server: Option<String>,
    /// A file with the properties of a client, such as security.protocol.
    #[arg(long, global = true, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
}

/// Arguments of `cluster`.
#[derive(Debug, Args)]
pub struct ClusterArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// What to change.
    #[command(subcommand)]
    pub command: ClusterCommand,
}

/// Changes of a cluster. One that was interrupted can be given again.
#[derive(Debug, Subcommand)]
pub enum ClusterCommand {
    /// Make three nodes voters, give all topics three replicas, and raise min.insync.replicas to 2, as the third node does that joins.
    Grow,
    /// Remove a node for good, also one that is down. Ends when others have its replicas and its vote.
    Remove {
        /// Its node id, as `headwater status` shows it.
        node: i32,
    },
}

/// Arguments of `topics`.
#[derive(Debug, Args)]
pub struct TopicsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// What to change; without it topics are listed.
    #[command(subcommand)]
    pub command: Option<TopicsCommand>,
}

/// Changes of topics.
#[derive(Debug, Subcommand)]
pub enum TopicsCommand {
    /// List topics, as without a command.
    List,
    /// Create topics.
    Create {
        /// Their names, with a number of partitions or without.
        #[arg(required = true, value_name = "NAME[:PARTITIONS]", value_parser = first_topics::parse)]
        topics: Vec<FirstTopic>,
    },
    /// Give partitions more replicas, and wait until these are in sync.
    Replicate {
        /// How many each partition shall have at least.
        #[arg(value_parser = clap::value_parser!(u16).range(1..))]
        replicas: u16,
        /// The topics; without names all are meant, Kafka's own ones too.
        names: Vec<String>,
    },
    /// Delete topics with all their records.
    Delete {
        /// Their names.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

/// Arguments of `produce`.
#[derive(Debug, Args)]
pub struct ProduceArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The topic.
    pub topic: String,
    /// What divides a line into a key and a value.
    #[arg(long, value_name = "TEXT")]
    pub key_separator: Option<String>,
}

/// Arguments of `consume`.
#[derive(Debug, Args)]
pub struct ConsumeArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// The topic.
    pub topic: String,
    /// Go on with what comes, until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
    /// Show keys too, with a tab behind them.
    #[arg(long)]
    pub keys: bool,
    /// Show the records of open and aborted transactions too.
    #[arg(long)]
    pub uncommitted: bool,
}

/// Arguments of `groups`.
#[derive(Debug, Args)]
pub struct GroupsArguments {
    #[command(flatten)]
    pub server: ServerOption,
    /// Show where this one stands in each partition.
    pub group: Option<String>,
}

/// Arguments of `list`.
#[derive(Debug, Args)]
pub struct ListArguments {
    /// For a person, or for a program.
    #[arg(long, value_enum, default_value_t = StatusFormat::Text)]
    pub format: StatusFormat,
}

/// Arguments of `stop`.
#[derive(Debug, Args)]
pub struct StopArguments {
    /// Its port, or its data folder; not needed when only one runs.
    pub node: Option<String>,
    /// All nodes of this user, except those of tests.
    #[arg(long, conflicts_with = "node")]
    pub all: bool,
}

/// Arguments of `logs`.
#[derive(Debug, Args)]
pub struct LogsArguments {
    /// Its port, or its data folder; not needed when only one runs.
    pub node: Option<String>,
    /// Go on as the log grows, until Ctrl-C.
    #[arg(long, short)]
    pub follow: bool,
}

/// Arguments of `reset`.
#[derive(Debug, Args)]
pub struct ResetArguments {
    /// The folder that `start` was given. Without it: `$XDG_DATA_HOME/headwater`, by default `~/.local/share/headwater`.
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Do not ask.
    #[arg(long, short)]
    pub yes: bool,
}

/// Arguments of `status`.
#[derive(Debug, Args)]
pub struct StatusArguments {
    /// The node's port, or its data folder; not needed when only one runs.
    #[arg(conflicts_with_all = ["metrics", "bootstrap_server"])]
    pub node: Option<String>,
    /// Where a node gives its metrics, such as 127.0.0.1:9404, or https://localhost:9404 with TLS.
    #[arg(long, value_name = "HOST:PORT")]
    pub metrics: Option<String>,
    /// A broker to ask in Kafka's protocol: alone, for what can be known of any broker; with --metrics, to see that
    /// clients are served.
    #[arg(long, value_name = "HOST:PORT")]
    pub bootstrap_server: Option<String>,
    /// A file with the properties of a client, such as security.protocol, for a broker that asks for them.
    #[arg(long, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
    /// For a person, or for a program.
    #[arg(long, value_enum, default_value_t = StatusFormat::Text)]
    pub format: StatusFormat,
    /// Seconds between two looks, from which rates are computed.
    #[arg(long, value_name = "SECONDS", default_value_t = 1.0)]
    pub interval_s: f64,
    /// Seconds after which nothing is expected any more.
    #[arg(long, value_name = "SECONDS", default_value_t = 5.0)]
    pub timeout_s: f64,
}

/// Arguments of `why`.
#[derive(Debug, Args)]
pub struct WhyArguments {
    /// What did not work.
    #[command(subcommand)]
    pub command: WhyCommand,
}

/// What `why` explains.
#[derive(Debug, Subcommand)]
pub enum WhyCommand {
    /// Show whom a node has refused what for want of a right, which ACL decided, and the command that would allow it.
    Denied {
        /// The node's port, or its data folder; not needed when only one runs.
        #[arg(conflicts_with = "metrics")]
        node: Option<String>,
        /// Where a node gives its metrics, such as 127.0.0.1:9404, or https://localhost:9404 with TLS.
        #[arg(long, value_name = "HOST:PORT")]
        metrics: Option<String>,
    },
}

/// Arguments of `tools`.
#[derive(Debug, Args)]
pub struct ToolsArguments {
    /// What to do.
    #[command(subcommand)]
    pub command: ToolsCommand,
}

/// The commands of `tools`.
#[derive(Debug, Subcommand)]
pub enum ToolsCommand {
    /// List the tools.
    List,
    /// Make a link for each tool, by the name of Kafka's script, with and without `.sh`.
    Install {
        /// The folder that gets the links.
        dir: PathBuf,
    },
}

/// How `status` speaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum StatusFormat {
    /// One screen.
    Text,
    /// One JSON object.
    Json,
}

/// Arguments of `storage`.
#[derive(Debug, Args)]
pub struct StorageArguments {
    /// What to do.
    #[command(subcommand)]
    pub command: StorageCommand,
}

/// The commands of `storage`.
#[derive(Debug, Subcommand)]
pub enum StorageCommand {
    /// Get information about the log directories on this node.
    Info {
        /// The configuration file to use.
        #[arg(long, short, value_name = "CONFIG")]
        config: PathBuf,
    },
    /// Format the log directories on this node.
    Format(FormatArguments),
    /// Print a random UUID.
    RandomUuid,
}

/// Arguments of `storage format`.
#[derive(Debug, Args)]
pub struct FormatArguments {
    /// The configuration file to use.
    #[arg(long, short, value_name = "CONFIG")]
    pub config: PathBuf,
    /// The cluster ID to use; `headwater storage random-uuid` makes one.
    #[arg(long, short = 't')]
    pub cluster_id: String,
    /// A user to begin with, as SCRAM-SHA-256=[name=NAME,password=PASSWORD]; can be repeated.
    #[arg(long, short = 'S')]
    pub add_scram: Vec<String>,
    /// Skip directories that are formatted already instead of failing.
    #[arg(long, short = 'g')]
    pub ignore_formatted: bool,
    /// The release whose feature levels to begin with: 4.0-IV0 to 4.3-IV0, or 4.0 to 4.3.
    #[arg(long, short)]
    pub release_version: Option<String>,
    /// The level of one feature, as feature=level; can be repeated.
    #[arg(long, short)]
    pub feature: Vec<String>,
    /// Make this controller a dynamic quorum of one.
    #[arg(long, short, group = "quorum")]
    pub standalone: bool,
    /// Format a node that finds its dynamic quorum later.
    #[arg(long, short = 'N', group = "quorum")]
    pub no_initial_controllers: bool,
    /// The first members of the dynamic quorum, as id@host:port:directory between commas.
    #[arg(long, short = 'I', group = "quorum")]
    pub initial_controllers: Option<String>,
}
