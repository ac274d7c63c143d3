//! The answer to "may X read Y?", from the broker's own authorizer code and the ACLs that it lists.

use std::collections::BTreeSet;

use axum::Json;
use axum::extract::Query;
use headwater_base::acl::{AclBinding, AclResourceType, CLUSTER_NAME, WILDCARD};
use headwater_base::config::node::AuthorizerConfig;
use headwater_base::{AclOperation, Principal};
use headwater_client::Admin;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_operations::acls::{host_of, why_unmatched};
use headwater_operations::passwords::{self, NODE_USERS};
use headwater_security::acl::{
    Client, Groups, Member, ProtectedResources, Protection, Rule, StandardAuthorizer, group,
};

use super::access::{acl, acl_word, acls, principal};
use crate::api::*;
use crate::console::Call;
use crate::error::Result;

const SUPER_USERS: &str = "super.users";
const ALLOW_EVERYONE: &str = "allow.everyone.if.no.acl.found";

/// A broker's authorizer, as far as the broker reports its settings.
struct Authorizer {
    rules: StandardAuthorizer,
    protected: ProtectedResources,
    /// The settings that are set, or may be, and whose values are unknown.
    hidden: Vec<&'static str>,
}

impl Authorizer {
    async fn of(call: &Call) -> Self {
        let settings = async {
            let broker = call.kafka.metadata(Some(Vec::new())).await.ok()?.brokers.first()?.node_id;
            let broker = ConfigResource::new(ResourceType::Broker, &broker.to_string());
            super::settings::describe(call, broker).await.ok()
        };
        let has_node_users =
            call.kafka.run(async |admin: &Admin| passwords::has_node_users(admin).await);
        let (settings, has_node_users) = tokio::join!(settings, has_node_users);
        let settings = settings.unwrap_or_default();

        let find = |name: &str| settings.iter().find(|it| it.name == name);
        let value = |name: &str| find(name)?.value.as_deref();
        let reported = value(SUPER_USERS).unwrap_or_default().split(';');
        // A secured node adds its own users to whatever the setting has.
        let of_nodes = NODE_USERS.iter().filter(|_| matches!(has_node_users, Ok(true)));
        let config = AuthorizerConfig {
            super_users: reported
                .filter_map(|it| Principal::parse(it.trim()))
                .chain(of_nodes.map(|name| Principal::user((*name).to_owned())))
                .collect(),
            allow_everyone_if_no_acl_found: value(ALLOW_EVERYONE)
                .is_some_and(|it| it.eq_ignore_ascii_case("true")),
        };

        let is_hidden =
            |name: &&str| settings.is_empty() || find(name).is_some_and(|it| it.sensitive);
        Self {
            rules: StandardAuthorizer(config),
            protected: ProtectedResources::read(value),
            hidden: [SUPER_USERS, ALLOW_EVERYONE].into_iter().filter(is_hidden).collect(),
        }
    }
}

/// An operation on a resource, with the ACLs of that resource.
struct Question {
    principal: Principal,
    operation: AclOperation,
    kind: AclResourceType,
    name: String,
    acls: Vec<AclBinding>,
    authorizer: Authorizer,
}

impl Question {
    /// The rule that decides, and whether the resource is protected from this client.
    fn decide(&self, host: &str, groups: &Groups) -> (Rule<'_>, bool) {
        let Self { principal, operation, kind, name, acls, authorizer } = self;
        let member = || Member { client: Client { principal, host }, groups };
        let rules = &authorizer.rules;

        // For one of the services' groups, its own ACLs stand in for those of their topics.
        let is_protected = Protection::from(&authorizer.protected).applies_to(
            member(),
            *kind,
            name,
            |operation, _| {
                let operation =
                    if *kind == AclResourceType::Topic { operation } else { AclOperation::Read };
                rules.authorize_by(acls.iter(), member(), operation).allows()
            },
        );
        let rule = match is_protected {
            true => rules.authorize_protected_by(acls.iter(), member(), *operation),
            false => rules.authorize_by(acls.iter(), member(), *operation),
        };
        (rule, is_protected)
    }

    fn allows(&self, host: &str, groups: &Groups) -> bool {
        self.decide(host, groups).0.allows()
    }

    /// Names the addresses and ranges whose ACLs reverse the decision for all other hosts.
    fn dependence_on_host(&self, groups: &Groups) -> Option<String> {
        let is_allowed = self.allows(WILDCARD, groups);
        let effective = self.acls.iter().filter(|it| why_unmatched(it).is_none());
        let mut hosts = BTreeSet::from_iter(effective.map(|it| it.entry.host.as_str()));
        hosts.retain(|host| self.allows(host, groups) != is_allowed);

        let verb = if is_allowed { "deny it" } else { "allow it only" };
        (!hosts.is_empty()).then(|| {
            let hosts = Vec::from_iter(hosts).join(", ");
            format!("ACLs {verb} from {hosts}. Enter the client's address.")
        })
    }

