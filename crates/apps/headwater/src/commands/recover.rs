//! `headwater cluster recover`: rebuilds a quorum from the metadata log of one stopped node, and
//! lets the former voters rejoin it.

use std::path::PathBuf;
use std::process::ExitCode;

use headwater_base::TopicPartition;
use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::NodeConfig;
use headwater_broker::node::{RecoveryError, RecoveryPlan, StoppedNode};
use headwater_health::words::{duration, nodes, things};
use headwater_operations::Observer as _;
use serde_json::{Value, json};

use super::{server, start};
use crate::failure::Failure;
use crate::terminal::{OutputFormat, Reporter};
use crate::{address, data_directory, settings};

/// Arguments of `cluster recover`.
#[derive(Debug, clap::Args)]
pub struct RecoverArguments {
    /// The data directory of a node of `headwater start`. Default: the same as for `start`.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["config", "from_env"])]
    data: Option<PathBuf>,
    /// The server.properties file of a node of `headwater server`.
    #[arg(long, short, value_name = "FILE", conflicts_with = "from_env")]
    config: Option<PathBuf>,
    /// Take the configuration from the environment, as `headwater server --from-env` does.
    #[arg(long)]
    from_env: bool,
    /// Override a setting, as the node's start does; can be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,
    /// On a former voter: empty its metadata log, so that it can join the recovered controller at
    /// this address. It keeps its partitions.
    #[arg(long, value_name = "HOST:PORT")]
    rejoin: Option<String>,
    /// Carry the plan out.
    #[arg(long)]
    execute: bool,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

const PLAN_ONLY: &str = "Nothing was changed. Add --execute to carry this out.";

pub fn run(arguments: &RecoverArguments) -> Result<ExitCode, Failure> {
    let config = configuration(arguments)?;
    let controller = arguments.rejoin.as_deref().map(address::split).transpose()?;
    let mut command = Command {
        config: &config,
        execute: arguments.execute,
        reporter: Reporter::new(arguments.format),
    };
    let report = headwater_client::run(async |runtime| {
        let node = StoppedNode::open(&runtime, &config).map_err(failure)?;
        let report = match controller {
            Some((host, port)) => command.rejoin(&node, &HostPort { host, port }).await,
            None => command.recover(&node, runtime.wall_clock_ms()).await,
        };
        report.map_err(failure)
    })?;
    if arguments.format == OutputFormat::Json {
        command.reporter.json(&report);
    }
    report["refusal"].as_str().map_or(Ok(ExitCode::SUCCESS), |why| Err(Failure(why.to_owned())))
}

fn failure(error: RecoveryError) -> Failure {
    Failure(error.0)
}

fn configuration(arguments: &RecoverArguments) -> Result<NodeConfig, Failure> {
    let mut texts = match &arguments.config {
        Some(file) => settings::read(file)?,
        None if arguments.from_env => server::from_env::read()?.texts,
        None => {
            let directory = data_directory::choose(arguments.data.as_deref())?;
            if !data_directory::is_of_node(&directory) {
                return Err(Failure(format!(
                    "{} is not the data directory of a node. Name one with --data, or its file \
                     with --config.",
                    directory.display()
                )));
            }
            return start::stored_configuration(&directory, &arguments.overrides);
        }
    };
    settings::apply_overrides(&mut texts, &arguments.overrides)?;
    settings::check(&texts)
}

struct Command<'a> {
    config: &'a NodeConfig,
    execute: bool,
    reporter: Reporter,
}

