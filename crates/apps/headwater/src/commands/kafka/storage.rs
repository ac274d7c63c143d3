//! `kafka-storage` (`kafka.tools.StorageTool`): the commands of `headwater storage` with Kafka's
//! options and help texts.
//!
//! For the differences from Apache Kafka's `kafka-storage`, see `crate::commands::storage`.

use std::path::PathBuf;
use std::process::ExitCode;

use headwater_tools::argparse::{Group, Parser, Values, option, parse};
use headwater_tools::cluster::load_properties;
use headwater_tools::console::{Console, Stop, Thrown};
use headwater_tools::feature_levels::{dependencies, mapping};
use headwater_tools::format::Format;
use headwater_tools::json::Json;
use headwater_tools::releases::{FeatureError, LATEST, OLDEST};

use crate::commands::storage::{FormatArguments, StorageCommand, execute};
use crate::failure::Failure;
use crate::settings;
use crate::storage::{FormatError, Report, inspect, parse_voters};

fn config(parser: Parser) -> Parser {
    parser.argument(option(&["--config", "-c"], "The Kafka configuration file to use.").required())
}

fn format_options(parser: Parser) -> Parser {
    let scram = "A SCRAM_CREDENTIAL to add to the __cluster_metadata log e.g.\n\
                 'SCRAM-SHA-256=[name=alice,password=alice-secret]'\n\
                 'SCRAM-SHA-512=[name=alice,iterations=8192,salt=\"N3E=\",saltedpassword=\"YCE=\"]'";
    let ignore = "When this option is passed, the format command will skip over already formatted \
                  directories rather than failing.";
    let release = format!(
        "The release version to use for the initial feature settings. The minimum is {OLDEST}; the \
         default is {}",
        headwater_metadata::MetadataVersion::DEFAULT
    );
    let feature = "The setting to use for a specific feature, in feature=level format. For \
                   example: `kraft.version=1`.";
    let standalone = "Used to initialize a controller as a single-node dynamic quorum. When \
                      setting this flag, the controller.quorum.voters config must not be set, and \
                      controller.quorum.bootstrap.servers is set instead.";
    let none = "Used to initialize a server without specifying a dynamic quorum. When setting this \
                flag, the controller.quorum.voters config should not be set, and \
                controller.quorum.bootstrap.servers is set instead.";
    let initial = "Used to initialize a server with the specified dynamic quorum. The argument is \
                   a comma-separated list of id@hostname:port:directory. The same values must be \
                   used to format all nodes. For example:\n\
                   0@example.com:8082:JEXY6aqzQY-32P5TStzaFg,1@example.com:8083:MvDxzVmcRsaTz33bUuRU6A,2@example.com:8084:07R5amHmR32VDA6jHkGbTA\n\
                   . When setting this flag, the controller.quorum.voters config must not be set, \
                   and controller.quorum.bootstrap.servers is set instead.";

    config(parser)
        .argument(option(&["--cluster-id", "-t"], "The cluster ID to use.").required())
        .argument(option(&["--add-scram", "-S"], scram).append())
        .argument(option(&["--ignore-formatted", "-g"], ignore).flag())
        .argument(option(&["--release-version", "-r"], release))
        .argument(option(&["--feature", "-f"], feature).append())
        .group(
            Group::exclusive(),
            [
                option(&["--standalone", "-s"], standalone).flag(),
                option(&["--no-initial-controllers", "-N"], none).flag(),
                option(&["--initial-controllers", "-I"], initial),
            ],
        )
}

fn options() -> Parser {
    let mapping = "Look up the corresponding features for a given metadata version. Using the \
                   command with no --release-version  argument will return the mapping for the \
                   latest stable metadata version";
    let release = format!(
        "The release version to use for the corresponding feature mapping. The minimum is \
         {OLDEST}; the default is {LATEST}"
    );
    let dependencies = "Look up dependencies for a given feature version. If the feature is not \
                        known or the version not yet defined, an error is thrown. Multiple \
                        features can be specified.";
    let feature = "The features and their versions to look up dependencies for, in feature=version \
                   format. For example: `metadata.version=5`.";
    Parser::new("kafka-storage", "The Kafka storage tool.")
        .file_prefix('@')
        .command("info", "Get information about the Kafka log directories on this node.", config)
        .command("format", "Format the Kafka log directories on this node.", format_options)
        .command("version-mapping", mapping, |it| {
            it.argument(option(&["--release-version", "-r"], release))
        })
        .command("feature-dependencies", dependencies, |it| {
            it.argument(option(&["--feature", "-f"], feature).required().append())
        })
        .command("random-uuid", "Print a random UUID.", |it| it)
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) if thrown.class == TERSE => {
            console.error_line(thrown.text());
            1
        }
        Err(Stop::Thrown(thrown)) => thrown.uncaught(console),
    }
}

