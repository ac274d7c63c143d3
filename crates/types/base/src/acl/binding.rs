//! ACLs and ACL filters (`AclBinding`, `AclBindingFilter`).

use std::fmt;

use super::codes::{AclOperation, AclPermissionType, AclResourceType, PatternType};

/// The wildcard that matches every resource name or host.
pub const WILDCARD: &str = "*";

/// The resources that an ACL applies to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ResourcePattern {
    /// The resource type.
    pub resource_type: AclResourceType,
    /// The resource name, a prefix, or [`WILDCARD`].
    pub name: String,
    /// Whether `name` is a literal or a prefix.
    pub pattern_type: PatternType,
}

/// Allows or denies an operation to a principal on a host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AccessControlEntry {
    /// A principal, written as `User:name`.
    pub principal: String,
    /// The client's address, or [`WILDCARD`].
    pub host: String,
    /// The operation that the ACL allows or denies.
    pub operation: AclOperation,
    /// Whether the ACL allows or denies the operation.
    pub permission_type: AclPermissionType,
}

/// An ACL.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AclBinding {
    /// The resources that the ACL applies to.
    pub pattern: ResourcePattern,
    /// The ACL's principal, host, operation and permission type.
    pub entry: AccessControlEntry,
}

/// An ACL filter. `None` and `Any` match everything.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AclBindingFilter {
    /// Matches ACLs with this resource type.
    pub resource_type: AclResourceType,
    /// Matches ACLs with this resource name.
    pub name: Option<String>,
    /// How the name is compared; `Match` selects every ACL that applies to the named resource.
    pub pattern_type: PatternType,
    /// Matches ACLs with this principal.
    pub principal: Option<String>,
    /// Matches ACLs with this host.
    pub host: Option<String>,
    /// Matches ACLs with this operation.
    pub operation: AclOperation,
    /// Matches ACLs with this permission type.
    pub permission_type: AclPermissionType,
}

impl AclBindingFilter {
    /// Whether the filter matches an ACL.
    #[must_use]
    pub fn matches(&self, acl: &AclBinding) -> bool {
        let is =
            |wanted: &Option<String>, value: &String| wanted.as_ref().is_none_or(|it| it == value);
        self.matches_pattern(&acl.pattern)
            && is(&self.principal, &acl.entry.principal)
            && is(&self.host, &acl.entry.host)
            && (self.operation == AclOperation::Any || self.operation == acl.entry.operation)
            && (self.permission_type == AclPermissionType::Any
                || self.permission_type == acl.entry.permission_type)
    }

    fn matches_pattern(&self, pattern: &ResourcePattern) -> bool {
        if self.resource_type != AclResourceType::Any && self.resource_type != pattern.resource_type
        {
            return false;
        }
        let is_open = matches!(self.pattern_type, PatternType::Any | PatternType::Match);
        if !is_open && self.pattern_type != pattern.pattern_type {
            return false;
        }
        match (&self.name, self.pattern_type, pattern.pattern_type) {
            (None, ..) => true,
            (Some(name), PatternType::Match, PatternType::Prefixed) => {
                name.starts_with(&pattern.name)
            }
            (Some(name), PatternType::Match, _) => {
                *name == pattern.name || pattern.name == WILDCARD
            }
            (Some(name), ..) => *name == pattern.name,
        }
    }
}

impl fmt::Display for ResourcePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { resource_type, name, pattern_type } = self;
        write!(
            f,
            "ResourcePattern(resourceType={resource_type}, name={name}, patternType={pattern_type})"
        )
    }
}

impl fmt::Display for AccessControlEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { principal, host, operation, permission_type } = self;
        write!(
            f,
            "(principal={principal}, host={host}, operation={operation}, \
             permissionType={permission_type})"
        )
    }
}

impl fmt::Display for AclBinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "(pattern={}, entry={})", self.pattern, self.entry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_match_as_in_kafka() {
        let acl = |name: &str, pattern_type| AclBinding {
            pattern: ResourcePattern {
                resource_type: AclResourceType::Topic,
                name: name.to_owned(),
                pattern_type,
            },
            entry: AccessControlEntry {
                principal: "User:a".to_owned(),
                host: WILDCARD.to_owned(),
                operation: AclOperation::Read,
                permission_type: AclPermissionType::Allow,
            },
        };
        let acls = [
            acl("foo", PatternType::Literal),
            acl("fo", PatternType::Prefixed),
            acl("foo", PatternType::Prefixed),
            acl("*", PatternType::Literal),
            acl("bar", PatternType::Literal),
        ];

        let taken = |name: Option<&str>, pattern_type| {
            let filter = AclBindingFilter {
                resource_type: AclResourceType::Any,
                name: name.map(str::to_owned),
                pattern_type,
                principal: None,
                host: None,
                operation: AclOperation::Any,
                permission_type: AclPermissionType::Any,
            };
            (0..acls.len()).filter(|at| filter.matches(&acls[*at])).collect::<Vec<_>>()
        };

        assert_eq!(taken(Some("foo"), PatternType::Match), [0, 1, 2, 3]);
        assert_eq!(taken(Some("foo"), PatternType::Any), [0, 2]);
        assert_eq!(taken(Some("foo"), PatternType::Literal), [0]);
        assert_eq!(taken(Some("foo"), PatternType::Prefixed), [2]);
        assert_eq!(taken(None, PatternType::Prefixed), [1, 2]);
        assert_eq!(taken(None, PatternType::Match), [0, 1, 2, 3, 4]);
    }
}
