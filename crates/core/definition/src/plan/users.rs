//! Compares users: their SCRAM credentials, ACLs and quotas.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::acl::{
    AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType, ResourcePattern,
    WILDCARD,
};
use headwater_base::config::node::SaslMechanism;

use super::{Action, Options, Plan};
use crate::model::{Authentication, User};

#[derive(Clone, Debug, Default)]
pub struct LiveUsers {
    /// The SCRAM mechanisms, by user name.
    pub credentials: BTreeMap<String, BTreeSet<SaslMechanism>>,
    /// All ACLs; `None` if the cluster has no authorizer.
    pub acls: Option<BTreeSet<AclBinding>>,
    /// By user name.
    pub quotas: BTreeMap<String, BTreeMap<String, f64>>,
    /// The principal that applies the plan, if its client's settings show it.
    pub caller: Option<String>,
    /// Whether the brokers may have `allow.everyone.if.no.acl.found=true`.
    pub may_allow_everyone: bool,
}

impl LiveUsers {
    /// Whether the caller may depend on the ACLs or the credentials of a principal. No request
    /// tells a client its principal or its groups, but a caller that removes them has ALTER on
    /// the cluster.
    fn may_be_caller(&self, principal: &str) -> bool {
        let lets_alter = |AclBinding { pattern, entry }: &AclBinding| {
            entry.principal == principal
                && pattern.resource_type == AclResourceType::Cluster
                && entry.permission_type == AclPermissionType::Allow
                && matches!(entry.operation, AclOperation::Alter | AclOperation::All)
        };
        let is_shared = principal == "User:*" || !principal.starts_with("User:");

        self.caller.as_deref() == Some(principal)
            || (self.caller.is_none() || is_shared) && self.acls.iter().flatten().any(lets_alter)
    }
}

/// The principal that a user's name has with the other kind of authentication: `User:CN=ann` with a
/// certificate, and `User:ann` without one.
fn other_principal(principal: &str, user: &User) -> Option<String> {
    let name = principal.strip_prefix("User:")?;

    match (&user.authentication, name.strip_prefix("CN=")) {
        (Authentication::Unmanaged, _) => None,
        (Authentication::External, Some(common_name)) => Some(format!("User:{common_name}")),
        _ => Some(format!("User:CN={name}")),
    }
}

fn describe_pattern(
    ResourcePattern { resource_type, name, pattern_type }: &ResourcePattern,
) -> String {
    let kind = resource_type.name().to_lowercase().replace('_', " ");

    match (resource_type, pattern_type) {
        (AclResourceType::Cluster, _) => "the cluster".to_owned(),
        (_, PatternType::Prefixed) => format!("{kind} prefix {name}"),
        _ => format!("{kind} {name}"),
    }
}

/// Such as `ALLOW User:ann READ on topic orders`.
fn describe(AclBinding { pattern, entry }: &AclBinding) -> String {
    let host = if entry.host == WILDCARD { String::new() } else { format!(" from {}", entry.host) };
    let pattern = describe_pattern(pattern);
    format!("{} {} {} on {pattern}{host}", entry.permission_type, entry.principal, entry.operation)
}

/// Whether `wide` matches every resource that `narrow` matches.
fn covers(wide: &ResourcePattern, narrow: &ResourcePattern) -> bool {
    wide.resource_type == narrow.resource_type
        && match wide.pattern_type {
            PatternType::Prefixed => narrow.name.starts_with(&wide.name),
            _ => wide == narrow || wide.name == WILDCARD,
        }
}

impl Plan {
    pub fn compare_users(
        &mut self,
        users: &BTreeMap<String, User>,
        live: &LiveUsers,
        options: &Options,
    ) {
        let mut by_principal = BTreeMap::<&str, Vec<&AclBinding>>::new();
        for acl in live.acls.iter().flatten() {
            by_principal.entry(&acl.entry.principal).or_default().push(acl);
        }

        // A name also declares that its other principal has nothing, unless that has a resource.
        let others = BTreeMap::from_iter(users.iter().filter_map(|(principal, user)| {
            let other = other_principal(principal, user).filter(|it| !users.contains_key(it))?;
            Some((other, User { place: user.place.clone(), ..User::default() }))
        }));

        for (principal, user) in users.iter().chain(&others) {
            if let Some(name) = principal.strip_prefix("User:") {
                self.compare_credentials(
                    (principal, user),
                    live.credentials.get(name),
                    live,
                    options,
                );
                self.compare_quotas(principal, user, live.quotas.get(name), options);
            }

            self.create_acls(principal, user, live);
            let present = by_principal.get(principal.as_str()).into_iter().flatten();
            let undeclared = present
                .filter(|acl| !user.acls.contains_key(acl))
                .map(|acl| (format!("ACL {}", describe(acl)), Action::DeleteAcl((*acl).clone())));
            self.prune((principal, user), undeclared.collect(), live, options);
        }

        if let Some(present) = live.acls.as_ref().filter(|_| live.may_allow_everyone) {
            self.note_changes_for_everyone(present);
        }
    }

