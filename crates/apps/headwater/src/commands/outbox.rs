//! `headwater outbox`: the outbox relay, without a Connect cluster.

use std::io::Write as _;
use std::process::ExitCode;

use headwater_client::config::Properties;

use crate::failure::Failure;
use crate::remote::servers::{self, ServerOption};
use crate::services;

const URL_VARIABLE: &str = "DATABASE_URL";

/// Arguments of `outbox`.
#[derive(Debug, clap::Args)]
pub struct OutboxArguments {
    /// postgresql://USER:PASSWORD@HOST/DB, mysql://…, sqlite:FILE, or a JDBC URL. Default:
    /// $DATABASE_URL, which keeps a password out of the list of processes.
    #[arg(long, value_name = "URL")]
    pub database: Option<String>,
    /// The outbox table, as TABLE or SCHEMA.TABLE.
    #[arg(long, value_name = "NAME", default_value = "outbox")]
    pub table: String,
    /// Print the statements that create the table, and exit.
    #[arg(long)]
    pub print_table: bool,
    /// Delete sent rows instead of setting their sent_at.
    #[arg(long)]
    pub delete: bool,
    /// A topic for notifications about rows that keep failing.
    #[arg(long, value_name = "TOPIC")]
    pub notify_topic: Option<String>,
    /// A URL to which such notifications are posted.
    #[arg(long, value_name = "URL")]
    pub notify_url: Option<String>,
    /// Notify each time a row has failed this often.
    #[arg(
        long,
        value_name = "N",
        default_value_t = 5,
        value_parser = clap::value_parser!(u16).range(1..)
    )]
    pub notify_after: u16,
    /// Of the relays with one name, one is active. Default: made from the database's address and
    /// the table.
    #[arg(long)]
    pub name: Option<String>,
    /// Any other setting of the connector, such as route.topic.replacement=orders. Can be repeated.
    #[arg(long, alias = "override", value_name = "SETTING=VALUE")]
    pub set: Vec<String>,
    #[command(flatten)]
    pub server: ServerOption,
}

pub fn run(arguments: &OutboxArguments) -> Result<ExitCode, Failure> {
    let connector = connector_properties(arguments)?;
    if arguments.print_table {
        let statements = services::outbox_table(&connector)?;
        write!(std::io::stdout(), "{statements}")
            .map_err(|error| Failure::about("standard output", error))?;
    } else {
        services::run_outbox(servers::client_properties(&arguments.server)?, connector)?;
    }
    Ok(ExitCode::SUCCESS)
}

fn connector_properties(arguments: &OutboxArguments) -> Result<Properties, Failure> {
    let url = arguments.database.clone().or_else(|| std::env::var(URL_VARIABLE).ok());
    let url = url.ok_or_else(|| {
        Failure(format!("Name the database with --database URL or {URL_VARIABLE}."))
    })?;
    let named = [
        ("connection.url", Some(url)),
        ("table.name", Some(arguments.table.clone())),
        ("sent.rows", arguments.delete.then(|| "delete".to_owned())),
        ("notification.topic", arguments.notify_topic.clone()),
        ("notification.url", arguments.notify_url.clone()),
        ("notification.failures", Some(arguments.notify_after.to_string())),
        ("name", arguments.name.clone()),
    ];
    let mut properties: Properties =
        named.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect();
    for pair in &arguments.set {
        let (name, value) =
            pair.split_once('=').ok_or_else(|| Failure("--set takes SETTING=VALUE.".to_owned()))?;
        properties.insert(name.trim().to_owned(), value.to_owned());
    }
    Ok(properties)
}
