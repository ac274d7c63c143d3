//! `kafka-broker-api-versions`: lists the APIs that brokers support
//! (`org.apache.kafka.tools.BrokerApiVersionsCommand`).

use headwater_client::{Admin, ErrorKind, Target};
use headwater_protocol::api::{ApiKey, Listener};
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::describe_cluster_response::DescribeClusterBroker;

use crate::cluster::{properties_of, with_admin};
use crate::command_line::{DISPLAY_VERSION, HELP, help_or_version, require};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::java::{hash_order, string_hash};
use crate::jopt::{Row, parse, takes};
use crate::json::Json;
use crate::table::{Cell, Table};

const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(
        &["command-config"],
        "command config property file",
        "A property file containing configs to be passed to Admin Client.",
    ),
    takes(
        &["bootstrap-server"],
        "server(s) to use for bootstrapping",
        "REQUIRED: The server to connect to.",
    ),
];

/// The default timeout of the request to each broker.
const REQUEST_TIMEOUT_MS: &str = "5000";

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    Stop::told(run(arguments, console).map(|()| 0), console)
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = parse(OPTIONS, false, &arguments)?;
    let about = "This tool helps to retrieve broker version information.";
    help_or_version(console, &options, &arguments, about)?;
    require(console, &options, &["bootstrap-server"])?;
    let bootstrap = options.value("bootstrap-server")?.unwrap_or_default();
    let mut properties = properties_of(&options)?;
    properties
        .entry("request.timeout.ms".to_owned())
        .or_insert_with(|| REQUEST_TIMEOUT_MS.to_owned());
    let timeout = properties["request.timeout.ms"].clone();
    properties.insert("default.api.timeout.ms".to_owned(), timeout);
    with_admin(&properties, async |admin| show(admin, &bootstrap, format, console).await)
}

async fn show(
    admin: &Admin,
    bootstrap: &str,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let brokers = match admin.describe_cluster(false).await {
        Ok(cluster) => cluster.brokers,
        Err(error) if matches!(error.kind(), ErrorKind::Timeout | ErrorKind::Disconnected) => {
            let nodes: Vec<String> = bootstrap
                .split(',')
                .zip(1..)
                .map(|(address, number)| {
                    format!("{address} (id: -{number} rack: null isFenced: false)")
                })
                .collect();
            let message = format!("Request METADATA failed on brokers [{}]", nodes.join(", "));
            return Err(Thrown::new("java.lang.RuntimeException", message).into());
        }
        Err(error) => return Err(error.into()),
    };
    show_nodes(admin, hash_order(brokers, node_hash), format, console).await;
    Ok(())
}

/// Prints the API versions of each node.
pub(crate) async fn show_nodes(
    admin: &Admin,
    nodes: Vec<DescribeClusterBroker>,
    format: Format,
    console: &mut Console,
) {
    let mut table = Table::new(&["API", "KEY", "MIN", "MAX", "USABLE"]);
    let mut all = Vec::new();

    for broker in nodes {
        let found = admin.api_versions(&Target::Node(broker.broker_id)).await.map_err(Thrown::from);
        let found = found.map(|versions| apis(&versions));
        match format {
            Format::Kafka => console.line(match &found {
                Ok(apis) => format!("{} -> {}", node(&broker), text(apis)),
                Err(thrown) => format!("{} -> ERROR: {}", node(&broker), thrown.described()),
            }),
            Format::Json => all.push(broker_json(&broker, found)),
            Format::Table => match found {
                Ok(apis) => {
                    table.title(&node(&broker));
                    apis.iter().for_each(|api| table.row(api.cells()));
                }
                Err(thrown) => table.title(&format!("{}  {}", node(&broker), thrown.described())),
            },
        }
    }

    match format {
        Format::Kafka => {}
        Format::Json => console.line(Json::Array(all).to_string()),
        Format::Table => table.show(console),
    }
}

fn node(broker: &DescribeClusterBroker) -> String {
    let rack = broker.rack.as_deref().unwrap_or("null");
    let (host, port, id) = (&broker.host, broker.port, broker.broker_id);
    format!("{host}:{port} (id: {id} rack: {rack} isFenced: {})", broker.is_fenced)
}

/// Computes a broker's hash code as Kafka's Java `Node.hashCode` does.
fn node_hash(node: &DescribeClusterBroker) -> i32 {
    let parts = [
        string_hash(&node.host),
        node.broker_id,
        node.port,
        node.rack.as_deref().map_or(0, string_hash),
        if node.is_fenced { 1231 } else { 1237 },
    ];
    parts.into_iter().fold(1, |hash, part| hash.wrapping_mul(31).wrapping_add(part))
}

