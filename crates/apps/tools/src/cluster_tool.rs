//! `kafka-cluster`: prints the cluster id, and lists and unregisters nodes
//! (`org.apache.kafka.tools.ClusterTool`).

use headwater_client::{Admin, Error, ErrorKind};
use headwater_protocol::messages::describe_cluster_response::DescribeClusterBroker;

use crate::argparse::{Argument, Group, Kind, Parser, Values, option, parse};
use crate::cluster::{admin, admin_config, block_on, bootstrap_properties};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::json::Json;
use crate::table::{Cell, Table};

fn connection(parser: Parser) -> Parser {
    let servers =
        "A list of host/port pairs to use for establishing the connection to the Kafka cluster.";
    let controllers = "A list of host/port pairs to use for establishing the connection to the \
                       KRaft controllers.";
    let either = [
        option(&["--bootstrap-server", "-b"], servers),
        option(&["--bootstrap-controller", "-C"], controllers),
    ];
    let old = "(DEPRECATED) A property file containing configurations for the Admin client. This \
               option will be removed in a future version. Use --command-config instead.";
    parser
        .group(Group::exclusive().required(), either)
        .argument(option(&["--config"], old))
        .argument(option(
            &["--command-config", "-c"],
            "Config properties file for the Admin client.",
        ))
}

fn node_id(kind: &str) -> Argument {
    option(&["--id", "-i"], format!("The ID of the {kind} to unregister."))
        .kind(Kind::Integer)
        .required()
}

fn options() -> Parser {
    let fenced = "Whether to include fenced brokers when listing broker endpoints";
    Parser::new("kafka-cluster", "The Kafka cluster tool.")
        .command("cluster-id", "Get information about the ID of a cluster.", connection)
        .command("unregister", "Unregister a broker.", |it| {
            connection(it).argument(node_id("broker"))
        })
        .command("unregister-controller", "Unregister a controller.", |it| {
            connection(it).argument(node_id("controller"))
        })
        .command("list-endpoints", "List endpoints", |it| {
            connection(it).argument(option(&["--include-fenced-brokers"], fenced).flag())
        })
        .command(
            "api-versions",
            "Get information about the api versions of the brokers or controllers.",
            connection,
        )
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

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let parser = options();
    let values = parse(&parser, &arguments).map_err(|halt| {
        halt.show(console);
        // This tool exits with 1 even for `--help`.
        Stop::Exit(1)
    })?;

    let mut file = values.text("command_config");
    if let Some(old) = values.text("config") {
        if file.is_some() {
            let message = "--config and --command-config cannot be specified together.";
            return Err(Thrown::new("ArgumentParserException", message).into());
        }
        console.line(
            "Option --config has been deprecated and will be removed in a future version. Use \
             --command-config instead.",
        );
        file = Some(old);
    }

    let properties = bootstrap_properties(
        file.as_deref(),
        values.text("bootstrap_server").as_deref(),
        values.text("bootstrap_controller").as_deref(),
    )?;
    let config = admin_config(&properties)?;
    if values.flag("include_fenced_brokers") && config.controllers {
        let message =
            "The option --include-fenced-brokers is only supported with --bootstrap-server option";
        return Err(Thrown::illegal_argument(message).into());
    }

    block_on(async |runtime| {
        let controllers = config.controllers;
        let admin = admin(&runtime, config);
        let outcome = run_subcommand(&admin, &values, format, controllers, console).await;
        admin.close();
        outcome
    })
}

