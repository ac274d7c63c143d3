//! Matches ACLs against the owner of a query, source or sink. A broker answers only for the
//! principal that asks, and the owner's credentials are not stored.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use headwater_client::admin::{AclBinding, AclPermissionType, PatternType};
use headwater_host::AclOperation;
use headwater_sql::ast::ConnectorKind;
use headwater_sql::{Change, Command, PersistentQuery, SourceOrSink, dead_letter_topic};

use crate::catalog::State;
use crate::catalog::owners::{ConnectorOwner, Owner};
use crate::failure::{Failure, Result};
use crate::mutex::lock;

/// An owner, with the rights that the owner's query or connector uses.
pub(crate) struct Needs<'a> {
    pub user: &'a str,
    pub owner: &'a Owner,
    rights: Vec<(AclOperation, &'a str)>,
    groups_since_creation: Vec<&'a str>,
    /// Whether the owner is known to need ALLOW ACLs for them.
    pub depends_on_allows: bool,
}

pub(crate) struct OwnedQuery<'a> {
    pub query: &'a PersistentQuery,
    pub needs: Needs<'a>,
}

pub(crate) struct OwnedConnector<'a> {
    pub connector: &'a SourceOrSink,
    pub needs: Needs<'a>,
    pub can_be_paused: bool,
}

/// All that is known of a user who has created a source or sink with an earlier release.
static EARLIER_OWNER: Owner = Owner {
    groups: None,
    groups_issued_ms: None,
    is_scram_user: false,
    is_administrator: true,
    had_allow: false,
};

/// The queries that write results or dead letters to a topic. The rows of the others are read with
/// each caller's rights.
pub(crate) fn owned_queries(state: &State) -> impl Iterator<Item = OwnedQuery<'_>> {
    let writes = |query: &PersistentQuery| {
        query.plan.sink.is_some() || dead_letter_topic(&query.properties).is_some()
    };
    state.catalog.queries().filter(move |query| writes(query)).filter_map(|query| {
        let plan = &query.plan;
        let read = plan.sources().into_iter().map(|it| (AclOperation::Read, it.topic.as_str()));
        let written = plan.sink.iter().map(|sink| sink.topic.as_str());
        let written = written.chain(dead_letter_topic(&query.properties));
        let rights = read.chain(written.map(|topic| (AclOperation::Write, topic))).collect();

        let user = &state.origins.get(&query.id)?.user;
        let needs = Needs {
            groups_since_creation: state.owners.groups_since_creation(&query.id, user),
            ..Needs::new(user, state.owners.of_query(&query.id, user)?, rights)
        };
        Some(OwnedQuery { query, needs })
    })
}

pub(crate) fn owned_connectors(state: &State) -> impl Iterator<Item = OwnedConnector<'_>> {
    state.catalog.connectors().filter_map(|connector| {
        let is_sink = connector.kind == ConnectorKind::Sink;
        let operation = if is_sink { AclOperation::Read } else { AclOperation::Write };
        let tables = state.catalog.tables_of(connector).into_iter();
        let rights = tables.map(|table| (operation, table.topic.as_str())).collect();

        let ConnectorOwner { user, owner } = state.owners.connectors.get(&connector.name)?;
        let stored = owner.as_ref().unwrap_or(&EARLIER_OWNER);
        let needs = Needs {
            depends_on_allows: stored.had_allow,
            ..Needs::new(user, state.owners.newest(stored, user), rights)
        };
        Some(OwnedConnector { connector, needs, can_be_paused: is_sink && owner.is_some() })
    })
}

pub(crate) fn covers(acl: &AclBinding, topic: &str) -> bool {
    match acl.pattern.pattern_type {
        PatternType::Prefixed => topic.starts_with(&acl.pattern.name),
        _ => acl.pattern.name == topic || acl.pattern.name == "*",
    }
}

pub(crate) fn decides(acl: &AclBinding, operation: AclOperation, topic: &str) -> bool {
    [operation, AclOperation::All].contains(&acl.entry.operation) && covers(acl, topic)
}

impl OwnedQuery<'_> {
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
}

impl<'a> Needs<'a> {
    pub(crate) fn new(
        user: &'a str,
        owner: &'a Owner,
        rights: Vec<(AclOperation, &'a str)>,
    ) -> Needs<'a> {
        let depends_on_allows = !owner.is_administrator;
        Needs { user, owner, rights, groups_since_creation: Vec::new(), depends_on_allows }
    }

    /// The same owner with other rights.
    pub(crate) fn with_rights(self, rights: Vec<(AclOperation, &'a str)>) -> Needs<'a> {
        Needs { rights, ..self }
    }

    /// Whether the loss of the owner's credential or of an ALLOW can be noticed.
    pub(crate) fn can_be_lost(&self) -> bool {
        self.owner.is_scram_user || self.depends_on_allows
    }

    fn needed_rights(&self) -> impl Iterator<Item = (AclOperation, &'a str)> {
        self.rights.iter().copied()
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

    /// The sentence about a DENY that takes a right away.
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
                "Its owner User:{} is denied {operation} on topic {topic} by an ACL for {}.",
                self.user, acl.entry.principal,
            ))
        })
    }

    /// The rights that none of `allows` gives to the owner.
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

    pub(crate) fn of(&self, needs: &Needs<'_>) -> Option<String> {
        needs.denial(&Arc::clone(&lock(&self.0)))
    }

    /// Returns `state` with the denied queries paused, and the denied sources and sinks listed.
    pub(crate) fn apply(&self, mut state: Arc<State>) -> Arc<State> {
        let acls = Arc::clone(&lock(&self.0));
        if acls.denials.is_empty() {
            return state;
        }

        let of_connectors = owned_connectors(&state)
            .filter_map(|it| Some((it.connector.name.clone(), it.needs.denial(&acls)?)));
        let of_connectors = BTreeMap::from_iter(of_connectors);
        if of_connectors != state.denied_connectors {
            Arc::make_mut(&mut state).denied_connectors = of_connectors;
        }

        let denied = owned_queries(&state).filter_map(|it| {
            let (denial, advice) = (it.needs.denial(&acls)?, it.takeover_advice());
            let reason = format!("{denial} It continues when that ACL is deleted. {advice}");
            Some((it.query.id.clone(), reason))
        });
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
