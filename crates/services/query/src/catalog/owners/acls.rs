//! Matches ACLs against the owner of a persistent query. A broker answers only for the principal
//! that asks, and the owner's credentials are not stored.

use std::sync::{Arc, Mutex};

use headwater_client::admin::{AclBinding, AclPermissionType, PatternType};
use headwater_host::AclOperation;
use headwater_sql::{Change, Command, PersistentQuery};

use crate::catalog::State;
use crate::catalog::owners::Owner;
use crate::diagnostics::unusable::dead_letter_topic;
use crate::failure::{Failure, Result};
use crate::mutex::lock;

/// A persistent query with its owner.
pub(crate) struct OwnedQuery<'a> {
    pub query: &'a PersistentQuery,
    pub user: &'a str,
    pub owner: &'a Owner,
    groups_since_creation: Vec<&'a str>,
}

/// The queries that write results or dead letters to a topic. The rows of the others are read with
/// each caller's rights.
pub(crate) fn owned_queries(state: &State) -> impl Iterator<Item = OwnedQuery<'_>> {
    let writes = |query: &PersistentQuery| {
        query.plan.sink.is_some() || dead_letter_topic(&query.properties).is_some()
    };
    state.catalog.queries().filter(move |query| writes(query)).filter_map(|query| {
        let user = &state.origins.get(&query.id)?.user;
        Some(OwnedQuery {
            query,
            user,
            owner: state.owners.of_query(&query.id, user)?,
            groups_since_creation: state.owners.groups_since_creation(&query.id, user),
        })
    })
}

pub(crate) fn covers(acl: &AclBinding, topic: &str) -> bool {
    match acl.pattern.pattern_type {
        PatternType::Prefixed => topic.starts_with(&acl.pattern.name),
        _ => acl.pattern.name == topic || acl.pattern.name == "*",
    }
}

fn decides(acl: &AclBinding, operation: AclOperation, topic: &str) -> bool {
    [operation, AclOperation::All].contains(&acl.entry.operation) && covers(acl, topic)
}

