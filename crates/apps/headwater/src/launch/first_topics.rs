//! Topics that are created before a node reports that it is ready: `--topic NAME[:PARTITIONS]`.

use std::path::Path;

use headwater_client::admin::NewTopic;
use headwater_client::{Admin, ErrorCode};
use headwater_runtime::Runtime;

use crate::failure::Failure;
use crate::remote::credentials;

/// A topic name and its partition count; `None` uses the node's default.
pub type FirstTopic = (String, Option<i32>);

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected NAME or NAME:PARTITIONS, such as orders:3")]
pub struct InvalidPartitionCount;

/// Parses `NAME[:PARTITIONS]`. A topic name cannot contain a colon.
pub fn parse(text: &str) -> Result<FirstTopic, InvalidPartitionCount> {
    match text.split_once(':') {
        None => Ok((text.to_owned(), None)),
        Some((name, partitions)) => {
            let partitions = partitions.parse().ok().filter(|count| *count > 0);
            let partitions = partitions.ok_or(InvalidPartitionCount)?;
            Ok((name.to_owned(), Some(partitions)))
        }
    }
}

/// Creates the topics that do not exist yet.
pub async fn make(
    runtime: &Runtime,
    address: &str,
    client_config: Option<&Path>,
    topics: &[FirstTopic],
) -> Result<(), Failure> {
    if topics.is_empty() {
        return Ok(());
    }
    let failed = |error| Failure::about("--topic", error);
    let mut given = credentials::of(client_config, address)?;
    given.insert("bootstrap.servers".to_owned(), address.to_owned());
    let admin = Admin::from_properties(runtime, &given).map_err(failed)?;
    let wanted = topics
        .iter()
        .map(|(name, partitions)| NewTopic { partitions: *partitions, ..NewTopic::new(name) });
    let made = admin.create_topics(wanted.collect(), false).await.map_err(failed)?;
    admin.close();
    for (name, outcome) in made {
        match outcome {
            Err(error) if error.code() != Some(ErrorCode::TopicAlreadyExists) => {
                return Err(Failure(format!("--topic {name}: {error}")));
            }
            _ => {}
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_is_parsed_with_an_optional_partition_count() {
        assert_eq!(parse("orders"), Ok(("orders".to_owned(), None)));
        assert_eq!(parse("orders:3"), Ok(("orders".to_owned(), Some(3))));
        for bad in ["orders:", "orders:0", "orders:x", "orders:3:1"] {
            assert!(parse(bad).is_err(), "{bad}");
        }
    }
}