async fn run_subcommand(
    admin: &Admin,
    values: &Values,
    format: Format,
    controllers: bool,
    console: &mut Console,
) -> Result<(), Stop> {
    match values.command() {
        "cluster-id" => {
            let cluster = admin.describe_cluster(false).await.map_err(failed)?;
            match format {
                Format::Json => {
                    console.line(
                        Json::object([("clusterId", Json::text(cluster.cluster_id))]).to_string(),
                    );
                }
                Format::Kafka | Format::Table => {
                    console.line(format!("Cluster ID: {}", cluster.cluster_id))
                }
            }
            Ok(())
        }
        "unregister" => {
            let id = values.integer("id").unwrap_or_default();

            if let Err(error) = admin.unregister_broker(id).await {
                if error.kind() == ErrorKind::UnsupportedVersion {
                    console
                        .line("The target cluster does not support the broker unregistration API.");
                }
                return Err(failed(error).into());
            }

            console.line(format!("Broker {id} is no longer registered."));
            Ok(())
        }
        "unregister-controller" => {
            let id = values.integer("id").unwrap_or_default();
            // Exit with an error if the cluster does not support UnregisterController, although
            // Kafka's tool exits with 0.
            admin.unregister_controller(id).await.map_err(failed)?;
            console.line(format!("Controller {id} is no longer registered."));
            Ok(())
        }
        "api-versions" => {
            let mut nodes = nodes(admin, false, console).await?;
            nodes.sort_by_key(|node| node.broker_id);
            crate::api_versions::show_nodes(admin, nodes, format, console).await;
            Ok(())
        }
        _ => {
            let fenced = values.flag("include_fenced_brokers");
            let nodes = nodes(admin, fenced, console).await?;
            match format {
                Format::Kafka => list_endpoints(nodes, controllers, console),
                Format::Json => console.line(endpoints_json(nodes, controllers).to_string()),
                Format::Table => endpoints_table(nodes, controllers).show(console),
            }
            Ok(())
        }
    }
}

fn failed(error: Error) -> Thrown {
    Thrown::from(error).wrapped("java.util.concurrent.ExecutionException")
}

async fn nodes(
    admin: &Admin,
    fenced: bool,
    console: &mut Console,
) -> Result<Vec<DescribeClusterBroker>, Stop> {
    let cluster = admin.describe_cluster(fenced).await.map_err(|error| {
        if error.kind() == ErrorKind::UnsupportedVersion {
            console.line(error.message());
        }
        failed(error)
    })?;
    Ok(cluster.brokers)
}

fn kind(controllers: bool) -> &'static str {
    if controllers { "controller" } else { "broker" }
}

fn endpoints_json(nodes: Vec<DescribeClusterBroker>, controllers: bool) -> Json {
    let node = |node: DescribeClusterBroker| {
        Json::object([
            ("id", Json::integer(i64::from(node.broker_id))),
            ("host", Json::text(node.host)),
            ("port", Json::integer(i64::from(node.port))),
            ("rack", node.rack.map_or(Json::Null, Json::text)),
            ("fenced", Json::Bool(node.is_fenced)),
            ("type", Json::text(kind(controllers))),
        ])
    };
    Json::Array(nodes.into_iter().map(node).collect())
}

fn endpoints_table(nodes: Vec<DescribeClusterBroker>, controllers: bool) -> Table {
    let mut table = Table::new(&["ID", "HOST", "PORT", "RACK", "STATE", "TYPE"]);
    for node in nodes {
        let state = if node.is_fenced { Cell::bad("fenced") } else { Cell::good("unfenced") };
        table.row([
            Cell::from(node.broker_id.to_string()),
            Cell::from(node.host),
            Cell::from(node.port.to_string()),
            Cell::from(node.rack.unwrap_or_else(|| "-".to_owned())),
            state,
            Cell::from(kind(controllers).to_owned()),
        ]);
    }
    table
}

fn list_endpoints(nodes: Vec<DescribeClusterBroker>, controllers: bool, console: &mut Console) {
    /// The width of the rack column if no node has a rack.
    const NO_RACK: usize = 10;
    let host = nodes.iter().map(|node| node.host.chars().count()).max().unwrap_or(100);
    let rack =
        nodes.iter().filter_map(|node| node.rack.as_ref()).map(|rack| rack.chars().count()).max();
    let rack = rack.unwrap_or(NO_RACK);
    let mut line = |id: &str, name: &str, port: &str, at: &str, state: &str, kind: &str| {
        let state = if controllers { String::new() } else { format!(" {state:<10}") };
        console.line(format!("{id:<10} {name:<host$} {port:<10} {at:<rack$}{state} {kind:<15}"));
    };
    line("ID", "HOST", "PORT", "RACK", "STATE", "ENDPOINT_TYPE");
    for node in nodes {
        let state = if node.is_fenced { "fenced" } else { "unfenced" };
        let id = node.broker_id.to_string();
        let port = node.port.to_string();
        line(
            &id,
            &node.host,
            &port,
            node.rack.as_deref().unwrap_or("null"),
            state,
            kind(controllers),
        );
    }
}
