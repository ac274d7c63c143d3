//! Whether a node of `start` runs the services, and with what.

use headwater_base::config::node::NodeConfig;
use headwater_client::config::Properties;

use super::StartArguments;
use super::member::Member;
use super::secure::Secured;
use crate::failure::Failure;
use crate::services::{ADVERTISED_LISTENER, ALLOW_PUBLIC, Demand, LISTENER, OFF, Plan, USUAL_PORTS};
use crate::{address, settings};

/// The value of `--services` without an address.
pub const ON: &str = "on";
/// The value with which `--cluster` tells its first node to act as a plain `start`.
const AUTO: &str = "auto";

/// The services of a node, if it has any. Nothing is written or bound.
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
            return Err(Failure("--usual-ports needs the services, and --services is off.".to_owned()));
        }
        // A node on any free port has more than one node beside it.
        None | Some(ON) if demand == Demand::Asked && member.listen.port == 0 => {
            plan.set_default(LISTENER, "0")
        }
        None | Some(ON | AUTO) => {}
        Some(listener) => plan.set(LISTENER, listener),
    }
    for (key, is_set) in [(USUAL_PORTS, arguments.usual_ports), (ALLOW_PUBLIC, arguments.allow_public)] {
        if is_set {
            plan.set(key, "true");
        }
    }
    if let Some(secured) = secured {
        secured.configure_services(&mut plan);
    }
    plan.beside(config, demand)
}

fn demand(member: &Member, arguments: &StartArguments) -> Demand {
    let is_for_tests = arguments.ephemeral || arguments.with_parent || member.listen.port == 0;
    // A node that has joined is started later without --join.
    let is_first = arguments.join.is_none() && member.node_id == 1;
    match arguments.services.as_deref() {
        Some(AUTO) if is_for_tests => Demand::None,
        Some(AUTO) => Demand::Default,
        Some(_) => Demand::Asked,
        None if arguments.usual_ports => Demand::Asked,
        None if is_first && !is_for_tests => Demand::Default,
        None => Demand::None,
    }
}

/// The arguments about services for one node of `--cluster`.
pub fn arguments_in_cluster(arguments: &StartArguments, is_first: bool) -> Vec<String> {
    let has_listener =
        || arguments.overrides.iter().any(|pair| pair.split('=').next().map(str::trim) == Some(LISTENER));
    let choice = match &arguments.services {
        _ if !is_first => OFF,
        Some(choice) => choice,
        None if arguments.usual_ports => ON,
        // The node is not told that its directory is temporary.
        None if arguments.ephemeral && !has_listener() => OFF,
        None => AUTO,
    };
    let usual_ports = (is_first && arguments.usual_ports).then(|| "--usual-ports".to_owned());
    std::iter::once(format!("--services={choice}")).chain(usual_ports).collect()
}

/// The names by which the services are reached, for the node's certificate.
pub fn host_names(plan: Option<&Plan>) -> Vec<String> {
    let addresses = [LISTENER, ADVERTISED_LISTENER].into_iter().filter_map(|key| plan?.get(key));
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
    fn only_a_plain_start_runs_services_unasked() {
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
            let member = Member { node_id, ..Member::of("/nonexistent".as_ref(), &arguments).expect(line) };
            assert_eq!(demand(&member, &arguments), expected, "{line}");
        }
    }

    #[test]
    fn of_a_cluster_only_the_first_node_runs_them() {
        let of = |line, is_first| arguments_in_cluster(&parse(line), is_first).join(" ");
        assert_eq!(of("--cluster 3", true), "--services=auto");
        assert_eq!(of("--cluster 3 --ephemeral", true), "--services=off");
        assert_eq!(of("--cluster 3 --services 7 --usual-ports", true), "--services=7 --usual-ports");
        assert_eq!(of("--cluster 3 --services 7 --usual-ports", false), "--services=off");
    }
}
