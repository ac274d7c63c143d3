//! `headwater acls`: lists, creates and deletes ACLs.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::process::ExitCode;

use headwater_base::Resource;
use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclBindingFilter, AclOperation, AclPermissionType,
    AclResourceType, PatternType, ResourcePattern, WILDCARD,
};
use headwater_client::Admin;
use headwater_operations::acls::{host_of, refusal, why_unmatched};
use headwater_tools::table::{Screen, Table};
use serde_json::{Value, json};

use super::arguments::refuse_name_before_verb;
use super::outcomes;
use crate::failure::Failure;
use crate::remote::admin::administer;
use crate::remote::servers::ServerOption;
use crate::terminal::OutputFormat;

/// Arguments of `acls`.
#[derive(Debug, clap::Args)]
pub struct AclsArguments {
    /// Show the ACLs that apply to this user.
    user: Option<String>,
    #[command(flatten)]
    server: ServerOption,
    /// The output format.
    #[arg(long, global = true, value_enum, default_value_t = OutputFormat::Text)]
    format: OutputFormat,
    #[command(subcommand)]
    command: Option<AclsCommand>,
}

#[derive(Debug, clap::Subcommand)]
enum AclsCommand {
    /// List all ACLs, as without a command.
    List,
    /// Show the ACLs that apply to a user, including those for all users.
    #[command(visible_alias = "show")]
    Describe { user: String },
    /// Create ACLs, as in `acls create ann read --topic orders --group billing`.
    Create(Selection),
    /// Delete the ACLs that `create` makes with the same arguments.
    Delete(Selection),
}

#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("resource").required(true).multiple(true))]
struct Selection {
    /// A user name, a principal such as User:ann, or '*' for all users.
    user: String,
    /// Such as read, write, create, delete, describe, alter-configs or all. Each resource gets
    /// those that its type has.
    #[arg(required = true, value_delimiter = ',', value_parser = operation)]
    operations: Vec<AclOperation>,
    /// A topic, or '*' for all; can be repeated.
    #[arg(long, group = "resource")]
    topic: Vec<String>,
    /// A group, or '*' for all; can be repeated.
    #[arg(long, group = "resource")]
    group: Vec<String>,
    /// A transactional id, or '*' for all; can be repeated.
    #[arg(long, group = "resource", value_name = "ID")]
    transactional_id: Vec<String>,
    /// The cluster.
    #[arg(long, group = "resource")]
    cluster: bool,
    /// The names are prefixes.
    #[arg(long)]
    prefixed: bool,
    /// Deny the operations. A DENY takes precedence over every ALLOW.
    #[arg(long)]
    deny: bool,
    /// Only for clients with this IP address.
    #[arg(long, value_name = "ADDRESS")]
    host: Option<IpAddr>,
}

fn operation(text: &str) -> Result<AclOperation, Failure> {
    let plain = |name: &str| name.replace(['-', '_'], "").to_lowercase();
    let known = AclOperation::ALL
        .iter()
        .filter(|it| !matches!(it, AclOperation::Unknown | AclOperation::Any));
    known.clone().find(|it| plain(it.name()) == plain(text)).copied().ok_or_else(|| {
        let names: Vec<_> = known.map(|it| it.name().to_lowercase().replace('_', "-")).collect();
        Failure(format!("expected one of {}", names.join(", ")))
    })
}

fn principal(user: &str) -> String {
    if user.contains(':') { user.to_owned() } else { format!("User:{user}") }
}

pub fn run(arguments: &AclsArguments) -> Result<ExitCode, Failure> {
    refuse_name_before_verb(arguments.user.as_ref(), arguments.command.is_some())?;
    let format = arguments.format;
    administer(&arguments.server, async |admin| {
        let user = match &arguments.command {
            Some(AclsCommand::Create(selection)) => {
                return create(&admin, selection.bindings()?, format).await;
            }
            Some(AclsCommand::Delete(selection)) => {
                return delete(&admin, &selection.bindings()?, format).await;
            }
            Some(AclsCommand::Describe { user }) => Some(user),
            Some(AclsCommand::List) | None => arguments.user.as_ref(),
        };
        let (text, json) = render(&list(&admin, user.map(|user| principal(user))).await?);
        format.print(&text, &json).map(|()| ExitCode::SUCCESS)
    })
}