/// The Java exception class for errors that `kafka-storage` prints as a plain message, without the
/// class name.
const TERSE: &str = "kafka.tools.TerseFailure";

fn terse(message: impl Into<String>) -> Stop {
    Thrown::new(TERSE, message).into()
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = headwater_tools::format::take(arguments)?;
    let parser = options();
    let values = parse(&parser, &arguments).map_err(|halt| Stop::Exit(halt.show(console)))?;

    if let Some(file) = values.text("config") {
        settings::check(&load_properties(&file)?).map_err(|failure| config_exception(&failure))?;
    }

    let command = match values.command() {
        "version-mapping" => {
            let release = values.text("release_version").unwrap_or_else(|| LATEST.to_owned());
            return mapping(&release, format, console).map_err(invalid_feature);
        }
        "feature-dependencies" => {
            let features = values.list("feature").unwrap_or_default();
            return dependencies(&features, format, console).map_err(invalid_feature);
        }
        "random-uuid" => StorageCommand::RandomUuid,
        "info" if format == Format::Json => {
            let report = inspect(&config_path(&values)).map_err(|failure| terse(failure.0))?;
            console.line(info_json(&report).to_string());
            return if report.problems.is_empty() { Ok(()) } else { Err(Stop::Exit(1)) };
        }
        "info" => StorageCommand::Info { config: config_path(&values) },
        _ => StorageCommand::Format(format_arguments(&values)?),
    };

    let (lines, outcome) = execute(&command);
    for line in lines {
        console.line(line);
    }
    match outcome {
        Ok(code) if code == ExitCode::SUCCESS => Ok(()),
        Ok(_) => Err(Stop::Exit(1)),
        Err(error) => Err(refusal(error)),
    }
}

fn info_json(report: &Report) -> Json {
    let texts = |all: &[String]| Json::Array(all.iter().map(Json::text).collect());
    let metadata = report.metadata.as_ref().map_or(Json::Null, |it| {
        Json::object([
            ("clusterId", it.cluster_id.as_ref().map_or(Json::Null, Json::text)),
            ("nodeId", it.node_id.map_or(Json::Null, |id| Json::integer(i64::from(id)))),
            ("directoryId", it.directory_id.map_or(Json::Null, |id| Json::text(id.to_string()))),
            ("version", Json::integer(i64::from(it.version))),
        ])
    });
    Json::object([
        ("logDirs", texts(&report.directories)),
        ("metadata", metadata),
        ("problems", texts(&report.problems)),
    ])
}

fn config_path(values: &Values) -> PathBuf {
    PathBuf::from(values.text("config").unwrap_or_default())
}

/// The exception that Kafka throws for an invalid configuration.
fn config_exception(failure: &Failure) -> Thrown {
    Thrown::new("org.apache.kafka.common.config.ConfigException", failure.0.clone())
}

/// Maps a failure to Kafka's exception. Kafka's tool prints unexpected errors with their class
/// name.
fn refusal(error: FormatError) -> Stop {
    match error {
        FormatError::MalformedFeature(_) | FormatError::IdMismatch(_) => {
            Thrown::new("java.lang.RuntimeException", error.to_string()).into()
        }
        FormatError::UnknownRelease(message) => Thrown::illegal_argument(message).into(),
        FormatError::Other(failure) => terse(failure.0),
    }
}

fn format_arguments(values: &Values) -> Result<FormatArguments, Stop> {
    let initial_controllers = values.text("initial_controllers");
    if let Some(text) = &initial_controllers {
        parse_voters(text).map_err(|failure| Thrown::illegal_argument(failure.0))?;
    }
    Ok(FormatArguments {
        config: config_path(values),
        cluster_id: values.text("cluster_id").unwrap_or_default(),
        add_scram: values.list("add_scram").unwrap_or_default(),
        ignore_formatted: values.flag("ignore_formatted"),
        release_version: values.text("release_version"),
        feature: values.list("feature").unwrap_or_default(),
        standalone: values.flag("standalone"),
        no_initial_controllers: values.flag("no_initial_controllers"),
        initial_controllers,
    })
}

/// Kafka's `kafka-storage` words some of these errors differently from `kafka-features`.
fn invalid_feature(error: FeatureError) -> Stop {
    terse(match error {
        FeatureError::MissingLevel { text } => format!(
            "Invalid feature format: {text}. Expected format: 'feature=version' (e.g. \
             'group.version=1')"
        ),
        FeatureError::MalformedLevel { name, level, .. } => {
            format!("Invalid version format: {level} for feature {name}")
        }
        FeatureError::UnknownLevel { name, level } => {
            format!("Feature level {level} is not supported for feature {name}")
        }
        other => other.to_string(),
    })
}
