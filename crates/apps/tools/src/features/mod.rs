//! `kafka-features`: describes and updates feature levels
//! (`org.apache.kafka.tools.FeatureCommand`).

mod options;
mod update;

use headwater_client::{Admin, ErrorReason, Target};
use headwater_protocol::messages::api_versions_response::SupportedFeatureKey;

use crate::argparse::{Values, parse};
use crate::cluster::{NO_BOOTSTRAP, admin, admin_config, block_on, bootstrap_properties};
use crate::console::{Console, Stop, Thrown};
use crate::feature_levels::{dependencies, mapping};
use crate::format::Format;
use crate::json::Json;
use crate::releases::{LATEST, METADATA_VERSION, release_name};
use crate::table::Table;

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
    let parser = options::options();
    let values = parse(&parser, &arguments).map_err(|halt| {
        if halt.is_help() {
            return Stop::Exit(halt.show(console));
        }
        refuse(console, halt.message())
    })?;

    match values.command() {
        "version-mapping" => {
            let release = values.text("release_version").unwrap_or_else(|| LATEST.to_owned());
            return mapping(&release, format, console).map_err(terse);
        }
        "feature-dependencies" => {
            let features = values.list("feature").unwrap_or_default();
            return dependencies(&features, format, console).map_err(terse);
        }
        _ => {}
    }

    let file = values.text("command_config");
    let servers = values.text("bootstrap_server");
    let controllers = values.text("bootstrap_controller");
    let properties =
        bootstrap_properties(file.as_deref(), servers.as_deref(), controllers.as_deref()).map_err(
            |thrown| match thrown.class.as_str() {
                NO_BOOTSTRAP => refuse(console, thrown.text()),
                _ => thrown.into(),
            },
        )?;
    let config = admin_config(&properties)?;

    block_on(async |runtime| {
        let admin = admin(&runtime, config);
        let outcome = match values.command() {
            "describe" => describe(&admin, &values, format, console).await,
            _ => update::update(&admin, &values, console).await,
        };
        admin.close();
        outcome
    })
}

/// Prints a command line error without the usage and without a trailing newline.
fn refuse(console: &mut Console, message: &str) -> Stop {
    console.error_text(format!("Command line error: {message}. Type --help for help."));
    Stop::Exit(1)
}

/// Formats a level. `metadata.version` levels are shown as release names.
fn shown(feature: &str, level: i16) -> String {
    if feature != METADATA_VERSION {
        return level.to_string();
    }
    release_name(level).map_or_else(|| format!("UNKNOWN {level}"), str::to_owned)
}

async fn describe(
    admin: &Admin,
    values: &Values,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let target = match values.integer("node_id") {
        None => Target::Any,
        Some(id) if id < 0 => {
            let message = format!("Invalid node id {id}: must be non-negative.");
            return Err(Thrown::illegal_argument(message).into());
        }
        Some(id) => Target::Node(id),
    };

    let mut found = admin.api_versions(&target).await.map_err(failed)?;
    found.supported_features.sort_by(|a, b| a.name.cmp(&b.name));
    let epoch = found.finalized_features_epoch;
    let finalized: Vec<i16> = found
        .supported_features
        .iter()
        .map(|feature| found.finalized_features.iter().find(|it| it.name == feature.name))
        .map(|finalized| finalized.map_or(0, |it| it.max_version_level))
        .collect();
    let features: Vec<_> = found.supported_features.into_iter().zip(finalized).collect();

    match format {
        Format::Kafka => list(&features, epoch, console),
        Format::Json => console.line(features_json(&features, epoch).to_string()),
        Format::Table => {
            let mut table = Table::new(&["FEATURE", "MIN", "MAX", "LEVEL"]);
            for (feature, finalized) in &features {
                let level = |level| shown(&feature.name, level);
                let (min, max) = (level(feature.min_version), level(feature.max_version));
                table.row([feature.name.clone(), min, max, level(*finalized)]);
            }
            table.show(console);
        }
    }
    Ok(())
}

/// A feature, and its level in this cluster.
type FeatureLevel = (SupportedFeatureKey, i16);

fn list(features: &[FeatureLevel], epoch: i64, console: &mut Console) {
    let epoch = if epoch < 0 { "-".to_owned() } else { epoch.to_string() };
    for (feature, finalized) in features {
        let level = |level| shown(&feature.name, level);
        console.line(format!(
            "Feature: {:<40}  SupportedMinVersion: {:<15}  SupportedMaxVersion: {:<15}  \
             FinalizedVersionLevel: {:<15}  Epoch: {epoch}",
            feature.name,
            level(feature.min_version),
            level(feature.max_version),
            level(*finalized)
        ));
    }
}

fn features_json(features: &[FeatureLevel], epoch: i64) -> Json {
    let feature = |(feature, finalized): &FeatureLevel| {
        Json::object([
            ("feature", Json::text(&feature.name)),
            ("supportedMinVersion", Json::integer(i64::from(feature.min_version))),
            ("supportedMaxVersion", Json::integer(i64::from(feature.max_version))),
            ("finalizedVersionLevel", Json::integer(i64::from(*finalized))),
        ])
    };
    let epoch = if epoch < 0 { Json::Null } else { Json::integer(epoch) };
    Json::object([
        ("epoch", epoch),
        ("features", Json::Array(features.iter().map(feature).collect())),
    ])
}

fn failed(error: headwater_client::Error) -> Thrown {
    let timed_out = matches!(
        error.reason(),
        Some(
            ErrorReason::CallTimedOut(call) | ErrorReason::NoNodeForCall(call)
        ) if call == "apiVersions"
    );
    let error = Thrown::from(error);
    // Use Kafka's timeout message for an unknown node, because the Java client waits for that node
    // until it times out.
    let text = if timed_out {
        "Timed out waiting for a node assignment. Call: describeFeatures"
    } else {
        error.text()
    };
    Thrown::new(&error.class, text).wrapped("java.util.concurrent.ExecutionException")
}

fn terse(message: impl ToString) -> Stop {
    Thrown::new("org.apache.kafka.server.common.TerseException", message.to_string()).into()
}
