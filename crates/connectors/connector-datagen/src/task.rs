//! The Datagen source task: generates records at the configured rate, and stores the generator
//! state in the source offsets.

use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

use headwater_connect_data::{Header, Record, Result, Schema, SchemaAndValue, SchemaType};
use headwater_connector_api::{
    Context, Fields, SourceBatch, SourceOffsets, SourceTask, async_trait,
};
use tokio::time::{Instant, sleep, sleep_until};

use crate::random::Random;
use crate::settings::Settings;

pub(crate) const TASK_ID: &str = "task.id";
const GENERATION: &str = "task.generation";
const ITERATION: &str = "current.iteration";
const SEED: &str = "random.seed";
const MAX_POLL_WAIT: Duration = Duration::from_millis(500);
const MAX_BATCH_RECORDS: usize = 1000;
const MAX_BATCH_BYTES: usize = 1 << 20;

pub(crate) struct Task {
    settings: Settings,
    context: Context,
    partition: Fields,
    /// The number of earlier runs of this task that have written records.
    generation: i64,
    iteration: i64,
    random: Random,
    next_record: Instant,
}

impl Task {
    pub fn new(settings: Settings, offsets: &SourceOffsets, context: Context) -> Self {
        let partition = Fields::new().with(TASK_ID, context.task_id());
        let stored = |name| offsets.get(&partition)?.integer(name);
        let seed = settings.seed.map_or_else(|| RandomState::new().hash_one(0), i64::cast_unsigned);
        let seed_of_task = (0..context.task_id()).fold(seed, |seed, _| Random(seed).next_u64());
        tracing::info!(iteration = stored(ITERATION), "generating records");
        Self {
            generation: stored(GENERATION).unwrap_or(0),
            iteration: stored(ITERATION).unwrap_or(0).max(0),
            random: Random(stored(SEED).map_or(seed_of_task, i64::cast_unsigned)),
            next_record: Instant::now(),
            settings,
            context,
            partition,
        }
    }

    fn record(&self, mut datum: &[u8]) -> Result<Record> {
        let value = self.settings.reader.read(&mut datum)?;
        let key = self.settings.key_field.zip(value.value.as_struct()).map(|(index, fields)| {
            SchemaAndValue::new(
                fields.schema().fields()[index].schema.clone(),
                fields.values()[index].clone(),
            )
        });
        let mut record = Record::new(
            Arc::clone(&self.settings.topic),
            key.unwrap_or(SchemaAndValue::NULL),
            value,
        );
        for (name, number) in [
            (GENERATION, self.generation),
            (TASK_ID, self.context.task_id().into()),
            (ITERATION, self.iteration),
        ] {
            record.headers.push(Header::new(
                name,
                SchemaAndValue::new(Schema::required(SchemaType::Int64), number),
            ));
        }
        Ok(record)
    }
}

#[async_trait]
impl SourceTask for Task {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        if self.iteration >= self.settings.iterations {
            self.context.warn(format!(
                "The task has generated its {} records (iterations), and is idle.",
                self.iteration
            ));
            sleep(MAX_POLL_WAIT).await;
            return Ok(batch);
        }

        // After a pause, the task does not generate extra records to catch up.
        if self.next_record.elapsed() > MAX_POLL_WAIT {
            self.next_record = Instant::now();
        }
        sleep_until(self.next_record.min(Instant::now() + MAX_POLL_WAIT)).await;

        let now = Instant::now();
        let mut bytes = Vec::new();
        while self.next_record <= now
            && self.iteration < self.settings.iterations
            && batch.records.len() < MAX_BATCH_RECORDS
            && bytes.len() < MAX_BATCH_BYTES
        {
            let start = bytes.len();
            self.settings.generator.write(&mut bytes, self.iteration, &mut self.random);
            batch.records.push(self.record(&bytes[start..])?);
            self.iteration += 1;
            self.next_record += self.settings.max_interval.mul_f64(self.random.fraction());
        }

        if !batch.records.is_empty() {
            let offset = Fields::new()
                .with(GENERATION, self.generation.saturating_add(1))
                .with(ITERATION, self.iteration)
                .with(SEED, self.random.0.cast_signed());
            batch.offsets.set(self.partition.clone(), offset);
        }

        Ok(batch)
    }
}
