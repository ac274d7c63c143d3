//! Erases one key of a topic with `headwater.key.versions=true`: [`Plan::new`] is the preview,
//! [`Plan::erase`] hides the records, and [`Plan::wait`] follows their removal from the replicas.
//! Only the key's hash leaves this process, and no message has the key.

mod copies;

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use headwater_base::Offset;
use headwater_base::config::delete_protection;
use headwater_base::key_versions::{MISPLACED_KEYS, SETTING};
use headwater_client::admin::TopicDescription;
use headwater_client::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use headwater_client::messages::describe_log_dirs_request::{
    DescribableLogDirTopic, DescribeLogDirsRequest,
};
use headwater_client::{Admin, Error, ErrorCode, Result, Target};
use headwater_health::words::{listed, things};
use headwater_key_marks::KeyHash;
use headwater_key_marks::requests::{
    self, Answer, ERASE_OFFSET, Erase, KeyStatus, MAX_COUNTED, Question,
};
use headwater_records::partitioner::partition_for_key;

use crate::partition_log::RETRY_INTERVAL;

/// How long one request may take. The broker waits a little less for a commit.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
const COMMIT_TIMEOUT_MS: i32 = 4_000;
const MAX_CONCURRENT_REQUESTS: usize = 16;

/// What the erasure of a key would do.
#[derive(Clone, Debug)]
pub struct Plan {
    pub topic: String,
    pub partition: i32,
    pub status: KeyStatus,
    pub spelling: Spelling,
    key: KeyHash,
}

/// How a key relates to the one that the user has given. The REST Proxy's JSON format and many
/// serializers write a text with quotes, which makes it another key with the same meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spelling {
    Given,
    /// The given text as a JSON string.
    Quoted,
    /// The text in the given JSON string.
    Unquoted,
}

impl Spelling {
    /// A key, and the other one that has the same meaning.
    #[must_use]
    pub fn all_of(key: &[u8]) -> Vec<(Self, Vec<u8>)> {
        let other = match serde_json::from_slice::<String>(key) {
            Ok(text) => Some((Self::Unquoted, text.into_bytes())),
            Err(_) => str::from_utf8(key)
                .ok()
                .map(|text| (Self::Quoted, serde_json::Value::from(text).to_string().into_bytes())),
        };
        [(Self::Given, key.to_vec())].into_iter().chain(other).collect()
    }

    /// What a sentence adds about a key with this spelling.
    #[must_use]
    pub fn clause(self) -> &'static str {
        match self {
            Self::Given => "",
            Self::Quoted => ", where the key is a JSON string with quotes",
            Self::Unquoted => ", where the key has no quotes",
        }
    }
}

/// How far the replicas are with an erasure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The brokers whose files no longer have the records.
    pub done: Vec<i32>,
    /// The brokers that are up, and have not confirmed that.
    pub working: Vec<i32>,
    /// The brokers whose replicas are offline.
    pub down: Vec<i32>,
}

impl Progress {
    #[must_use]
    pub fn is_complete(&self) -> bool {
        !self.done.is_empty() && self.working.is_empty() && self.down.is_empty()
    }

    /// Sentences that say where the records' bytes are.
    #[must_use]
    pub fn describe(&self) -> String {
        if self.is_complete() {
            return "The erasure is complete: no replica has their bytes.".to_owned();
        }
        let brokers = |ids: &[i32], one: &str, several: &str| match ids {
            [] => String::new(),
            [id] => format!(" Broker {id} {one}."),
            _ => format!(" Brokers {} {several}.", listed(ids, "and")),
        };
        format!(
            "The erasure is not complete yet, and continues by itself.{}{}",
            brokers(
                &self.working,
                "has yet to remove their bytes",
                "have yet to remove their bytes"
            ),
            brokers(
                &self.down,
                "is down, and removes their bytes when it returns",
                "are down, and remove their bytes when they return"
            ),
        )
    }
}

