//! The methods with which a [`SharedConsumer`] detects and resumes after recreated topics,
//! truncated logs and deleted records.

use headwater_base::TopicPartition;
use headwater_macros::boxed;

use super::consumer::SharedConsumer;
use crate::admin::Each;
use crate::consumer::{Discontinuity, LogPosition, PositionCheck};
use crate::error::Result;

impl SharedConsumer {
    /// Enables the reporting of log discontinuities, as [`crate::Consumer::report_discontinuities`]
    /// does.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] if the client's thread has ended.
    #[boxed(Send)]
    pub async fn report_discontinuities(&mut self) -> Result<()> {
        self.consumer
            .ask("report_discontinuities", async move |consumer| consumer.report_discontinuities())
            .await
    }

    /// Counts the recreated topics that were not reported, as
    /// [`crate::Consumer::passed_recreations`] does.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] if the client's thread has ended.
    #[boxed(Send)]
    pub async fn passed_recreations(&self) -> Result<u64> {
        self.consumer
            .ask("passed_recreations", async move |consumer| consumer.passed_recreations())
            .await
    }

    /// Resumes reading after a log discontinuity, as [`crate::Consumer::resume_after`] does.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] if the client's thread has ended.
    #[boxed(Send)]
    pub async fn resume_after(&mut self, discontinuity: &Discontinuity) -> Result<()> {
        let discontinuity = discontinuity.clone();
        self.with("seek", async move |consumer| {
            consumer.resume_after(&discontinuity);
            Ok(())
        })
        .await
    }

    /// Seeks to a stored log position, as [`crate::Consumer::seek_to_position`] does.
    ///
    /// # Errors
    /// As [`SharedConsumer::seek`].
    #[boxed(Send)]
    pub async fn seek_to_position(
        &mut self,
        partition: &TopicPartition,
        position: LogPosition,
    ) -> Result<()> {
        let partition = partition.clone();
        self.with("seek", async move |consumer| consumer.seek_to_position(&partition, position))
            .await
    }

    /// Compares positions with their partitions' logs, as [`crate::Consumer::check_positions`]
    /// does.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Closed`] if the client's thread has ended.
    #[boxed(Send)]
    pub async fn check_positions(
        &self,
        positions: Vec<(TopicPartition, LogPosition)>,
    ) -> Result<Each<TopicPartition, PositionCheck>> {
        self.consumer
            .ask("check_positions", async move |consumer| consumer.check_positions(positions).await)
            .await
    }
}
