//! `topics copy`: creates a topic with the settings, schemas and committed records of another.

use std::process::ExitCode;

use headwater_base::AclOperation;
use headwater_base::key_versions::{self, RETENTION_SETTINGS, SETTING};
use headwater_client::admin::{IsolationLevel, NewTopic, TopicDescription};
use headwater_client::{ConsumedRecord, Record};
use headwater_health::words::things;
use headwater_key_marks::Mark;
use headwater_serdes::{Frame, Part, SchemaId, header_in};
use headwater_topic_profile::{KeySample, Partitioner, RangeReader, Ranges};
use serde_json::json;

use super::context::Context;
use super::subjects;
use crate::commands::produce::{PARTITIONERS, Writer, marks, parse_partitioner};
use crate::failure::Failure;
use crate::remote::admin::{READ_ALL, about_topic};
use crate::remote::registry::RegistryOption;
use crate::remote::topic::{self, TopicSettings};

#[derive(Debug, clap::Args)]
pub struct CopyArguments {
    source: String,
    /// The new topic. It must not exist.
    target: String,
    /// Give the copy this many partitions, among which the source's partitioner places the keys.
    #[arg(long, short, value_name = "COUNT", value_parser = clap::value_parser!(i32).range(1..))]
    partitions: Option<i32>,
    /// The producers' partitioner, if the keys do not show it: murmur2, crc32 or fnv1a.
    #[arg(long, requires = "partitions", value_name = "NAME", value_parser = parse_partitioner)]
    partitioner: Option<Partitioner>,
    #[command(flatten)]
    registry: RegistryOption,
}

/// Chooses the partitions of a copy that has another number of them.
struct Repartitioning {
    partitioner: Partitioner,
    old_count: i32,
    count: i32,
}

