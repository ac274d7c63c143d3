//! Decides whether a node of `start` runs the services, and with which settings.

use std::path::Path;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_client::config::{Properties, properties};

use super::StartArguments;
use super::member::Member;
use super::secure::Secured;
use crate::failure::Failure;
use crate::services::{
    ADVERTISED_LISTENER, ALLOW_PUBLIC, DIRECTORY, Demand, FILES_PARENT, LISTENER, OFF,
    POSTGRESQL_LISTENER, Plan, USUAL_PORTS, directory_beside,
};
use crate::{address, settings};

/// The value of `--services` that enables the HTTP services without specifying an address.
pub const ON: &str = "on";
/// The `--services` value with which a node selects its services as a plain `headwater start` does.
/// `start --cluster` passes it to its first node.
const AUTO: &str = "auto";

/// Determines which HTTP services a node will run, and their settings; `None` if there are none.
/// Writes no files and binds no sockets.
pub fn plan(
    member: &Member,
    arguments: &StartArguments,
    config: &NodeConfig,
    secured: Option<&Secured>,
) -> Result<Option<Plan>, Failure> {
    let mut texts = Properties::new();
    settings::apply_overrides(&mut texts, &arguments.overrides)?;
    let mut plan = settings::services(&texts)?;

    let demand = demand(member, arguments);
    match arguments.services.as_deref() {
        Some(OFF) if arguments.usual_ports => {
            return Err(Failure(
                "--usual-ports needs the services, and --services is off.".to_owned(),
            ));
        }
        // If the Kafka listener uses port 0, give the services an ephemeral port too, because
        // several nodes probably run on this machine.
        None | Some(ON) if demand == Demand::Asked && member.listen.port == 0 => {
            plan.set_default(LISTENER, "0")
        }
        None | Some(ON | AUTO) => {}
        Some(listener) => plan.set(LISTENER, listener),
    }

    for (key, is_set) in
        [(USUAL_PORTS, arguments.usual_ports), (ALLOW_PUBLIC, arguments.allow_public)]
    {
        if is_set {
            plan.set(key, "true");
        }
    }
    if let Some(shared) = member.shared_services.as_ref().filter(|_| plan.get(DIRECTORY).is_none())
    {
        plan.set_default(FILES_PARENT, shared.display().to_string());
    }
    if let Some(secured) = secured {
        secured.configure_services(&mut plan);
    }

    let mut plan = plan.beside(config, demand)?;
    // Leave the services' default port free for the cluster's first node.
    if let Some(plan) = plan.as_mut().filter(|_| {
        arguments.services.is_none() && member.node_id != 1 && demand == Demand::Default
    }) {
        plan.set_default(LISTENER, "0");
    }
    if let Some(plan) = &mut plan {
        plan.set_default(POSTGRESQL_LISTENER, if member.node_id == 1 { "auto" } else { "0" });
    }
    Ok(plan)
}

fn demand(member: &Member, arguments: &StartArguments) -> Demand {
    let is_for_tests = arguments.ephemeral || arguments.with_parent || member.listen.port == 0;
    // Decide whether this is the cluster's first node, which runs the services by default. Check
    // the node id too, because a node that has joined a cluster is later restarted without
    // `--join`.
    let is_first = arguments.cluster.is_some() || arguments.join.is_none() && member.node_id == 1;
    match arguments.services.as_deref() {
        Some(AUTO) if is_for_tests => Demand::None,
        Some(AUTO) => Demand::Default,
        Some(_) => Demand::Asked,
        None if arguments.usual_ports => Demand::Asked,
        None if (is_first || member.shared_services.is_some()) && !is_for_tests => Demand::Default,
        None => Demand::None,
    }
}

/// Lowers the minimum session timeout and heartbeat interval of streams groups, so that the SQL
/// service can configure a short session timeout for its queries. Other groups keep the default
/// timeout.
pub fn allow_short_sessions(member: &Member, arguments: &StartArguments, texts: &mut Properties) {
    if member.controller_port.is_some() || demand(member, arguments) != Demand::None {
        texts.extend(properties([
            ("group.streams.min.session.timeout.ms", "6000"),
            ("group.streams.min.heartbeat.interval.ms", "1000"),
        ]));
    }
}