/// Lists all ACLs, or only those that apply to `principal`.
pub(super) async fn list(
    admin: &Admin,
    principal: Option<String>,
) -> headwater_client::Result<Vec<AclBinding>> {
    let any = AclBindingFilter {
        resource_type: AclResourceType::Any,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let mut acls = admin.describe_acls(&any).await?;
    acls.retain(|acl| {
        principal.as_deref().is_none_or(|it| [it, "User:*"].contains(&acl.entry.principal.as_str()))
    });
    acls.sort_by(|a, b| (&a.entry.principal, a).cmp(&(&b.entry.principal, b)));
    Ok(acls)
}

/// Formats ACLs both as a text table and as JSON.
pub(super) fn render(acls: &[AclBinding]) -> (String, Value) {
    const COLUMNS: [&str; 7] =
        ["PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "NAME", "PATTERN", "HOST"];
    let mut table = Table::new(&COLUMNS);
    let mut listed = Vec::new();
    for AclBinding { pattern, entry } in acls {
        let cells = [
            entry.principal.as_str(),
            entry.permission_type.name(),
            entry.operation.name(),
            pattern.resource_type.name(),
            &pattern.name,
            pattern.pattern_type.name(),
            &entry.host,
        ];
        table.row(cells);
        listed.push(Value::from_iter(COLUMNS.map(str::to_lowercase).into_iter().zip(cells)));
    }
    let text = if acls.is_empty() {
        "There is no ACL.\n".to_owned()
    } else {
        table.render(Screen::of_process())
    };
    (text, json!(listed))
}

/// An ACL on one line, such as `ALLOW User:ann READ on TOPIC orders`.
fn summary(AclBinding { pattern, entry }: &AclBinding) -> String {
    let AccessControlEntry { principal, host, operation, permission_type } = entry;
    let prefix = if pattern.pattern_type == PatternType::Prefixed { " prefix" } else { "" };
    let host = if host == WILDCARD { String::new() } else { format!(" from {host}") };
    format!(
        "{permission_type} {principal} {operation} on {}{prefix} {}{host}",
        pattern.resource_type, pattern.name
    )
}

pub(super) fn warn_of_unmatched(acls: &[AclBinding]) {
    for warning in BTreeSet::from_iter(acls.iter().filter_map(why_unmatched)) {
        eprintln!("Warning: {warning}");
    }
}

async fn create(
    admin: &Admin,
    acls: Vec<AclBinding>,
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    if let Some((acl, refusal)) = acls.iter().find_map(|acl| Some((acl, refusal(acl)?))) {
        let is_prefix = acl.pattern.name.len() > 1 && acl.pattern.name.ends_with('*');
        let advice =
            if is_prefix { " For a prefix, leave the * out and use --prefixed." } else { "" };
        return Err(Failure(refusal + advice));
    }

    let created = admin.create_acls(acls).await?.into_iter();
    let created = created.map(|(acl, outcome)| {
        (summary(&acl), outcome.map_err(|error| Failure::about(summary(&acl), error)))
    });
    outcomes::report("Created", "ACL", format, created)
}

async fn delete(
    admin: &Admin,
    acls: &[AclBinding],
    format: OutputFormat,
) -> Result<ExitCode, Failure> {
    let exactly = |AclBinding { pattern, entry }: AclBinding| AclBindingFilter {
        resource_type: pattern.resource_type,
        name: Some(pattern.name),
        pattern_type: pattern.pattern_type,
        principal: Some(entry.principal),
        host: Some(entry.host),
        operation: entry.operation,
        permission_type: entry.permission_type,
    };
    let results = admin.delete_acls(acls.iter().cloned().map(exactly).collect()).await?;
    let deleted = acls.iter().map(summary).zip(results).map(|(acl, (_, matches))| {
        let outcome = match matches.map(|mut matches| matches.pop()) {
            Ok(Some((_, Ok(())))) => Ok(()),
            Ok(None) => {
                Err(Failure(format!("There is no ACL {acl}. `headwater acls` lists them.")))
            }
            Ok(Some((_, Err(error)))) | Err(error) => Err(Failure::about(&acl, error)),
        };
        (acl, outcome)
    });
    outcomes::report("Deleted", "ACL", format, deleted)
}

impl Selection {
    fn bindings(&self) -> Result<Vec<AclBinding>, Failure> {
        let topics = self.topic.iter().map(|name| Resource::Topic(name));
        let groups = self.group.iter().map(|name| Resource::Group(name));
        let ids = self.transactional_id.iter().map(|name| Resource::TransactionalId(name));

        let mut acls = BTreeSet::new();
        for resource in
            topics.chain(groups).chain(ids).chain(self.cluster.then_some(Resource::Cluster))
        {
            let applies =
                |it: &AclOperation| *it == AclOperation::All || resource.operations().contains(it);
            if !self.operations.iter().any(applies) {
                let known =
                    Vec::from_iter(resource.operations().iter().map(|it| it.name())).join(", ");
                return Err(Failure(format!(
                    "A {} has only the operations {known}.",
                    resource.kind()
                )));
            }

            acls.extend(
                self.operations
                    .iter()
                    .copied()
                    .filter(applies)
                    .map(|it| self.binding(resource, it)),
            );
        }

        match self.operations.iter().find(|it| acls.iter().all(|acl| acl.entry.operation != **it)) {
            Some(unused) => {
                Err(Failure(format!("None of these resources has the operation {unused}.")))
            }
            None => Ok(acls.into_iter().collect()),
        }
    }

    fn binding(&self, resource: Resource<'_>, operation: AclOperation) -> AclBinding {
        let is_prefix = self.prefixed && resource != Resource::Cluster;
        AclBinding {
            pattern: ResourcePattern {
                resource_type: resource.kind(),
                name: resource.name().to_owned(),
                pattern_type: if is_prefix { PatternType::Prefixed } else { PatternType::Literal },
            },
            entry: AccessControlEntry {
                principal: principal(&self.user),
                host: self.host.map_or_else(|| WILDCARD.to_owned(), host_of),
                operation,
                permission_type: if self.deny {
                    AclPermissionType::Deny
                } else {
                    AclPermissionType::Allow
                },
            },
        }
    }
}
