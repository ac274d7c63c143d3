//! Decides whether a group that could not be read makes a backup incomplete.
//!
//! An ACL on `*` does not cover the protected groups of the services, and nothing shows such a user
//! which topics they read. A backup of an application's topics must not fail because someone else
//! runs a query, so it only names those groups unless it is known to need them.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::acl::AclResourceType;
use headwater_base::config::protection::{entry_matches, shared_names};
use headwater_client::ErrorCode;
use headwater_health::words::some_of;

use super::manifest::Partition;
use super::save::Run;
use super::topics::SERVICE_PREFIX;
use crate::error::Error;
use crate::groups::Group;

/// The default group ids of SQL queries and Connect workers. A `*` ends a prefix.
const SERVICE_GROUPS: [&str; 3] =
    ["_headwater-sql-*", "headwater-connect", "headwater-connect-java"];

fn is_service_group(id: &str) -> bool {
    let mut names = SERVICE_GROUPS.iter().chain(shared_names(AclResourceType::Group));
    names.any(|name| entry_matches(name, id))
}

impl Run<'_> {
    pub(super) fn report_unread_groups(&mut self, errors: &BTreeMap<Group, Error>) {
        let copies_services =
            self.only.is_empty() || self.only.iter().any(|it| it.starts_with(SERVICE_PREFIX));
        // A restore would give these groups the outdated offsets of an earlier run.
        let partitions =
            self.current.values().flat_map(|index| &self.manifest.topics[*index].partitions);
        let known_readers =
            BTreeSet::from_iter(partitions.flat_map(Partition::groups).map(|(group, _)| group));

        let mut omitted = Vec::new();
        for (group @ Group { id, .. }, error) in errors {
            let is_denied =
                matches!(error, Error::Client(it) if it.is(ErrorCode::GroupAuthorizationFailed));
            let is_needed = copies_services || known_readers.contains(group);
            if is_denied && is_service_group(id) && !is_needed {
                omitted.push(id.as_str());
            } else {
                self.failures.insert(format!("The offsets of group {id} were not copied: {error}"));
            }
        }

        if !omitted.is_empty() {
            self.notes.insert(format!(
                "The backup omits the services' groups that the user may not describe: {}. If a \
                 query or a connector reads these topics, add an ACL that names its group.",
                some_of(&omitted)
            ));
        }
    }
}
