//! Suggests the command that would allow a denied operation.

use headwater_base::acl::{AclBinding, AclOperation, AclResourceType, PatternType};
use headwater_base::{Principal, Resource};

use super::Rule;

/// Builds the `kafka-acls` command, without a server address, that resolves a denied operation: it
/// removes the DENY ACL that matched, or else adds an ALLOW ACL.
#[must_use]
pub fn command(
    rule: Rule<'_>,
    principal: &Principal,
    operation: AclOperation,
    resource: Resource<'_>,
) -> String {
    match rule {
        Rule::Acl(acl) if !rule.allows() => {
            let AclBinding { pattern, entry } = acl;
            let (who, host) = (quoted(&entry.principal), quoted(&entry.host));
            let operation = entry.operation.pascal_case_name();
            let mut line = format!(
                "kafka-acls --remove --deny-principal {who} --deny-host {host} --operation \
                 {operation}{}",
                about(pattern.resource_type, &pattern.name)
            );
            if pattern.pattern_type == PatternType::Prefixed {
                line += " --resource-pattern-type prefixed";
            }
            line
        }
        _ => {
            let who = quoted(&principal.to_string());
            let operation = operation.pascal_case_name();
            let resource = about(resource.kind(), resource.name());
            format!("kafka-acls --add --allow-principal {who} --operation {operation}{resource}")
        }
    }
}

/// The `kafka-acls` option that selects a resource.
fn about(kind: AclResourceType, name: &str) -> String {
    let option = match kind {
        AclResourceType::Topic => "topic",
        AclResourceType::Group => "group",
        AclResourceType::TransactionalId => "transactional-id",
        AclResourceType::DelegationToken => "delegation-token",
        AclResourceType::User => "user-principal",
        _ => return " --cluster".to_owned(),
    };
    format!(" --{option} {}", quoted(name))
}

/// Quotes a word for a shell. Clients choose resource names, so any character can occur.
fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "_.,:/=@%+-".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    if !word.chars().any(char::is_control) {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    let escaped = word.bytes().map(|byte| match byte {
        b'\'' | b'\\' => format!("\\{}", char::from(byte)),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\x{byte:02x}"),
    });
    format!("$'{}'", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use headwater_base::acl::{AccessControlEntry, AclPermissionType, ResourcePattern};

    use super::*;

    #[test]
    fn the_command_adds_an_allow_acl_or_removes_the_deny_acl() {
        let alice = Principal::user("alice".to_owned());
        let added =
            command(Rule::NoMatchingAcl, &alice, AclOperation::Read, Resource::Topic("orders"));
        assert_eq!(
            added,
            "kafka-acls --add --allow-principal User:alice --operation Read --topic orders"
        );

        let writes =
            command(Rule::NoMatchingAcl, &alice, AclOperation::IdempotentWrite, Resource::Cluster);
        assert_eq!(
            writes,
            "kafka-acls --add --allow-principal User:alice --operation IdempotentWrite --cluster"
        );

        let denying = AclBinding {
            pattern: ResourcePattern {
                resource_type: AclResourceType::Group,
                name: "it's".to_owned(),
                pattern_type: PatternType::Prefixed,
            },
            entry: AccessControlEntry {
                principal: "User:*".to_owned(),
                host: "10.0.0.1".to_owned(),
                operation: AclOperation::All,
                permission_type: AclPermissionType::Deny,
            },
        };
        let removed =
            command(Rule::Acl(&denying), &alice, AclOperation::Read, Resource::Group("it's me"));
        let expected = r"kafka-acls --remove --deny-principal 'User:*' --deny-host 10.0.0.1 --operation All --group 'it'\''s' --resource-pattern-type prefixed";
        assert_eq!(removed, expected);
    }

    #[test]
    fn names_are_quoted_for_the_shell() {
        assert_eq!(quoted(""), "''");
        assert_eq!(quoted("a;b $c"), "'a;b $c'");
        assert_eq!(quoted("a\n'\\é"), r"$'a\x0a\'\\\xc3\xa9'");
    }
}
