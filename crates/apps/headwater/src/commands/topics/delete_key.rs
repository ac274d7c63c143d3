//! `topics delete-key`: writes a tombstone to every partition in which a key has a value.

use std::process::ExitCode;

use headwater_base::{AclOperation, key_versions};
use headwater_client::ConsumedRecord;
use headwater_client::admin::TopicDescription;
use headwater_health::words::{duration, things};
use headwater_serdes::Part;
use headwater_topic_profile::{LiveKeys, RangeReader, encodes_integer, integer_key, latest_schema};
use serde_json::{Value, json};

use super::context::Context;
use crate::commands::consume::Decoder;
use crate::commands::produce::{KeyEncoding, Writer};
use crate::failure::Failure;
use crate::remote::admin::READ_ALL;
use crate::remote::ownership::ForceOption;
use crate::remote::registry::RegistryOption;
use crate::remote::topic::{self, TopicSettings};
use crate::terminal::Confirmation;

#[derive(Debug, clap::Args)]
pub struct DeleteKeyArguments {
    name: String,
    /// The key: its text, the number of a binary integer, or the JSON of a key with a schema.
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// Delete the key only in this encoding.
    #[arg(long, value_enum, ignore_case = true, value_name = "FORMAT")]
    key_format: Option<KeyEncoding>,
    #[command(flatten)]
    registry: RegistryOption,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    force: ForceOption,
}

impl DeleteKeyArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let Self { name, key, .. } = self;
        let topic = topic::describe(&context.admin, name).await?;
        topic::require(&topic, &[AclOperation::Write], "A tombstone")?;
        context.require_no_owner(name, &self.force).await?;
        if !topic::allows(&topic, AclOperation::Read) {
            return Err(Failure(format!(
                "Finding the key's partitions needs READ on the topic {name}. `headwater produce \
                 --null-marker` writes a tombstone to one partition."
            )));
        }

        let live = self.search(context, &topic).await?;
        let mut partitions = Vec::from_iter(live.tombstones().filter_map(|it| it.partition));
        partitions.dedup();
        if partitions.is_empty() {
            return Err(Failure(format!("The key {key} has no value in the topic {name}.")));
        }

        let amount = format!(
            "the key {key}, with {} in {} of the topic {name}",
            things(live.record_count(), "record"),
            things(partitions.len() as u64, "partition")
        );
        self.confirmation.require(&format!("This deletes {amount}."))?;

        let mut writer =
            Writer::new(context.runtime.clone(), context.given.clone(), name)?.of_records();
        for (number, tombstone) in (1..).zip(live.tombstones()) {
            writer.send(number, tombstone.clone()).await?;
        }
        writer.finish().await?;

        let mut text = format!("Deleted {amount}.\n");
        if topic::allows(&topic, AclOperation::DescribeConfigs)
            && let Ok(settings) = TopicSettings::read(&context.admin, name).await
        {
            text += &describe_removal(name, &settings);
        }
        let json =
            json!({ "topic": name, "records": live.record_count(), "partitions": partitions });
        context.format.print(&text, &json)?;
        Ok(ExitCode::SUCCESS)
    }

    async fn search(
        &self,
        context: &Context<'_>,
        topic: &TopicDescription,
    ) -> Result<LiveKeys, Failure> {
        let mut wanted = match self.key_format {
            Some(encoding) => WantedKey::Bytes(encoding.encode(self.key.as_bytes())?),
            None => {
                let registry = self.registry.find(context.server)?;
                let has_subject = match &registry {
                    Some(it) => {
                        matches!(latest_schema(it, &self.name, Part::Key).await, Ok(Some(_)))
                    }
                    None => false,
                };
                WantedKey::Shown {
                    text: &self.key,
                    json: serde_json::from_str(&self.key).ok(),
                    decoder: Box::new(Decoder::new(registry, true)),
                    has_subject,
                }
            }
        };

        let (consumer, ranges) = context.open(topic, READ_ALL).await?;
        let mut reader = RangeReader::new(&consumer, &topic.name, ranges)?;
        let mut live = LiveKeys::default();
        // A binary integer may look like text. It counts as a number among other binary integers.
        let mut lookalikes = LiveKeys::default();
        let mut has_integers = false;

        while reader.advance().await? {
            for record in reader.records() {
                if wanted.is_key_of(&record).await? {
                    live.add(&record);
                } else if let Some(key) = record.key().filter(|_| self.key_format.is_none()) {
                    has_integers = has_integers || integer_key(key).is_some();
                    if encodes_integer(key, &self.key) {
                        lookalikes.add(&record);
                    }
                }
            }
        }

        consumer.close().await?;
        Ok(if has_integers && live.record_count() == 0 { lookalikes } else { live })
    }
}

/// Says when the records before the tombstone will be gone.
fn describe_removal(topic: &str, settings: &TopicSettings) -> String {
    if !settings.has_policy("compact")
        && key_versions::is_enabled(settings.get(key_versions::SETTING))
    {
        return "The topic is not compacted, so those records stay. `headwater topics erase-key` \
                removes them.\n"
            .to_owned();
    }
    if !settings.has_policy("compact") {
        return "The topic is not compacted, so those records stay until retention deletes them.\n"
            .to_owned();
    }

    let lag_ms = |name| settings.get(name)?.parse::<i64>().ok();
    match lag_ms("max.compaction.lag.ms").filter(|it| *it < i64::MAX) {
        Some(max_ms) => {
            // The tombstone's segment also waits until its newest record has the minimum age.
            let wait_ms = max_ms.saturating_add(lag_ms("min.compaction.lag.ms").unwrap_or(0));
            let wait = duration(wait_ms as f64 / 1_000.0);
            format!("Compaction removes those records after at most {wait}, plus its own run.\n")
        }
        None => format!(
            "Those records stay until a compaction, for which the topic has no deadline. To set \
             one, run `headwater topics config {topic} max.compaction.lag.ms=1d`.\n"
        ),
    }
}

enum WantedKey<'a> {
    Bytes(Vec<u8>),
    /// Any key that is shown as this text or JSON.
    Shown {
        text: &'a str,
        json: Option<Value>,
        decoder: Box<Decoder>,
        has_subject: bool,
    },
}

impl WantedKey<'_> {
    async fn is_key_of(&mut self, record: &ConsumedRecord<'_>) -> Result<bool, Failure> {
        let Some(key) = record.key() else { return Ok(false) };
        let (text, json, decoder, has_subject) = match self {
            Self::Bytes(bytes) => return Ok(key == bytes),
            Self::Shown { text, json, decoder, has_subject } => {
                (*text, json, decoder, *has_subject)
            }
        };
        if key == text.as_bytes() || integer_key(key).is_some_and(|it| it.to_string() == text) {
            return Ok(true);
        }

        // Another topic's schema may happen to decode a binary long.
        if headwater_import::may_be_long(key) && !has_subject {
            return Ok(false);
        }
        let Some(decoded) = decoder.json(record, Part::Key, Some(key)).await? else {
            return Ok(false);
        };
        let is_equal = |it: Value| it == text || Some(&it) == json.as_ref() && is_exact(&it);
        Ok(decoded == headwater_import::compact(text)
            || serde_json::from_str(&decoded).is_ok_and(is_equal))
    }
}

/// Whether parsing has kept all digits. Two long decimals can become the same double.
fn is_exact(json: &Value) -> bool {
    match json {
        Value::Array(items) => items.iter().all(is_exact),
        Value::Object(members) => members.values().all(is_exact),
        other => !other.is_f64(),
    }
}
