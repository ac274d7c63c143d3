//! The default dead-letter topic of share groups has copies of its source's records. The broker
//! creates it unasked, so the ACLs of the source decide who reads it.

use headwater_base::config::dead_letters::{is_default_topic, source_of};
use headwater_base::{AclOperation, Resource};

use super::Rule;

/// Authorizes `operation` with `decide`, which applies the ACLs of one resource.
///
/// Reading a default dead-letter topic needs READ on its source and no further ACL. A user who may
/// describe the source may describe it too. A DENY on the topic itself always applies.
pub(super) fn following_source<'a>(
    operation: AclOperation,
    resource: Resource<'_>,
    decide: impl Fn(Resource<'_>) -> Rule<'a>,
) -> Rule<'a> {
    let own = decide(resource);
    let Resource::Topic(name) = resource else { return own };
    let is_decided = own == Rule::SuperUser || matches!(own, Rule::Acl(_)) && !own.allows();
    if is_decided || !is_default_topic(name) {
        return own;
    }

    let of_source =
        || source_of(name).map_or(Rule::NoMatchingAcl, |it| decide(Resource::Topic(it)));
    match operation {
        AclOperation::Read => of_source(),
        AclOperation::Describe | AclOperation::DescribeConfigs if !own.allows() => of_source(),
        _ => own,
    }
}
