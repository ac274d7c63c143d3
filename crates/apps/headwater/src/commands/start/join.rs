//! `headwater start --join`: prepares a data directory for a new node of a running cluster.

use std::net::{IpAddr, TcpListener};
use std::path::Path;
use std::time::Duration;

use headwater_base::config::remote::SYSTEM_ENABLE;
use headwater_client::admin::{ConfigResource, NewTopic, ResourceType};
use headwater_client::config::Properties;
use headwater_client::{ErrorCode, Runtime};
use headwater_runtime::sync::{Either, select2};

use super::StartArguments;
use super::configuration::configuration;
use super::member::{CONTROLLER, Member};
use super::secure::Secured;
use super::tiered;
use crate::address;
use crate::cluster::{self, CLAIM_PREFIX, Session, View};
use crate::failure::Failure;
use crate::nodes::{self, Running};
use crate::remote::connect;
use crate::remote::{credentials, servers};
use crate::storage::{self, first_format};

/// The timeout for connecting to the cluster to join. The next two constants are request timeouts:
/// for the first join, and for a later start, which can proceed without a response.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const FIRST_TIMEOUT_MS: u32 = 15_000;
const LATER_TIMEOUT_MS: u32 = 2_000;
const UNFINISHED: &str = "The node runs. `headwater cluster grow` continues from here.";
/// The maximum number of consecutive ports or node ids that a joining node tries in order to find a
/// free one.
const TRIES: u16 = 100;

/// Formats a new directory for the cluster of the broker at `server`. If the node has already
/// joined, updates its controller addresses.
pub fn prepare(folder: &Path, server: &str, arguments: &StartArguments) -> Result<(), Failure> {
    let server =
        &servers::whole(server).ok_or_else(|| Failure("--join: expected HOST:PORT".to_owned()))?;
    let occupied = |by: &str| {
        Failure(format!(
            "{} {by}. A new node needs its own data directory: --data DIR",
            folder.display()
        ))
    };
    if nodes::node_on(folder)?.is_some() {
        return Err(occupied("belongs to a node that runs"));
    }

    let mut member = Member::of(folder, arguments)?;
    let formatted = storage::read_meta_properties(folder)
        .map_err(|error| Failure::about(folder.display(), error))?;
    let Some(formatted) = formatted else {
        return prepare_first_join(folder, server, member, arguments);
    };

    let given = client(server, Secured::of(folder, arguments)?.as_ref(), LATER_TIMEOUT_MS)?;
    let look = async |runtime| open(&runtime, server, given).await?.view().await;
    match reach(server).and_then(|_| headwater_client::run(look)) {
        Ok(view) if formatted.cluster_id.as_ref() != Some(&view.cluster_id) => {
            Err(occupied("holds the data of another cluster"))
        }
        Ok(view) => {
            enter(&mut member, &view);
            member.save(folder)
        }
        // Start even if the cluster does not respond: after a full restart, the other nodes may be
        // waiting for this one.
        Err(_) if member.controller_port.is_some() => Ok(()),
        Err(failure) => Err(failure),
    }
}