impl Plan {
    /// Asks the leaders, which make the checks of the erasure itself.
    ///
    /// # Errors
    /// The erasure would be refused, with a code of [`requests`], or no leader responds in time.
    pub async fn new(admin: &Admin, topic: &str, key: &[u8], timeout: Duration) -> Result<Self> {
        let count = describe(admin, topic).await?.partitions.len().max(1) as i32;
        let (partition, key) = (partition_for_key(key, count), KeyHash::of(key));
        let status_in = async |index| {
            let leader = Target::Leader(topic.to_owned(), index);
            let attempt = async || ask(admin, &leader, (topic, index), Question::Key(key)).await;
            match retry(admin, timeout, attempt).await? {
                Answer::Key(status) => Ok(status),
                Answer::Progress(_) => Err(Error::api(requests::NO_VERSIONS, None)),
            }
        };

        let status = status_in(partition).await.map_err(|error| explain(error, topic))?;
        if !status.is_known {
            return Err(explain(Error::api(requests::NO_RECORDS, None), topic));
        }

        // Records from before the setting can be in another partition, which then says so.
        let others =
            stream::iter((0..count).filter(|index| *index != partition)).map(async |index| {
                match status_in(index).await {
                    Err(error) if error.is(requests::MISPLACED) || error.retriable() => Err(error),
                    _ => Ok(()),
                }
            });
        let checked = others.buffer_unordered(MAX_CONCURRENT_REQUESTS).try_collect::<()>().await;
        checked.map_err(|error| explain(error, topic))?;
        Ok(Self { topic: topic.to_owned(), partition, status, spelling: Spelling::Given, key })
    }

    /// As [`Plan::new`], for each spelling of the key that the topic knows.
    ///
    /// # Errors
    /// As [`Plan::new`]. [`requests::NO_RECORDS`] means that it knows none.
    pub async fn of_spellings(
        admin: &Admin,
        topic: &str,
        key: &[u8],
        timeout: Duration,
    ) -> Result<Vec<Self>> {
        let mut plans = Vec::new();
        for (spelling, key) in Spelling::all_of(key) {
            match Self::new(admin, topic, &key, timeout).await {
                Err(error) if error.is(requests::NO_RECORDS) => {}
                plan => plans.push(Self { spelling, ..plan? }),
            }
        }
        if plans.is_empty() {
            return Err(explain(Error::api(requests::NO_RECORDS, None), topic));
        }
        Ok(plans)
    }

    /// The records with their place, such as `3 records in partition 0 of accounts`.
    #[must_use]
    pub fn records(&self) -> String {
        let Self { topic, partition, spelling, .. } = self;
        let amount = match self.status.records {
            0 => "the remains of deleted records".to_owned(),
            _ => self.amount(),
        };
        format!("{amount} in partition {partition} of {topic}{}", spelling.clause())
    }

    /// Names the records of a spelling that is not erased with the given key.
    #[must_use]
    pub fn remainder(&self) -> Option<String> {
        let line = || format!("Another key has {}. Erase that one too.", self.records());
        self.status.erased_at.is_none().then(line)
    }

    /// The number of records with its noun, such as `3 records`.
    #[must_use]
    pub fn amount(&self) -> String {
        let bound = if self.status.records >= MAX_COUNTED { "at least " } else { "" };
        format!("{bound}{}", things(self.status.records, "record"))
    }

    /// Hides the key's records, and returns the offset of the committed mark. With
    /// `expected_version`, the key must not have changed. It may be repeated.
    ///
    /// # Errors
    /// A refusal, with a code of [`requests`]. After a timeout the outcome is unknown.
    pub async fn erase(
        &self,
        admin: &Admin,
        expected_version: Option<u64>,
        timeout: Duration,
    ) -> Result<Offset> {
        let partitions =
            vec![DeleteRecordsPartition { partition_index: self.partition, offset: ERASE_OFFSET }];
        let parameters = Erase { key: self.key, expected_version }.text();
        let request = DeleteRecordsRequest {
            topics: vec![
                DeleteRecordsTopic { name: self.topic.clone(), partitions },
                DeleteRecordsTopic { name: parameters, partitions: Vec::new() },
            ],
            timeout_ms: COMMIT_TIMEOUT_MS,
        };

        let leader = Target::Leader(self.topic.clone(), self.partition);
        let attempt = async || {
            let response = admin.call_once(&leader, &request, REQUEST_TIMEOUT).await?;
            let result = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
            let result = result.ok_or(Error::api(requests::NO_VERSIONS, None))?;
            check(result.error_code).map(|()| Offset(result.low_watermark))
        };
        retry(admin, timeout, attempt).await.map_err(|error| match error.code() {
            _ if !error.retriable() => explain(error, &self.topic),
            code => {
                let message = format!(
                    "The key may not have been erased. Try again. The last error was: {error}"
                );
                Error::api(code.unwrap_or(ErrorCode::RequestTimedOut), Some(message))
            }
        })
    }

