//! `topics describe --details`: offsets and sizes, and how a topic's producers write.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use headwater_client::admin::{OffsetSpec, TopicDescription};
use headwater_client::{Admin, TopicPartition};
use headwater_serdes::{Part, RegistryClient};
use headwater_tools::table::{Screen, Table};
use headwater_topic_profile::{KeyFormat, Partitioner, latest_schema};
use serde_json::{Value, json};

use super::context::Context;
use crate::failure::Failure;
use crate::remote::registry::RegistryOption;
use crate::remote::topic;

const FACTS: [(&str, &str); 5] = [
    ("Topic", "topic"),
    ("Partitioner", "partitioner"),
    ("Key format", "keyFormat"),
    ("Key subject", "keySubject"),
    ("Value subject", "valueSubject"),
];
/// The JSON members of a partition have the same names in lower case.
const COLUMNS: [&str; 7] = ["PARTITION", "LEADER", "REPLICAS", "ISR", "START", "END", "BYTES"];

pub async fn run(
    context: &Context<'_>,
    names: &[String],
    registry: &RegistryOption,
) -> Result<ExitCode, Failure> {
    let registry = registry.find(context.server)?;
    let mut described = Vec::new();
    for name in names {
        described.push(describe(context, name, registry.as_ref()).await?);
    }

    let text = Vec::from_iter(described.iter().map(render)).join("\n");
    context.format.print(&text, &described.into())?;
    Ok(ExitCode::SUCCESS)
}

async fn describe(
    context: &Context<'_>,
    name: &str,
    registry: Option<&RegistryClient>,
) -> Result<Value, Failure> {
    let topic = topic::describe(&context.admin, name).await?;
    let keys = topic::newest_keys(&context.runtime, &context.given, &topic).await?;

    let subject = async |part| match latest_schema(registry?, name, part).await {
        Ok(latest) => latest.map(|it| it.subject),
        Err(error) => {
            eprintln!("Warning: a subject of {name} cannot be read: {error}");
            None
        }
    };
    let (key_subject, value_subject) = (subject(Part::Key).await, subject(Part::Value).await);
    let key_format = match keys.as_ref().and_then(|it| it.format()) {
        None | Some(KeyFormat::Int64) if key_subject.is_some() => Some(KeyFormat::Schema),
        format => format,
    };

    Ok(json!({
        "topic": name,
        "partitioner": keys.and_then(|it| it.partitioner()).map(Partitioner::name),
        "keyFormat": key_format.map(KeyFormat::name),
        "keySubject": key_subject,
        "valueSubject": value_subject,
        "partitions": partitions(&context.admin, &topic).await?,
    }))
}

async fn partitions(admin: &Admin, topic: &TopicDescription) -> Result<Vec<Value>, Failure> {
    let names = topic::partitions(topic, &[])?;
    let all = || topic.partitions.iter().zip(&names);
    let led =
        Vec::from_iter(all().filter(|(it, _)| it.leader.is_some()).map(|(_, name)| name.clone()));

    let starts = topic::offsets(admin, &led, OffsetSpec::Earliest).await?;
    let ends = topic::offsets(admin, &led, OffsetSpec::Latest).await?;
    let sizes = sizes(admin, topic, &led).await;

    let rows = all().map(|(it, name)| {
        json!({
            "partition": it.index, "leader": it.leader, "replicas": it.replicas, "isr": it.isr,
            "start": starts.get(name), "end": ends.get(name),
            "bytes": it.leader.and_then(|leader| sizes.get(&(leader, it.index))),
        })
    });
    Ok(rows.collect())
}

/// The local bytes by broker and partition. They are missing without DESCRIBE on the cluster.
async fn sizes(
    admin: &Admin,
    topic: &TopicDescription,
    led: &[TopicPartition],
) -> BTreeMap<(i32, i32), i64> {
    let leaders = BTreeSet::from_iter(topic.partitions.iter().filter_map(|it| it.leader));
    let mut sizes = BTreeMap::new();

    for (broker, directories) in admin.describe_log_dirs(&Vec::from_iter(leaders), Some(led)).await
    {
        let topics = directories.into_iter().flatten().flat_map(|it| it.topics);
        for replica in topics.flat_map(|it| it.partitions).filter(|it| !it.is_future_key) {
            sizes.insert((broker, replica.partition_index), replica.partition_size);
        }
    }
    sizes
}

fn render(topic: &Value) -> String {
    let known = FACTS.iter().filter_map(|(label, name)| Some((label, topic[name].as_str()?)));
    let facts = String::from_iter(known.map(|(label, value)| format!("{label}: {value}\n")));

    let mut table = Table::new(&COLUMNS);
    for partition in topic["partitions"].as_array().into_iter().flatten() {
        table.row(COLUMNS.map(|column| match &partition[column.to_lowercase()] {
            Value::Null => "?".to_owned(),
            Value::Array(ids) => Vec::from_iter(ids.iter().map(Value::to_string)).join(","),
            number => number.to_string(),
        }));
    }
    facts + &table.render(Screen::of_process())
}
