//! What Kafka's ACLs allow a caller to do with schemas.
//!
//! | Scope | Read | Change |
//! | --- | --- | --- |
//! | `T-key`, `T-value` | DESCRIBE on topic `T`, which READ and WRITE imply | WRITE on topic `T` |
//! | any other subject `S` | any authenticated user | WRITE on topic `S` |
//! | a context, or the whole registry | any authenticated user | ALTER on the cluster |
//!
//! An id or a GUID is readable if one of its subjects is. Listings leave out what is not readable.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use headwater_host::{AclOperation, Resource};
use headwater_subjects::{Entry, Reference, Registry, Subject};

use super::call::Call;
use crate::failure::Failure;

impl Call {
    pub(super) async fn require_read(&self, subject: &Subject) -> Result<(), Failure> {
        let Some(topic) = subject.topic() else { return Ok(()) };
        Ok(self.caller.require(AclOperation::Describe, Resource::Topic(topic)).await?)
    }

    pub(super) async fn require_change(&self, scope: &Subject) -> Result<(), Failure> {
        if scope.is_context() {
            return self.require_cluster_alter().await;
        }
        let topic = scope.topic().unwrap_or(scope.unqualified());
        Ok(self.caller.require(AclOperation::Write, Resource::Topic(topic)).await?)
    }

    pub(super) async fn require_cluster_alter(&self) -> Result<(), Failure> {
        Ok(self.caller.require(AclOperation::Alter, Resource::Cluster).await?)
    }

    /// A schema's resolved form, and messages about it, show the schemas that it references.
    pub(super) async fn require_references(
        &self,
        subject: &Subject,
        references: &[Reference],
    ) -> Result<(), Failure> {
        let subjects: BTreeSet<Subject> =
            references.iter().map(|reference| subject.sibling(&reference.subject)).collect();
        let readable = self.readable(subjects.iter().collect(), |subject| subject).await?;
        match subjects
            .iter()
            .zip(readable.into_iter().map(Some).chain([None]))
            .find(|(all, readable)| Some(*all) != *readable)
        {
            Some((denied, _)) => Err(self.denied(&format!("subject '{denied}'"))),
            None => Ok(()),
        }
    }

    /// The path's subject, or the one that it is an alias of, if the caller may read that.
    pub(super) async fn readable_subject(&self, state: &Registry) -> Result<Subject, Failure> {
        let subject = state.resolve_alias(self.scope());
        self.require_read(&subject).await.map(|()| subject)
    }

    /// As [`Call::readable_subject`], for a change.
    pub(super) async fn changeable_subject(&self, state: &Registry) -> Result<Subject, Failure> {
        let subject = state.resolve_alias(self.scope());
        self.require_change(&subject).await.map(|()| subject)
    }

    /// The items whose subjects the caller may read.
    pub(super) async fn readable<T>(
        &self,
        mut items: Vec<T>,
        subject: impl Fn(&T) -> &Subject,
    ) -> Result<Vec<T>, Failure> {
        if !self.caller.is_authenticated() {
            return Ok(items);
        }
        let topics: BTreeSet<String> =
            items.iter().filter_map(|item| subject(item).topic()).map(str::to_owned).collect();
        let topics: Vec<&str> = topics.iter().map(String::as_str).collect();
        let allowed = self.caller.may_on_topics(AclOperation::Describe, &topics).await?;
        items.retain(|item| {
            subject(item)
                .topic()
                .is_none_or(|topic| topics.binary_search(&topic).is_ok_and(|index| allowed[index]))
        });
        Ok(items)
    }

    /// The readable ones among the versions of one id or GUID; at least one.
    pub(super) async fn readable_versions(&self, entries: Vec<Entry>) -> Result<Vec<Entry>, Failure> {
        let entries = self.readable(entries, |entry| &entry.subject).await?;
        if entries.is_empty() { Err(self.denied("any subject of this schema")) } else { Ok(entries) }
    }

    fn denied(&self, what: &str) -> Failure {
        Failure::http(
            StatusCode::FORBIDDEN,
            format!("User:{} is not authorized for DESCRIBE on the topic of {what}.", self.caller.name()),
        )
    }
}
