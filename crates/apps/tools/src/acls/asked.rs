//! The resources and ACLs that a command line specifies.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use headwater_base::Resource;
use headwater_base::acl::{
    AccessControlEntry, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType,
    CLUSTER_NAME, PatternType, ResourcePattern, WILDCARD,
};

use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::jopt::OptionSet;

/// Selects resources (`ResourcePatternFilter`).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Filter {
    kind: AclResourceType,
    name: Option<String>,
    pattern: PatternType,
}

impl Filter {
    /// The ACL filter that matches every resource.
    pub(super) const EVERYTHING: Self =
        Self { kind: AclResourceType::Any, name: None, pattern: PatternType::Any };

    pub(super) fn of_pattern(pattern: &ResourcePattern) -> Self {
        let ResourcePattern { resource_type, name, pattern_type } = pattern;
        Self { kind: *resource_type, name: Some(name.clone()), pattern: *pattern_type }
    }

    /// The filter that matches `entry` on these resources, or all their ACLs if it is `None`.
    pub(super) fn with(&self, entry: Option<&AccessControlEntry>) -> AclBindingFilter {
        AclBindingFilter {
            resource_type: self.kind,
            name: self.name.clone(),
            pattern_type: self.pattern,
            principal: entry.map(|entry| entry.principal.clone()),
            host: entry.map(|entry| entry.host.clone()),
            operation: entry.map_or(AclOperation::Any, |entry| entry.operation),
            permission_type: entry.map_or(AclPermissionType::Any, |entry| entry.permission_type),
        }
    }
}

impl fmt::Display for Filter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.as_deref().unwrap_or("<any>");
        write!(
            f,
            "ResourcePattern(resourceType={}, name={name}, patternType={})",
            self.kind, self.pattern
        )
    }
}

/// ACLs by resource.
pub(super) type Rules<R> = BTreeMap<R, BTreeSet<AccessControlEntry>>;

pub(super) struct AclOptions<'a> {
    options: &'a OptionSet<'a>,
    pattern: PatternType,
    filters: BTreeSet<Filter>,
}

impl<'a> AclOptions<'a> {
    pub(super) fn of(options: &'a OptionSet<'a>) -> Result<Self, Stop> {
        let pattern = options.value("resource-pattern-type")?.unwrap_or_default().to_uppercase();
        let pattern = PatternType::ALL.iter().copied().find(|it| it.name() == pattern);
        let pattern = pattern.unwrap_or(PatternType::Unknown);
        let mut filters = BTreeSet::new();
        for (option, kind) in [
            ("topic", AclResourceType::Topic),
            ("group", AclResourceType::Group),
            ("transactional-id", AclResourceType::TransactionalId),
            ("delegation-token", AclResourceType::DelegationToken),
            ("user-principal", AclResourceType::User),
        ] {
            for name in options.values(option)? {
                // Trim all resource names except transactional ids, as Kafka does.
                let is_trimmed = kind != AclResourceType::TransactionalId;
                let name = if is_trimmed { name.trim().to_owned() } else { name };
                filters.insert(Filter { kind, name: Some(name), pattern });
            }
        }
        let is_cluster = options.has("cluster") || options.has("idempotent");
        if pattern == PatternType::Literal && is_cluster {
            filters.insert(cluster());
        }
        Ok(Self { options, pattern, filters })
    }

    /// The resources named on the command line.
    pub(super) fn filters(&self) -> &BTreeSet<Filter> {
        &self.filters
    }

    /// Builds the ACLs that `--add` should create from the command-line options.
    pub(super) fn to_add(&self, console: &mut Console) -> Result<Rules<ResourcePattern>, Stop> {
        let rows = self.options.rows();
        if !matches!(self.pattern, PatternType::Literal | PatternType::Prefixed) {
            let message = format!(
                "A '--resource-pattern-type' value of '{}' is not valid when adding acls.",
                self.pattern
            );
            return Err(usage(console, rows, &message));
        }
        let rules = self.to_remove(console)?;
        if rules.values().any(BTreeSet::is_empty) {
            let message = "You must specify one of: --allow-principal, --deny-principal when \
                           trying to add ACLs.";
            return Err(usage(console, rows, message));
        }
        let pattern = |filter: Filter| ResourcePattern {
            resource_type: filter.kind,
            name: filter.name.unwrap_or_default(),
            pattern_type: filter.pattern,
        };
        Ok(rules.into_iter().map(|(filter, entries)| (pattern(filter), entries)).collect())
    }

