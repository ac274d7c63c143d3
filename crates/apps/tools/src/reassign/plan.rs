//! The reassignment JSON file.

use std::collections::BTreeMap;

use headwater_base::TopicPartition;

use super::{failed, joined, operation};
use crate::console::Thrown;
use crate::json::{Decode, Json};
use crate::json_file;

/// The `log_dirs` entry that lets the broker choose the directory.
const ANY: &str = "any";

/// A replica as broker id and partition, which sorts in Kafka's output order.
pub(super) type Replica = (i32, TopicPartition);

/// A reassignment plan.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Plan {
    /// The partitions and their target replicas, in file order.
    pub(super) partitions: Vec<(TopicPartition, Vec<i32>)>,
    /// The target log directory of each replica for which the reassignment plan specifies one.
    pub(super) directories: BTreeMap<Replica, String>,
}

/// Parses a plan. Duplicates are detected later, by [`Plan::check`].
pub(super) fn parse(text: &str) -> Result<Plan, Thrown> {
    let json = json_file::read(text, operation("The input string is not a valid JSON"))?;
    version(&json)?;
    let mut plan = Plan::default();
    let Some(partitions) = json.get("partitions") else { return Ok(plan) };
    for entry in partitions.items()? {
        let partition = entry.partition()?;
        let mut replicas = Vec::new();
        for replica in entry.member("replicas")?.items()? {
            replicas.push(i32::try_from(replica.whole("Integer")?).unwrap_or(-1));
        }
        if let Some(directories) = entry.get("log_dirs") {
            let directories = texts(directories)?;
            if directories.len() != replicas.len() {
                return Err(failed(format!(
                    "Size of replicas list {} is different from size of log dirs list {} for \
                     partition {partition}",
                    listed(&replicas),
                    listed(&directories)
                )));
            }
            let named = replicas.iter().zip(directories).filter(|(_, directory)| directory != ANY);
            plan.directories
                .extend(named.map(|(broker, path)| ((*broker, partition.clone()), path)));
        }
        plan.partitions.push((partition, replicas));
    }
    Ok(plan)
}

/// Rejects any file version other than 1.
pub(super) fn version(json: &Json) -> Result<(), Thrown> {
    match json.get("version").map_or(Ok(1), |version| version.whole("Integer"))? {
        1 => Ok(()),
        other => Err(operation(format!("Not supported version field value {other}"))),
    }
}

fn texts(json: &Json) -> Result<Vec<String>, Thrown> {
    let text = |it: &Json| match it {
        Json::String(text) => Ok(text.clone()),
        other => Err(Thrown::new(
            "com.fasterxml.jackson.databind.JsonMappingException",
            format!("Expected `String` value, received {other}"),
        )),
    };
    json.items()?.iter().map(text).collect()
}

/// Formats a list like Java's `toString`: `[a, b]`.
pub(super) fn listed<T: ToString>(items: &[T]) -> String {
    format!("[{}]", items.iter().map(T::to_string).collect::<Vec<_>>().join(", "))
}

/// The distinct items that occur more than once.
pub(super) fn doubled<T: Clone + Ord>(items: &[T]) -> Vec<T> {
    let mut sorted = items.to_vec();
    sorted.sort();
    let mut doubled: Vec<T> =
        sorted.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0].clone()).collect();
    doubled.dedup();
    doubled
}

impl Plan {
    /// Rejects a plan with empty lists or duplicates.
    pub(super) fn check(&self) -> Result<(), Thrown> {
        if self.partitions.is_empty() {
            return Err(failed("Partition reassignment list cannot be empty"));
        }
        if self.partitions.iter().any(|(_, replicas)| replicas.is_empty()) {
            return Err(failed("Partition replica list cannot be empty"));
        }

        let names: Vec<TopicPartition> = self.partitions.iter().map(|(it, _)| it.clone()).collect();
        let twice = doubled(&names);
        if !twice.is_empty() {
            let message = format!(
                "Partition reassignment contains duplicate topic partitions: {}",
                joined(&twice)
            );
            return Err(failed(message));
        }

        let wrong = self.partitions.iter().filter_map(|(partition, replicas)| {
            let twice = doubled(replicas);
            let text = || format!("{partition} contains multiple entries for {}", joined(&twice));
            (!twice.is_empty()).then(text)
        });
        let wrong: Vec<String> = wrong.collect();
        if wrong.is_empty() {
            return Ok(());
        }
        Err(failed(format!(
            "Partition replica lists may not contain duplicate entries: {}",
            wrong.join(". ")
        )))
    }
}

/// Formats a plan as a reassignment JSON file.
pub(super) fn written(
    partitions: &BTreeMap<TopicPartition, Vec<i32>>,
    directories: &BTreeMap<Replica, String>,
) -> Json {
    let entry = |(partition, replicas): (&TopicPartition, &Vec<i32>)| {
        let directory = |broker: &i32| {
            let path = directories.get(&(*broker, partition.clone()));
            Json::text(path.map_or(ANY, String::as_str))
        };
        Json::object([
            ("topic", Json::text(&partition.topic)),
            ("partition", Json::integer(i64::from(partition.partition.0))),
            (
                "replicas",
                Json::Array(replicas.iter().map(|it| Json::integer(i64::from(*it))).collect()),
            ),
            ("log_dirs", Json::Array(replicas.iter().map(directory).collect())),
        ])
    };
    let partitions = Json::Array(partitions.iter().map(entry).collect());
    Json::object([("version", Json::integer(1)), ("partitions", partitions)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_is_read_and_written() {
        let text = r#"{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[2,1],"log_dirs":["any","/d"]}]}"#;
        let plan = parse(text).expect("a plan");
        assert_eq!(plan.directories.len(), 1);
        let partitions = plan.partitions.iter().cloned().collect();
        assert_eq!(written(&partitions, &plan.directories).to_string(), text);
        assert_eq!(plan.check(), Ok(()));
    }

    #[test]
    fn invalid_plans_are_rejected() {
        let refused = |partitions: &str| {
            let plan = parse(&format!(r#"{{"partitions":[{partitions}]}}"#));
            plan.and_then(|plan| plan.check()).expect_err("no plan").text().to_owned()
        };
        assert_eq!(refused(""), "Partition reassignment list cannot be empty");
        assert_eq!(
            refused(r#"{"topic":"a","partition":0,"replicas":[]}"#),
            "Partition replica list cannot be empty"
        );
        assert_eq!(
            refused(r#"{"topic":"a","partition":0,"replicas":[1,1]}"#),
            "Partition replica lists may not contain duplicate entries: a-0 contains multiple \
             entries for 1"
        );
        assert_eq!(
            refused(r#"{"topic":"a","partition":0,"replicas":[1],"log_dirs":[]}"#),
            "Size of replicas list [1] is different from size of log dirs list [] for partition a-0"
        );
        let one = r#"{"topic":"a","partition":0,"replicas":[1]}"#;
        assert_eq!(
            refused(&format!("{one},{one}")),
            "Partition reassignment contains duplicate topic partitions: a-0"
        );
        assert!(parse(r#"{"version":2}"#).is_err());
    }
}
