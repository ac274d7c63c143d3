//! `headwater start`: runs a node without a configuration file. It listens on loopback by default,
//! formats its storage on the first start, and gives a new cluster the defaults that suit its size.
//! One file per step.

pub(super) mod admin_password;
mod arguments;
mod authority;
mod background;
mod checks;
mod configuration;
mod existing;
mod files;
mod in_sync;
mod join;
mod member;
mod private;
mod protected_names;
mod secure;
mod services;
mod several;
mod tiered;

use std::path::Path;
use std::process::ExitCode;

use headwater_base::config::node::{NodeConfig, cluster_level_defaults};
use headwater_runtime::{end_with_parent, leave_terminal};

use crate::data_directory;
use crate::failure::Failure;
use crate::launch::companion::ChildCommand;
use crate::launch::ephemeral::{self, Ephemeral};
use crate::launch::first_definition::Marker;
use crate::launch::port_file::PortFile;
use crate::launch::{self, PostStartTask, Ready};
use crate::storage;
use crate::storage::first_format;

pub use arguments::{Preparations, StartArguments};
use configuration::configuration;
pub use configuration::stored_configuration;
use member::Member;
use secure::Secured;
pub use secure::secured_services;
pub use services::ON as SERVICES_ON;

pub fn run(arguments: &StartArguments) -> Result<ExitCode, Failure> {
    if let Some(file) = &arguments.port_file {
        PortFile::clear(file)?;
    }
    if arguments.with_parent || arguments.watched {
        end_with_parent()
            .map_err(|error| Failure::about("the process that started this one", error))?;
    }

    if let Some(count) = arguments.cluster {
        return several::run(count, arguments, None);
    }

    if !arguments.ephemeral && arguments.detached_in.is_none() {
        check_before_start(&data_directory::choose(arguments.data.as_deref())?, arguments)?;
    }
    if let Some(server) = joins(arguments) {
        join::prepare(&data_directory::choose(arguments.data.as_deref())?, server, arguments)?;
    }

    if arguments.background {
        let directory = if arguments.ephemeral {
            ephemeral::new_path()?
        } else {
            data_directory::choose(arguments.data.as_deref())?
        };
        // Validate the configuration in this process, before anything is created.
        let member = Member::of(&directory, arguments)?;
        let secured = Secured::of(&directory, arguments)?;
        let config = configuration(&directory, &member, arguments, secured.as_ref())?;
        services::plan(&member, arguments, &config, secured.as_ref())?;

        let node = background::start(&directory, arguments.port_file.as_deref(), arguments.quiet)?;
        if joins(arguments).is_some() {
            join::complete_in_background(&node, arguments.quiet, arguments.balance)?;
        }
        return Ok(ExitCode::SUCCESS);
    }

    if arguments.detached_in.is_some()
        && let Err(error) = leave_terminal()
    {
        tracing::warn!(%error, "cannot detach from the terminal; closing it will stop this node");
    }

    let given = arguments.detached_in.as_deref().or(arguments.data.as_deref());
    if !arguments.ephemeral {
        return run_in(&data_directory::choose(given)?, None, Purpose::Start, arguments);
    }
    let folder =
        Ephemeral::at(given.map_or_else(ephemeral::new_path, |path| Ok(path.to_owned()))?)?;
    run_in(folder.path(), Some(&folder), Purpose::Start, arguments)
}

/// Refuses a start that would split or damage a cluster.
fn check_before_start(directory: &Path, arguments: &StartArguments) -> Result<(), Failure> {
    checks::not_removed(directory)?;
    if arguments.secure && !secure::has_authority(directory) {
        checks::may_secure_alone(directory)?;
    }
    if arguments.join.is_none() && !data_directory::is_of_node(directory) {
        let member = Member::of(directory, arguments)?;
        checks::address_is_unclaimed(&member)?;
    }
    Ok(())
}

/// The broker address given with `--join`. Always `None` in a detached child process.
fn joins(arguments: &StartArguments) -> Option<&str> {
    arguments.join.as_deref().filter(|_| arguments.detached_in.is_none())
}

/// Runs an ephemeral node or cluster until the companion command exits.
pub fn run_beside(
    arguments: &StartArguments,
    companion: &ChildCommand,
) -> Result<ExitCode, Failure> {
    if let Some(count) = arguments.cluster {
        return several::run(count, arguments, Some(companion));
    }
    let folder = Ephemeral::at(ephemeral::new_path()?)?;
    run_in(folder.path(), Some(&folder), Purpose::Run(companion), arguments)
}

