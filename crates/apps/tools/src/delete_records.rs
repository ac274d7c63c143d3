//! `kafka-delete-records`: removes the beginning of partitions
//! (`org.apache.kafka.tools.DeleteRecordsCommand`).

use headwater_base::TopicPartition;
use headwater_client::Error;

use crate::cluster::{admin_config, properties_of, with_admin};
use crate::command_line::{DISPLAY_VERSION, HELP, help_or_version, require};
use crate::console::{Console, Stop, Thrown};
use crate::diagnosis::warn_if_missing;
use crate::files::read_text;
use crate::format::Format;
use crate::java::{hash_order, partition_hash};
use crate::jopt::{Row, parse, takes};
use crate::json::{Decode, Json};
use crate::json_file;

const OPTIONS: &[Row] = &[
    HELP,
    DISPLAY_VERSION,
    takes(
        &["bootstrap-server"],
        "server(s) to use for bootstrapping",
        "REQUIRED: The server to connect to.",
    ),
    takes(
        &["offset-json-file"],
        "Offset json file path",
        "REQUIRED: The JSON file with offset per partition. The format to use is:\n\
         {\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1, \"offset\": 1}],\n \
         \"version\":1\n}",
    ),
    takes(
        &["command-config"],
        "command config property file path",
        "A property file containing configs to be passed to Admin Client.",
    ),
];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    Stop::told(run(arguments, console).map(|()| 0), console)
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = parse(OPTIONS, false, &arguments)?;
    let about =
        "This tool helps to delete records of the given partitions down to the specified offset.";
    help_or_version(console, &options, &arguments, about)?;
    require(console, &options, &["bootstrap-server", "offset-json-file"])?;

    let properties = properties_of(&options)?;
    // Validate the client configuration now, so that its errors are reported before those of the
    // offset file.
    admin_config(&properties)?;
    let path = options.value("offset-json-file")?.unwrap_or_default();
    let wanted = parse_offset_file(&read_text(&path)?)?;

    if format != Format::Json {
        console.line("Executing records delete operation");
        console.flush();
    }
    let partitions: Vec<TopicPartition> = wanted.iter().map(|(it, _)| it.clone()).collect();
    let results = with_admin(&properties, async |admin| {
        Ok(warn_if_missing(admin, &partitions, admin.delete_records(wanted)).await)
    })?;
    results.iter().for_each(|(_, result)| console.note_result(result));

    // Print the results in `HashMap` order. Kafka's own order varies between JVMs, because it uses
    // `Map.ofEntries`.
    let results = hash_order(results, |(it, _)| partition_hash(it));
    if format == Format::Json {
        console.line(Json::Array(results.into_iter().map(result_json).collect()).to_string());
        return Ok(());
    }

    console.line("Records delete operation completed:");
    for (partition, result) in results {
        match result {
            Ok(low) => console.line(format!("partition: {partition}\tlow_watermark: {low}")),
            Err(error) => {
                console.line(format!(
                    "partition: {partition}\terror: {}",
                    Thrown::from(error).described()
                ));
            }
        }
    }
    Ok(())
}

fn result_json((it, result): (TopicPartition, Result<i64, Error>)) -> Json {
    let (low, error) = match result {
        Ok(low) => (Json::integer(low), Json::Null),
        Err(error) => (Json::Null, Json::text(Thrown::from(error).described())),
    };
    Json::object([
        ("topic", Json::text(it.topic)),
        ("partition", Json::integer(i64::from(it.partition.0))),
        ("lowWatermark", low),
        ("error", error),
    ])
}

fn operation_error(message: impl Into<String>) -> Thrown {
    Thrown::new("org.apache.kafka.tools.AdminOperationException", message)
}

/// Parses the offset file: for each partition, the offset before which records are deleted.
fn parse_offset_file(text: &str) -> Result<Vec<(TopicPartition, i64)>, Thrown> {
    let json = json_file::read(text, operation_error("The input string is not a valid JSON"))?;
    let version = json.get("version").map_or(Ok(1), |version| version.whole("Integer"))?;
    if version != 1 {
        return Err(operation_error(format!("Not supported version field value {version}")));
    }

    let partitions =
        json.get("partitions").ok_or_else(|| operation_error("Missing partitions field"))?;
    let mut wanted: Vec<(TopicPartition, i64)> = Vec::new();
    let mut doubled: Vec<TopicPartition> = Vec::new();
    for entry in partitions.items()? {
        let partition = entry.partition()?;
        let offset = entry.member("offset")?.whole("Long")?;
        if wanted.iter().any(|(it, _)| *it == partition) {
            doubled.push(partition);
        } else {
            wanted.push((partition, offset));
        }
    }

    if !doubled.is_empty() {
        doubled.sort();
        doubled.dedup();
        let doubled = hash_order(doubled, partition_hash);
        let doubled: Vec<String> = doubled.iter().map(TopicPartition::to_string).collect();
        return Err(Thrown::new(
            "org.apache.kafka.tools.AdminCommandFailedException",
            format!("Offset json file contains duplicate topic partitions: {}", doubled.join(",")),
        ));
    }

    Ok(wanted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_version_in_quotes_is_named() {
        let error = parse_offset_file(r#"{"version":"1","partitions":[]}"#).expect_err("a string");
        assert_eq!(error.text(), "Expected `Integer` value, received \"1\"");
    }
}