impl Command<'_> {
    async fn recover(&mut self, node: &StoppedNode, now_ms: i64) -> Result<Value, RecoveryError> {
        let id = self.config.node_id.0;
        let Some(plan) = node.plan().await? else {
            self.reporter.say(&format!("Node {id} is recovered already."));
            self.next_steps();
            return Ok(json!({"node": id, "recovered": true}));
        };
        self.explain(&plan, now_ms);
        let mut report = to_json(&plan);
        let copy = self.path_of(&plan.copy);
        let recovers = self.execute && plan.refusal.is_none();
        if recovers {
            node.recover(&plan)?;
            self.reporter.say(&format!(
                "Node {id} is the only voter. The previous metadata log is in {copy}"
            ));
            self.next_steps();
            report["copy"] = json!(copy);
        } else if plan.refusal.is_none() {
            self.reporter.say(&format!("The recovery makes node {id} the only voter. {PLAN_ONLY}"));
        }
        (report["node"], report["recovered"]) = (json!(id), json!(recovers));
        Ok(report)
    }

    fn explain(&mut self, plan: &RecoveryPlan, now_ms: i64) {
        let id = self.config.node_id;
        let age = duration((now_ms - plan.last_record_ms).max(0) as f64 / 1000.0);
        let mut lines = vec![format!(
            "The metadata log of node {id} ends in epoch {} at offset {}. Its last record is {age} \
             old.",
            plan.end.epoch, plan.end.offset
        )];
        for voter in &plan.former_voters {
            let state = if voter.responds() { "responds" } else { "does not respond" };
            lines.push(format!("Voter {} at {} {state}.", voter.id, voter.address));
        }

        lines.push(
            "\nWhat may be lost:\n  Later changes of topics, settings, ACLs and users. Recover \
             from the node with the highest epoch and offset.\n  The newest records of a partition \
             whose ISR changed later, if a replica that had left the ISR becomes leader."
                .to_owned(),
        );
        for (brokers, partitions) in &plan.partitions_elsewhere {
            let subject = format!(
                "{}, such as {}",
                things(partitions.len() as u64, "partition"),
                partitions[0]
            );
            lines.push(match brokers.iter().map(|id| id.0).collect::<Vec<_>>().as_slice() {
                [] => format!("  Records of {subject}: no replica is known to be complete."),
                ids => format!("  Records of {subject}: complete only on {}.", nodes(ids)),
            });
        }

        self.reporter.say(&(lines.join("\n") + "\n"));
    }

    fn next_steps(&mut self) {
        if !self.config.quorum.voters.is_empty() {
            self.reporter.say(
                "The quorum is dynamic now. On all nodes, replace controller.quorum.voters with \
                 controller.quorum.bootstrap.servers.",
            );
        }
        self.reporter.say(
            "Start this node. Before a former voter starts, run `headwater cluster recover \
             --rejoin HOST:PORT --execute` on it, with this node's controller listener. Restart \
             the other brokers.",
        );
    }

    async fn rejoin(
        &mut self,
        node: &StoppedNode,
        controller: &HostPort,
    ) -> Result<Value, RecoveryError> {
        let id = self.config.node_id.0;
        let predates = node.predates(controller).await?;
        let losses =
            if predates { self.explain_losses(node, controller).await } else { Value::Null };

        let mut copy = None;
        if !predates {
            self.reporter.say(&format!(
                "Node {id} has no metadata log from before a recovery. Nothing was changed."
            ));
        } else if self.execute {
            let path = copy.insert(self.path_of(&node.set_log_aside()?));
            self.reporter.say(&format!(
                "Node {id} has an empty metadata log, and its partitions. The previous log is in \
                 {path}\n\
                 Start it with `--join` and a running broker, or with \
                 controller.quorum.bootstrap.servers={controller}."
            ));
        } else {
            self.reporter.say(&format!(
                "The metadata log of node {id} is from before the recovery, and will be set aside. \
                 Its partitions stay on disk. {PLAN_ONLY}"
            ));
        }

        Ok(json!({"node": id, "predates_recovery": predates, "copy": copy, "losses": losses}))
    }

    /// Tells the user which partitions will lose records when this node rejoins the recovered
    /// quorum. If that cannot be determined, for example because the metadata log is unreadable, it
    /// says so and the rejoin continues.
    async fn explain_losses(&mut self, node: &StoppedNode, controller: &HostPort) -> Value {
        let losses = match node.rejoin_losses(controller).await {
            Ok(losses) => losses,
            Err(error) => {
                self.reporter.say(&format!(
                    "It is unknown which partitions this node will truncate: {error}."
                ));
                return json!({"unknown": error.0});
            }
        };

        let names = |partitions: &[TopicPartition]| {
            partitions.iter().map(ToString::to_string).collect::<Vec<_>>()
        };
        for (stale, partitions) in &losses.truncated {
            let stale = nodes(&stale.iter().map(|id| id.0).collect::<Vec<_>>());
            self.reporter.say(&format!(
                "The recovered quorum may elect {stale}, out of sync in this node's metadata, for: \
                 {}\n  This node will then truncate the newer records, even acknowledged ones. \
                 Copy these directories before you start it.",
                names(partitions).join(", ")
            ));
        }

        let unassigned = names(&losses.unassigned);
        if !unassigned.is_empty() {
            self.reporter.say(&format!(
                "The recovered metadata does not assign these partitions to this node, so their \
                 directories get the suffix -stray: {}",
                unassigned.join(", ")
            ));
        }

        let truncated: Vec<_> =
            losses.truncated.values().flat_map(|partitions| names(partitions)).collect();
        json!({"truncated": truncated, "unassigned": unassigned})
    }

    fn path_of(&self, name: &str) -> String {
        format!("{}/{name}", self.config.metadata_log_dir)
    }
}

fn to_json(plan: &RecoveryPlan) -> Value {
    let voters = plan.former_voters.iter();
    let voters = voters.map(
        |it| json!({"id": it.id.0, "address": it.address.to_string(), "responds": it.responds()}),
    );
    let elsewhere = plan.partitions_elsewhere.iter().map(|(brokers, partitions)| {
        json!({
            "brokers": brokers.iter().map(|id| id.0).collect::<Vec<_>>(),
            "partitions": partitions.iter().map(ToString::to_string).collect::<Vec<_>>(),
        })
    });
    json!({
        "epoch": plan.end.epoch.0,
        "offset": plan.end.offset.0,
        "last_record_ms": plan.last_record_ms,
        "former_voters": voters.collect::<Vec<_>>(),
        "partitions_elsewhere": elsewhere.collect::<Vec<_>>(),
        "refusal": plan.refusal,
    })
}
