//! Compares a definition with what was read from a cluster. Each kind of object adds its changes to
//! one [`Plan`].

mod connectors;
mod loss;
mod settings;
mod subjects;
mod topics;
mod users;

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::acl::{AclBinding, AclPermissionType};
use headwater_base::config::node::SaslMechanism;

use crate::model::{ConnectorState, Place, Problem};
pub use connectors::{ConnectorChange, HIDDEN, LiveConnector};
pub use settings::{Edits, Overrides, is_set_by_tools};
pub use subjects::{LiveSubject, SchemaVerdict};
pub use topics::{LiveTopic, LiveTopics, Records, TopicState, Values};
pub use users::LiveUsers;

/// What the user allows a plan to do.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// Remove the undeclared settings, quotas, credentials and ACLs of declared objects.
    pub prune: bool,
    /// Set the passwords of existing users too.
    pub set_passwords: bool,
    /// The topics whose settings may change so that records are deleted.
    pub allow_loss: BTreeSet<String>,
    /// The topics that may get more partitions although they have had records.
    pub allow_key_moves: BTreeSet<String>,
}

/// One write to the cluster or to a service.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    SetPassword,
    CreateAcl(AclBinding),
    /// `None` removes a quota.
    AlterQuotas(BTreeMap<String, Option<f64>>),
    /// `None` lets the subject inherit its level.
    SetCompatibility(Option<String>),
    RegisterSchema,
    CreateTopic,
    AlterTopic(Edits),
    /// Raises the partition count to this total.
    AddPartitions(i32),
    AlterGroup(Edits),
    PutConnector(ConnectorChange),
    SetConnectorState(ConnectorState),
    /// Applies the statement with this index among those of all scripts.
    RunStatement(usize),
    /// Nothing is written: the SQL service has to complete the replacement of a view.
    AwaitView,
    DeleteCredential(SaslMechanism),
    DeleteAcl(AclBinding),
}

impl Action {
    /// Actions run in the order of their phases. A DENY is created before the ALLOW that it limits,
    /// and is removed after it.
    pub fn phase(&self) -> u8 {
        let is_deny = |acl: &AclBinding| acl.entry.permission_type == AclPermissionType::Deny;

        match self {
            Action::SetPassword => 0,
            Action::CreateAcl(acl) if is_deny(acl) => 1,
            Action::CreateAcl(_) => 2,
            Action::AlterQuotas(_) => 3,
            Action::SetCompatibility(_) | Action::RegisterSchema => 4,
            Action::CreateTopic => 5,
            Action::AlterTopic(_) => 6,
            Action::AddPartitions(_) => 7,
            Action::AlterGroup(_) => 8,
            Action::PutConnector(_) | Action::SetConnectorState(_) => 9,
            Action::RunStatement(_) | Action::AwaitView => 10,
            Action::DeleteCredential(_) => 11,
            Action::DeleteAcl(acl) if is_deny(acl) => 13,
            Action::DeleteAcl(_) => 12,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Change {
    pub place: Place,
    /// The name of the declared object, or a user's principal.
    pub name: String,
    /// The change in words, such as `create topic orders`.
    pub summary: String,
    pub action: Action,
    /// The change was not validated, because it depends on an earlier one, or because the user of a
    /// check may only read.
    pub is_unchecked: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Plan {
    /// After [`Plan::sort`], in the order in which they run.
    pub changes: Vec<Change>,
    /// What declared objects have beyond their files. It is drift, but the plan leaves it.
    pub undeclared: Vec<Problem>,
    /// The reasons why nothing may be written.
    pub blockers: Vec<Problem>,
    /// The connectors that have their declared settings, but have failed.
    pub failures: Vec<Problem>,
    pub notes: Vec<Problem>,
}

impl Plan {
    pub fn add(
        &mut self,
        place: &Place,
        name: &str,
        summary: String,
        action: Action,
    ) -> &mut Change {
        let (place, name) = (place.clone(), name.to_owned());
        self.changes.push(Change { place, name, summary, action, is_unchecked: false });
        self.changes.last_mut().expect("a change was added")
    }

    pub fn block(&mut self, place: &Place, message: String) {
        self.blockers.push(place.problem(message));
    }

    pub fn mark_unchecked(&mut self, change: &Change) {
        self.changes.iter_mut().filter(|it| *it == change).for_each(|it| it.is_unchecked = true);
    }

    /// Orders the changes by phase. Within one, they keep the order in which they were added.
    pub fn sort(&mut self) {
        self.changes.sort_by_key(|change| change.action.phase());
    }

    pub fn has_drift(&self) -> bool {
        !self.changes.is_empty() || !self.undeclared.is_empty()
    }
}
