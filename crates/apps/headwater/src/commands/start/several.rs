//! `headwater start --cluster`: several nodes on this machine. Each is a process with its own data
//! directory, which `stop` and `start` treat like any other node.

use std::ffi::OsString;
use std::io::Write as _;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::process::ExitCode;
use std::time::Duration;

use headwater_base::NodeId;
use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::cluster_level_defaults;
use headwater_broker::node::CONTROLLER_PORT_FILE;
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, terminate};

use super::StartArguments;
use super::background::{Detached, INTERVAL};
use super::configuration::configuration;
use super::existing;
use super::files::{self, PUBLIC};
use super::in_sync;
use super::member::{CONTROLLER, Member};
use super::secure::{self, Secured};
use super::services;
use crate::cluster::VOTERS;
use crate::failure::Failure;
use crate::launch::companion::ChildCommand;
use crate::launch::ephemeral::{self, Ephemeral};
use crate::launch::first_definition::{FirstDefinition, Marker};
use crate::launch::port_file::PortFile;
use crate::launch::reserved_port::ReservedPort;
use crate::launch::{self, Ready};
use crate::launch::{banner, first_topics};
use crate::nodes::{self, Running};
use crate::services::Plan;
use crate::storage::first_format;
use crate::storage::{self, Levels, Membership, Voter};
use crate::{address, data_directory};

/// The interval between checks for nodes that have exited.
const WATCH: Duration = Duration::from_millis(200);

/// Runs a local cluster of `count` nodes until a shutdown signal arrives or the `companion` command
/// exits.
pub fn run(
    count: u16,
    arguments: &StartArguments,
    companion: Option<&ChildCommand>,
) -> Result<ExitCode, Failure> {
    if arguments.background && (arguments.ephemeral || arguments.port_file.is_some()) {
        return Err(Failure(
            "--cluster with --background takes neither --ephemeral nor --port-file: no process \
             would delete them."
                .to_owned(),
        ));
    }

    let ephemeral =
        arguments.ephemeral.then(|| Ephemeral::at(ephemeral::new_path()?)).transpose()?;
    let root = data_directory::of_cluster(
        ephemeral.as_ref().map(Ephemeral::path).or(arguments.data.as_deref()),
    )?;
    let cluster = prepare(&root, count, arguments)?;

    headwater_client::run(async |runtime| {
        let mut started = Started(Vec::new());
        let mut signal = pin!(runtime.shutdown_signal());

        if let Some(companion) = companion {
            let nodes = match select2(signal.as_mut(), started.start(&runtime, &cluster, arguments))
                .await
            {
                Either::First(_) => return Ok(ExitCode::SUCCESS),
                Either::Second(nodes) => nodes?,
            };
            announce(&runtime, &nodes, ephemeral.as_ref(), arguments).await?;

            let addresses: Vec<String> = nodes.iter().filter_map(Running::address).collect();
            let client_config = nodes[0].client_config.as_deref().map(Path::new);
            return companion
                .run(
                    &runtime,
                    &addresses.join(","),
                    client_config,
                    nodes[0].services.as_deref(),
                    signal,
                )
                .await;
        }

        let serve = async {
            let nodes = started.start(&runtime, &cluster, arguments).await?;
            let _port_file = announce(&runtime, &nodes, ephemeral.as_ref(), arguments).await?;
            if arguments.background {
                started.0.clear();
            }
            started.watch(&runtime, arguments.quiet).await;
            Ok(ExitCode::SUCCESS)
        };

        match select2(signal, serve).await {
            Either::First(_) => Ok(ExitCode::SUCCESS),
            Either::Second(outcome) => outcome,
        }
    })
}

struct PreparedCluster {
    /// The nodes' formatted data directories.
    directories: Vec<PathBuf>,
    /// The configuration of the services that the first node runs, if any.
    plan: Option<Plan>,
    is_new: bool,
    definition: Option<FirstDefinition>,
    /// The ports of the controllers, which must stay reserved until the nodes have bound them.
    _controller_ports: Vec<ReservedPort>,
}

