//! `headwater connectors`: manages the connectors of a Connect worker through its REST API.

mod gaps;
mod prune;
mod text;
mod verify;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use headwater_platform::connect::{ConnectorStatus, CreateConnector, Listing, RunState};
use headwater_platform::json::from_object;
use headwater_platform::provisioning::{OWNER, explain_owner};
use headwater_serdes::{Error, JsonClient, block_on};
use serde_json::{Value, json};

use super::arguments::refuse_name_before_verb;
use crate::failure::Failure;
use crate::remote::connect;
use crate::remote::ownership::{ForceOption, refusal};
use crate::remote::servers::ServerOption;
use crate::services;
use crate::terminal::{self, OutputFormat};

/// Arguments of `connectors`.
#[derive(Debug, clap::Args)]
pub struct ConnectorsArguments {
    /// The Connect worker. Default: $KAFKA_CONNECT_URL, that of the cluster's node on this machine,
    /// or 127.0.0.1:8083.
    #[arg(long, global = true, value_name = "URL")]
    pub url: Option<String>,
    #[command(flatten)]
    pub server: ServerOption,
    /// The output format. JSON has the worker's responses.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    pub format: OutputFormat,
    /// Show the status of this connector.
    pub name: Option<String>,
    /// Without one, the connectors are listed.
    #[command(subcommand)]
    pub command: Option<ConnectorsCommand>,
    /// Set if the connector's name is also a subcommand that lacks its argument. The error is
    /// reported unless there is such a connector.
    #[arg(skip)]
    pub usage_error: Option<clap::Error>,
}

#[derive(Debug, clap::Subcommand)]
pub enum ConnectorsCommand {
    /// List the connectors with their state and lag.
    List,
    /// Show a connector's tasks, progress, lag, errors and gaps. The exit code is 1 if something
    /// has failed.
    #[command(visible_aliases = ["describe", "show"])]
    Status { name: String },
    /// Create or update connectors from JSON or properties files, and wait until they run.
    #[command(visible_alias = "create")]
    Apply {
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        /// Only validate, also against the external system.
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        force: ForceOption,
    },
    /// Print a connector's settings as JSON, without passwords.
    Config { name: String },
    /// Pause a connector; its tasks stay connected.
    Pause { name: String },
    /// Resume a paused or stopped connector.
    Resume { name: String },
    /// Stop a connector and its tasks, so that its offsets can be changed.
    Stop { name: String },
    /// Restart a connector and its tasks.
    Restart {
        name: String,
        /// Only what has failed.
        #[arg(long)]
        only_failed: bool,
    },
    /// Compare a database connector's tables with its topics, by key. The exit code is 1 if
    /// differences remain or something could not be compared.
    Verify {
        name: String,
        /// For a source: write missing and different rows again, and deletes for extra ones.
        #[arg(long)]
        repair: bool,
        /// Also repair a topic that has events of other tables, or more extra keys than its table
        /// has rows, and delete keys that may not be the table's.
        #[arg(long, requires = "repair")]
        force: bool,
        /// Cancel the running verification, or the repair of a gap.
        #[arg(long, conflicts_with = "repair")]
        cancel: bool,
    },
    /// Repair a connector's gaps, and wait for the result. The exit code is 1 if one stays open.
    Repair {
        name: String,
        /// The ids that `status` shows. Default: all open gaps.
        #[arg(value_name = "GAP")]
        gaps: Vec<String>,
        /// Also repair a topic that has events of other tables, or more extra keys than its table
        /// has rows.
        #[arg(long)]
        force: bool,
        /// Only request the repair.
        #[arg(long)]
        no_wait: bool,
    },
    /// End a connector's gaps without a repair, because the data was corrected or may differ.
    Acknowledge {
        name: String,
        /// The ids that `status` shows.
        #[arg(value_name = "GAP", required_unless_present = "all")]
        gaps: Vec<String>,
        /// Acknowledge all open gaps.
        #[arg(long, conflicts_with = "gaps")]
        all: bool,
    },
    /// Show the rows of a JDBC sink's tables that the source database no longer has, and with
    /// --execute save and remove them. The exit code is 1 if a table is refused.
    Prune(prune::PruneArguments),
    /// Delete a connector. Its offsets, and what it has created in other systems, stay.
    Delete {
        name: String,
        #[command(flatten)]
        force: ForceOption,
    },
    /// List the connector classes of the worker.
    Plugins,
}

