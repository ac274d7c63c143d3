//! The poll loop that prints records.

use std::collections::BTreeMap;
use std::pin::{Pin, pin};
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::Batch;
use headwater_client::consumer::Consumer;
use headwater_runtime::sync::{Either, select2};
use headwater_runtime::{Runtime, Signal};

use super::formatter::{Formatter, RecordFields};
use super::{LOGGER, poll_failure};
use crate::console::{Console, Thrown};
use crate::output::Output;
use crate::progress::Progress;

/// The poll timeout without `--timeout-ms`.
const LONG: Duration = Duration::from_secs(3600);

/// The reason why the poll loop ended.
pub(super) enum End {
    /// The tool has finished, or has already printed its error.
    Done,
    /// A shutdown signal arrived.
    Signal(Signal),
}

/// The state of the poll loop.
pub(super) struct PollLoop<'a> {
    pub(super) consumer: &'a Consumer,
    pub(super) formatter: &'a Formatter,
    pub(super) output: Output,
    /// The number of records processed so far.
    pub(super) count: i32,
    pub(super) timeout_ms: Option<u64>,
    pub(super) skip_failures: bool,
    pub(super) progress: Progress,
}

impl PollLoop<'_> {
    /// Prints at most `most` records; −1 means no limit. Only formatter errors are returned.
    /// Records that were polled but not printed do not count as consumed.
    pub(super) async fn run(
        &mut self,
        runtime: &Runtime,
        most: i32,
        console: &mut Console,
    ) -> Result<End, Thrown> {
        let outcome = self.read(runtime, most, console).await;
        self.progress.erase();
        outcome
    }

    async fn read(
        &mut self,
        runtime: &Runtime,
        most: i32,
        console: &mut Console,
    ) -> Result<End, Thrown> {
        let mut signal = pin!(runtime.shutdown_signal());
        while self.count < most || most == -1 {
            let batch = match select2(signal.as_mut(), self.receive(runtime)).await {
                Either::First(signal) => return Ok(ended(signal)),
                Either::Second(Ok(batch)) => batch,
                Either::Second(Err(thrown)) => {
                    self.progress.erase();
                    let text = "Error processing message, terminating consumer process:";
                    console.logged_error(text, LOGGER, &thrown);
                    // The `--timeout-ms` exception has no message. It is not an error, because
                    // scripts use it to stop a consumer.
                    if self.count == 0 && thrown.message.is_some() {
                        console.note_error();
                    }
                    return Ok(End::Done);
                }
            };

            let mut shown = 0;
            let outcome = self.show(&batch, most, &mut shown, signal.as_mut(), console).await;
            self.seek_to_unprinted(&batch, shown);
            if let Some(end) = outcome? {
                return Ok(end);
            }
            self.progress.at(u64::from(self.count.unsigned_abs()));
        }

        Ok(End::Done)
    }

    async fn receive(&self, runtime: &Runtime) -> Result<Batch, Thrown> {
        let timeout = self.timeout_ms.map(Duration::from_millis).filter(|timeout| *timeout < LONG);
        let begun = runtime.now();
        loop {
            let batch = self.consumer.poll(timeout.unwrap_or(LONG)).await.map_err(poll_failure)?;
            if !batch.is_empty() {
                return Ok(batch);
            }
            if timeout.is_some_and(|timeout| runtime.now() >= begun + timeout) {
                let class = "org.apache.kafka.common.errors.TimeoutException".to_owned();
                return Err(Thrown { class, message: None, cause: None });
            }
        }
    }

    /// Prints the records of a batch and counts them in `shown`. Returns `Some` if the loop must
    /// end.
    async fn show<S: Future<Output = std::io::Result<Signal>>>(
        &mut self,
        batch: &Batch,
        most: i32,
        shown: &mut usize,
        mut signal: Pin<&mut S>,
        console: &mut Console,
    ) -> Result<Option<End>, Thrown> {
        let mut failure = None;
        for record in batch.records() {
            if self.count == most {
                break;
            }

            self.count = self.count.wrapping_add(1);
            *shown += 1;
            if let Err(thrown) =
                self.formatter.write(&RecordFields::from(record), &mut self.output.pending)
            {
                if !self.skip_failures {
                    failure = Some(thrown);
                    break;
                }
                self.output.write().await;
                self.progress.erase();
                console.logged_error(
                    "Error processing message, skipping this message:",
                    LOGGER,
                    &thrown,
                );
            }

            if self.output.is_full()
                && let Some(end) = self.write(signal.as_mut(), console).await
            {
                return Ok(Some(end));
            }
        }

        let end = self.write(signal, console).await;
        failure.map_or(Ok(end), Err)
    }

    async fn write<S: Future<Output = std::io::Result<Signal>>>(
        &mut self,
        signal: Pin<&mut S>,
        console: &mut Console,
    ) -> Option<End> {
        match select2(self.output.write(), signal).await {
            Either::First(true) => None,
            Either::First(false) => {
                console.error_line("Unable to write to standard out, closing consumer.");
                Some(End::Done)
            }
            Either::Second(signal) => Some(ended(signal)),
        }
    }

    /// Seeks each partition back to its first record that was not printed.
    fn seek_to_unprinted(&self, batch: &Batch, shown: usize) {
        let mut first: BTreeMap<TopicPartition, i64> = BTreeMap::new();
        for record in batch.records().skip(shown) {
            let partition = PartitionIndex(record.partition);
            let key = TopicPartition { topic: record.topic.to_owned(), partition };
            first.entry(key).or_insert_with(|| record.offset());
        }
        for (partition, offset) in first {
            // The seek cannot fail: the partition was just polled, so it is assigned.
            let _ = self.consumer.seek(&partition, offset);
        }
    }
}

fn ended(signal: std::io::Result<Signal>) -> End {
    signal.map_or(End::Done, End::Signal)
}
