//! Strimzi's `KafkaUser`: a principal with its credential, its ACLs and its quotas.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, CLUSTER_NAME,
    PatternType, ResourcePattern, WILDCARD,
};
use headwater_base::config::node::SaslMechanism;

use super::Resource;
use crate::model::{Authentication, Problem, SecretKey, User};
use crate::yaml::{Node, Result};

/// The annotation for a principal without its credentials, such as `Group:admins`.
pub(crate) const PRINCIPAL: &str = "headwater/principal";
/// The annotation for the SCRAM mechanisms of a password, separated by commas.
pub(crate) const MECHANISMS: &str = "headwater/scram-mechanisms";

/// Strimzi's and Kafka's names of the quotas.
pub(crate) const QUOTAS: [(&str, &str); 4] = [
    ("producerByteRate", "producer_byte_rate"),
    ("consumerByteRate", "consumer_byte_rate"),
    ("requestPercentage", "request_percentage"),
    ("controllerMutationRate", "controller_mutation_rate"),
];
/// Strimzi lacks the last two. With them, every ACL of a cluster can be exported.
pub(crate) const RESOURCE_TYPES: &[(&str, AclResourceType)] = &[
    ("topic", AclResourceType::Topic),
    ("group", AclResourceType::Group),
    ("cluster", AclResourceType::Cluster),
    ("transactionalId", AclResourceType::TransactionalId),
    ("delegationToken", AclResourceType::DelegationToken),
    ("user", AclResourceType::User),
];
/// Strimzi lacks the last three.
const OPERATIONS: &[(&str, AclOperation)] = &[
    ("Read", AclOperation::Read),
    ("Write", AclOperation::Write),
    ("Create", AclOperation::Create),
    ("Delete", AclOperation::Delete),
    ("Alter", AclOperation::Alter),
    ("Describe", AclOperation::Describe),
    ("ClusterAction", AclOperation::ClusterAction),
    ("AlterConfigs", AclOperation::AlterConfigs),
    ("DescribeConfigs", AclOperation::DescribeConfigs),
    ("IdempotentWrite", AclOperation::IdempotentWrite),
    ("All", AclOperation::All),
    ("CreateTokens", AclOperation::CreateTokens),
    ("DescribeTokens", AclOperation::DescribeTokens),
    ("TwoPhaseCommit", AclOperation::TwoPhaseCommit),
];
const PATTERNS: &[(&str, PatternType)] =
    &[("literal", PatternType::Literal), ("prefix", PatternType::Prefixed)];
const PERMISSIONS: &[(&str, AclPermissionType)] =
    &[("allow", AclPermissionType::Allow), ("deny", AclPermissionType::Deny)];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Method {
    Tls,
    ExternalTls,
    Scram,
}

/// Returns the user with its principal.
pub(super) fn read(resource: &Resource<'_>, notes: &mut Vec<Problem>) -> Result<(String, User)> {
    let Resource { place, name, .. } = resource;
    let spec =
        resource.spec.with_fields(&["authentication", "authorization", "quotas", "template"])?;

    let (method, secret) = spec.optional("authentication", authentication)?.unzip();
    let principal = match (resource.annotation(PRINCIPAL), method) {
        (Some(annotation), _) => other_principal(annotation, spec)?,
        (None, Some(Method::Tls | Method::ExternalTls)) => format!("User:CN={name}"),
        (None, _) => format!("User:{name}"),
    };
    if method == Some(Method::Tls) {
        notes.push(place.problem(format!("No certificate is issued for CN={name}.")));
    }

    let authentication = match (method, resource.annotation(MECHANISMS)) {
        (Some(Method::Scram), annotation) => Authentication::Scram {
            secret: secret.flatten(),
            mechanisms: annotation
                .map_or(Ok([Authentication::DEFAULT_MECHANISM].into()), mechanisms)?,
        },
        (_, Some(annotation)) => {
            return Err(annotation.invalid(format!("{MECHANISMS} needs the type scram-sha-512.")));
        }
        _ if resource.annotation(PRINCIPAL).is_some() => Authentication::Unmanaged,
        _ => Authentication::External,
    };

    let user = User {
        place: place.clone(),
        authentication,
        acls: spec.optional("authorization", |it| acls(it, &principal))?.unwrap_or_default(),
        quotas: spec.optional("quotas", quotas)?.unwrap_or_default(),
    };
    Ok((principal, user))
}

fn mechanisms(annotation: &Node) -> Result<BTreeSet<SaslMechanism>> {
    let invalid = || {
        annotation.invalid(format!("{MECHANISMS} can list only SCRAM-SHA-256 and SCRAM-SHA-512."))
    };
    let scram = |name: &str| SaslMechanism::of(name.trim()).filter(|it| it.scram_type().is_some());
    annotation.text()?.split(',').map(|name| scram(name).ok_or_else(invalid)).collect()
}

