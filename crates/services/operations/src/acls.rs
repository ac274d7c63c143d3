//! Finds the ACLs that a broker stores, as Kafka does, although they apply to no request. Such a
//! DENY protects nothing.

use std::net::IpAddr;

use headwater_base::acl::{AclBinding, AclResourceType, PatternType, ResourcePattern, WILDCARD};

/// Why an ACL applies to no request.
pub fn why_unmatched(AclBinding { pattern, entry }: &AclBinding) -> Option<String> {
    unmatched_principal(&entry.principal)
        .or_else(|| unmatched_topic(pattern))
        .or_else(|| unmatched_host(&entry.host))
}

/// Why an ACL is not to be created. This also covers a `*` that is meant as a wildcard in a name
/// that could have one, such as a group's.
pub fn refusal(acl: &AclBinding) -> Option<String> {
    let name = &acl.pattern.name;
    let is_glob = (name.starts_with('*') || name.ends_with('*')) && !is_wildcard(&acl.pattern);

    why_unmatched(acl).or_else(|| is_glob.then(|| format!("{name:?} is no pattern. {WILDCARDS}")))
}

/// An address as the brokers compare it with the hosts of ACLs, which is in Java's notation.
pub fn host_of(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => address.segments().map(|group| format!("{group:x}")).join(":"),
    }
}

const WILDCARDS: &str = "Only * alone is a wildcard, and otherwise an ACL has a name or a prefix.";

fn is_wildcard(pattern: &ResourcePattern) -> bool {
    pattern.name == WILDCARD && pattern.pattern_type == PatternType::Literal
}

fn unmatched_principal(principal: &str) -> Option<String> {
    let (kind, name) = principal.split_once(':')?;
    let is_misspelled = |known: &&str| kind != *known && kind.eq_ignore_ascii_case(known);
    let known = ["User", "Group"].into_iter().find(is_misspelled)?;

    let name = name.escape_debug();
    Some(format!("An ACL for {kind}:{name} matches no client. Write {known}:{name}."))
}

fn unmatched_topic(pattern: &ResourcePattern) -> Option<String> {
    if pattern.resource_type != AclResourceType::Topic || is_wildcard(pattern) {
        return None;
    }

    // Other characters that no topic has are used for subjects, as in `common/money.proto`.
    let name = &pattern.name;
    let advice = match name.chars().find(|it| matches!(it, ',' | '*'))? {
        ',' => "Create one for each name.",
        _ => WILDCARDS,
    };
    Some(format!("An ACL on {name:?} matches no topic. {advice}"))
}

fn unmatched_host(host: &str) -> Option<String> {
    // The controller checks ranges, and Apache Kafka adds the zone to a link-local address.
    if host == WILDCARD || host.contains(['/', '%']) {
        return None;
    }

    let advice = match host.parse().map(host_of) {
        Ok(written) if written == host => return None,
        Ok(written) => format!("Write {written}."),
        Err(_) => "Brokers compare IP addresses, such as 10.0.0.7, and not host names.".to_owned(),
    };
    Some(format!("An ACL for the host {host:?} matches no client. {advice}"))
}

#[cfg(test)]
mod tests {
    use headwater_base::acl::{AccessControlEntry, AclOperation, AclPermissionType};

    use super::*;

    #[test]
    fn only_acls_that_cannot_work_as_meant_are_refused() {
        use AclResourceType::{Group, Topic};

        for (principal, resource_type, name, host, expected) in [
            ("User:a:b", Topic, "*", "*", None),
            ("Role:ops", Topic, "common/money.proto", "10.0.0.0/8", None),
            ("User:ann", Group, "a,b", "0:0:0:0:0:0:0:1", None),
            ("user:ann", Topic, "t", "*", Some("Write User:ann")),
            ("User:ann", Topic, "a,b", "*", Some("one for each name")),
            ("User:ann", Topic, "a-*-dlq", "*", Some("matches no topic")),
            ("User:ann", Group, "*-dlq", "*", Some("is no pattern")),
            ("User:ann", Topic, "t", "app-server.local", Some("not host names")),
            ("User:ann", Topic, "t", "::1", Some("Write 0:0:0:0:0:0:0:1")),
            ("User:ann", Topic, "t", "::ffff:10.0.0.7", Some("Write 10.0.0.7")),
        ] {
            let pattern_type = PatternType::Literal;
            let acl = AclBinding {
                pattern: ResourcePattern { resource_type, name: name.to_owned(), pattern_type },
                entry: AccessControlEntry {
                    principal: principal.to_owned(),
                    host: host.to_owned(),
                    operation: AclOperation::Read,
                    permission_type: AclPermissionType::Deny,
                },
            };
            match (refusal(&acl), expected) {
                (Some(text), Some(part)) => assert!(text.contains(part), "{text}"),
                (text, part) => assert_eq!(text.as_deref(), part, "{acl}"),
            }
        }
    }
}
