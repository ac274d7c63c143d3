//! `headwater mirror`: exact copies, or MirrorMaker 2's source and checkpoint connectors without a
//! Connect cluster.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use headwater_client::config::Properties;
use headwater_operations::planner::Choices;

use super::backup::AclOption;
use crate::failure::Failure;
use crate::remote::{credentials, servers};
use crate::services;
use crate::terminal::OutputFormat;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const PREFIX_POLICY: &str = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy";

/// Arguments of `mirror`.
#[derive(Debug, clap::Args)]
pub struct MirrorArguments {
    /// Brokers of the source cluster, which is only read.
    #[arg(long, value_name = "HOST:PORT")]
    pub from: String,
    /// Brokers of the target cluster.
    #[arg(long, value_name = "HOST:PORT")]
    pub to: String,
    /// A file with the properties of a client of the source, such as security.protocol.
    #[arg(long, value_name = "FILE")]
    pub from_config: Option<PathBuf>,
    /// A file with the properties of a client of the target.
    #[arg(long, value_name = "FILE")]
    pub to_config: Option<PathBuf>,
    /// A topic, or a regular expression for whole names. Can be repeated. Default: all but internal
    /// topics.
    #[arg(long, value_name = "PATTERN")]
    pub topic: Vec<String>,
    /// A consumer group, or a regular expression for whole names. Can be repeated. Default: all
    /// groups.
    #[arg(long, short, value_name = "PATTERN")]
    pub group: Vec<String>,
    /// Keep every offset. The target must be Headwater, and its copies refuse producers until
    /// --switch.
    #[arg(long, conflicts_with_all = ["prefix", "accept_differences", "apply_settings"])]
    pub exact: bool,
    /// With --exact, show the plan of the switch-over: copy the rest, set the groups, promote the
    /// copies, create the ACLs.
    #[arg(
        long,
        requires = "exact",
        conflicts_with_all = ["until_ready", "prefix", "accept_differences", "apply_settings"]
    )]
    pub switch: bool,
    /// Carry out the switch-over.
    #[arg(
        long,
        requires = "switch",
        conflicts_with_all = ["until_ready", "prefix", "accept_differences", "apply_settings"]
    )]
    pub execute: bool,
    /// With --switch, whether to create the ACLs that the target lacks. Default: add, but stop if
    /// they may have been deleted on purpose.
    #[arg(long, value_enum, requires = "switch")]
    pub acls: Option<AclOption>,
    /// Switch over although the target's registry lacks the topics' schemas, or has others with
    /// their ids.
    #[arg(long, requires = "switch")]
    pub ignore_schemas: bool,
    /// Name the copies ALIAS.TOPIC, as a mirror in both directions needs. Default: topics keep
    /// their names.
    #[arg(long, value_name = "ALIAS")]
    pub prefix: Option<String>,
    /// Exit as soon as all consumers can switch, or with --exact when the target has caught up.
    /// Default: run until interrupted.
    #[arg(long)]
    pub until_ready: bool,
    /// With --until-ready, also wait until the source's sink connectors have stopped and can
    /// switch.
    #[arg(long, requires = "until_ready", conflicts_with = "exact")]
    pub wait_for_sinks: bool,
    /// Let consumers switch although records are missing or a group is ahead in the target.
    #[arg(long)]
    pub accept_differences: bool,
    /// Compare all records of both clusters by checksums, and exit. With --until-ready, mirror
    /// first.
    #[arg(long)]
    pub verify: bool,
    /// Give the copies the source's values of the topic settings that differ, and exit. With
    /// --until-ready, mirror first.
    #[arg(long)]
    pub apply_settings: bool,
    /// Any other setting of the connectors, such as topics.exclude=tmp-.*. Can be repeated.
    #[arg(long, alias = "override", value_name = "SETTING=VALUE")]
    pub set: Vec<String>,
    /// With json, each report is an object on a line of its own.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
}

pub fn run(arguments: &MirrorArguments) -> Result<ExitCode, Failure> {
    let settings = connector_settings(arguments)?;
    let source = client_properties("--from", &arguments.from, arguments.from_config.as_deref())?;
    let target = client_properties("--to", &arguments.to, arguments.to_config.as_deref())?;
    let MirrorArguments { format, until_ready, accept_differences, verify, apply_settings, .. } =
        *arguments;

    if arguments.exact {
        let steps = services::ExactMirrorSteps {
            until_ready,
            verify,
            switch: arguments.switch,
            execute: arguments.execute,
            choices: Choices {
                acls: arguments.acls.map(Into::into),
                ignores_schemas: arguments.ignore_schemas,
                ..Choices::default()
            },
        };
        return services::run_exact_mirror(source, target, settings, format, steps)
            .map(|()| ExitCode::SUCCESS);
    }

    if until_ready || !(verify || apply_settings) {
        let is_ready = services::run_mirror(
            source.clone(),
            target.clone(),
            settings.clone(),
            format,
            until_ready,
            arguments.wait_for_sinks,
            accept_differences,
        )?;
        if !is_ready && until_ready {
            return Err(Failure(
                "The mirror was interrupted before consumers could switch.".to_owned(),
            ));
        }
    }

    if verify || apply_settings {
        services::finish_mirror(source, target, settings, format, verify, apply_settings)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn client_properties(
    flag: &str,
    addresses: &str,
    file: Option<&Path>,
) -> Result<Properties, Failure> {
    let addresses: Vec<String> = addresses.split(',').filter_map(servers::whole).collect();
    if addresses.is_empty() {
        return Err(Failure(format!("{flag} is empty: expected HOST:PORT")));
    }
    servers::first_reachable(&addresses, CONNECT_TIMEOUT)
        .map_err(|failure| Failure(format!("{flag}: {failure}")))?;
    let mut properties = credentials::of(file, &addresses.join(","))?;
    properties.insert("bootstrap.servers".to_owned(), addresses.join(","));
    // Remove the group, instance and transactional ids: the properties file may belong to an
    // application, whose identity the mirror must not use.
    properties.retain(|name, _| {
        !["group.id", "group.instance.id", "transactional.id"].contains(&name.as_str())
    });
    Ok(properties)
}

fn connector_settings(arguments: &MirrorArguments) -> Result<Properties, Failure> {
    let list = |patterns: &[String]| (!patterns.is_empty()).then(|| patterns.join(","));
    let named = [
        ("topics", list(&arguments.topic)),
        ("groups", list(&arguments.group)),
        ("source.cluster.alias", arguments.prefix.clone()),
        ("replication.policy.class", arguments.prefix.as_ref().map(|_| PREFIX_POLICY.to_owned())),
    ];
    let mut settings: Properties =
        named.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect();
    for pair in &arguments.set {
        let (name, value) =
            pair.split_once('=').ok_or_else(|| Failure("--set takes SETTING=VALUE.".to_owned()))?;
        settings.insert(name.trim().to_owned(), value.to_owned());
    }
    Ok(settings)
}
