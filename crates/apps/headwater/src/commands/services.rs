//! `headwater services`: runs the HTTP services, either against any Kafka cluster or as a node's
//! child process.

use std::io::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use headwater_client::config::providers;

use super::start::secured_services;
use crate::failure::Failure;
use crate::remote::{credentials, servers};
use crate::services::{self, ALLOW_PUBLIC, COMMAND_CONFIG, LISTENER, Plan};
use crate::settings;

/// Arguments of `services`.
#[derive(Debug, clap::Args)]
pub struct ServicesArguments {
    /// The services to run; without names, all. One that is named alone responds at the root, on
    /// its usual port.
    #[arg(value_name = "NAME")]
    pub names: Vec<String>,
    /// Brokers of the cluster, separated by commas.
    #[arg(long, value_name = "HOST:PORT", required_unless_present = "of_node")]
    pub bootstrap_server: Option<String>,
    /// Where the services listen; a port alone binds to 127.0.0.1. Default: 127.0.0.1:9021, or a
    /// free port if that is taken.
    #[arg(long, value_name = "HOST:PORT")]
    pub listen: Option<String>,
    /// A file with the properties of the services' Kafka clients, such as security.protocol.
    #[arg(long, value_name = "FILE")]
    pub command_config: Option<PathBuf>,
    /// A file with the services' settings.
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Listen on an address that others can reach although authentication or TLS is missing.
    #[arg(long)]
    pub allow_public: bool,
    /// This is the child process of a node, which passes everything on standard input.
    #[arg(long, hide = true)]
    pub of_node: bool,
}

pub fn run(arguments: &ServicesArguments) -> Result<ExitCode, Failure> {
    if arguments.of_node {
        return services::run_child().map(|()| ExitCode::SUCCESS);
    }
    let ready = |url: &str| drop(writeln!(std::io::stdout(), "The services are ready at {url}"));
    services::run(plan(arguments)?, &arguments.names, services::directory_of_port, ready)?;
    Ok(ExitCode::SUCCESS)
}

fn plan(arguments: &ServicesArguments) -> Result<Plan, Failure> {
    let given = arguments.bootstrap_server.iter().flat_map(|list| list.split(','));
    let brokers = given.filter_map(servers::whole).collect::<Vec<_>>().join(",");
    let mut plan = Plan::default();
    if let Some(file) = &arguments.config {
        let resolved = providers::resolve_for_client(settings::read(file)?);
        plan.settings = resolved.map_err(|error| Failure::about(file.display(), error))?;
    }
    if let Some(listen) = &arguments.listen {
        plan.set(LISTENER, listen);
    }
    if arguments.allow_public {
        plan.set(ALLOW_PUBLIC, "true");
    }
    match arguments.command_config.clone().or(plan.get(COMMAND_CONFIG).map(PathBuf::from)) {
        Some(file) => plan.client = settings::read_client(&file)?,
        None => {
            if let Some(client_file) = credentials::file_for(&brokers) {
                secured_services(client_file.as_ref(), &mut plan)?;
            }
        }
    }
    plan.client.insert("bootstrap.servers".to_owned(), brokers);
    Ok(plan)
}
