//! `headwater apply`: makes a cluster equal to a directory of files, checks that, or exports one.
//! Implemented in `headwater-apply`.

mod report;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use headwater_apply::{Cluster, Conventions, Definition, Error, Options, Run};
use headwater_client::Runtime;
use headwater_client::config::Properties;
use serde_json::json;

use super::sql::variable;
use crate::failure::Failure;
use crate::launch::first_definition::Marker;
use crate::remote::servers::{self, ServerOption};
use crate::remote::service_clients::ServiceUrls;
use crate::services::{self, state::Owners};
use crate::terminal::OutputFormat;
use report::{Outcome, Report};

/// How long a new cluster of several nodes may take to have the brokers that its topics need.
const NEW_CLUSTER_TIMEOUT: Duration = Duration::from_secs(120);

const CONVENTIONS: Conventions = Conventions {
    owner_of: Owners::find_of_kind,
    read_connector: |file| services::read_connector_file(file).map_err(|it| Error::Refused(it.0)),
    redact: services::redact_setting,
};

/// Arguments of `apply`.
#[derive(Debug, clap::Args)]
pub struct ApplyArguments {
    /// The directory with the definition, or one file of it.
    #[arg(value_name = "DIR")]
    directory: PathBuf,
    /// Print the plan, and change nothing. The exit code is 3 if the cluster differs.
    #[arg(long, visible_alias = "dry-run")]
    check: bool,
    /// Write the cluster's definition into the directory, which must be new or empty.
    #[arg(long, conflicts_with_all = [
        "check", "prune", "allow_loss", "allow_key_moves", "secrets", "set_passwords", "define",
        "test_cluster",
    ])]
    export: bool,
    /// Remove the settings, quotas, credentials and ACLs that declared objects have beyond their
    /// files.
    #[arg(long)]
    prune: bool,
    /// Allow settings with which this topic deletes records; can be repeated.
    #[arg(long, value_name = "TOPIC", value_delimiter = ',')]
    allow_loss: Vec<String>,
    /// Allow more partitions for this topic, although its keys then move; can be repeated.
    #[arg(long, value_name = "TOPIC", value_delimiter = ',')]
    allow_key_moves: Vec<String>,
    /// The directory with the users' passwords, each in a file SECRET/KEY. Generated ones are
    /// written to USER/password.
    #[arg(long, value_name = "DIR")]
    secrets: Option<PathBuf>,
    /// Also set the passwords of existing users, and other values that cannot be read.
    #[arg(long)]
    set_passwords: bool,
    /// Define a variable, which SQL scripts use as ${NAME}.
    #[arg(long, short, value_name = "NAME=VALUE", value_parser = variable)]
    define: Vec<(String, String)>,
    /// Limit replicas to the number of brokers, leave out ACLs if there is no authorizer, and leave
    /// out passwords without --secrets.
    #[arg(long)]
    test_cluster: bool,
    /// First wait until the cluster has this many brokers, and its services respond.
    #[arg(long, value_name = "COUNT")]
    wait_for_brokers: Option<usize>,
    /// How long to wait for the brokers, and for the replacement of views.
    #[arg(long, value_name = "SECONDS", default_value_t = 600)]
    timeout_s: u32,
    /// A node runs this at its first start, and has this marker file.
    #[arg(long, hide = true, value_name = "FILE")]
    first_start: Option<PathBuf>,
    #[command(flatten)]
    server: ServerOption,
    #[command(flatten)]
    urls: ServiceUrls,
    /// The output format.
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::of(error)
    }
}