    /// Names the groups whose members get the opposite decision.
    fn dependence_on_groups(&self, host: &str, is_allowed: bool) -> Option<String> {
        let names = self.acls.iter().filter_map(|it| it.entry.principal.strip_prefix("Group:"));
        let mut names = BTreeSet::from_iter(names);
        names.retain(|name| self.allows(host, &Groups::from_iter([group(name)])) != is_allowed);

        let opposite = if is_allowed { "denied" } else { "allowed" };
        (!names.is_empty()).then(|| {
            let names = Vec::from_iter(names).join(" or ");
            format!("It is {opposite} if the user's token has the group {names}.")
        })
    }

    fn reason(&self, rule: Rule<'_>, is_protected: bool) -> String {
        let Self { principal, operation, .. } = self;
        match rule {
            Rule::SuperUser => format!("{principal} is a super user."),
            Rule::Acl(_) if rule.allows() => "An ACL allows it, and none denies it.".to_owned(),
            Rule::Acl(_) => "An ACL denies it, and a denial wins.".to_owned(),
            Rule::NoMatchingAcl if is_protected => {
                "The resource is protected: it needs an ACL with its name or a prefix, not one for \
                 *."
                .to_owned()
            }
            Rule::NoMatchingAcl => {
                format!("The resource has ACLs, and none allows {principal} to {operation}.")
            }
            Rule::NoAcl { allows: true } => {
                format!("The resource has no ACL, and {ALLOW_EVERYONE} is true.")
            }
            Rule::NoAcl { allows: false } => "The resource has no ACL.".to_owned(),
        }
    }

    /// Asks the broker, which knows the super users but reports only the caller's own permissions.
    async fn is_allowed_to_caller(&self, call: &Call) -> Result<Option<bool>> {
        let resource = match self.kind {
            AclResourceType::Topic => headwater_host::Resource::Topic(&self.name),
            AclResourceType::Cluster => headwater_host::Resource::Cluster,
            _ => return Ok(None),
        };
        Ok(Some(call.caller.may(self.operation, resource).await?))
    }
}

fn plain(verdict: Verdict, reason: impl Into<String>) -> Json<AccessDecision> {
    Json(AccessDecision { verdict, reason: reason.into(), acl: None, caveat: None })
}

pub(super) async fn check(
    call: Call,
    Query(query): Query<AccessQuery>,
) -> Result<Json<AccessDecision>> {
    let operation = acl_word!("operation", &query.operation, AclOperation)?;
    let kind = acl_word!("resource type", &query.resource_type, AclResourceType)?;
    let is_cluster = kind == AclResourceType::Cluster;
    let name = if is_cluster { CLUSTER_NAME.to_owned() } else { query.resource_name };
    let principal = Principal::parse(&principal(&query.principal))
        .ok_or_else(|| ApiError::invalid("A principal is TYPE:NAME."))?;
    let address = query.host.as_deref().map(str::trim).filter(|it| !it.is_empty());
    let address = (address.map(|text| text.parse().map(host_of)).transpose())
        .map_err(|_| ApiError::invalid("Enter an IP address, such as 10.0.0.7."))?;

    let acls = match acls(&call, Some((kind, name.clone()))).await {
        Err(error) if error.kind == ErrorKind::Unsupported => {
            let reason = "The cluster has no authorizer, so everything is allowed.";
            return Ok(plain(Verdict::Allowed, reason));
        }
        acls => acls?,
    };

    let is_caller = call.caller.is_authenticated()
        && principal == Principal::user(call.caller.name().to_owned());
    // The groups of other users are known only to the identity provider.
    let groups: Groups =
        call.caller.groups().iter().filter(|_| is_caller).map(|name| group(name)).collect();
    let authorizer = Authorizer::of(&call).await;
    let question = Question { principal, operation, kind, name, acls, authorizer };

    let dependence = question.dependence_on_host(&groups);
    if let (None, Some(reason)) = (&address, &dependence) {
        return Ok(plain(Verdict::DependsOnHost, reason));
    }

    let host = address.as_deref().unwrap_or(WILDCARD);
    let (rule, is_protected) = question.decide(host, &groups);
    let hidden = &question.authorizer.hidden;
    // The broker sees the console's address, so its answer counts only if no address matters.
    let of_broker = match is_caller && !rule.allows() && dependence.is_none() {
        true => question.is_allowed_to_caller(&call).await?,
        false => None,
    };
    let verdict = match of_broker {
        Some(true) => {
            let reason = "The broker allows it to you, as a super user or by its own settings.";
            return Ok(plain(Verdict::Allowed, reason));
        }
        None if rule.allows() => Verdict::Allowed,
        None if !hidden.is_empty() => Verdict::NotByAcls,
        _ => Verdict::Denied,
    };

    let of_groups = question.dependence_on_groups(host, rule.allows()).filter(|_| !is_caller);
    let of_settings = (verdict == Verdict::NotByAcls).then(|| {
        format!("The broker does not report {}, which can allow it anyway.", hidden.join(" or "))
    });
    Ok(Json(AccessDecision {
        verdict,
        reason: question.reason(rule, is_protected),
        acl: if let Rule::Acl(binding) = rule { Some(acl(binding)) } else { None },
        caveat: of_groups.into_iter().chain(of_settings).reduce(|a, b| format!("{a} {b}")),
    }))
}