/// Runs a node in a temporary directory, together with the demo's applications.
pub fn run_demo(
    arguments: &StartArguments,
    applications: &PostStartTask,
) -> Result<ExitCode, Failure> {
    let folder = Ephemeral::at(ephemeral::new_path()?)?;
    run_in(folder.path(), Some(&folder), Purpose::Demo(applications), arguments)
}

/// Which command is starting the node: `start`, `run` with its child command, or `demo` with its
/// post-start task.
#[derive(Clone, Copy)]
enum Purpose<'a> {
    Start,
    Run(&'a ChildCommand),
    Demo(&'a PostStartTask),
}

fn run_in(
    directory: &Path,
    ephemeral: Option<&Ephemeral>,
    purpose: Purpose<'_>,
    arguments: &StartArguments,
) -> Result<ExitCode, Failure> {
    let count = data_directory::nodes_in(directory).len();
    if count > 0 && !data_directory::is_of_node(directory) {
        return Err(Failure(format!(
            "{} holds a cluster. `--cluster {count}` starts it.",
            directory.display()
        )));
    }

    let secured = Secured::of(directory, arguments)?;
    let member = Member::of(directory, arguments)?;
    let config = configuration(directory, &member, arguments, secured.as_ref())?;
    let services = services::plan(&member, arguments, &config, secured.as_ref())?;
    if let Some(secured) = &secured {
        secured.write(&config, services::host_names(services.as_ref()))?;
    }

    let is_new_cluster = !data_directory::is_of_node(directory);
    let first_start = is_new_cluster.then_some(Marker::AllRunning);
    let definition =
        arguments.preparations.definition.pending(directory, first_start, arguments.quiet)?;
    prepare_storage(&config, secured.is_some())?;
    if crate::nodes::node_on(directory).ok().flatten().is_none() {
        member.save(directory)?;
    }
    if is_new_cluster {
        tracing::info!("the data directory was empty, so a new cluster was created");
    }

    let (quiet, balances) = (arguments.quiet, arguments.balance);
    let complete: &PostStartTask = &move |runtime, node| {
        Box::pin(async move {
            // Only warn if the steps that follow joining the cluster fail, because the new node can
            // still serve clients.
            if let Err(failure) = join::complete(&runtime, &node, quiet, balances).await {
                tracing::warn!("{failure}");
            }
            Ok(())
        })
    };
    let (command, companion, then) = match purpose {
        Purpose::Start => ("start", None, joins(arguments).map(|_| complete)),
        Purpose::Run(companion) => ("run", Some(companion), None),
        Purpose::Demo(applications) => ("demo", None, Some(applications)),
    };

    // Store the protected resource names just before the node is ready: no service has written yet,
    // and a failed start stores nothing.
    let is_secured = secured.is_some();
    let store_options: &dyn Fn() -> Result<(), Failure> = &|| {
        tiered::store(directory, arguments.tiered_storage.as_deref())?;
        if is_secured { protected_names::store(directory, &arguments.overrides) } else { Ok(()) }
    };

    let ready = Ready {
        before_ready: Some(store_options),
        then,
        command,
        port_file: arguments.port_file.clone(),
        banner: !arguments.quiet && arguments.detached_in.is_none(),
        is_new_cluster,
        ipv6_loopback: true,
        // Give a hint on a port conflict, because a Kafka broker often already uses the default
        // port.
        port_conflict_hint: Some(
            "`--listen 9192` takes another port, `headwater list` shows your nodes.",
        ),
        owned: arguments.with_parent || companion.is_some(),
        must_be_found: arguments.detached_in.is_some(),
        ephemeral,
        topics: &arguments.preparations.topics,
        definition,
        companion,
        services,
        client_config: secured.map(|secured| secured.client_file()),
        ..Ready::default()
    };
    launch::run(config, &ready)
}

/// Formats the directories if they are new, and makes those of a secured node private.
fn prepare_storage(config: &NodeConfig, is_secured: bool) -> Result<(), Failure> {
    first_format::if_new(
        config,
        &storage::random_uuid()?.to_string(),
        storage::Levels::SINGLE_NODE,
        cluster_level_defaults(1),
    )?;
    if is_secured { Secured::protect_logs(config) } else { Ok(()) }
}
