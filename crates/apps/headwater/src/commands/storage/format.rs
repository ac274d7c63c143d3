//! `headwater storage format` (`kafka.tools.StorageTool`).

use std::path::PathBuf;
use std::process::ExitCode;

use headwater_base::config::node::NodeConfig;

use crate::failure::Failure;
use crate::security_profile;
use crate::settings;
use crate::storage::{
    FormatError, Levels, Plan, Progress, Voter, directories, format_directories, parse_scram,
    parse_voters, standalone,
};

/// Arguments of `storage format`.
#[derive(Debug, clap::Args)]
pub struct FormatArguments {
    /// The configuration file to use.
    #[arg(long, short, value_name = "CONFIG")]
    pub config: PathBuf,
    /// The cluster ID to use; `headwater storage random-uuid` makes one.
    #[arg(long, short = 't')]
    pub cluster_id: String,
    /// An initial user, as SCRAM-SHA-256=[name=NAME,password=PASSWORD]; can be repeated.
    #[arg(long, short = 'S')]
    pub add_scram: Vec<String>,
    /// Skip directories that are formatted already instead of failing.
    #[arg(long, short = 'g')]
    pub ignore_formatted: bool,
    /// The release that sets the initial feature levels: 4.0-IV0 to 4.4-IV2, or 4.0 to 4.4. The
    /// default is 4.3.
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
    /// The first members of the dynamic quorum, as id@host:port:directory, separated by commas.
    #[arg(long, short = 'I', group = "quorum")]
    pub initial_controllers: Option<String>,
}

pub fn run(arguments: &FormatArguments, out: &mut Vec<String>) -> Result<ExitCode, FormatError> {
    let config = settings::check(&settings::read(&arguments.config)?)?;
    let mut progress = Vec::new();
    let outcome = format_directories(&plan(arguments, &config)?, &mut progress);
    out.extend(
        progress.into_iter().map(|(Progress::Step(line) | Progress::BootstrapRecords(line))| line),
    );
    outcome.map(|()| ExitCode::SUCCESS)
}

fn plan(arguments: &FormatArguments, config: &NodeConfig) -> Result<Plan, FormatError> {
    let levels = Levels::parse(arguments.release_version.as_deref(), &arguments.feature)?;
    let initial_voters = initial_voters(arguments, config)?;
    check_quorum(arguments, config, levels)?;
    let controller_listener = config.listeners.controller_names[0].clone();
    let credentials =
        arguments.add_scram.iter().map(|it| parse_scram(it)).collect::<Result<_, _>>()?;
    Ok(Plan {
        cluster_id: arguments.cluster_id.clone(),
        node_id: config.node_id,
        directories: directories(config),
        metadata_directory: config.metadata_log_dir.clone(),
        initial_voters,
        controller_listener,
        levels,
        cluster_level: security_profile::new_cluster_settings(config),
        credentials,
        ignore_formatted: arguments.ignore_formatted,
    })
}

fn initial_voters(
    arguments: &FormatArguments,
    config: &NodeConfig,
) -> Result<Option<Vec<Voter>>, Failure> {
    let fixed = !config.quorum.voters.is_empty();
    if fixed && (arguments.standalone || arguments.initial_controllers.is_some()) {
        return Err(Failure(
            "You cannot specify controller.quorum.voters and format the node with \
             --initial-controllers or --standalone. If you want to use dynamic quorum, please \
             remove controller.quorum.voters and specify controller.quorum.bootstrap.servers \
             instead."
                .to_owned(),
        ));
    }

    if let Some(text) = &arguments.initial_controllers {
        return parse_voters(text).map(Some);
    }
    if arguments.standalone {
        if !config.roles.controller {
            return Err(Failure("You can only use --standalone on a controller.".to_owned()));
        }
        return Ok(Some(vec![standalone(config)?]));
    }

    if config.roles.controller && !fixed && !arguments.no_initial_controllers {
        return Err(Failure(
            "Because controller.quorum.voters is not set on this controller, you must specify one \
             of the following: --standalone, --initial-controllers, or --no-initial-controllers."
                .to_owned(),
        ));
    }
    Ok(None)
}

fn check_quorum(
    arguments: &FormatArguments,
    config: &NodeConfig,
    levels: Levels,
) -> Result<(), Failure> {
    let chosen = arguments.standalone
        || arguments.initial_controllers.is_some()
        || arguments.no_initial_controllers;
    let dynamic = config.quorum.voters.is_empty() && chosen;
    match levels.kraft_version {
        Some(0) if dynamic => Err(Failure(
            "Cannot set kraft.version to 0 if controller.quorum.voters is empty and one of the \
             flags --standalone, --initial-controllers, or --no-initial-controllers is used. For \
             dynamic controllers support, try removing the --feature flag for kraft.version."
                .to_owned(),
        )),
        Some(level) if level > 0 && !dynamic => Err(Failure(format!(
            "Cannot set kraft.version to {level} unless controller.quorum.voters is empty and one \
             of the flags --standalone, --initial-controllers, or --no-initial-controllers is \
             used. For dynamic controllers support, try using one of --standalone, \
             --initial-controllers, or --no-initial-controllers and removing \
             controller.quorum.voters."
        ))),
        _ => Ok(()),
    }
}