    /// Builds the ACLs that `--remove` should delete from the command-line options. An empty set
    /// means all ACLs of the resource.
    pub(super) fn to_remove(&self, console: &mut Console) -> Result<Rules<Filter>, Stop> {
        use AclOperation::{Create, Describe, IdempotentWrite, Read, Write};
        let (produces, consumes) = (self.options.has("producer"), self.options.has("consumer"));
        let mut rules = Rules::new();
        let mut add = |filter: &Filter, entries: &BTreeSet<AccessControlEntry>| {
            rules.entry(filter.clone()).or_default().extend(entries.iter().cloned());
        };

        if !produces && !consumes {
            let operations = self.options.values("operation")?;
            let entries = self.entries(
                &operations.iter().map(|name| operation(name.trim())).collect::<Vec<_>>(),
            )?;
            self.named(console)?.iter().for_each(|filter| add(filter, &entries));
        }

        let of = |kind| self.filters.iter().filter(move |filter| filter.kind == kind);
        if produces {
            let of_topics = self.entries(&[Write, Describe, Create])?;
            let of_ids = self.entries(&[Write, Describe])?;
            self.named(console)?;
            of(AclResourceType::Topic).for_each(|filter| add(filter, &of_topics));
            of(AclResourceType::TransactionalId).for_each(|filter| add(filter, &of_ids));
            if self.options.has("idempotent") {
                add(&cluster(), &self.entries(&[IdempotentWrite])?);
            }
        }

        if consumes {
            let (of_topics, of_groups) = (self.entries(&[Read, Describe])?, self.entries(&[Read])?);
            self.named(console)?;
            of(AclResourceType::Topic).for_each(|filter| add(filter, &of_topics));
            of(AclResourceType::Group).for_each(|filter| add(filter, &of_groups));
        }

        for (filter, entries) in &rules {
            self.check_operations(filter.kind, entries, console)?;
        }
        Ok(rules)
    }

    fn named(&self, console: &mut Console) -> Result<&BTreeSet<Filter>, Stop> {
        if self.filters.is_empty() {
            let message = "You must provide at least one resource: --topic <topic> or --cluster or \
                           --group <group> or --delegation-token <Delegation Token ID>";
            return Err(usage(console, self.options.rows(), message));
        }
        Ok(&self.filters)
    }

    /// Builds one access control entry for each combination of operation, principal and host on the
    /// command line.
    fn entries(&self, operations: &[AclOperation]) -> Result<BTreeSet<AccessControlEntry>, Stop> {
        let mut entries = BTreeSet::new();
        for (permission_type, principal, host) in [
            (AclPermissionType::Allow, "allow-principal", "allow-host"),
            (AclPermissionType::Deny, "deny-principal", "deny-host"),
        ] {
            let mut hosts = self.options.values(host)?;
            if !self.options.has(host) {
                hosts.push(WILDCARD.to_owned());
            }
            for principal in principals(self.options, principal)? {
                for host in &hosts {
                    entries.extend(operations.iter().map(|operation| AccessControlEntry {
                        principal: principal.clone(),
                        host: host.trim().to_owned(),
                        operation: *operation,
                        permission_type,
                    }));
                }
            }
        }
        Ok(entries)
    }

    fn check_operations(
        &self,
        kind: AclResourceType,
        entries: &BTreeSet<AccessControlEntry>,
        console: &mut Console,
    ) -> Result<(), Stop> {
        let mut valid = operations(kind).to_vec();
        valid.push(AclOperation::All);
        if entries.iter().all(|entry| valid.contains(&entry.operation)) {
            return Ok(());
        }
        let valid: Vec<&str> = valid.iter().map(|operation| operation.name()).collect();
        let message =
            format!("ResourceType {kind} only supports operations [{}]", valid.join(", "));
        Err(usage(console, self.options.rows(), &message))
    }
}

fn cluster() -> Filter {
    let name = Some(CLUSTER_NAME.to_owned());
    Filter { kind: AclResourceType::Cluster, name, pattern: PatternType::Literal }
}

/// The operations that apply to a resource type.
fn operations(kind: AclResourceType) -> &'static [AclOperation] {
    let resource = match kind {
        AclResourceType::Topic => Resource::Topic(""),
        AclResourceType::Group => Resource::Group(""),
        AclResourceType::TransactionalId => Resource::TransactionalId(""),
        AclResourceType::DelegationToken => Resource::DelegationToken(""),
        AclResourceType::User => Resource::User(""),
        _ => Resource::Cluster,
    };
    resource.operations()
}

/// Parses an operation name, ignoring case (`SecurityUtils.operation`).
fn operation(text: &str) -> AclOperation {
    let is_named = |it: &AclOperation| it.pascal_case_name().to_uppercase() == text.to_uppercase();
    AclOperation::ALL.iter().copied().find(is_named).unwrap_or(AclOperation::Unknown)
}

/// Returns the principals given for the command-line option `name`, checking that each has the form
/// `type:name`.
pub(super) fn principals(options: &OptionSet<'_>, name: &str) -> Result<BTreeSet<String>, Stop> {
    let principal = |text: &String| match text.trim() {
        text if text.contains(':') => Ok(text.to_owned()),
        text => {
            let message =
                format!("expected a string in format principalType:principalName but got {text}");
            Err(Thrown::illegal_argument(message).into())
        }
    };
    options.values(name)?.iter().map(principal).collect()
}