fn prepare_first_join(
    folder: &Path,
    server: &str,
    mut member: Member,
    arguments: &StartArguments,
) -> Result<(), Failure> {
    let own = reach(server)?;

    let local = credentials::node_at(server).filter(|node| node.command == "start");
    let local_directory = local.as_ref().and_then(|node| node.data.first()).map(Path::new);
    let requested = arguments.tiered_storage.as_deref();
    let location = tiered::location(local_directory.unwrap_or(folder), requested)?;
    let arguments = &StartArguments { tiered_storage: location.clone(), ..arguments.clone() };

    // Join the existing node's services (such as Connect) only if that node is on this machine,
    // because they listen on loopback by default.
    let has_services = local.as_ref().is_some_and(|node| node.services.is_some());
    if let Some(directory) = local_directory.filter(|_| has_services) {
        member.shared_services =
            Some(Member::of(directory, &StartArguments::default())?.services_to_share(directory));
    }

    let secured = Secured::of_joining(folder, server, arguments)?;
    let given = client(server, secured.as_ref(), FIRST_TIMEOUT_MS)?;
    headwater_client::run(async |runtime| {
        let session = open(&runtime, server, given).await?;
        let view = session.view().await?;

        if arguments.listen.is_none() {
            member.listen.host = own.to_string();
            member.listen.port = free_port(own, &member, &view)?;
        }
        check_addresses(&view, server, &member)?;
        enter(&mut member, &view);

        // Validate the configuration and listeners first, so that an invalid setup does not use up
        // a node id.
        let config = configuration(folder, &member, arguments, secured.as_ref())?;
        check_listeners(&session, &view, &config.listeners.inter_broker).await?;
        if !config.remote_log().is_enabled {
            check_not_tiered(&session, &view).await?;
        }

        member.node_id = claim_id(&session, &view).await?;
        let config = configuration(folder, &member, arguments, secured.as_ref())?;
        member.save(folder)?;

        // Store the tiered storage location. A location given on the command line is stored later,
        // after the node has started with it.
        tiered::store(folder, location.as_deref().filter(|_| requested.is_none()))?;
        first_format::with_voters(
            &config,
            &view.cluster_id,
            None,
            storage::Levels::DEFAULT,
            Properties::new(),
        )
    })
}

/// Completes the join once the node is ready, and grows the cluster if this is its third node.
pub async fn complete(
    runtime: &Runtime,
    node: &Running,
    quiet: bool,
    balances: bool,
) -> Result<(), Failure> {
    let grown = async {
        let address = node.address().unwrap_or_default();
        let mut given = credentials::of(node.client_config.as_deref().map(Path::new), &address)?;
        given.insert("bootstrap.servers".to_owned(), address);
        let session = Session::open(runtime, given, quiet).await?;
        session.say("");
        cluster::after_join(&session, node.node_id.parse().unwrap_or(-1), balances).await
    };
    grown.await.map_err(|failure| Failure(format!("{failure}\n{UNFINISHED}")))
}

/// Completes the cluster join ([`complete`]) of a node that runs in another process. Ctrl-C
/// interrupts this command and leaves the node running.
pub fn complete_in_background(node: &Running, quiet: bool, balances: bool) -> Result<(), Failure> {
    headwater_client::run(async |runtime| {
        match select2(runtime.shutdown_signal(), complete(&runtime, node, quiet, balances)).await {
            Either::First(_) => Err(Failure(format!("Interrupted. {UNFINISHED}"))),
            Either::Second(outcome) => outcome,
        }
    })
}

fn enter(member: &mut Member, view: &View) {
    member.controller_port.get_or_insert(0);
    member.controllers =
        view.controllers().map(|(_, at)| at.to_string()).collect::<Vec<_>>().join(",");
}

/// Connects to `server` and returns the local IP address of that connection.
fn reach(server: &str) -> Result<IpAddr, Failure> {
    let stream = connect(server, CONNECT_TIMEOUT).map_err(|failure| match address::split(server) {
        Ok((host, _)) if !address::is_loopback(&host) => Failure(format!(
            "{failure}\nA node that was started without --listen can only be reached on its own \
             machine. {}",
            remote_access_instructions(server, &[])
        )),
        _ => Failure(format!("{failure}\n`headwater list` shows the nodes of this machine.")),
    })?;
    Ok(stream.local_addr().map_err(|error| Failure::about(server, error))?.ip())
}

/// Instructions for making the node at `server` reachable from other machines. `taken` has the
/// known ports of other nodes.
fn remote_access_instructions(server: &str, taken: &[u16]) -> String {
    let (host, port) = address::split(server).unwrap_or_default();
    let listen = if address::is_loopback(&host) {
        format!("{}:{port}", address::host_name())
    } else {
        server.to_owned()
    };
    let controller_port = (port..=u16::MAX).skip(1).find(|it| !taken.contains(it)).unwrap_or(0);
    format!(
        "To open it, type there, with its --data:\n  headwater stop {port}\n  headwater start \
         --listen {listen} --controller-port {controller_port} --secure\n\
         The controller can have any free port. --allow-public instead of --secure runs without \
         authentication."
    )
}

