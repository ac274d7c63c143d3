//! The ACL APIs without an authorizer. Authorization decisions are compared in
//! `conformance/oracles/acls`.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use headwater_protocol::messages::describe_acls_request::DescribeAclsRequest;

use super::state::versions;
use super::target::{Target, body};

/// Wire codes of the ACL enums.
const ANY: i8 = 1;
const TOPIC: i8 = 2;
const LITERAL: i8 = 3;
const READ: i8 = 3;
const ALLOW: i8 = 3;

pub fn chapter(target: &mut Target) {
    let one = AclCreation {
        resource_type: TOPIC,
        resource_name: "orders".to_owned(),
        resource_pattern_type: LITERAL,
        principal: "User:alice".to_owned(),
        host: "*".to_owned(),
        operation: READ,
        permission_type: ALLOW,
    };
    let creations =
        [vec![], vec![one.clone()], vec![one.clone(), AclCreation { host: String::new(), ..one }]];
    for creations in creations {
        for version in versions::<CreateAclsRequest>() {
            let bytes = body(&CreateAclsRequest { creations: creations.clone() }, version);
            target.ask_raw(
                &format!("create {}", creations.len()),
                ApiKey::CreateAcls,
                version,
                &bytes,
            );
        }
    }

    for version in versions::<DescribeAclsRequest>() {
        let all = DescribeAclsRequest {
            resource_type_filter: ANY,
            resource_name_filter: None,
            pattern_type_filter: ANY,
            principal_filter: None,
            host_filter: None,
            operation: ANY,
            permission_type: ANY,
        };
        target.ask_raw("describe all", ApiKey::DescribeAcls, version, &body(&all, version));
    }

    let all = DeleteAclsFilter {
        resource_type_filter: ANY,
        resource_name_filter: None,
        pattern_type_filter: ANY,
        principal_filter: None,
        host_filter: None,
        operation: ANY,
        permission_type: ANY,
    };
    for filters in [vec![], vec![all.clone()], vec![all.clone(), all]] {
        for version in versions::<DeleteAclsRequest>() {
            let bytes = body(&DeleteAclsRequest { filters: filters.clone() }, version);
            target.ask_raw(
                &format!("delete by {}", filters.len()),
                ApiKey::DeleteAcls,
                version,
                &bytes,
            );
        }
    }
}
