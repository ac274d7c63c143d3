//! `topics copy`: creates a topic with the settings, schemas and committed records of another.

use std::process::ExitCode;

use headwater_client::admin::{IsolationLevel, NewTopic, TopicDescription};
use headwater_client::config::Properties;
use headwater_client::{ConsumedRecord, Record};
use headwater_health::words::things;
use headwater_records::Codec;
use headwater_serdes::{Frame, Part, SchemaId, header_in};
use headwater_topic_profile::{Partitioner, RangeReader};
use serde_json::json;

use super::context::Context;
use super::subjects;
use crate::commands::produce::Writer;
use crate::failure::Failure;
use crate::remote::admin::about_topic;
use crate::remote::registry::RegistryOption;
use crate::remote::topic::{self, TopicSettings};

/// The producer limits a record before compression, and a topic only after it.
const MAX_UNCOMPRESSED_BYTES: usize = 32 << 20;

#[derive(Debug, clap::Args)]
pub struct CopyArguments {
    source: String,
    /// The new topic. It must not exist.
    target: String,
    /// Give the copy this many partitions, among which the source's partitioner places the keys.
    #[arg(long, short, value_name = "COUNT", value_parser = clap::value_parser!(i32).range(1..))]
    partitions: Option<i32>,
    #[command(flatten)]
    registry: RegistryOption,
}

/// Chooses the partitions of a copy that has another number of them.
struct Repartitioning {
    partitioner: Partitioner,
    count: i32,
}

impl CopyArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let Self { source, target, .. } = self;
        let topic = topic::describe(&context.admin, source).await?;
        if !topic::allows(&topic, headwater_base::AclOperation::Read) {
            return Err(Failure(format!("A copy needs READ on the topic {source}.")));
        }
        let new_topic = self.validated_target(context, &topic).await?;

        // The source may be deleted after its copy, so a copy without some records is no success.
        let (consumer, ranges) = context.open(&topic, IsolationLevel::ReadCommitted).await?;
        if let Some(hidden) = context.hidden_records(source, &ranges).await? {
            return Err(Failure(format!("Nothing was copied: {hidden}")));
        }
        let repartitioning = self.repartitioning(context, &topic).await?;

        let registry = self.registry.find_api(context.server)?;
        let subjects = match &registry {
            Some(registry) => subjects::copy(registry, source, target).await?,
            None => Vec::new(),
        };

        let mut reader = RangeReader::new(&consumer, source, ranges)?;
        let mut has_records = reader.advance().await?;
        let properties = producer_properties(&context.given, reader.records().next());
        let mut writer = Writer::new(context.runtime.clone(), properties, target)?.of_records();
        writer.create_topic(new_topic).await?.map_err(|error| about_topic(target, &error))?;

        let mut has_schema_ids = false;
        let transfer = async {
            while has_records {
                for record in reader.records() {
                    has_schema_ids = has_schema_ids || has_schema_id(&record);
                    writer
                        .send(writer.lines + 1, self.copy_of(&record, repartitioning.as_ref()))
                        .await?;
                }
                writer.check()?;
                has_records = reader.advance().await?;
            }
            writer.finish().await
        };
        transfer.await.map_err(|failure| {
            Failure(format!(
                "{failure}\nThe copy is incomplete. Delete {target} before you try again."
            ))
        })?;
        consumer.close().await?;

        if has_schema_ids && registry.is_none() {
            eprintln!(
                "Warning: the records have schema ids, but no subject was copied. --registry \
                 names the registry."
            );
        }

        let mut text =
            String::from_iter(subjects.iter().map(|it| format!("Copied the schemas to {it}.\n")));
        text += &format!("Copied {} to the new topic {target}.\n", things(writer.lines, "record"));
        let json = json!({ "topic": target, "records": writer.lines, "subjects": subjects });
        context.format.print(&text, &json)?;
        Ok(ExitCode::SUCCESS)
    }

    async fn validated_target(
        &self,
        context: &Context<'_>,
        source: &TopicDescription,
    ) -> Result<NewTopic, Failure> {
        let settings = TopicSettings::read(&context.admin, &source.name).await?;
        let new_topic = NewTopic {
            partitions: self.partitions.or(Some(source.partitions.len() as i32)),
            // A partition has additional replicas while it is being reassigned.
            replication_factor: source.partitions.iter().map(|it| it.replicas.len() as i16).min(),
            configs: settings.own.into_iter().map(|(name, value)| (name, Some(value))).collect(),
            ..NewTopic::new(&self.target)
        };

        for (name, outcome) in context.admin.create_topics(vec![new_topic.clone()], true).await? {
            outcome.map_err(|error| about_topic(&name, &error))?;
        }
        Ok(new_topic)
    }

    async fn repartitioning(
        &self,
        context: &Context<'_>,
        source: &TopicDescription,
    ) -> Result<Option<Repartitioning>, Failure> {
        let Some(count) = self.partitions.filter(|it| *it as usize != source.partitions.len())
        else {
            return Ok(None);
        };

        // With few keys several partitioners may agree, of which murmur2 is the first.
        let sample = topic::newest_keys(&context.runtime, &context.given, source).await?;
        let agreeing = Partitioner::ALL
            .into_iter()
            .find(|it| sample.as_ref().is_some_and(|keys| keys.agrees_with(*it)));
        if agreeing.is_none() {
            eprintln!(
                "Warning: the keys of {} follow no single partitioner. The copy uses murmur2, and \
                 the records of a key that is in several partitions may change their order.",
                source.name
            );
        }
        Ok(Some(Repartitioning { partitioner: agreeing.unwrap_or(Partitioner::Murmur2), count }))
    }

    fn copy_of(
        &self,
        record: &ConsumedRecord<'_>,
        repartitioning: Option<&Repartitioning>,
    ) -> Record {
        let partition = match (repartitioning, record.key()) {
            (None, _) => Some(record.partition),
            (Some(it), key) => key.map(|key| it.partitioner.partition(key, it.count)),
        };

        Record {
            topic: self.target.clone(),
            partition,
            key: record.key().map(Vec::from),
            value: record.value().map(Vec::from),
            headers: record.owned_headers(),
            timestamp: Some(record.timestamp()).filter(|it| *it >= 0),
        }
    }
}

/// Compresses the copy like the first record of the source.
fn producer_properties(given: &Properties, first: Option<ConsumedRecord<'_>>) -> Properties {
    let mut properties = Properties::new();
    if let Some(codec) = first.map(|it| it.batch_info().codec).filter(|it| *it != Codec::None) {
        properties.insert("compression.type".to_owned(), codec.name().to_owned());
        properties.insert("max.request.size".to_owned(), MAX_UNCOMPRESSED_BYTES.to_string());
    }

    properties.extend(given.clone());
    properties
}

fn has_schema_id(record: &ConsumedRecord<'_>) -> bool {
    record.value().filter(|it| !headwater_import::may_be_long(it)).is_some_and(|value| {
        let frame = Frame::read(header_in(Part::Value, record.headers()), value);
        frame.is_ok_and(|it| it.id != SchemaId::Id(0))
    })
}
