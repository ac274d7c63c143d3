//! Writes to a compacted state topic in Kafka transactions, so that each write is atomic and a new
//! writer fences the previous one.

use std::rc::Rc;

use headwater_macros::boxed;

use super::super::{ProducerBuilder, SharedTransactionalProducer};
use super::reader::Reader;
use super::{LogEntry, TopicLog};
use crate::error::{Error, Result};
use crate::producer::RecordMetadata;

/// Writes to a [`TopicLog`] in transactions. The next writer with the same `transactional.id`
/// fences this one, so a leader that has been replaced cannot write any more, even if it has not
/// noticed. [`TopicLog::write`] is never fenced.
#[derive(Debug)]
pub struct TopicLogWriter {
    log: TopicLog,
    producer: SharedTransactionalProducer,
}

impl TopicLog {
    /// Fences the previous writer with this `transactional.id`, aborts its open transaction, and
    /// reads to the end of the log. The state is then complete, and no other writer with this id
    /// can change it. Creates the topic if it does not exist.
    ///
    /// # Errors
    /// As [`ProducerBuilder::build_transactional`] and [`TopicLog::read_to_end`].
    #[boxed(Send)]
    pub async fn transactional_writer(&self, transactional_id: &str) -> Result<TopicLogWriter> {
        self.create_topic().await?;
        let builder = ProducerBuilder { options: (*self.producer).clone() };
        let producer = builder.build_transactional(transactional_id).await?;
        self.read_to_end().await?;
        Ok(TopicLogWriter { log: self.clone(), producer })
    }
}

impl TopicLogWriter {
    /// Writes an entry and waits until the log's callback has seen it.
    ///
    /// # Errors
    /// As [`TopicLogWriter::write_all`].
    pub async fn write(&mut self, entry: LogEntry) -> Result<RecordMetadata> {
        Ok(self.write_all([entry]).await?.remove(0))
    }

    /// Writes all entries in one transaction, and waits until they have been read back and passed
    /// to the log's callback. Callbacks receive them one by one, after the commit.
    ///
    /// # Errors
    /// [`Error::is_fenced`] when a newer writer exists. If [`Error::may_have_been_written`], or if
    /// the future is dropped, the outcome is unknown: make a new writer, which settles it, before
    /// the state decides another write.
    pub async fn write_all(
        &mut self,
        entries: impl IntoIterator<Item = LogEntry>,
    ) -> Result<Vec<RecordMetadata>> {
        let records: Vec<_> =
            entries.into_iter().map(|entry| entry.into_record(&self.log.topic)).collect();
        self.log.create_topic().await?;
        let transaction = self.producer.begin().await?;
        let mut deliveries = Vec::new();
        for record in records {
            deliveries.push(transaction.enqueue(record).await?);
        }
        transaction.commit().await?;
        let mut written = Vec::new();
        for delivery in deliveries {
            written.push(delivery.await?);
        }
        let read_back =
            async move |reader: Rc<Reader>| reader.read_back(&written).await.map(|()| written);
        self.log
            .reader
            .ask("read_back", read_back)
            .await
            .map_err(|error: Error| error.with_written(true))?
    }

    /// Closes the producer's connections. The log stays open.
    pub async fn close(self) {
        self.producer.close().await;
    }
}