/// The support for one API in a broker and in this tool.
struct Api {
    key: i16,
    name: Option<&'static str>,
    /// The versions that the broker supports.
    range: Option<(i16, i16)>,
    usable: UsableVersion,
}

enum UsableVersion {
    /// The highest version that both the broker and this tool support.
    Yes(i16),
    TooNew,
    TooOld,
    /// The broker or this tool does not support the API.
    No,
}

/// Lists a broker's supported and unsupported APIs.
fn apis(versions: &ApiVersionsResponse) -> Vec<Api> {
    let mut apis: Vec<Api> = Vec::new();
    for found in &versions.api_keys {
        let row = ApiKey::from_code(found.api_key).map(|key| key.row());
        let usable = match row {
            None => UsableVersion::No,
            Some(row) if row.max_version < found.min_version => UsableVersion::TooNew,
            Some(row) if found.max_version < row.min_version => UsableVersion::TooOld,
            Some(row) => UsableVersion::Yes(row.max_version.min(found.max_version)),
        };
        let range = Some((found.min_version, found.max_version));
        apis.push(Api { key: found.api_key, name: row.map(|row| row.name), range, usable });
    }
    for row in ApiKey::rows().iter().filter(|row| row.listeners.contains(&Listener::Broker)) {
        let key = row.key.code();
        if !apis.iter().any(|it| it.key == key) {
            apis.push(Api { key, name: Some(row.name), range: None, usable: UsableVersion::No });
        }
    }
    apis.sort_by_key(|api| api.key);
    apis
}

impl Api {
    fn line(&self) -> String {
        let name = self.name.unwrap_or("UNKNOWN");
        let key = self.key;
        let Some((min, max)) = self.range else { return format!("{name}({key}): UNSUPPORTED") };
        let range = if min == max { min.to_string() } else { format!("{min} to {max}") };
        let usable = match self.usable {
            UsableVersion::Yes(version) => format!(" [usable: {version}]"),
            UsableVersion::TooNew => " [unusable: node too new]".to_owned(),
            UsableVersion::TooOld => " [unusable: node too old]".to_owned(),
            UsableVersion::No => String::new(),
        };
        format!("{name}({key}): {range}{usable}")
    }

    fn cells(&self) -> [Cell; 5] {
        let version =
            |number: Option<i16>| number.map_or_else(|| "-".to_owned(), |it| it.to_string());
        let usable = match self.usable {
            UsableVersion::Yes(version) => Cell::good(version.to_string()),
            UsableVersion::TooNew => Cell::bad("node too new"),
            UsableVersion::TooOld => Cell::bad("node too old"),
            UsableVersion::No => Cell::warn("-"),
        };
        let min = self.range.map(|(min, _)| min);
        let max = self.range.map(|(_, max)| max);
        let name = self.name.unwrap_or("UNKNOWN");
        [name.into(), self.key.to_string().into(), version(min).into(), version(max).into(), usable]
    }

    fn json(&self) -> Json {
        let version =
            |number: Option<i16>| number.map_or(Json::Null, |it| Json::integer(i64::from(it)));
        let usable =
            if let UsableVersion::Yes(version) = self.usable { Some(version) } else { None };
        Json::object([
            ("key", Json::integer(i64::from(self.key))),
            ("name", self.name.map_or(Json::Null, Json::text)),
            ("minVersion", version(self.range.map(|(min, _)| min))),
            ("maxVersion", version(self.range.map(|(_, max)| max))),
            ("usableVersion", version(usable)),
        ])
    }
}

fn broker_json(broker: &DescribeClusterBroker, found: Result<Vec<Api>, Thrown>) -> Json {
    let (apis, error) = match found {
        Ok(apis) => (Json::Array(apis.iter().map(Api::json).collect()), Json::Null),
        Err(thrown) => (Json::Null, Json::text(thrown.described())),
    };
    Json::object([
        ("broker", Json::integer(i64::from(broker.broker_id))),
        ("host", Json::text(&broker.host)),
        ("port", Json::integer(i64::from(broker.port))),
        ("rack", broker.rack.as_ref().map_or(Json::Null, Json::text)),
        ("fenced", Json::Bool(broker.is_fenced)),
        ("apis", apis),
        ("error", error),
    ])
}

fn text(apis: &[Api]) -> String {
    let lines: Vec<String> = apis.iter().map(Api::line).collect();
    format!("(\n\t{}\n)", lines.join(",\n\t"))
}
