//! What a handler receives and returns, and how it is called.

use std::future::poll_fn;
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use headwater_client::Record;
use headwater_client::shared::ConsumerRecord;
use headwater_client::typed::{AsyncDeserializer, Field, FormatError, Part};

use crate::{Failure, route};

/// A record with its deserialized value.
#[derive(Debug)]
#[non_exhaustive]
pub struct Message<T> {
    /// The value; `None` for a tombstone.
    pub value: Option<T>,
    /// The record as it was read, from the source topic or from a retry topic.
    pub record: Arc<ConsumerRecord>,
    /// The number of this handler attempt for the record, from 1. The count restarts in each retry
    /// topic, and when the listener restarts.
    pub attempt: u32,
}

impl<T> Message<T> {
    /// Returns the record's delivery attempt number: 1 if it was read from the source topic, 2 from
    /// the first retry topic, and so on.
    #[must_use]
    pub fn delivery(&self) -> u32 {
        route::attempts(&self.record)
    }
}

/// What a handler returns to have it produced: nothing, a record, or several. It is sent only if
/// the handler succeeds.
pub trait Output {
    /// Converts a handler's output to the records to produce.
    fn into_records(self) -> Vec<Record>;
}

impl Output for () {
    fn into_records(self) -> Vec<Record> {
        Vec::new()
    }
}

impl Output for Record {
    fn into_records(self) -> Vec<Record> {
        vec![self]
    }
}

impl Output for Vec<Record> {
    fn into_records(self) -> Vec<Record> {
        self
    }
}

/// Why a call of the handler failed.
pub(crate) enum CallError {
    Failed(Failure),
    /// The deserializer cannot reach its schema registry. The record itself may be valid.
    Unavailable(headwater_client::Error),
}

/// A deserializer combined with the user's handler function.
pub(crate) trait Handler: Send + Sync + 'static {
    /// The maximum number of records in one call of the handler.
    const MAX_RECORDS: usize;

    fn call(
        &self,
        records: &[Arc<ConsumerRecord>],
        attempt: u32,
    ) -> impl Future<Output = Result<Vec<Record>, CallError>> + Send;
}

pub(crate) struct EachRecord<T, D, F>(pub D, pub F, pub PhantomData<fn() -> T>);

pub(crate) struct EachBatch<T, D, F>(pub D, pub F, pub PhantomData<fn() -> T>);

impl<T, D, F, Fut, O> Handler for EachRecord<T, D, F>
where
    T: Send + 'static,
    D: AsyncDeserializer<T> + Send + Sync + 'static,
    F: Fn(Message<T>) -> Fut + Send + Sync + 'static,
    Fut: Future<Output = Result<O, Failure>> + Send,
    O: Output,
{
    const MAX_RECORDS: usize = 1;

    async fn call(
        &self,
        records: &[Arc<ConsumerRecord>],
        attempt: u32,
    ) -> Result<Vec<Record>, CallError> {
        let message = decode(&self.0, &records[0], attempt).await?;
        (self.1)(message).await.map(O::into_records).map_err(CallError::Failed)
    }
}

impl<T, D, F, Fut, O> Handler for EachBatch<T, D, F>
where
    T: Send + 'static,
    D: AsyncDeserializer<T> + Send + Sync + 'static,
    F: Fn(Vec<Message<T>>) -> Fut + Send + Sync + 'static,
    Fut: Future<Output = Result<O, Failure>> + Send,
    O: Output,
{
    const MAX_RECORDS: usize = 500;

    async fn call(
        &self,
        records: &[Arc<ConsumerRecord>],
        attempt: u32,
    ) -> Result<Vec<Record>, CallError> {
        let mut messages = Vec::with_capacity(records.len());
        for record in records {
            messages.push(decode(&self.0, record, attempt).await?);
        }
        (self.1)(messages).await.map(O::into_records).map_err(CallError::Failed)
    }
}

async fn decode<T>(
    format: &(impl AsyncDeserializer<T> + Sync),
    record: &Arc<ConsumerRecord>,
    attempt: u32,
) -> Result<Message<T>, CallError> {
    let value = match &record.value {
        None => None,
        Some(bytes) => {
            match format
                .decode(Field::new(&record.topic, Part::Value), bytes, &record.headers)
                .await
            {
                Ok(value) => Some(value),
                Err(FormatError::Unfit(error)) => {
                    return Err(CallError::Failed(Failure::unreadable(error)));
                }
                Err(FormatError::Failed(error)) => return Err(CallError::Unavailable(error)),
            }
        }
    };
    Ok(Message { value, record: Arc::clone(record), attempt })
}

/// Calls the handler, and turns a panic into a failure.
pub(crate) async fn call(
    handler: &impl Handler,
    records: &[Arc<ConsumerRecord>],
    attempt: u32,
) -> Result<Vec<Record>, CallError> {
    let mut call = pin!(handler.call(records, attempt));
    poll_fn(|context| {
        catch_unwind(AssertUnwindSafe(|| call.as_mut().poll(context))).unwrap_or_else(|payload| {
            Poll::Ready(Err(CallError::Failed(Failure::panicked(&*payload))))
        })
    })
    .await
}
