//! The new offsets of input topics and intermediate topics.

use std::collections::BTreeMap;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::OffsetReset;

use super::Reset;
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::describe::committed_offsets;
use crate::consumer_groups::plan::{Offsets, lines, without_zero_fraction};
use crate::consumer_groups::targets;
use crate::files::read_text;
use crate::java::{
    hash_order, hash_order_sized, parse_date_time, parse_duration_ms, partition_hash,
};

const PARSE_EXCEPTION: &str = "java.text.ParseException";

impl Reset<'_> {
    /// Resets the offsets of the input and intermediate topics, and returns whether all of those
    /// topics exist.
    pub(super) async fn reset_offsets(
        &self,
        existing: &[String],
        console: &mut Console,
    ) -> Result<bool, Stop> {
        let inputs = self.options.values("input-topics")?;
        let intermediates = self.options.values("intermediate-topics")?;
        if self.options.has("intermediate-topics") {
            console.line(
                "WARN: `--intermediate-topics` is deprecated and will be removed in a future \
                 release",
            );
        }

        if inputs.is_empty() && intermediates.is_empty() {
            console.line("No input or intermediate topics specified. Skipping seek.");
            return Ok(true);
        }
        for (action, topics) in
            [("Reset-offsets for input", &inputs), ("Seek-to-end for intermediate", &intermediates)]
        {
            if !topics.is_empty() {
                console.line(format!("{action} topics [{}]", topics.join(", ")));
            }
        }

        let (inputs, missing_inputs): (Vec<_>, Vec<_>) =
            inputs.into_iter().partition(|it| existing.contains(it));
        let (mut intermediates, missing): (Vec<_>, Vec<_>) =
            intermediates.into_iter().partition(|it| existing.contains(it));
        for (kind, label, topics) in
            [("input", "Topic: ", &missing_inputs), ("intermediate", "Topic:", &missing)]
        {
            if !topics.is_empty() {
                console.line(format!("Following {kind} topics are not found, skipping them"));
            }
            topics.iter().for_each(|topic| console.line(format!("{label}{topic}")));
        }

        intermediates.retain(|topic| !inputs.contains(topic));
        if !inputs.is_empty() || !intermediates.is_empty() {
            self.commit(
                &self.partitions(&inputs).await?,
                &self.partitions(&intermediates).await?,
                console,
            )
            .await?;
            console.line("Done.");
        }

        Ok(missing_inputs.is_empty() && missing.is_empty())
    }

    /// Lists the partitions of `topics`, in the order in which Kafka's tool prints them.
    async fn partitions(&self, topics: &[String]) -> Result<Vec<TopicPartition>, Stop> {
        let mut partitions = targets::parse(self.admin, topics).await?;
        partitions.sort();
        partitions.dedup();
        Ok(hash_order(partitions, partition_hash))
    }

    async fn commit(
        &self,
        inputs: &[TopicPartition],
        intermediates: &[TopicPartition],
        console: &mut Console,
    ) -> Result<(), Stop> {
        let group = &self.application;
        let mut offsets = Offsets::new();
        if !inputs.is_empty() {
            console.line(format!(
                "Following input topics offsets will be reset to (for consumer group {group})"
            ));
            offsets = self.input_offsets(inputs, console).await?;
        }
        for it in inputs {
            console.line(format!(
                "Topic: {} Partition: {} Offset: {}",
                it.topic, it.partition.0, offsets[it]
            ));
        }

        if !intermediates.is_empty() {
            console.line(format!(
                "Following intermediate topics offsets will be reset to end (for consumer group \
                 {group})"
            ));
            intermediates.iter().for_each(|it| console.line(format!("Topic: {}", it.topic)));
            offsets.extend(self.log_offsets(intermediates, OffsetReset::Latest).await?);
        }

        if !self.dry_run {
            let commits =
                offsets.into_iter().map(|(partition, offset)| (partition, offset.into())).collect();
            self.admin
                .alter_group_offsets(group, commits)
                .await?
                .into_iter()
                .try_for_each(|(_, result)| result)?;
        }
        Ok(())
    }

    async fn log_offsets(
        &self,
        partitions: &[TopicPartition],
        end: OffsetReset,
    ) -> Result<Offsets, Stop> {
        Ok(self.admin.plan_offset_reset(&self.application, partitions, end).await?.offsets)
    }

    /// The new offsets of the input partitions, with an entry for every partition.
    async fn input_offsets(
        &self,
        partitions: &[TopicPartition],
        console: &mut Console,
    ) -> Result<Offsets, Stop> {
        let options = self.options;
        let wanted: Offsets = if let Some(offset) = options.long("to-offset")? {
            partitions.iter().map(|partition| (partition.clone(), offset)).collect()
        } else if let Some(distance) = options.long("shift-by")? {
            let committed = committed_offsets(self.admin, &self.application).await?;
            let default =
                if self.starts_at_earliest { OffsetReset::Earliest } else { OffsetReset::Latest };
            let mut positions = self.log_offsets(partitions, default).await?;

            for (partition, position) in &mut positions {
                *position = committed
                    .get(partition)
                    .map_or(*position, |it| it.offset)
                    .saturating_add(distance);
            }
            positions
        } else if let Some(file) = options.value("from-file")? {
            let plan = read_text(&file).and_then(|text| read_plan(&text, partitions));
            plan.inspect_err(|_| console.error_line("ERROR: Resetting offsets failed."))?
        } else if let Some(time_ms) = self.timestamp(console)? {
            let plan = self
                .admin
                .plan_offset_reset(&self.application, partitions, OffsetReset::Timestamp(time_ms))
                .await?;

            for it in partitions.iter().filter(|it| plan.without_record.contains(it)) {
                console.line(format!(
                    "Partition {} from topic {} is empty, without a committed record. Falling back \
                     to latest known offset.",
                    it.partition.0, it.topic
                ));
            }
            return Ok(plan.offsets);
        } else {
            let end =
                if options.has("to-latest") { OffsetReset::Latest } else { OffsetReset::Earliest };
            return self.log_offsets(partitions, end).await;
        };

        self.clamp(partitions, wanted, console).await
    }

    fn timestamp(&self, console: &mut Console) -> Result<Option<i64>, Stop> {
        if let Some(text) = self.options.value("to-datetime")? {
            let parsed = parse_date_time(&text)
                .inspect_err(|_| console.error_line("ERROR: Resetting offsets failed."));
            return Ok(Some(parsed.map_err(Thrown::from)?));
        }
        let Some(text) = self.options.value("by-duration")? else { return Ok(None) };
        let duration_ms = parse_duration_ms(&text).ok_or_else(|| {
            Thrown::new(
                "java.time.format.DateTimeParseException",
                "Text cannot be parsed to a Duration",
            )
        })?;
        let now_ms = jiff::Timestamp::now().as_millisecond();
        Ok(Some(now_ms.saturating_sub(duration_ms)))
    }

    /// Clamps each new offset between its partition's earliest and latest offsets, and prints a
    /// notice. As in Kafka, the notice is also printed for an offset that equals a bound.
    async fn clamp(
        &self,
        partitions: &[TopicPartition],
        mut offsets: Offsets,
        console: &mut Console,
    ) -> Result<Offsets, Stop> {
        let starts = self.log_offsets(partitions, OffsetReset::Earliest).await?;
        let ends = self.log_offsets(partitions, OffsetReset::Latest).await?;
        let capacity = if self.options.has("from-file") { 16 } else { partitions.len() };
        for partition in hash_order_sized(partitions.to_vec(), capacity, partition_hash) {
            let offset = offsets[&partition];
            let start = starts[&partition];
            let end = ends[&partition];
            if offset >= end {
                console.line(format!(
                    "New offset ({offset}) is higher than latest offset. Value will be set to {end}"
                ));
            } else if offset <= start {
                console.line(format!(
                    "New offset ({offset}) is lower than earliest offset. Value will be set to \
                     {start}"
                ));
            }
            offsets.insert(partition, offset.max(start).min(end));
        }
        Ok(offsets)
    }
}