fn prepare(
    root: &Path,
    count: u16,
    arguments: &StartArguments,
) -> Result<PreparedCluster, Failure> {
    if data_directory::is_of_node(root) {
        return Err(Failure(format!(
            "{} holds a single node. Others join it with `headwater start --join`.",
            root.display()
        )));
    }

    let found = existing::nodes(root, count)?;
    let is_new = found.is_empty();
    let directories = if is_new {
        (1..=count).map(|id| data_directory::of_node(root, id)).collect()
    } else {
        found
    };

    let mut members = Vec::new();
    for (index, directory) in (0..).zip(&directories) {
        let mut member = Member::of(directory, arguments)?;
        if (is_new || arguments.listen.is_some()) && member.listen.port > 0 {
            // Derive the port from the node id, so that a node keeps its port when one with a lower
            // id is removed.
            let offset = if is_new { Some(index) } else { u16::try_from(member.node_id - 1).ok() };
            member.listen.port =
                offset
                    .and_then(|offset| member.listen.port.checked_add(offset))
                    .ok_or_else(|| Failure("--listen: the port is too high".to_owned()))?;
        }

        member.controller_port.get_or_insert(0);
        members.push(member);
    }

    if arguments.secure && !secure::has_authority(&directories[0]) {
        existing::may_secure(&directories)?;
    }
    let secured = Secured::of(&directories[0], arguments)?;
    let config = configuration(&directories[0], &members[0], arguments, secured.as_ref())?;
    match super::checks::nodes_are_authorized(&config, directories.len()) {
        // The configuration does not authorize the nodes themselves. For an existing cluster only
        // warn, because its metadata snapshot may have ACLs that do.
        Err(failure) if !is_new => tracing::warn!("{failure}"),
        checked => checked?,
    }

    let services = services::plan(&members[0], arguments, &config, secured.as_ref())?;
    if let Some(secured) = &secured {
        secured.write(&config, services::host_names(services.as_ref()))?;
        // Copy the names of the ACL-protected internal resources from the other nodes to the first
        // node. Its own list is incomplete if it failed to finish an earlier startup.
        directories[1..]
            .iter()
            .try_for_each(|directory| super::protected_names::copy(directory, &directories[0]))?;
        directories[1..]
            .iter()
            .try_for_each(|directory| secure::share(&directories[0], directory))?;
    }

    let first_start = is_new.then_some(Marker::AllRunning);
    let definition =
        arguments.preparations.definition.pending(root, first_start, arguments.quiet)?;

    let ports = match is_new {
        true => format(&directories, &mut members, arguments)?,
        false => reserve_saved_ports(&directories, &members, arguments),
    };
    if services.is_some() {
        let shared = members[0].services_to_share(&directories[0]);
        members.iter_mut().for_each(|member| member.shared_services = Some(shared.clone()));
    }
    members.iter().zip(&directories).try_for_each(|(member, directory)| member.save(directory))?;

    Ok(PreparedCluster {
        directories,
        plan: services,
        is_new,
        definition,
        _controller_ports: ports,
    })
}

/// Keeps each node from getting another's controller port. A node whose configuration is invalid
/// reports that itself.
fn reserve_saved_ports(
    directories: &[PathBuf],
    members: &[Member],
    arguments: &StartArguments,
) -> Vec<ReservedPort> {
    let configs = members.iter().zip(directories).filter_map(|(member, directory)| {
        let secured = Secured::of(directory, arguments).ok()?;
        configuration(directory, member, arguments, secured.as_ref()).ok()
    });
    ReservedPort::of_controllers(&Vec::from_iter(configs))
}

fn format(
    directories: &[PathBuf],
    members: &mut [Member],
    arguments: &StartArguments,
) -> Result<Vec<ReservedPort>, Failure> {
    // The ports stay bound until all are chosen, so that they are distinct.
    let mut listeners = Vec::new();
    let mut voters = Vec::new();
    let voting = if members.len() < VOTERS { 1 } else { VOTERS };

    for (id, (member, directory)) in (1..).zip(members.iter().zip(directories)).take(voting) {
        let host = Some(member.listen.host.clone()).filter(|host| !host.is_empty());
        let failed = |error| Failure::about(&member.listen, error);
        let listener =
            TcpListener::bind((host.as_deref().unwrap_or("0.0.0.0"), 0)).map_err(failed)?;
        let port = listener.local_addr().map_err(failed)?.port();
        listeners.push(listener);

        files::put(directory, CONTROLLER_PORT_FILE, PUBLIC, &format!("{CONTROLLER}={port}\n"))?;
        let host = host.unwrap_or_else(address::host_name);
        voters.push(Voter {
            node_id: NodeId(id),
            host,
            port,
            directory_id: storage::random_uuid()?,
        });
    }

    let controllers: Vec<_> = voters
        .iter()
        .map(|it| HostPort { host: it.host.clone(), port: it.port }.to_string())
        .collect();
    let cluster_id = storage::random_uuid()?.to_string();
    // Enable eligible leader replicas (KIP-966) for a multi-node cluster, so that after a full
    // shutdown, partitions can elect a leader without waiting for the node that stopped last.
    let levels =
        Levels { eligible_leader_replicas: i16::from(directories.len() > 1), ..Levels::DEFAULT };

    for (id, (member, directory)) in (1..).zip(members.iter_mut().zip(directories)) {
        (member.node_id, member.controllers) = (id, controllers.join(","));
        let config = configuration(
            directory,
            member,
            arguments,
            Secured::of(directory, arguments)?.as_ref(),
        )?;
        let own = voters.iter().any(|it| it.node_id == config.node_id).then(|| voters.clone());

        let mut defaults = cluster_level_defaults(directories.len());
        // Omit the cluster-wide default of each setting given on the command line, because it would
        // override that value.
        defaults.retain(|key, _| !config.is_set(key));

        member.save(directory)?;
        first_format::with_voters(&config, &cluster_id, own, levels, defaults)?;
    }

    // Ignore a failure to reserve a port: a firewall can block connections to the bound address
    // although the advertised address works.
    Ok(listeners.iter().filter_map(|listener| ReservedPort::of(listener).ok()).collect())
}