pub fn run(arguments: &ApplyArguments) -> Result<ExitCode, Failure> {
    // After a node is killed, its next start may have another definition, or none.
    if arguments.first_start.is_some() {
        headwater_runtime::end_with_parent().map_err(|error| Failure::about("the node", error))?;
    }

    // An error in a file needs no cluster.
    let load = || headwater_apply::load(&arguments.directory, &CONVENTIONS);
    let definition = (!arguments.export).then(load).transpose()?;

    let work = async |runtime: Runtime, given: Properties| {
        let cluster = arguments.connect(&runtime, given)?;
        if let Some(count) = arguments.wait_for_brokers {
            cluster.wait_until_up(count, arguments.timeout()).await?;
        }

        match definition {
            Some(definition) => arguments.apply(&cluster, definition).await,
            None => arguments.export(&cluster).await,
        }
    };

    if arguments.wait_for_brokers.is_none() {
        return servers::ask(&arguments.server, work);
    }
    let given = servers::client_properties(&arguments.server)?;
    headwater_client::run(|runtime| work(runtime, given))
}

impl ApplyArguments {
    fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_s.into())
    }

    fn connect(&self, runtime: &Runtime, mut given: Properties) -> Result<Cluster, Failure> {
        let services = self.urls.clients(&self.server, &given["bootstrap.servers"])?;
        crate::remote::registry::remove_settings(&mut given);
        Ok(Cluster::new(runtime, &given, services, CONVENTIONS)?)
    }

    async fn apply(&self, cluster: &Cluster, definition: Definition) -> Result<ExitCode, Failure> {
        if let Some(marker) = &self.first_start
            && !is_new_cluster(cluster, &definition, marker, self.test_cluster).await?
        {
            eprintln!(
                "The cluster is already in use, so {} is not applied.",
                self.directory.display()
            );
            return Ok(ExitCode::SUCCESS);
        }

        let mut run = Run {
            cluster,
            definition,
            options: Options {
                prune: self.prune,
                set_passwords: self.set_passwords,
                allow_loss: self.allow_loss.iter().cloned().collect(),
                allow_key_moves: self.allow_key_moves.iter().cloned().collect(),
            },
            secrets: self.secrets.clone(),
            variables: self.define.iter().cloned().collect(),
            only_checks: self.check,
        };
        if self.test_cluster {
            run.fit_to_test_cluster().await?;
        }

        let plan = run.plan().await?;
        let mut report = Report::new(self.format, plan.clone(), self.prune);
        report.print_plan()?;
        if !plan.blockers.is_empty() {
            return report.finish(Outcome::Blocked);
        } else if self.check {
            run.unenforced_protection().await.into_iter().for_each(|it| report.warn(it));
            return report.finish(Outcome::Checked);
        }

        let outcome = run.converge(plan, self.timeout(), &mut |it| report.warn(it)).await;
        run.unenforced_protection().await.into_iter().for_each(|it| report.warn(it));
        report.finish(match outcome {
            Ok(last) => Outcome::Applied(last),
            Err(error) => Outcome::Interrupted(error.into()),
        })
    }

    async fn export(&self, cluster: &Cluster) -> Result<ExitCode, Failure> {
        let exported = headwater_apply::export(cluster, &self.directory).await?;
        let files = Vec::from_iter(exported.files.keys());

        let mut text =
            String::from_iter(exported.notes.iter().map(|it| format!("Not exported: {it}\n")));
        let count = headwater_health::words::things(files.len() as u64, "file");
        text += &format!("Wrote {count} to {}.\n", self.directory.display());

        self.format.print(&text, &json!({ "files": files, "notExported": exported.notes }))?;
        Ok(ExitCode::SUCCESS)
    }
}

/// Whether a node's first start is also that of its cluster. One of several nodes cannot tell by
/// itself, because it may only have lost its disk.
async fn is_new_cluster(
    cluster: &Cluster,
    definition: &Definition,
    marker: &Path,
    is_test_cluster: bool,
) -> Result<bool, Failure> {
    let state = Marker::read(marker)?;
    if state == Marker::Undecided {
        if !cluster.is_unused().await? {
            return Ok(false);
        }
        Marker::NewCluster.write(marker)?;
    }

    let replicas = definition.topics.values().filter_map(|topic| topic.replicas).max();
    let brokers = replicas.filter(|_| state != Marker::AllRunning && !is_test_cluster).unwrap_or(1);
    cluster.wait_until_up(brokers.unsigned_abs().into(), NEW_CLUSTER_TIMEOUT).await?;
    Ok(true)
}
