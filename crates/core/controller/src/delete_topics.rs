//! DeleteTopics, key 20, by name (versions 1 to 5) or by name or id (6).
//! `ControllerApis.deleteTopics`.
//!
//! Differs from Kafka: results have a fixed order (Kafka shuffles them, to hide topics that the
//! client may not see), and a topic with `headwater.delete.protection=true` is refused. A topic's
//! default dead-letter topic is deleted with it.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::config::dead_letters;
use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::messages::delete_topics_request::DeleteTopicsRequest;
use headwater_protocol::messages::delete_topics_response::{
    DeletableTopicResult, DeleteTopicsResponse,
};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::remove_topic_record::RemoveTopicRecord;

use crate::decision::{Context, Decision, MAX_RECORDS_PER_USER_OP};
use crate::error::ApiError;
use crate::mutation_quota::MutatingClient;
use crate::state::Controller;
use crate::{delete_protection, tiered};

/// The names or ids of a request, split into unique and duplicate ones.
#[derive(Default)]
struct Deduplicated<T: Ord> {
    once: BTreeSet<T>,
    repeated: BTreeSet<T>,
}

impl<T: Ord + Clone> Deduplicated<T> {
    fn add(&mut self, value: T) {
        if self.repeated.contains(&value) || !self.once.insert(value.clone()) {
            self.once.remove(&value);
            self.repeated.insert(value);
        }
    }
}

fn result(name: Option<&str>, id: Uuid, error: Option<&ApiError>) -> DeletableTopicResult {
    DeletableTopicResult {
        name: name.map(str::to_owned),
        topic_id: id,
        error_code: error.map_or(ErrorCode::None, |error| error.code).code(),
        error_message: error.and_then(|error| error.message.clone()),
    }
}

fn invalid(message: &str) -> ApiError {
    ApiError::new(ErrorCode::InvalidRequest, message)
}

/// Builds DeleteTopics results that fail every requested topic with `code` and no error message.
fn refused(
    request: &DeleteTopicsRequest,
    version: i16,
    code: ErrorCode,
) -> Vec<DeletableTopicResult> {
    let error = ApiError::of(code);
    if version >= 6 {
        request
            .topics
            .iter()
            .map(|topic| result(topic.name.as_deref(), topic.topic_id, Some(&error)))
            .collect()
    } else {
        request
            .topic_names
            .iter()
            .map(|name| result(Some(name), Uuid::ZERO, Some(&error)))
            .collect()
    }
}

/// A DeleteTopics request with its API version, which determines how its fields are interpreted.
#[derive(Clone, Debug)]
pub struct DeleteTopics {
    pub request: DeleteTopicsRequest,
    pub version: i16,
}

impl Controller {
    pub(crate) fn delete_topics(
        &self,
        context: &Context,
        DeleteTopics { request, version }: &DeleteTopics,
        client: Option<&MutatingClient>,
    ) -> Decision<DeleteTopicsResponse> {
        let version = *version;
        let respond = |responses| DeleteTopicsResponse { throttle_time_ms: 0, responses };
        if !self.config.delete_topic_enable() {
            let code = if version < 3 {
                ErrorCode::InvalidRequest
            } else {
                ErrorCode::TopicDeletionDisabled
            };
            return Decision::answer(respond(refused(request, version, code)));
        }

        let mut results = Vec::new();
        let deletable = self.resolve(request, &mut results);
        let with_letters = |(id, name): (&Uuid, &String)| [Some(*id), self.letters_of(name, *id)];
        let affected = BTreeSet::from_iter(deletable.iter().flat_map(with_letters).flatten());
        if affected.len() > MAX_RECORDS_PER_USER_OP {
            return Decision::answer(respond(refused(
                request,
                version,
                ErrorCode::PolicyViolation,
            )));
        }

        let mut removed = BTreeSet::new();
        let mut quota = self.partition_quota(context, client);
        for (id, name) in &deletable {
            let partitions =
                self.state.image.topics.by_id(*id).map_or(0, |topic| topic.partition_count());
            let taken = tiered::check_deletion(&self.state.image, name)
                .and_then(|()| delete_protection::check_deletion(&self.state.image, name))
                .and_then(|()| {
                    let letters = dead_letters::default_topic(name, *id);
                    delete_protection::check_deletion(&self.state.image, &letters)
                })
                .and_then(|()| quota.take(partitions));
            if taken.is_ok() {
                removed.extend(with_letters((id, name)).into_iter().flatten());
            }
            results.push(result(Some(name), *id, taken.err().as_ref()));
        }

        let remove = |topic_id| MetadataRecord::from(RemoveTopicRecord { topic_id });
        let records = Vec::from_iter(removed.into_iter().map(remove));
        let response =
            DeleteTopicsResponse { throttle_time_ms: quota.throttle_time_ms(), responses: results };
        Decision { soft: quota.soft(), ..Decision::atomic(records, response) }
    }

    /// A topic's default dead-letter topic. It must not outlive its source, because the readers of
    /// any topic with that name may read it.
    fn letters_of(&self, source: &str, id: Uuid) -> Option<Uuid> {
        self.state.image.topics.id_of(&dead_letters::default_topic(source, id))
    }

    /// Returns the topics to delete, and appends errors for the others to `results`.
    fn resolve(
        &self,
        request: &DeleteTopicsRequest,
        results: &mut Vec<DeletableTopicResult>,
    ) -> BTreeMap<Uuid, String> {
        let mut names: Deduplicated<&str> = Deduplicated::default();
        let mut ids: Deduplicated<Uuid> = Deduplicated::default();
        request.topic_names.iter().for_each(|name| names.add(name));
        for topic in &request.topics {
            match (topic.name.as_deref(), topic.topic_id) {
                (None, Uuid::ZERO) => {
                    let error = invalid("Neither topic name nor id were specified.");
                    results.push(result(None, Uuid::ZERO, Some(&error)));
                }
                (None, id) => ids.add(id),
                (Some(name), Uuid::ZERO) => names.add(name),
                (Some(name), id) => {
                    let error = invalid("You may not specify both topic name and topic id.");
                    results.push(result(Some(name), id, Some(&error)));
                }
            }
        }
        let twice = invalid("Duplicate topic name.");
        results
            .extend(names.repeated.iter().map(|name| result(Some(name), Uuid::ZERO, Some(&twice))));
        let twice = invalid("Duplicate topic id.");
        results.extend(ids.repeated.iter().map(|id| result(None, *id, Some(&twice))));

        let mut deletable = BTreeMap::new();
        for id in &ids.once {
            match self.state.image.topics.by_id(*id) {
                Some(topic) => {
                    deletable.insert(*id, topic.name.to_string());
                }
                None => {
                    let error = ApiError::with_default_message(ErrorCode::UnknownTopicId);
                    results.push(result(None, *id, Some(&error)));
                }
            }
        }
        for name in &names.once {
            let Some(id) = self.state.image.topics.id_of(name) else {
                let error = ApiError::with_default_message(ErrorCode::UnknownTopicOrPartition);
                results.push(result(Some(name), Uuid::ZERO, Some(&error)));
                continue;
            };
            if ids.repeated.contains(&id) || deletable.insert(id, (*name).to_owned()).is_some() {
                deletable.remove(&id);
                ids.repeated.insert(id);
                let error =
                    invalid("The provided topic name maps to an ID that was already supplied.");
                results.push(result(Some(name), id, Some(&error)));
            }
        }
        deletable
    }
}
