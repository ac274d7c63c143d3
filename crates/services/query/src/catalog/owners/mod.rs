//! Tracks the owners of SQL streams, tables, types, queries, sources and sinks. Ownership is derived
//! from the catalog's records, each of which names the user who made the change.

pub(crate) mod acls;
pub(crate) mod connectors;
pub(crate) mod grants;
pub(crate) mod groups;
pub(crate) mod rights;

use std::collections::{BTreeMap, BTreeSet};

use headwater_host::{AclOperation, Caller, Resource};
use headwater_sql::{Catalog, Change, Command, ObjectChange};
use serde::{Deserialize, Serialize};

use crate::failure::Result;

/// What was known about the owner of a persistent query at one request of that user.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Owner {
    /// The groups in the user's token; `None` if an earlier release wrote the command.
    pub groups: Option<Vec<String>>,
    /// When that token was issued; `None` without one, and in the commands of earlier releases.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub groups_issued_ms: Option<i64>,
    pub is_scram_user: bool,
    /// Whether the user had ALTER on the cluster. Brokers do not report their super users, so such
    /// a user may be one.
    pub is_administrator: bool,
    /// For a sink, whether an ALLOW gave the user READ on its input.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub had_allow: bool,
}

impl Owner {
    /// Describes the caller; `None` without authentication.
    pub(crate) async fn of(caller: &Caller) -> Result<Option<Owner>> {
        let is_administrator = caller.may(AclOperation::Alter, Resource::Cluster).await?;
        Ok(caller.is_authenticated().then(|| Owner {
            groups: Some(caller.groups().to_vec()),
            groups_issued_ms: caller.groups_issued_ms(),
            is_scram_user: caller.is_scram_user(),
            is_administrator,
            had_allow: false,
        }))
    }
}

/// A record of the catalog topic that describes the owner of some queries by a newer token. It is no
/// command and has no sequence number, so earlier releases skip it.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OwnerUpdate {
    pub updated_user: String,
    pub owner: Owner,
}

/// The authorization data of a stream or table: its owner, the topics that it reads, and the topics
/// that it may hide from SQL queries by having the same name.
#[derive(Clone, Default)]
pub(crate) struct Ownership {
    /// The user who created the stream or table. A replacement keeps the owner.
    pub user: String,
    /// In SQL, a stream or table hides a topic of the same name. These are the topics that this one
    /// is allowed to hide; `None` allows any.
    pub may_hide: Option<Vec<String>>,
    /// The topics read by the statements that created or replaced this stream or table. Like the
    /// statement, they are kept after its query is terminated.
    pub read_topics: BTreeSet<String>,
    /// The resource of the ACLs that GRANT creates. No topic can have this name, and no later
    /// relation gets it again.
    pub grant_resource: String,
}

/// The user who has created or last adopted a source or sink.
#[derive(Clone)]
pub(crate) struct ConnectorOwner {
    pub user: String,
    /// `None` without authentication, and if an earlier release wrote the command.
    pub owner: Option<Owner>,
}

#[derive(Clone, Default)]
pub(crate) struct Owners {
    pub sources: BTreeMap<String, Ownership>,
    /// The grant resources of the relations that have been dropped, in that order.
    pub ended_grants: Vec<String>,
    pub types: BTreeMap<String, String>,
    pub functions: BTreeMap<String, String>,
    pub schemas: BTreeMap<String, String>,
    /// By query id. The user's name is in the query's `Origin`.
    pub queries: BTreeMap<String, Owner>,
    pub connectors: BTreeMap<String, ConnectorOwner>,
    /// By user, the update with the newest token.
    updates: BTreeMap<String, Owner>,
    /// By user and group, the issue time of the newest update that had the group.
    memberships: BTreeMap<String, BTreeMap<String, Option<i64>>>,
}

/// The beginning of each [`Ownership::grant_resource`].
pub(crate) const GRANT_PREFIX: &str = "sql:";

impl Owners {
    /// Gives the relations that the command with this nonce has created their grant resources.
    pub(crate) fn name_grant_resources(&mut self, nonce: u64) {
        for (key, it) in self.sources.iter_mut().filter(|(_, it)| it.grant_resource.is_empty()) {
            it.grant_resource = format!("{GRANT_PREFIX}{key}:{nonce:016x}");
        }
    }

    /// The newest description of `user` as the owner of a query.
    pub(crate) fn of_query(&self, id: &str, user: &str) -> Option<&Owner> {
        Some(self.newest(self.queries.get(id)?, user))
    }