/// Builds the command-line arguments that configure the HTTP services of the first node started by
/// `--cluster`.
pub fn arguments_of_first(arguments: &StartArguments) -> Vec<String> {
    let has_listener = || {
        arguments
            .overrides
            .iter()
            .any(|pair| pair.split('=').next().map(str::trim) == Some(LISTENER))
    };
    let choice = match &arguments.services {
        Some(choice) => choice,
        None if arguments.usual_ports => ON,
        // `--ephemeral` turns the services off by default, but is not passed to the child node, so
        // turn them off explicitly.
        None if arguments.ephemeral && !has_listener() => OFF,
        None => AUTO,
    };
    let usual_ports = arguments.usual_ports.then(|| "--usual-ports".to_owned());
    std::iter::once(format!("--services={choice}")).chain(usual_ports).collect()
}

/// Builds the command-line arguments that configure the HTTP services of an additional node. It
/// runs the services only if the first node does, on a free port of the same host and with its own
/// state directory.
pub fn arguments_of_other(first: Option<&Plan>, directory: &Path) -> Vec<String> {
    let Some(first) = first else { return vec![format!("--services={OFF}")] };
    let with_free_port = |setting| {
        let (host, _) = address::split(first.get(setting)?).ok()?;
        Some(HostPort { host, port: 0 }.to_string())
    };
    let overrides = [
        (LISTENER, with_free_port(LISTENER).or(Some("0".to_owned()))),
        (ADVERTISED_LISTENER, with_free_port(ADVERTISED_LISTENER)),
        (POSTGRESQL_LISTENER, with_free_port(POSTGRESQL_LISTENER)),
        (USUAL_PORTS, Some("false".to_owned())),
        (DIRECTORY, Some(directory_beside(directory).display().to_string())),
        (FILES_PARENT, first.get(FILES_PARENT).or(first.get(DIRECTORY)).map(str::to_owned)),
    ];
    overrides
        .into_iter()
        .filter_map(|(setting, value)| Some(format!("--override={setting}={}", value?)))
        .collect()
}

/// The names by which the services are reached, for the node's certificate.
pub fn host_names(plan: Option<&Plan>) -> Vec<String> {
    let addresses = [LISTENER, ADVERTISED_LISTENER, POSTGRESQL_LISTENER]
        .into_iter()
        .filter_map(|key| plan?.get(key));
    addresses.filter_map(|text| address::split(text).ok()).map(|(host, _)| host).collect()
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        arguments: StartArguments,
    }

    fn parse(line: &str) -> StartArguments {
        Line::parse_from(format!("start {line}").split_whitespace()).arguments
    }

    #[test]
    fn only_a_plain_start_runs_services_by_default() {
        let cases = [
            ("", 1, Demand::Default),
            ("--background --listen 0.0.0.0:9192 --allow-public", 1, Demand::Default),
            ("", 2, Demand::None),
            ("--join localhost:9092", 1, Demand::None),
            ("--ephemeral", 1, Demand::None),
            ("--with-parent", 1, Demand::None),
            ("--listen 0", 1, Demand::None),
            ("--listen 0 --services", 1, Demand::Asked),
            ("--ephemeral --usual-ports", 2, Demand::Asked),
            ("--services=auto", 2, Demand::Default),
            ("--services=auto --with-parent", 1, Demand::None),
        ];
        for (line, node_id, expected) in cases {
            let arguments = parse(line);
            let member =
                Member { node_id, ..Member::of("/nonexistent".as_ref(), &arguments).expect(line) };
            assert_eq!(demand(&member, &arguments), expected, "{line}");
        }
    }

    #[test]
    fn of_a_cluster_only_the_first_node_takes_the_given_ports() {
        let of = |line| arguments_of_first(&parse(line)).join(" ");
        assert_eq!(of("--cluster 3"), "--services=auto");
        assert_eq!(of("--cluster 3 --ephemeral"), "--services=off");
        assert_eq!(of("--cluster 3 --services 7 --usual-ports"), "--services=7 --usual-ports");
        assert_eq!(arguments_of_other(None, "/node-2".as_ref()), ["--services=off"]);
        let first = Plan {
            settings: properties([(LISTENER, "[::1]:7"), (DIRECTORY, "/one")]),
            ..Plan::default()
        };
        let other = arguments_of_other(Some(&first), "/node-2".as_ref()).join(" ");
        for part in
            ["listener=[::1]:0", "usual.ports=false", "dir=/node-2.services", "files.parent=/one"]
        {
            assert!(other.contains(part), "{other}");
        }
    }
}
