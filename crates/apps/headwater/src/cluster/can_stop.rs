//! `headwater cluster can-stop`, and the same check before `headwater stop`.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_client::{Admin, Runtime};
use headwater_health::unknown::{Unknown, silent_brokers};
use headwater_health::words::things;
use headwater_operations::Observer as _;
use headwater_operations::stop_check::{self, Verdict};

use crate::failure::Failure;
use crate::nodes::Running;
use crate::remote::credentials;
use crate::remote::platform::{self, Sources};
use crate::remote::watch::Watch;
use crate::terminal::{OutputFormat, Reporter};

const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The timeout for each step of the safety check before `headwater stop`. A cluster that does not
/// respond is already unavailable, and must not delay the stop.
const LOCAL_TIMEOUT: Duration = Duration::from_secs(2);

/// The parameters of the check that the cluster's services, such as Connect and the Schema
/// Registry, keep running if a node stops.
pub struct ServicesCheck {
    pub sources: Sources,
    /// Whether an impact on the services fails the check, instead of causing only a warning.
    pub is_required: bool,
}

impl ServicesCheck {
    async fn objections(&self, admin: &Admin, node: i32) -> Result<Vec<String>, Failure> {
        let mut platform = self.sources.read(platform::TIMEOUT).await;
        if self.is_required {
            platform.require_instances();
        }
        let mut objections: Vec<_> = platform
            .unknown
            .iter()
            .map(|cause| format!("The state of the services is unknown: {cause}"))
            .collect();
        for (instance, instance_node) in &platform.instances {
            let services = platform.report.only_at(instance).join(", ");
            if services.is_empty() {
                continue;
            }
            let nodes: Vec<i32> = match instance_node {
                Some(id) => vec![*id],
                None => {
                    let (host, _) = crate::address::split(instance)?;
                    let brokers = admin.describe_cluster(false).await?.brokers.into_iter();
                    brokers.filter(|it| it.host == host).map(|it| it.broker_id).collect()
                }
            };
            objections.extend(sole_instance_objection(instance, &services, &nodes, node));
        }
        Ok(objections)
    }
}

/// Returns a reason not to stop node `stopping` if it may run the only instance of a service.
/// `nodes` are the brokers that advertise the instance's host. If there are none, the instance may
/// still be on `stopping` under another host name, so a reason is returned then too.
fn sole_instance_objection(
    instance: &str,
    services: &str,
    nodes: &[i32],
    stopping: i32,
) -> Option<String> {
    if nodes.is_empty() {
        return Some(format!(
            "No broker advertises the host of {instance}, so the node may run the only known \
             instance of these services: {services}."
        ));
    }
    nodes
        .contains(&stopping)
        .then(|| format!("The node runs the only known instance of these services: {services}."))
}

pub async fn run(
    runtime: &Runtime,
    given: &Properties,
    node: i32,
    wait: Duration,
    allow_unreplicated: bool,
    services: &ServicesCheck,
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let admin = Admin::from_properties(runtime, given)?;
    let watch = Watch::of_cluster(runtime, given)?;
    let mut reporter = Reporter::new(format);

    let began = runtime.now();
    let (verdict, objections) = loop {
        let checked = watch
            .run(async { Ok(Verdict::of(runtime, &admin, node, allow_unreplicated).await?) })
            .await;
        let waited = runtime.now().since(began);
        if checked.as_ref().is_ok_and(Verdict::can_stop) || waited >= wait {
            let verdict = checked?;
            let objections = services.objections(&admin, node).await?;
            if objections.is_empty() || !services.is_required || waited >= wait {
                break (verdict, objections);
            }
        }

        reporter.progress("seconds", waited.as_secs(), wait.as_secs());
        runtime.sleep(POLL_INTERVAL).await;
    };
    admin.close();

    let mut reasons = verdict.reasons();
    let can_stop = verdict.can_stop() && (objections.is_empty() || !services.is_required);
    match services.is_required {
        true => reasons.extend(objections),
        false => objections.iter().for_each(|objection| eprintln!("warning: {objection}")),
    }

    reporter
        .say(&format!("Node {node} {}.", if can_stop { "can stop" } else { "cannot stop now" }));
    reasons.iter().for_each(|reason| reporter.say(reason));
    if let Some(example) = verdict.unreplicated.first() {
        let count = things(verdict.unreplicated.len() as u64, "partition");
        let hint = if allow_unreplicated {
            ""
        } else {
            " Add replicas, or accept the outage with --allow-unreplicated."
        };
        reporter
            .say(&format!("The node has the only replica of {count}, such as {example}.{hint}"));
    }

    if format == OutputFormat::Json {
        let unknown: Vec<_> = verdict.unknown.iter().map(ToString::to_string).collect();
        reporter.json(&serde_json::json!({
            "node": node,
            "can_stop": can_stop,
            "reasons": reasons,
            "unknown": unknown
        }));
    }

    Ok(if can_stop { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The reasons why stopping a local node would harm the other nodes. Empty if there are no other
/// nodes, or if the check fails.
pub fn of_local_node(node: &Running) -> Vec<String> {
    let (Some(address), Ok(id)) = (node.address(), node.node_id.parse()) else { return Vec::new() };
    let Ok(mut given) = credentials::of(node.client_config.as_deref().map(Path::new), &address)
    else {
        return Vec::new();
    };
    given.insert("bootstrap.servers".to_owned(), address);
    let checked = headwater_client::run(async |runtime| {
        let admin = Admin::from_properties(&runtime, &given)?;
        let reasons = local_reasons(&runtime, &admin, id).await;
        admin.close();
        headwater_client::Result::Ok(reasons.unwrap_or_default())
    });
    checked.unwrap_or_default()
}

async fn local_reasons(runtime: &Runtime, admin: &Admin, id: i32) -> Option<Vec<String>> {
    let cluster = runtime.timeout(LOCAL_TIMEOUT, admin.describe_cluster(false)).await.ok()?.ok()?;
    let others: Vec<_> =
        cluster.brokers.iter().map(|it| it.broker_id).filter(|other| *other != id).collect();
    if others.is_empty() {
        return None;
    }
    let mut verdict = Verdict::default();
    verdict.unknown = Unknown::list(silent_brokers(admin, &others).await, Vec::new());
    if let Ok(Ok(breakages)) = runtime.timeout(LOCAL_TIMEOUT, stop_check::check(admin, id)).await {
        verdict.breakages = breakages;
    }
    Some(verdict.reasons())
}

#[cfg(test)]
mod tests {
    use super::sole_instance_objection;

    #[test]
    fn a_sole_instance_must_be_known_to_run_on_another_node() {
        let objects = |nodes: &[i32]| sole_instance_objection("a:9021", "sql", nodes, 1).is_some();
        assert!(objects(&[]) && objects(&[1]) && objects(&[2, 1]));
        assert!(!objects(&[2]));
    }
}