    /// `stored`, or a later description of its user.
    pub(crate) fn newest<'a>(&'a self, stored: &'a Owner, user: &str) -> &'a Owner {
        let is_newer = |it: &&Owner| it.groups_issued_ms >= stored.groups_issued_ms;
        let update = self.updates.get(user).filter(|_| !stored.is_scram_user);
        update.filter(is_newer).unwrap_or(stored)
    }

    /// The groups that `user` has had in any token since the creation of a query.
    pub(crate) fn groups_since_creation(&self, id: &str, user: &str) -> Vec<&str> {
        let Some(stored) = self.queries.get(id).filter(|it| !it.is_scram_user) else {
            return Vec::new();
        };

        let memberships = self.memberships.get(user).into_iter().flatten();
        let later = memberships.filter(|(_, issued_ms)| **issued_ms >= stored.groups_issued_ms);
        later
            .map(|(group, _)| group)
            .chain(stored.groups.iter().flatten())
            .map(String::as_str)
            .collect()
    }

    pub(crate) fn update(&mut self, OwnerUpdate { updated_user, owner }: OwnerUpdate) {
        let memberships = self.memberships.entry(updated_user.clone()).or_default();
        for group in owner.groups.iter().flatten() {
            let issued_ms = memberships.entry(group.clone()).or_default();
            *issued_ms = owner.groups_issued_ms.max(*issued_ms);
        }

        let known = self.updates.entry(updated_user).or_default();
        if owner.groups_issued_ms >= known.groups_issued_ms {
            *known = owner;
        }
    }

    /// Gives a new member of a group of sinks the owner of the others, and not the user who adds it.
    pub(crate) fn inherit(&mut self, catalog: &Catalog, change: &Change) {
        if let Change::PutConnector(member, _) = change
            && let Some(group) = &member.group
            && let Some(owner) = catalog
                .members_of(group)
                .iter()
                .find_map(|it| self.connectors.get(&it.name))
                .cloned()
        {
            self.connectors.entry(member.name.clone()).or_insert(owner);
        }
    }

    /// Updates the owners of streams, tables, types and queries for an applied catalog command.
    pub(crate) fn apply(
        &mut self,
        command: &Command,
        user: String,
        may_hide: Option<Vec<String>>,
        owner: Option<Owner>,
    ) {
        if let Some(query) = command.query() {
            // Earlier releases stored `may_hide` for each CREATE by a user without ALTER on the
            // cluster.
            let earlier = || Owner { is_administrator: may_hide.is_none(), ..Owner::default() };
            self.queries.insert(query.id.clone(), owner.clone().unwrap_or_else(earlier));
        }

        match &command.change {
            Change::Create { source, query, .. } => {
                let created = || Ownership { user, ..Ownership::default() };
                let ownership = self.sources.entry(source.name.clone()).or_insert_with(created);
                ownership.may_hide = may_hide;
                let read = query.iter().flat_map(|query| query.plan.sources());
                ownership.read_topics.extend(read.map(|source| source.topic.clone()));
            }
            Change::BuildView(query) => {
                if let Some(ownership) =
                    query.owner.as_ref().and_then(|it| self.sources.get_mut(it))
                {
                    ownership
                        .read_topics
                        .extend(query.plan.sources().iter().map(|it| it.topic.clone()));
                }
            }
            Change::PutConnector(managed, tables) => {
                if owner.is_some() || !self.connectors.contains_key(&managed.name) {
                    let new = ConnectorOwner { user: user.clone(), owner };
                    self.connectors.insert(managed.name.clone(), new);
                }
                for table in tables {
                    let created = || Ownership { user: user.clone(), ..Ownership::default() };
                    self.sources.entry(table.name.clone()).or_insert_with(created);
                }
            }
            Change::Object(ObjectChange::PutView(_, views)) => {
                for view in views.iter().take(1) {
                    let created = || Ownership { user: user.clone(), ..Ownership::default() };
                    let ownership = self.sources.entry(view.key.clone()).or_insert_with(created);
                    ownership.may_hide.clone_from(&may_hide);
                }
            }
            Change::Object(ObjectChange::Rename { key, .. }) => {
                self.sources.entry(key.clone()).and_modify(|it| it.may_hide = may_hide);
            }
            Change::Object(ObjectChange::CreateSchema(name)) => {
                self.schemas.insert(name.clone(), user);
            }
            Change::Object(ObjectChange::DropSchema(name)) => drop(self.schemas.remove(name)),
            Change::CreateType(name, _) => drop(self.types.insert(name.clone(), user)),
            Change::DropType(name) => drop(self.types.remove(name)),
            Change::PutFunction(it) => _ = self.functions.entry(it.name.clone()).or_insert(user),
            Change::DropFunction(name) => drop(self.functions.remove(name)),
            _ => {}
        }
    }
}