fn client(server: &str, secured: Option<&Secured>, timeout_ms: u32) -> Result<Properties, Failure> {
    let mut given =
        secured.map(|it| crate::settings::read(&it.client_file())).transpose()?.unwrap_or_default();
    given.insert("bootstrap.servers".to_owned(), server.to_owned());
    given.extend(
        ["default.api.timeout.ms", "request.timeout.ms"]
            .map(|key| (key.to_owned(), timeout_ms.to_string())),
    );
    Ok(given)
}

async fn open(runtime: &Runtime, server: &str, given: Properties) -> Result<Session, Failure> {
    let hint = if given.contains_key("security.protocol") {
        ""
    } else {
        "\nIf it is secured, add --secure."
    };
    let opened = Session::open(runtime, given, true).await;
    opened.map_err(|failure| {
        Failure(format!("{server} does not respond as a broker: {failure}{hint}"))
    })
}

/// The first port, from Kafka's default upwards, that is free and not registered by a node that is
/// down.
fn free_port(own: IpAddr, member: &Member, view: &View) -> Result<u16, Failure> {
    let known = || {
        view.members
            .values()
            .filter_map(|it| it.broker.as_ref())
            .chain(view.controllers().map(|(_, at)| at))
    };
    let is_free = |port: &u16| {
        let is_known = known().any(|at| at.port == *port && at.host == member.listen.host);
        !is_known
            && member.controller_port != Some(*port)
            && TcpListener::bind((own, *port)).is_ok()
    };
    (member.listen.port..)
        .take(TRIES.into())
        .find(is_free)
        .ok_or_else(|| Failure("No port is free: name one with --listen.".to_owned()))
}

/// Checks that all nodes can reach each other: either all listen on loopback, or none does.
fn check_addresses(view: &View, server: &str, member: &Member) -> Result<(), Failure> {
    let is_private = address::is_loopback(&member.listen.host);
    let is_near = address::split(server).is_ok_and(|(host, _)| address::is_loopback(&host));
    let brokers = view.members.values().filter_map(|it| it.broker.as_ref());
    let known = brokers.chain(view.controllers().map(|(_, at)| at)).chain([&member.listen]);
    let taken: Vec<u16> = known.map(|at| at.port).collect();

    for (id, node) in &view.members {
        let Some((_, at)) = &node.controller else { continue };
        match (address::is_loopback(&at.host), is_private) {
            (true, true) if is_near => {}
            (true, _) => {
                let how = remote_access_instructions(
                    &node.broker.as_ref().map_or(server.to_owned(), ToString::to_string),
                    &taken,
                );
                return Err(Failure(format!(
                    "The controller of node {id} is at {at}, so it can only be reached on its own \
                     machine. {how}"
                )));
            }
            (false, true) => {
                return Err(Failure(format!(
                    "Node {id} is at {}, and this one could only be reached on its own machine. \
                     Add --listen HOST:PORT.",
                    at.host
                )));
            }
            (false, false) => {}
        }
    }
    Ok(())
}

/// Checks that the cluster uses this node's listener names, by which nodes connect. A manually
/// configured cluster may use others.
async fn check_listeners(session: &Session, view: &View, own: &str) -> Result<(), Failure> {
    if view.has_static_voters() {
        return Err(Failure(
            "The voters of this cluster cannot change. docs/operate/quorum.md explains how to make \
             them dynamic."
                .to_owned(),
        ));
    }
    let mut names: Vec<_> =
        view.controllers().map(|(name, _)| (name.clone(), CONTROLLER)).collect();
    names.extend(
        broker_setting(session, view, "inter.broker.listener.name").await?.map(|name| (name, own)),
    );
    match names.into_iter().find(|(theirs, ours)| !theirs.eq_ignore_ascii_case(ours)) {
        None => Ok(()),
        Some((theirs, ours)) => Err(Failure(format!(
            "The nodes of this cluster use the listener {theirs}, and this one has {ours}. See \
             \"From files\" in docs/deploy/cluster.md."
        ))),
    }
}

