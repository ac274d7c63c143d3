//! The extensions of DeleteRecords and DescribeLogDirs with which a client erases a key.
//! [`headwater_key_marks::requests`] has their fields. Both need DELETE on the topic.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, Offset, Uuid};
use headwater_controller::delete_protection;
use headwater_key_marks::KeyHash;
use headwater_key_marks::requests::{Answer, Erase, KeyStatus, PROTECTED, Question};
use headwater_protocol::messages::describe_log_dirs_request::DescribableLogDirTopic;
use headwater_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsResponse, DescribeLogDirsResult,
};
use headwater_runtime::Tick;

use super::{Reply, Request};
use crate::broker::Broker;

/// How long a question waits for the commit of the key's last record.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(3);

/// The checks that an erasure and its preview share. A key that is erased already passes them, so
/// that its progress can be followed. So does an unknown one, whose erasure fails anyway.
async fn check(
    broker: &Broker,
    (topic, index): (&str, i32),
    key: KeyHash,
    deadline: Tick,
) -> Result<KeyStatus, ErrorCode> {
    let status = broker.partition(topic, index)?.key_status(&broker.runtime, key, deadline).await?;
    if status.is_known && status.erased_at.is_none() {
        delete_protection::check_deletion(&broker.image(), topic).map_err(|_| PROTECTED)?;
    }
    Ok(status)
}

/// Erases a key for an authorized client, and returns the offset of the committed mark.
pub(super) async fn erase(
    broker: &Broker,
    (topic, index): (&str, i32),
    erase: Erase,
    deadline: Tick,
) -> Result<Offset, ErrorCode> {
    let status = check(broker, (topic, index), erase.key, deadline).await?;
    broker.partition(topic, index)?.erase(&broker.runtime, (erase, status), deadline).await
}

/// Responds to a DescribeLogDirs request if it is a question about an erasure.
pub(super) fn answer(request: &Request<'_>, topics: &[DescribableLogDirTopic]) -> Option<Reply> {
    let [real, parameters] = topics else { return None };
    let (question, &[index]) = (Question::parse(&parameters.topic)?, &real.partitions[..]) else {
        return None;
    };

    let allowed = request.check_topic(AclOperation::Delete, &real.topic, Uuid::ZERO);
    let (broker, topic) = (Arc::clone(request.broker), real.topic.clone());
    let deadline = broker.runtime.now() + COMMIT_TIMEOUT;
    Some(request.answerer.later(async move {
        let answer = async {
            allowed?;
            match question {
                Question::Key(key) => {
                    check(&broker, (&topic, index), key, deadline).await.map(Answer::Key)
                }
                Question::Progress => {
                    broker.replica(&topic, index)?.erased_to().map(Answer::Progress)
                }
            }
        };
        let result = match answer.await {
            Ok(answer) => DescribeLogDirsResult { log_dir: answer.text(), ..Default::default() },
            Err(code) => DescribeLogDirsResult { error_code: code.code(), ..Default::default() },
        };
        DescribeLogDirsResponse { results: vec![result], ..DescribeLogDirsResponse::default() }
    }))
}
