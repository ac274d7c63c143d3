//! `kafka-metadata-quorum`: describes and changes the controller quorum
//! (`org.apache.kafka.tools.MetadataQuorumCommand`).

mod controller;
mod describe;

use headwater_client::{Admin, Error, ErrorCode};
use headwater_runtime::Runtime;

use crate::argparse::{Group, Kind, Parser, Values, option, parse};
use crate::cluster::{admin, admin_config, block_on, bootstrap_properties};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::java::parse_uuid;

fn options() -> Parser {
    let servers = "A comma-separated list of host:port pairs to use for establishing the \
                   connection to the Kafka cluster.";
    let controllers = "A comma-separated list of host:port pairs to use for establishing the \
                       connection to the Kafka controllers.";
    let either = [
        option(&["--bootstrap-server"], servers),
        option(&["--bootstrap-controller"], controllers),
    ];
    let config = "Property file containing configs to be passed to Admin Client. For \
                  add-controller, the file is used to specify the controller properties as well.";
    Parser::new("kafka-metadata-quorum", "This tool describes kraft metadata quorum status.")
        .group(Group::exclusive().required(), either)
        .argument(option(&["--command-config"], config).kind(Kind::File))
        .command("describe", "Describe the metadata quorum info", describe_options)
        .command("add-controller", "Add a controller to the KRaft controller cluster", dry_run)
        .command("remove-controller", "Remove a controller from the KRaft controller cluster", |it| {
            let id = option(&["--controller-id", "-i"], "The id of the controller to remove.");
            let directory =
                option(&["--controller-directory-id", "-d"], "The directory ID of the controller to remove.");
            let unregister =
                "If set, also unregister the controller after successfully removing it from the \
                 voter set.";
            dry_run(it.argument(id.kind(Kind::Integer).required()).argument(directory.required()))
                .argument(option(&["--unregister"], unregister).flag())
        })
}

fn describe_options(parser: Parser) -> Parser {
    let status = "A short summary of the quorum status and the other provides detailed information \
                  about the status of replication.";
    let replication = [
        option(&["--replication"], "Detailed information about the status of replication").flag(),
        option(&["--human-readable"], "Human-readable output").flag(),
    ];
    parser
        .group(Group::section("Status"), [option(&["--status"], status).flag()])
        .group(Group::section("Replication"), replication)
}

fn dry_run(parser: Parser) -> Parser {
    let help = "True if we should print what would be done, but not do it.";
    parser.argument(option(&["--dry-run"], help).flag())
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            console.error_line(thrown.text());
            1
        }
    }
}

fn terse(message: impl Into<String>) -> Stop {
    Thrown::new("org.apache.kafka.server.common.TerseException", message).into()
}

fn failed(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let parser = options();
    let values = parse(&parser, &arguments).map_err(|halt| Stop::Exit(halt.show(console)))?;

    let file = values.text("command_config");
    if let Some(file) = file.as_ref().filter(|file| !std::path::Path::new(file).exists()) {
        return Err(terse(format!("Properties file {file} does not exist.")));
    }
    let properties = bootstrap_properties(
        file.as_deref(),
        values.text("bootstrap_server").as_deref(),
        values.text("bootstrap_controller").as_deref(),
    )?;
    let config = admin_config(&properties)?;

    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = match values.command() {
            "describe" => describe(&admin, &values, format, &runtime, console).await,
            "add-controller" if file.is_none() => Err(terse(
                "You must supply the configuration file of the controller you are adding when \
                 using add-controller.",
            )),
            "add-controller" => {
                controller::add(&admin, &properties, values.flag("dry_run"), console).await
            }
            _ => remove(&admin, &values, console).await,
        };
        admin.close();
        outcome
    })
}

async fn describe(
    admin: &Admin,
    values: &Values,
    format: Format,
    runtime: &Runtime,
    console: &mut Console,
) -> Result<(), Stop> {
    match (values.flag("status"), values.flag("replication")) {
        (true, true) => Err(terse(
            "Only one of --status or --replication should be specified with describe sub-command",
        )),
        (false, true) => {
            describe::replication(admin, format, values.flag("human_readable"), runtime, console)
                .await
        }
        (true, false) if values.flag("human_readable") => {
            Err(terse("The option --human-readable is only supported along with --replication"))
        }
        (true, false) => describe::status(admin, format, console).await,
        (false, false) => Err(terse(
            "One of --status or --replication must be specified with describe sub-command",
        )),
    }
}

async fn remove(admin: &Admin, values: &Values, console: &mut Console) -> Result<(), Stop> {
    let id = values.integer("controller_id").unwrap_or_default();
    if id < 0 {
        return Err(terse(format!("Invalid negative --controller-id: {id}")));
    }
    let directory = parse_uuid(&values.text("controller_directory_id").unwrap_or_default())
        .map_err(|why| terse(format!("Failed to parse --controller-directory-id: {why}")))?;

    let unregisters = values.flag("unregister");
    let with_advice = |step: &str, error: &Error| {
        terse(format!(
            "Failed to {step} {id}: {}. To unregister the controller from the cluster, run \
             `kafka-cluster.sh unregister-controller --id {id}`.",
            error.message()
        ))
    };

    let done = if values.flag("dry_run") {
        "DRY RUN of removing "
    } else {
        admin.remove_raft_voter(None, id, directory).await.map_err(|error| match error.code() {
            Some(ErrorCode::UnsupportedVersion | ErrorCode::VoterNotFound) if unregisters => {
                with_advice("remove KRaft voter", &error)
            }
            _ => failed(error).into(),
        })?;
        "Removed "
    };
    console.line(format!("{done} KRaft controller {id} with directory id {directory}"));

    if unregisters && values.flag("dry_run") {
        console.line(format!("DRY RUN of unregistering KRaft controller {id}"));
    } else if unregisters {
        admin
            .unregister_controller(id)
            .await
            .map_err(|error| with_advice("unregister controller", &error))?;
        console.line(format!("Unregistered KRaft controller {id}"));
    }
    Ok(())
}