/// Reads lines of `topic,partition,offset`, which must name exactly the input partitions.
fn read_plan(text: &str, partitions: &[TopicPartition]) -> Result<Offsets, Thrown> {
    let mut plan = BTreeMap::new();
    for (line, cells) in lines(text) {
        let malformed = |cause: &str| {
            Thrown::new(
                PARSE_EXCEPTION,
                "Reset plan CSV file is not following the format `TOPIC,PARTITION,OFFSET`.",
            )
            .because(format!("line {line} {cause}"))
        };

        let [(topic, _), (index, _), (offset, _)] = cells.as_slice() else {
            return Err(malformed(&format!("has {} values", cells.len())));
        };
        let (Ok(index), Ok(offset)) =
            (without_zero_fraction(index).parse(), without_zero_fraction(offset).parse())
        else {
            return Err(malformed("has a partition or offset that is not an integer"));
        };
        plan.insert(
            TopicPartition { topic: topic.clone(), partition: PartitionIndex(index) },
            offset,
        );
    }

    if plan.is_empty() {
        return Err(Thrown::new(
            PARSE_EXCEPTION,
            "Error parsing reset plan CSV file. It is empty,",
        ));
    }
    if let Some(missing) = partitions.iter().find(|partition| !plan.contains_key(partition)) {
        return Err(Thrown::illegal_argument(format!(
            "The reset plan has no offset for the input partition {missing}."
        )));
    }
    match plan.keys().find(|partition| !partitions.contains(partition)) {
        Some(extra) => Err(Thrown::illegal_argument(format!(
            "The reset plan names {extra}, which is not an input partition."
        ))),
        None => Ok(plan),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Vec<i64>, String> {
        let partitions = [0, 1].map(|index| TopicPartition {
            topic: "t".to_owned(),
            partition: PartitionIndex(index),
        });
        let plan = read_plan(text, &partitions)
            .map_err(|thrown| thrown.cause.clone().unwrap_or(thrown.described()))?;
        Ok(plan.into_values().collect())
    }

    #[test]
    fn a_plan_is_read_as_a_spreadsheet_saves_it() {
        for text in ["t,0,2\nt,1,3\n", "Topic;Partition;Offset\r\n\"t\";0;2.0\r\n\r\nt;1;3;\r\n"] {
            assert_eq!(read(text), Ok(vec![2, 3]), "{text:?}");
        }
    }

    #[test]
    fn the_error_names_the_line_or_the_partition() {
        for (text, expected) in [
            ("t,0,2\nt,1\n", "line 2 has 2 values"),
            ("t,0,x\n", "line 1 has a partition or offset"),
            ("t,0,2\n", "no offset for the input partition t-1"),
            ("t,0,2\nt,1,2\nu,0,1\n", "names u-0"),
            ("\n", "It is empty"),
        ] {
            assert!(read(text).is_err_and(|error| error.contains(expected)), "{text:?}");
        }
    }
}