pub fn run(arguments: &ConnectorsArguments) -> Result<ExitCode, Failure> {
    match (execute(arguments), &arguments.usage_error) {
        (Err(failure), Some(error)) => {
            eprintln!("{failure}");
            error.exit()
        }
        (outcome, _) => outcome,
    }
}

fn execute(arguments: &ConnectorsArguments) -> Result<ExitCode, Failure> {
    refuse_name_before_verb(arguments.name.as_ref(), arguments.command.is_some())?;

    let implied = arguments
        .name
        .clone()
        .map_or(ConnectorsCommand::List, |name| ConnectorsCommand::Status { name });
    let format = arguments.format;
    let worker =
        Worker { client: connect::find(arguments.url.as_deref(), &arguments.server)?, format };

    let mut is_healthy = true;
    match arguments.command.as_ref().unwrap_or(&implied) {
        ConnectorsCommand::List => {
            let connectors = worker.get(&["connectors"], "?expand=status&expand=lag")?;
            format.print(&text::list(&parse(&connectors)?), &connectors)?;
        }
        ConnectorsCommand::Status { name } => is_healthy = worker.show_status(name, None)?,
        ConnectorsCommand::Apply { files, check, force } => {
            for file in files {
                is_healthy &= worker.apply(file, *check, force)?;
            }
        }
        ConnectorsCommand::Config { name } => {
            let config = worker.get(&["connectors", name, "config"], "?redact=true")?;
            format.print(&format!("{config:#}\n"), &config)?;
        }
        ConnectorsCommand::Pause { name } => {
            worker.change("PUT", &[name, "pause"], "", "Paused")?
        }
        ConnectorsCommand::Resume { name } => {
            worker.change("PUT", &[name, "resume"], "", "Resumed")?
        }
        ConnectorsCommand::Stop { name } => worker.change("PUT", &[name, "stop"], "", "Stopped")?,
        ConnectorsCommand::Restart { name, only_failed } => {
            worker.change(
                "POST",
                &[name, "restart"],
                &format!("?includeTasks=true&onlyFailed={only_failed}"),
                "Restarted",
            )?;
        }
        ConnectorsCommand::Verify { name, cancel: true, .. } => verify::cancel(&worker, name)?,
        ConnectorsCommand::Verify { name, repair, force, .. } => {
            is_healthy = verify::run(&worker, name, *repair, *force)?;
        }
        ConnectorsCommand::Repair { name, gaps, force, no_wait } => {
            is_healthy = gaps::repair(&worker, name, gaps, *force, !no_wait)?;
        }
        ConnectorsCommand::Acknowledge { name, gaps, .. } => {
            gaps::acknowledge(&worker, name, gaps)?
        }
        ConnectorsCommand::Prune(arguments) => is_healthy = prune::run(&worker, arguments)?,
        ConnectorsCommand::Delete { name, force } => {
            worker.require_no_owner(name, force)?;
            worker.change("DELETE", &[name], "", "Deleted")?;
        }
        ConnectorsCommand::Plugins => {
            let plugins = worker.get(&["connector-plugins"], "")?;
            format.print(&text::plugins(parse(&plugins)?), &plugins)?;
        }
    }

    Ok(if is_healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn parse<T: serde::de::DeserializeOwned>(body: &Value) -> Result<T, Failure> {
    T::deserialize(body)
        .map_err(|error| Failure::about("Unexpected response of the Connect worker", error))
}

struct Worker {
    client: JsonClient,
    format: OutputFormat,
}

impl Worker {
    fn call(
        &self,
        method: &str,
        path: &[&str],
        query: &str,
        body: Option<&Value>,
    ) -> Result<Value, Failure> {
        block_on(self.client.call(method, path, query, body)).map_err(|error| match error {
            Error::Refused { message, .. } => Failure(message),
            error => error.into(),
        })
    }

    fn get(&self, path: &[&str], query: &str) -> Result<Value, Failure> {
        self.call("GET", path, query, None)
    }

    /// Refuses the connector of a source or a sink. A failure is left for the change to report.
    fn require_no_owner(&self, name: &str, option: &ForceOption) -> Result<(), Failure> {
        if option.force {
            return Ok(());
        }

        let info = self.get(&["connectors", name], "?redact=true").unwrap_or_default();
        explain_owner(&info).map_or(Ok(()), |explanation| Err(refusal(&explanation)))
    }

    /// Sends a request that changes a connector. `path` is relative to `/connectors`, and begins
    /// with the connector's name.
    fn change(&self, method: &str, path: &[&str], query: &str, done: &str) -> Result<(), Failure> {
        self.call(method, &[&["connectors"], path].concat(), query, None)?;
        let json = json!({ "name": path[0], "result": done.to_lowercase() });
        self.format.print(&format!("{done} connector {}.\n", path[0]), &json)
    }

    /// Prints a connector's status, and returns false if the connector or one of its tasks has
    /// failed. `result`, the outcome of a preceding `apply` command, is added to the JSON output.
    fn show_status(&self, name: &str, result: Option<&str>) -> Result<bool, Failure> {
        let mut status = self.get(&["connectors", name, "status"], "")?;
        let typed: ConnectorStatus = parse(&status)?;
        let lags: Listing = match typed.kind.as_str() {
            "sink" => parse(&self.get(&["connectors"], "?expand=lag")?)?,
            _ => Listing::new(),
        };
        let lag = lags.get(name).and_then(|connector| connector.lag.flatten());
        if let Some(members) = status.as_object_mut() {
            members.insert("lag".to_owned(), lag.into());
            members.extend(result.map(|result| ("result".to_owned(), result.into())));
        }
        self.format.print(&text::status(&typed, lag), &status)?;
        Ok(typed.first_in(RunState::Failed).is_none())
    }

    /// Validates the connector in `file` and, unless `only_checks` is set, creates or updates it.
    /// Returns false if the connector is invalid or has failed.
    fn apply(&self, file: &Path, only_checks: bool, force: &ForceOption) -> Result<bool, Failure> {
        let request: Value = serde_json::from_str(&services::read_connector_file(file)?)
            .map_err(|error| Failure::about(file.display(), error))?;
        let connector: CreateConnector = from_object(&request).unwrap_or_default();
        let name = connector.name.as_deref().unwrap_or_default();
        let config = &connector.config;
        let class = config["connector.class"]
            .as_str()
            .ok_or_else(|| Failure::about(file.display(), "connector.class is not set."))?;

        let worker = headwater_apply::connect::Worker(&self.client);
        let validation = block_on(worker.validate(class, config))
            .map_err(|error| Failure::about(file.display(), error))?;
        eprint!("{}", text::problems(file, &validation));
        if validation.error_count != 0 {
            return self
                .format
                .print("", &json!({ "name": name, "result": "invalid" }))
                .map(|()| false);
        }

        if only_checks {
            let json = json!({ "name": name, "result": "valid" });
            return self
                .format
                .print(&format!("Connector {name} is valid.\n"), &json)
                .map(|()| true);
        }

        let existing: Vec<String> = block_on(worker.names())?;
        // Settings that keep the owner's token only tune its connector.
        if existing.iter().any(|it| it == name) && config.get(OWNER).is_none() {
            self.require_no_owner(name, force)?;
        }

        let (result, sentence) = if !existing.iter().any(|it| it == name) {
            block_on(worker.create(&request))?;
            ("created", format!("Created connector {name}.\n"))
        } else if self.get(&["connectors", name, "config"], "")? == *config {
            ("unchanged", format!("Connector {name} is unchanged.\n"))
        } else {
            let query = if force.force { "?force=true" } else { "" };
            self.call("PUT", &["connectors", name, "config"], query, Some(config))?;
            ("updated", format!("Updated connector {name}.\n"))
        };

        if self.format == OutputFormat::Text {
            terminal::print(&sentence)?;
        }
        headwater_client::run(async |runtime| {
            worker.wait_until_settled(&runtime, &[name]).await;
            Ok::<_, Failure>(())
        })?;
        self.show_status(name, Some(result))
    }
}