impl CopyArguments {
    pub async fn run(&self, context: &Context<'_>) -> Result<ExitCode, Failure> {
        let Self { source, target, .. } = self;
        let topic = topic::describe(&context.admin, source).await?;
        topic::require(&topic, &[AclOperation::Read, AclOperation::DescribeConfigs], "A copy")?;
        let settings = TopicSettings::read(&context.admin, source).await?;
        let has_versions = key_versions::is_enabled(settings.get(SETTING));
        let mut new_topic = self.validated_target(context, &topic, settings).await?;

        // The source may be deleted after its copy, so a copy without some records is no success.
        let (consumer, ranges) = context.open(&topic, IsolationLevel::ReadCommitted).await?;
        if let Some(hidden) = context.hidden_records(source, &ranges).await? {
            return Err(Failure(format!("Nothing was copied: {hidden}")));
        }
        let repartitioning = self.repartitioning(context, &topic, has_versions).await?;
        let repartitioning = repartitioning.as_ref();

        let registry = self.registry.find_api(context.server)?;
        let subjects = match &registry {
            Some(registry) => subjects::copy(registry, source, target).await?,
            None => Vec::new(),
        };

        let mut reader = RangeReader::new(&consumer, source, ranges.clone())?;
        let mut writer =
            Writer::new(context.runtime.clone(), context.given.clone(), target)?.of_records();
        if has_versions {
            defer_retention(&mut new_topic, &mut writer);
        }
        writer.create_topic(new_topic).await?.map_err(|error| about_topic(target, &error))?;

        let (mut has_schema_ids, mut count) = (false, 0);
        let transfer = async {
            while reader.advance().await? {
                for record in reader.records() {
                    has_schema_ids = has_schema_ids || has_schema_id(&record);
                    writer.adopt_compression(record.batch_info().codec).await?;
                    count += 1;
                    for copy in self.copies_of(&record, repartitioning, has_versions)? {
                        writer.send(count, copy).await?;
                    }
                }
                writer.check()?;
            }
            if has_versions {
                for mark in self.late_erasures(context, &topic, &ranges, repartitioning).await? {
                    writer.send(count, mark).await?;
                }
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
        text += &format!("Copied {} to the new topic {target}.\n", things(count, "record"));
        let json = json!({ "topic": target, "records": count, "subjects": subjects });
        context.format.print(&text, &json)?;
        Ok(ExitCode::SUCCESS)
    }

    async fn validated_target(
        &self,
        context: &Context<'_>,
        source: &TopicDescription,
        settings: TopicSettings,
    ) -> Result<NewTopic, Failure> {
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
        has_versions: bool,
    ) -> Result<Option<Repartitioning>, Failure> {
        let (name, old_count) = (&source.name, source.partitions.len() as i32);
        let Some(count) = self.partitions.filter(|it| *it != old_count) else { return Ok(None) };
        if has_versions {
            return match self.partitioner.unwrap_or(Partitioner::Murmur2) {
                partitioner @ Partitioner::Murmur2 => {
                    Ok(Some(Repartitioning { partitioner, old_count, count }))
                }
                _ => Err(Failure(format!("{name} has {SETTING}=true, which needs murmur2."))),
            };
        }

        let keys = topic::newest_keys(&context.runtime, &context.given, source).await?;
        let keys = keys.filter(|it| it.distinct_keys() > 0);
        let inferred = keys.as_ref().map_or(Some(Partitioner::Murmur2), KeySample::partitioner);
        let partitioner = self.partitioner.or(inferred).ok_or_else(|| {
            Failure(format!(
                "The keys of {name} do not show its partitioner. Add --partitioner {PARTITIONERS}."
            ))
        })?;

        if keys.is_some_and(|keys| !Partitioner::ALL.iter().any(|it| keys.agrees_with(*it))) {
            eprintln!(
                "Warning: a key may be in several partitions of {name}. Its records may then change \
                 their order in the copy."
            );
        }
        Ok(Some(Repartitioning { partitioner, old_count, count }))
    }

    /// One record, or a mark for each partition that can have its keys.
    fn copies_of(
        &self,
        record: &ConsumedRecord<'_>,
        repartitioning: Option<&Repartitioning>,
        has_versions: bool,
    ) -> Result<Vec<Record>, Failure> {
        let copy = self.copy_of(record, repartitioning);
        match mark_of(record).filter(|_| repartitioning.is_some()) {
            None => Ok(vec![copy]),
            // Only with the setting has the source withheld the erased records.
            Some(Mark::Erasure(_)) if !has_versions => Err(Failure(format!(
                "The topic {0} has the mark of an erasure, and may still have its records. Run \
                 `headwater topics config {0} {SETTING}=true` first, which removes them.",
                self.source
            ))),
            Some(mark) => {
                Ok(spread(marks::as_kept_version(copy, &mark), record.partition, repartitioning))
            }
        }
    }

    /// The marks of the erasures since `copied` was listed, whose records may have been copied.
    async fn late_erasures(
        &self,
        context: &Context<'_>,
        source: &TopicDescription,
        copied: &Ranges,
        repartitioning: Option<&Repartitioning>,
    ) -> Result<Vec<Record>, Failure> {
        let (consumer, mut ranges) = context.open(source, READ_ALL).await?;
        for (index, range) in &mut ranges {
            let end = copied.get(index).map_or(range.start, |it| it.end);
            if range.start > end {
                return Err(Failure(format!("{} has deleted its records meanwhile.", self.source)));
            }
            range.start = end;
        }

        let mut reader = RangeReader::new(&consumer, &self.source, ranges)?;
        let mut erasures = Vec::new();
        while reader.advance().await? {
            for it in reader.records().filter(|it| matches!(mark_of(it), Some(Mark::Erasure(_)))) {
                erasures.extend(spread(self.copy_of(&it, None), it.partition, repartitioning));
            }
        }
        consumer.close().await?;
        Ok(erasures)
    }

    fn copy_of(
        &self,
        record: &ConsumedRecord<'_>,
        repartitioning: Option<&Repartitioning>,
    ) -> Record {
        let partition = match (repartitioning, record.key()) {
            (None, _) => record.partition,
            (Some(it), Some(key)) => it.partitioner.partition(key, it.count),
            (Some(it), None) => {
                ((record.offset() + i64::from(record.partition)) % i64::from(it.count)) as i32
            }
        };

        Record {
            topic: self.target.clone(),
            partition: Some(partition),
            key: record.key().map(Vec::from),
            value: record.value().map(Vec::from),
            headers: record.owned_headers(),
            timestamp: Some(record.timestamp()).filter(|it| *it >= 0),
        }
    }
}

/// Until a copy has its key versions, retention would delete them with the records.
fn defer_retention(topic: &mut NewTopic, writer: &mut Writer<'_>) {
    for (name, value) in &mut topic.configs {
        if RETENTION_SETTINGS.contains(&name.as_str())
            && let Some(limit) = value.replace("-1".to_owned())
        {
            writer.defer(name, limit);
        }
    }
}

fn mark_of(record: &ConsumedRecord<'_>) -> Option<Mark> {
    Mark::of_parts(record.key(), record.value(), record.headers())
}

/// A mark of a source partition, for each partition of the copy that needs it.
fn spread(mark: Record, partition: i32, repartitioning: Option<&Repartitioning>) -> Vec<Record> {
    let Some(it) = repartitioning else { return vec![mark] };
    let heirs = marks::heirs(partition, it.old_count, it.count);
    heirs.map(|heir| Record { partition: Some(heir), ..mark.clone() }).collect()
}

fn has_schema_id(record: &ConsumedRecord<'_>) -> bool {
    record.value().filter(|it| !headwater_import::may_be_long(it)).is_some_and(|value| {
        let frame = Frame::read(header_in(Part::Value, record.headers()), value);
        frame.is_ok_and(|it| it.id != SchemaId::Id(0))
    })
}
