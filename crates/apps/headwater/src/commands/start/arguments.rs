//! The arguments of `headwater start`.

use std::path::PathBuf;

use crate::data_directory::MOST_NODES;
use crate::launch::first_definition::ApplyOptions;
use crate::launch::first_topics::{self, FirstTopic};

/// Arguments of `start`.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct StartArguments {
    /// The data directory. Default: `$XDG_DATA_HOME/headwater`, by default
    /// `~/.local/share/headwater`.
    #[arg(long, value_name = "DIR", conflicts_with = "ephemeral")]
    pub data: Option<PathBuf>,
    /// Where clients connect; a port alone binds to 127.0.0.1. Port 0 takes any free port. Default:
    /// 127.0.0.1:9092, or the previous address of a cluster member.
    #[arg(long, alias = "port", value_name = "HOST:PORT")]
    pub listen: Option<String>,
    /// Start this many nodes as one cluster, on consecutive ports from --listen. Without --data
    /// they are in `headwater-cluster` beside the default data directory.
    #[arg(
        long,
        value_name = "NODES",
        value_parser = clap::value_parser!(u16).range(1..=i64::from(MOST_NODES))
    )]
    pub cluster: Option<u16>,
    /// Join the cluster of this broker. With the third node all topics get three replicas.
    #[arg(long, value_name = "HOST:PORT", conflicts_with_all = ["cluster", "ephemeral", "apply"])]
    pub join: Option<String>,
    /// After joining, move this node's share of replicas and leaders to it, as
    /// `headwater cluster balance --execute` does.
    #[arg(long, requires = "join")]
    pub balance: bool,
    /// The port of the controller listener on the host in --listen, for nodes on other machines.
    /// The data directory stores both.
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
    /// Keep the data in a temporary directory and delete it on exit.
    #[arg(long)]
    pub ephemeral: bool,
    /// Return when the node is ready, and leave it running; `headwater stop` stops it,
    /// `headwater logs` shows its log.
    #[arg(long, conflicts_with = "with_parent")]
    pub background: bool,
    /// Exit when the parent process exits, even if it is killed: for tests.
    #[arg(long)]
    pub with_parent: bool,
    /// This is the process behind --background, and its folder.
    #[arg(long, hide = true, value_name = "DIR")]
    pub detached_in: Option<PathBuf>,
    /// Print nothing on standard output.
    #[arg(long, short)]
    pub quiet: bool,
    /// Override a setting, as in a server.properties file; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Enable tiered storage in s3://BUCKET/PREFIX, or in a directory that all nodes share. The
    /// data directory stores the location.
    #[arg(long, value_name = "LOCATION", value_parser = super::tiered::parse)]
    pub tiered_storage: Option<String>,
    /// Where the services listen, or `off`. Without it a plain start runs them on 127.0.0.1:9021,
    /// and a cluster's other nodes on that machine on free ports. --ephemeral, --with-parent and
    /// port 0 run none.
    #[arg(
        long,
        value_name = "HOST:PORT|off",
        num_args = 0..=1,
        default_missing_value = super::SERVICES_ON
    )]
    pub services: Option<String>,
    /// Let each service also listen on the port that its users expect.
    #[arg(long)]
    pub usual_ports: bool,
    /// Listen on an address that others can reach although there is no authentication.
    #[arg(long)]
    pub allow_public: bool,
    /// Require authentication and TLS: creates certificates and a first user. The data directory
    /// stays secured.
    #[arg(long, conflicts_with = "insecure")]
    pub secure: bool,
    /// Turn authentication off, although the data directory is secured.
    #[arg(long)]
    pub insecure: bool,
    #[command(flatten)]
    pub preparations: Preparations,
}

/// What a node for tests has from the beginning.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Preparations {
    /// A topic to create before the node is ready; can be repeated.
    #[arg(long = "topic", value_name = "NAME[:PARTITIONS]", value_parser = first_topics::parse)]
    pub topics: Vec<FirstTopic>,
    /// A fault to inject, such as produce:1%:NOT_ENOUGH_REPLICAS, fetch:5%:200ms or
    /// produce:1x:drop; can be repeated.
    #[arg(long = "fault", value_name = "API:HOW OFTEN:WHAT")]
    pub faults: Vec<String>,
    #[command(flatten)]
    pub definition: ApplyOptions,
}
