//! DescribeAcls (key 29), versions 1 to 3: the ACLs that match a filter, by resource
//! (`AclApis.handleDescribeAcls`).
//!
//! The ACLs are sorted by resource. Kafka returns them in hash map order, which differs between
//! processes.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_base::acl::{
    AccessControlEntry, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType,
    PatternType, ResourcePattern,
};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_acls_request::DescribeAclsRequest;
use headwater_protocol::messages::describe_acls_response::{
    AclDescription, DescribeAclsResource, DescribeAclsResponse,
};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::DescribeAcls, decides: ApiHandler::Both(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeAclsRequest = request.decode(body)?;
    let filter = AclBindingFilter {
        resource_type: AclResourceType::of(message.resource_type_filter),
        name: message.resource_name_filter,
        pattern_type: PatternType::of(message.pattern_type_filter),
        principal: message.principal_filter,
        host: message.host_filter,
        operation: AclOperation::of(message.operation),
        permission_type: AclPermissionType::of(message.permission_type),
    };

    let codes = [
        message.resource_type_filter,
        message.pattern_type_filter,
        message.operation,
        message.permission_type,
    ];
    if codes.contains(&0) {
        return Err(request.malformed("the filter has an unknown element"));
    }

    let refused = |code: ErrorCode, message: Option<String>| DescribeAclsResponse {
        error_code: code.code(),
        error_message: message,
        ..DescribeAclsResponse::default()
    };
    if let Err(error) = request.check_cluster(AclOperation::Describe) {
        return Ok(request.answerer.now(&refused(error.code, error.message)));
    }
    if !request.server.authorizer.has_acls() {
        let message = Some("No Authorizer is configured on the broker".to_owned());
        return Ok(request.answerer.now(&refused(ErrorCode::SecurityDisabled, message)));
    }

    let image = request.server.image();
    let mut by_pattern: BTreeMap<&ResourcePattern, Vec<&AccessControlEntry>> = BTreeMap::new();
    for (_, acl) in image.acls.iter().filter(|(_, acl)| filter.matches(acl)) {
        by_pattern.entry(&acl.pattern).or_default().push(&acl.entry);
    }

    let resources =
        by_pattern.into_iter().map(|(pattern, entries)| resource(pattern, entries)).collect();
    Ok(request.answerer.now(&DescribeAclsResponse { resources, ..DescribeAclsResponse::default() }))
}

fn resource(
    pattern: &ResourcePattern,
    mut entries: Vec<&AccessControlEntry>,
) -> DescribeAclsResource {
    entries.sort_unstable();
    let description = |entry: &AccessControlEntry| AclDescription {
        principal: entry.principal.clone(),
        host: entry.host.clone(),
        operation: entry.operation.code(),
        permission_type: entry.permission_type.code(),
    };
    DescribeAclsResource {
        resource_type: pattern.resource_type.code(),
        resource_name: pattern.name.clone(),
        pattern_type: pattern.pattern_type.code(),
        acls: entries.into_iter().map(description).collect(),
    }
}