/// Fails if the cluster to join uses tiered storage, and tells the user to pass `--tiered-storage`.
/// The location cannot be read from the other brokers, because they hide `rsm.config.*`.
async fn check_not_tiered(session: &Session, view: &View) -> Result<(), Failure> {
    if broker_setting(session, view, SYSTEM_ENABLE).await?.as_deref() == Some("true") {
        return Err(Failure(
            "This cluster uses tiered storage. Add --tiered-storage with the location of its other \
             nodes."
                .to_owned(),
        ));
    }
    Ok(())
}

/// The value of a setting on one of the cluster's brokers.
async fn broker_setting(
    session: &Session,
    view: &View,
    name: &str,
) -> Result<Option<String>, Failure> {
    let broker = view.brokers().first().map(i32::to_string).unwrap_or_default();
    let request = (ConfigResource::new(ResourceType::Broker, &broker), Some(vec![name.to_owned()]));
    match session.admin.describe_configs(vec![request], false, false).await.into_iter().next() {
        Some((_, described)) => Ok(described?.into_iter().find_map(|it| it.value)),
        None => Ok(None),
    }
}

/// Claims a never-used node id by creating a topic named after it. If nodes join concurrently, only
/// one can create that topic.
async fn claim_id(session: &Session, view: &View) -> Result<i32, Failure> {
    let controllers = session.controllers(view).await?;
    let highest = view.members.keys().chain(controllers.keys()).max().map_or(0, |id| *id);
    for id in (1..=TRIES).filter_map(|step| highest.checked_add(step.into())) {
        let name = format!("{CLAIM_PREFIX}{id}");
        let claim =
            NewTopic { partitions: Some(1), replication_factor: Some(1), ..NewTopic::new(&name) };
        for (_, outcome) in session.admin.create_topics(vec![claim], false).await? {
            match outcome {
                Err(error) if error.code() == Some(ErrorCode::TopicAlreadyExists) => {}
                Err(error) => return Err(Failure::about(name, error)),
                // A node id is reserved by creating a topic. Skip this id although that succeeded:
                // another node has already registered with it, and has deleted its own reservation
                // topic.
                Ok(_) if session.controllers(view).await?.contains_key(&id) => {
                    session.admin.delete_topics(std::slice::from_ref(&name)).await?;
                }
                Ok(_) => return Ok(id),
            }
        }
    }
    Err(Failure(format!(
        "No node id above {highest} is free. Delete the topics whose names begin with \
         {CLAIM_PREFIX}."
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreachable_node_is_reported_with_a_remedy() {
        let check = |controller: &str, server: &str, own: &str| {
            let mut view = View::sample("v", &[]);
            for (_, at) in view.members.values_mut().filter_map(|it| it.controller.as_mut()) {
                at.host = controller.to_owned();
            }
            let listen =
                headwater_base::config::host_port::HostPort { host: own.to_owned(), port: 1 };
            let member = Member {
                node_id: 2,
                listen,
                controller_port: None,
                controllers: String::new(),
                shared_services: None,
            };
            check_addresses(&view, server, &member)
                .err()
                .map(|failure| failure.0)
                .unwrap_or_default()
        };

        assert_eq!(check("127.0.0.1", "localhost:9092", "127.0.0.1"), "");
        assert_eq!(check("host", "host:9092", "other"), "");
        assert!(check("host", "host:9092", "127.0.0.1").ends_with("Add --listen HOST:PORT."));

        let said = check("127.0.0.1", "host:9092", "other");
        assert!(
            said.contains(
                "\n  headwater start --listen host:9092 --controller-port 9093 --secure\n"
            ),
            "{said}"
        );
    }

    #[test]
    fn the_suggested_controller_port_is_unused_by_other_nodes() {
        let mut view = View::sample("vb", &[]);
        for (_, at) in view.members.values_mut().filter_map(|it| it.controller.as_mut()) {
            at.host = "127.0.0.1".to_owned();
        }
        let listen =
            headwater_base::config::host_port::HostPort { host: "host".to_owned(), port: 9094 };
        let member = Member {
            node_id: 3,
            listen,
            controller_port: None,
            controllers: String::new(),
            shared_services: None,
        };
        let said = check_addresses(&view, "host:9092", &member).expect_err("it is private").0;
        assert!(said.contains("--listen host:9092 --controller-port 9095 "), "{said}");
    }
}