    /// Waits until every replica that is up has removed the records before `mark`, for at most
    /// `timeout`. A replica that cannot be asked counts as working.
    pub async fn wait(&self, admin: &Admin, mark: Offset, timeout: Duration) -> Progress {
        let (runtime, place) = (admin.runtime(), (self.topic.as_str(), self.partition));
        let deadline = runtime.now() + timeout;
        let (mut progress, mut done) = (Progress::default(), BTreeSet::new());

        loop {
            let round = async {
                let topic = describe(admin, &self.topic).await.ok()?;
                let partition =
                    topic.partitions.into_iter().find(|it| it.index == self.partition)?;
                let state = |done: &BTreeSet<i32>| {
                    let (done, left): (_, Vec<_>) =
                        partition.replicas.iter().partition(|id| done.contains(*id));
                    let (down, working) =
                        left.iter().partition(|id| partition.offline.contains(id));
                    Progress { done, working, down }
                };

                progress = state(&done);
                let answers = progress.working.iter().map(async |id| {
                    let answer = ask(admin, &Target::Node(*id), place, Question::Progress).await;
                    matches!(answer, Ok(Answer::Progress(end)) if end > mark).then_some(*id)
                });
                done.extend(join_all(answers).await.into_iter().flatten());
                progress = state(&done);
                progress.working.is_empty().then_some(())
            };

            // The first round may take longer, so that there is something to report.
            let patience = deadline.since(runtime.now()).max(REQUEST_TIMEOUT / 2);
            let is_over = matches!(runtime.timeout(patience, round).await, Ok(Some(())));
            if is_over || runtime.now() >= deadline {
                return progress;
            }
            runtime.sleep(RETRY_INTERVAL).await;
        }
    }
}

async fn describe(admin: &Admin, topic: &str) -> Result<TopicDescription> {
    let described = admin.describe_topics(&[topic.to_owned()]).await?.pop();
    described.map_or(Err(Error::api(ErrorCode::UnknownTopicOrPartition, None)), |(_, it)| it)
}

fn check(code: i16) -> Result<()> {
    let code = ErrorCode::from_code(code);
    if code.is_error() { Err(Error::api(code, None)) } else { Ok(()) }
}

async fn ask(
    admin: &Admin,
    target: &Target,
    (topic, index): (&str, i32),
    question: Question,
) -> Result<Answer> {
    let topics = vec![
        DescribableLogDirTopic { topic: topic.to_owned(), partitions: vec![index] },
        DescribableLogDirTopic { topic: question.text(), partitions: Vec::new() },
    ];
    let request = DescribeLogDirsRequest { topics: Some(topics) };
    let result = admin.call_once(target, &request, REQUEST_TIMEOUT).await?.results.pop();

    // Another broker describes its directories instead, or refuses that.
    let unsupported = || Error::api(requests::NO_VERSIONS, None);
    let result = result.ok_or_else(unsupported)?;
    check(result.error_code)?;
    Answer::parse(&result.log_dir).ok_or_else(unsupported)
}

async fn retry<T>(
    admin: &Admin,
    timeout: Duration,
    attempt: impl AsyncFn() -> Result<T>,
) -> Result<T> {
    let runtime = admin.runtime();
    let deadline = runtime.now() + timeout;
    loop {
        match attempt().await {
            Err(error) if error.retriable() && runtime.now() < deadline => {
                runtime.sleep(RETRY_INTERVAL).await;
            }
            outcome => return outcome,
        }
    }
}

/// Adds the message that the response has no room for.
fn explain(error: Error, topic: &str) -> Error {
    let Some(code) = error.code() else { return error };
    let message = match code {
        requests::NO_VERSIONS => format!(
            "Only a topic with {SETTING}=true can erase a key, and {topic} is none. In a compacted \
             topic, a tombstone deletes a key's values."
        ),
        requests::PROTECTED => delete_protection::refusal(topic),
        requests::COPY => format!(
            "The topic {topic} is a copy. Erase the key in its source, or after the switch-over."
        ),
        requests::MISPLACED => MISPLACED_KEYS.to_owned(),
        requests::NO_RECORDS => format!("The topic {topic} has no record with this key."),
        requests::CHANGED => {
            "The key has changed since the preview, or is in an open transaction. \
                              Nothing was erased."
                .to_owned()
        }
        ErrorCode::TopicAuthorizationFailed => {
            format!("An erasure needs DELETE on the topic {topic}.")
        }
        _ => return error,
    };
    Error::api(code, Some(message))
}