    fn compare_credentials(
        &mut self,
        (principal, user): (&str, &User),
        present: Option<&BTreeSet<SaslMechanism>>,
        live: &LiveUsers,
        options: &Options,
    ) {
        let none = BTreeSet::new();
        let present = present.unwrap_or(&none);
        let declared = match &user.authentication {
            Authentication::Scram { mechanisms, .. } => mechanisms,
            Authentication::External => &none,
            Authentication::Unmanaged => return,
        };

        if !declared.is_subset(present) || options.set_passwords && !declared.is_empty() {
            let verb = if present.is_empty() { "create user" } else { "set the password of" };
            self.add(&user.place, principal, format!("{verb} {principal}"), Action::SetPassword);
        }

        let undeclared = present.difference(declared).map(|it| {
            (format!("credential {} of {principal}", it.name()), Action::DeleteCredential(*it))
        });
        self.prune((principal, user), undeclared.collect(), live, options);
    }

    fn compare_quotas(
        &mut self,
        principal: &str,
        user: &User,
        present: Option<&BTreeMap<String, f64>>,
        options: &Options,
    ) {
        let mut edits = BTreeMap::new();
        for (name, value) in &user.quotas {
            if present.and_then(|it| it.get(name)) != Some(value) {
                edits.insert(name.clone(), Some(*value));
            }
        }

        let undeclared = present.into_iter().flatten().filter(|it| !user.quotas.contains_key(it.0));
        for (name, value) in undeclared {
            if options.prune {
                edits.insert(name.clone(), None);
            } else {
                let message = format!("{principal} has the quota {name}={value}.");
                self.undeclared.push(user.place.problem(message));
            }
        }

        if !edits.is_empty() {
            let parts = edits.iter().map(|(name, value)| match value {
                Some(value) => format!("set {name}={value}"),
                None => format!("remove {name}"),
            });
            let summary =
                format!("change quotas of {principal}: {}", Vec::from_iter(parts).join(", "));
            self.add(&user.place, principal, summary, Action::AlterQuotas(edits));
        }
    }

    fn create_acls(&mut self, principal: &str, user: &User, live: &LiveUsers) {
        let Some(present) = &live.acls else {
            if !user.acls.is_empty() {
                let message = format!(
                    "The cluster has no authorizer, so {principal} cannot have ACLs. Enable it, or \
                     leave the ACLs out with --test-cluster."
                );
                self.block(&user.place, message);
            }
            return;
        };

        for (acl, line) in user.acls.iter().filter(|(acl, _)| !present.contains(acl)) {
            let summary = format!("create ACL {}", describe(acl));
            self.add(&user.place.at(*line), principal, summary, Action::CreateAcl(acl.clone()));
        }
    }

    /// Removes or reports the undeclared ACLs or credentials, each given with its description.
    fn prune(
        &mut self,
        (principal, user): (&str, &User),
        undeclared: Vec<(String, Action)>,
        live: &LiveUsers,
        options: &Options,
    ) {
        let is_kept = options.prune && !undeclared.is_empty() && live.may_be_caller(principal);

        for (text, action) in undeclared {
            if options.prune && !is_kept {
                self.add(&user.place, principal, format!("remove {text}"), action);
            } else {
                let reason =
                    if is_kept { " It is not pruned, because it may be your own." } else { "" };
                self.undeclared.push(user.place.problem(format!("There is the {text}.{reason}")));
            }
        }
    }

    /// With `allow.everyone.if.no.acl.found=true`, the first ACL of a resource closes it to
    /// everyone else, and removing the last one opens it.
    fn note_changes_for_everyone(&mut self, present: &BTreeSet<AclBinding>) {
        let mut remaining = present.clone();
        for change in &self.changes {
            match &change.action {
                Action::CreateAcl(acl) => drop(remaining.insert(acl.clone())),
                Action::DeleteAcl(acl) => drop(remaining.remove(acl)),
                _ => {}
            }
        }

        let mut noted = BTreeSet::new();
        for change in &self.changes {
            let (acl, others, which, effect) = match &change.action {
                Action::CreateAcl(acl) => (acl, present, "first", "everyone else loses"),
                Action::DeleteAcl(acl) => (acl, &remaining, "last", "everyone gains"),
                _ => continue,
            };

            if noted.insert(&acl.pattern)
                && !others.iter().any(|it| covers(&it.pattern, &acl.pattern))
            {
                self.notes.push(change.place.problem(format!(
                    "This is the {which} ACL of {}. If the brokers have \
                     allow.everyone.if.no.acl.found=true, {effect} access.",
                    describe_pattern(&acl.pattern)
                )));
            }
        }
    }
}