impl OwnedQuery<'_> {
    fn needed_rights(&self) -> impl Iterator<Item = (AclOperation, &str)> {
        let plan = &self.query.plan;
        let read = plan.sources().into_iter().map(|it| (AclOperation::Read, it.topic.as_str()));
        let written = plan.sink.iter().map(|sink| sink.topic.as_str());
        let written = written.chain(dead_letter_topic(&self.query.properties));
        read.chain(written.map(|topic| (AclOperation::Write, topic)))
    }

    fn is_named(&self, acl: &AclBinding) -> bool {
        acl.entry.principal.strip_prefix("User:") == Some(self.user)
    }

    fn is_included(&self, acl: &AclBinding) -> bool {
        let principal = &acl.entry.principal;
        let mut groups = self.owner.groups.iter().flatten();
        principal == "User:*" || groups.any(|it| principal.strip_prefix("Group:") == Some(it))
    }

    /// Whether a DENY for a group that the owner once had still counts. Users can ask for a token
    /// with fewer groups, so only one that is itself allowed to use the topic ends the DENY.
    fn is_still_denied(&self, acl: &AclBinding, topic: &str, allows: &[AclBinding]) -> bool {
        let group = acl.entry.principal.strip_prefix("Group:");
        group.is_some_and(|it| self.groups_since_creation.contains(&it))
            && self.missing_rights(allows).iter().any(|(_, missing)| *missing == topic)
    }

    /// Why a DENY pauses the query.
    fn denial(&self, TopicAcls { denials, allows }: &TopicAcls) -> Option<String> {
        // Without authentication every caller had all rights, which says nothing about the owner.
        let may_be_super_user = self.owner.is_administrator && self.user != "ANONYMOUS";

        // A query has no client address, so a DENY for one host does not apply to it.
        let applies = |acl: &AclBinding, topic: &str| {
            let is_included = self.is_included(acl) || self.is_still_denied(acl, topic, allows);
            acl.entry.host == "*" && (self.is_named(acl) || is_included && !may_be_super_user)
        };
        // No client can use a topic that it may not describe.
        let described = self.needed_rights().map(|(_, topic)| (AclOperation::Describe, topic));
        self.needed_rights().chain(described).find_map(|(operation, topic)| {
            let acl =
                denials.iter().find(|acl| decides(acl, operation, topic) && applies(acl, topic))?;
            Some(format!(
                "Its owner User:{} is denied {operation} on topic {topic} by an ACL for {}. It \
                 continues when that ACL is deleted. {}",
                self.user,
                acl.entry.principal,
                self.takeover_advice()
            ))
        })
    }

    pub(crate) fn takeover_advice(&self) -> &'static str {
        if self.query.plan.sink.is_none() {
            "A user with ALTER on the cluster can DROP its table and create it again."
        } else if !["CSAS_", "CTAS_", "CMV_"].iter().any(|it| self.query.id.starts_with(it)) {
            "To take it over, TERMINATE it and run its INSERT INTO again, which starts a new query \
             at auto.offset.reset."
        } else {
            "A user with ALTER on the cluster can take it over with CREATE OR REPLACE."
        }
    }

    /// The rights of the query that none of `allows` gives to its owner.
    pub(crate) fn missing_rights(&self, allows: &[AclBinding]) -> Vec<(AclOperation, &str)> {
        let applies = |acl: &&AclBinding| {
            let may_be_member =
                self.owner.groups.is_none() && acl.entry.principal.starts_with("Group:");
            self.is_named(acl) || self.is_included(acl) || may_be_member
        };
        let is_missing = |&(operation, topic): &(AclOperation, &str)| {
            !allows.iter().filter(applies).any(|acl| decides(acl, operation, topic))
        };
        self.needed_rights().filter(is_missing).collect()
    }
}

#[derive(Default)]
struct TopicAcls {
    denials: Vec<AclBinding>,
    /// These are needed only if a DENY names a group.
    allows: Vec<AclBinding>,
}

/// The ACLs that can pause a query, as this server last read them.
#[derive(Default)]
pub(crate) struct Denials(Mutex<Arc<TopicAcls>>);

impl Denials {
    pub(crate) fn replace(&self, acls: Vec<AclBinding>) {
        let (denials, allows) =
            acls.into_iter().partition(|it| it.entry.permission_type == AclPermissionType::Deny);
        *lock(&self.0) = Arc::new(TopicAcls { denials, allows });
    }

    /// Returns `state` with the denied queries paused.
    pub(crate) fn apply(&self, mut state: Arc<State>) -> Arc<State> {
        let acls = Arc::clone(&lock(&self.0));
        if acls.denials.is_empty() {
            return state;
        }

        let denied =
            owned_queries(&state).filter_map(|it| Some((it.query.id.clone(), it.denial(&acls)?)));
        for (id, reason) in Vec::from_iter(denied) {
            let state = Arc::make_mut(&mut state);
            state.catalog.pause(&id);
            state.denied.insert(id, reason);
        }
        state
    }

    /// Refuses to RESUME one query that would stay paused. For RESUME ALL, returns a warning.
    pub(crate) fn check_resume(
        &self,
        state: &Arc<State>,
        command: &Command,
    ) -> Result<Option<String>> {
        let Change::SetPaused(id, false) = &command.change else { return Ok(None) };
        let state = self.apply(Arc::clone(state));
        let Some(id) = id else {
            let warning = "A query whose owner is denied stays paused. See SHOW QUERIES EXTENDED.";
            return Ok((!state.denied.is_empty()).then(|| warning.to_owned()));
        };

        match state.denied.get(id) {
            Some(reason) => Err(Failure::statement(format!("{id} cannot be resumed. {reason}"))),
            None => Ok(None),
        }
    }
}