fn other_principal(annotation: &Node, spec: &Node) -> Result<String> {
    let principal = annotation.text()?;
    let quotas = spec.get("quotas").filter(|_| !principal.starts_with("User:"));
    if let Some(field) = spec.get("authentication").or(quotas) {
        let message =
            format!("A resource with {PRINCIPAL} can have only ACLs, and a user's quotas.");
        return Err(field.invalid(message));
    }

    match principal.split_once(':') {
        Some((kind, name)) if !kind.is_empty() && !name.is_empty() => Ok(principal.to_owned()),
        _ => Err(annotation.invalid(format!("{PRINCIPAL} must be TYPE:NAME, as in Group:admins."))),
    }
}

fn authentication(node: &Node) -> Result<(Method, Option<SecretKey>)> {
    const METHODS: [(&str, Method); 3] = [
        ("scram-sha-512", Method::Scram),
        ("tls", Method::Tls),
        ("tls-external", Method::ExternalTls),
    ];

    node.with_fields(&["type", "password", "validityDays", "renewalDays"])?;
    let method = node.require("type")?.choice(&METHODS)?;

    match node.get("password") {
        Some(password) if method != Method::Scram => {
            Err(password.invalid("Only the type scram-sha-512 has a password."))
        }
        _ => Ok((method, node.optional("password", secret_key)?)),
    }
}

fn secret_key(password: &Node) -> Result<SecretKey> {
    let source = password.with_fields(&["valueFrom"])?.require("valueFrom")?;
    let reference = source.with_fields(&["secretKeyRef"])?.require("secretKeyRef")?;
    reference.with_fields(&["name", "key", "optional"])?;

    Ok(SecretKey {
        name: reference.require("name")?.name_text()?,
        key: reference.require("key")?.name_text()?,
    })
}

fn acls(authorization: &Node, principal: &str) -> Result<BTreeMap<AclBinding, usize>> {
    authorization.with_fields(&["type", "acls"])?.require("type")?.choice(&[("simple", ())])?;

    let mut acls = BTreeMap::new();
    for rule in authorization.optional("acls", Node::items)?.unwrap_or_default() {
        rule.with_fields(&["resource", "operations", "operation", "type", "host"])?;
        let pattern = pattern(rule.require("resource")?)?;
        let host = rule.optional("host", Node::name_text)?.unwrap_or_else(|| WILDCARD.to_owned());
        let permission_type = rule.optional("type", |it| it.choice(PERMISSIONS))?;

        // `operation` is the older field, which Strimzi refuses beside the newer one.
        if let Some(older) = rule.get("operation").filter(|_| rule.get("operations").is_some()) {
            return Err(older.invalid("Give either operation or operations."));
        }
        let listed = rule.optional("operations", Node::items)?.unwrap_or_default();
        let operations = Vec::from_iter(listed.iter().chain(rule.get("operation")));
        if operations.is_empty() {
            return Err(rule.invalid("The ACL has no operations."));
        }

        for operation in operations {
            let entry = AccessControlEntry {
                principal: principal.to_owned(),
                host: host.clone(),
                operation: operation.choice(OPERATIONS)?,
                permission_type: permission_type.unwrap_or(AclPermissionType::Allow),
            };
            acls.insert(AclBinding { pattern: pattern.clone(), entry }, rule.line);
        }
    }
    Ok(acls)
}

fn pattern(resource: &Node) -> Result<ResourcePattern> {
    resource.with_fields(&["type", "name", "patternType"])?;
    let resource_type = resource.require("type")?.choice(RESOURCE_TYPES)?;
    let pattern_type = resource.optional("patternType", |it| it.choice(PATTERNS))?;

    Ok(ResourcePattern {
        resource_type,
        name: match resource_type {
            AclResourceType::Cluster => CLUSTER_NAME.to_owned(),
            _ => resource.require("name")?.name_text()?,
        },
        pattern_type: pattern_type.unwrap_or(PatternType::Literal),
    })
}

fn quotas(node: &Node) -> Result<BTreeMap<String, f64>> {
    node.with_fields(&QUOTAS.map(|(field, _)| field))?;

    let mut quotas = BTreeMap::new();
    for (field, name) in QUOTAS {
        let Some(quota) = node.get(field) else { continue };
        let text = quota.text()?;
        let value = text.parse().ok().filter(|it: &f64| it.is_finite() && *it > 0.0);
        let invalid = || quota.invalid(format!("{field} must be a positive number, not '{text}'."));
        quotas.insert(name.to_owned(), value.ok_or_else(invalid)?);
    }
    Ok(quotas)
}