/// The node processes that this command started. They are stopped on drop.
struct Started(Vec<Detached>);

impl Started {
    /// Starts all nodes that are not running at the same time, because none is ready until a
    /// majority is up.
    async fn start(
        &mut self,
        runtime: &Runtime,
        cluster: &PreparedCluster,
        arguments: &StartArguments,
    ) -> Result<Vec<Running>, Failure> {
        let (directories, plan) = (&cluster.directories, cluster.plan.as_ref());
        for directory in directories {
            if nodes::node_on(directory)?.is_none() {
                let services = match *directory == directories[0] {
                    true => services::arguments_of_first(arguments),
                    false => services::arguments_of_other(plan, directory),
                };
                self.0.push(Detached::spawn(directory, node_arguments(arguments, services))?);
            }
        }
        if self.0.is_empty() {
            return Err(Failure(
                "These nodes run already. `headwater list` shows them.".to_owned(),
            ));
        }

        loop {
            self.0.iter_mut().try_for_each(|node| node.ready().map(drop))?;
            let found: Vec<_> = directories
                .iter()
                .map(|directory| nodes::node_on(directory))
                .collect::<Result<_, _>>()?;
            let ready: Option<Vec<Running>> =
                found.into_iter().map(|node| node.filter(Running::is_ready)).collect();
            if let Some(all) = ready {
                if !cluster.is_new {
                    in_sync::wait(runtime, &all).await;
                }
                if let Some(definition) = &cluster.definition {
                    definition.apply(runtime, &all[0]).await?;
                }
                return Ok(all);
            }

            runtime.sleep(INTERVAL).await;
        }
    }

    /// Waits until all nodes have exited. If one exits the others keep running, so that users can
    /// try out failover.
    async fn watch(&mut self, runtime: &Runtime, quiet: bool) {
        while !self.0.is_empty() {
            runtime.sleep(WATCH).await;
            for node in self
                .0
                .extract_if(.., |node| !matches!(node.child.try_wait(), Ok(None)))
                .filter(|_| !quiet)
            {
                let program = banner::program();
                let directory = node.directory.display();
                // Ignore write errors, so that the other nodes keep running if standard output is
                // closed.
                let _ = writeln!(
                    std::io::stdout(),
                    "A node has ended. `{program} start --data {directory}` starts it again."
                );
            }
        }
    }
}

impl Drop for Started {
    fn drop(&mut self) {
        // Signal only running children, because the pid of a reaped process may have been reused.
        self.0.retain_mut(|node| {
            matches!(node.child.try_wait(), Ok(None)) && terminate(node.child.id()).is_ok()
        });
        for node in &mut self.0 {
            let _ = node.child.wait();
        }
    }
}

/// The command line of one node. Its other settings are stored in its data directory.
fn node_arguments(
    arguments: &StartArguments,
    services: Vec<String>,
) -> impl Iterator<Item = OsString> {
    let flags = [
        ("start", true),
        ("--allow-public", arguments.allow_public),
        ("--insecure", arguments.insecure),
        ("--with-parent", arguments.with_parent),
        ("--watched", !arguments.background),
    ];
    let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(flag, _)| flag.to_owned());
    let overrides = arguments.overrides.iter().map(|pair| format!("--override={pair}"));
    let faults = arguments.preparations.faults.iter().map(|fault| format!("--fault={fault}"));
    let tiered =
        arguments.tiered_storage.iter().map(|location| format!("--tiered-storage={location}"));
    flags
        .chain(tiered)
        .chain(overrides)
        .chain(services)
        .chain(faults)
        .chain(arguments.logging.clone())
        .map(OsString::from)
}

async fn announce(
    runtime: &Runtime,
    nodes: &[Running],
    ephemeral: Option<&Ephemeral>,
    arguments: &StartArguments,
) -> Result<Option<PortFile>, Failure> {
    let first = &nodes[0];
    let ending = match arguments.background {
        true => format!("`{} stop --all` stops them.", banner::program()),
        false => "Ctrl-C stops them.".to_owned(),
    };

    let ready = Ready { port_file: arguments.port_file.clone(), ephemeral, ..Ready::default() };
    let address = first.address().unwrap_or_default();
    let client_config = first.client_config.as_deref();
    first_topics::make(
        runtime,
        &address,
        client_config.map(Path::new),
        &arguments.preparations.topics,
    )
    .await?;
    let port_file = launch::announce(first, &ready)?;

    if !arguments.quiet {
        let mut text = banner::of_cluster(nodes, &banner::program(), &ending);
        let voters =
            first.data.first().and_then(|it| Membership::read(Path::new(it))).map(|it| it.voters);
        if let Some([(voter, _)]) =
            voters.map(Vec::from_iter).as_deref().filter(|_| nodes.len() == 2)
        {
            text += &format!(
                "\nThe cluster depends on node {voter} until a third node joins: two voters would \
                 stop when either does.\n"
            );
        }
        std::io::stdout()
            .write_all(text.as_bytes())
            .map_err(|error| Failure::about("standard output", error))?;
    }

    Ok(port_file)
}
