//! `kafka-acls`: lists, adds and removes ACLs (`org.apache.kafka.tools.AclCommand`).
//!
//! Kafka prints resources and ACLs in hash order; this tool sorts them by name.

mod asked;
mod options;
mod requests;

use std::io::IsTerminal as _;

use headwater_base::acl::{AccessControlEntry, AclBinding, AclBindingFilter, ResourcePattern};
use headwater_client::Admin;

use crate::cluster::{bootstrap_properties, with_admin};
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::jopt::{OptionSet, parse};
use crate::json::Json;
use crate::table::Table;
use asked::{AclOptions, Filter};

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    match run(arguments, console) {
        Ok(()) => 0,
        Err(Stop::Exit(code)) => code,
        Err(Stop::Thrown(thrown)) => {
            // Print the error and the first line of the stack trace; Kafka prints the whole trace.
            console.line(format!("Error while executing ACL command: {}", thrown.text()));
            console.line(format!("{}\n", thrown.described()));
            1
        }
    }
}

fn run(arguments: &[String], console: &mut Console) -> Result<(), Stop> {
    let (format, arguments) = crate::format::take(arguments)?;
    let options = match parse(options::OPTIONS, false, &arguments) {
        Ok(options) => options,
        Err(error) => {
            return Err(crate::command_line::usage(console, options::OPTIONS, &error.to_string()));
        }
    };
    options::check(console, &options, &arguments)?;
    let value = |name: &str| options.value(name);
    let file = value("command-config")?;
    let servers = value("bootstrap-server")?;
    let controllers = value("bootstrap-controller")?;
    let properties =
        bootstrap_properties(file.as_deref(), servers.as_deref(), controllers.as_deref())?;
    with_admin(&properties, async |admin| {
        if options.has("add") {
            add(admin, &options, console).await
        } else if options.has("remove") {
            remove(admin, &options, console).await
        } else {
            list(admin, &options, format, console).await
        }
    })
}

async fn add(admin: &Admin, options: &OptionSet<'_>, console: &mut Console) -> Result<(), Stop> {
    let asked = AclOptions::of(options)?;
    for (pattern, entries) in asked.to_add(console)? {
        let existing = requests::describe(admin, &Filter::of_pattern(&pattern).with(None)).await?;
        let acls = entries.into_iter().map(|entry| AclBinding { pattern: pattern.clone(), entry });
        let (known, new): (Vec<AclBinding>, Vec<AclBinding>) =
            acls.partition(|acl| existing.contains(acl));
        for acl in known {
            console.line(format!("Acl {acl} already exists."));
        }
        if !new.is_empty() {
            let entries = lines(new.iter().map(|acl| &acl.entry));
            console.line(format!("Adding ACLs for resource `{pattern}`: \n {entries}\n"));
            console.flush();
            requests::create(admin, new).await?;
        }
    }
    Ok(())
}

async fn remove(admin: &Admin, options: &OptionSet<'_>, console: &mut Console) -> Result<(), Stop> {
    let asked = AclOptions::of(options)?;
    for (filter, entries) in asked.to_remove(console)? {
        let question = if entries.is_empty() {
            format!(
                "Are you sure you want to delete all ACLs for resource filter `{filter}`? (y/n)"
            )
        } else {
            let entries = lines(entries.iter());
            format!(
                "Are you sure you want to remove ACLs: \n {entries}\n from resource filter \
                 `{filter}`? (y/n)"
            )
        };
        if options.has("force") || confirms(&question, console)? {
            let filters: Vec<AclBindingFilter> = match entries.is_empty() {
                true => vec![filter.with(None)],
                false => entries.iter().map(|entry| filter.with(Some(entry))).collect(),
            };
            requests::delete(admin, filters).await?;
        }
    }
    Ok(())
}

/// Prompts for confirmation. Without a terminal, fails with the same exception as Kafka.
fn confirms(question: &str, console: &mut Console) -> Result<bool, Stop> {
    console.line(question);
    console.flush();
    if !(std::io::stdin().is_terminal() && std::io::stdout().is_terminal()) {
        let message = "Cannot invoke \"java.io.Console.readLine()\" because the return value of \
                       \"java.lang.System.console()\" is null";
        return Err(Thrown::new("java.lang.NullPointerException", message).into());
    }
    let mut answer = String::new();
    std::io::stdin()
        .read_line(&mut answer)
        .map_err(|error| Thrown::new("java.io.IOException", error.to_string()))?;
    Ok(answer.trim_end_matches(['\n', '\r']).eq_ignore_ascii_case("y"))
}

async fn list(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let asked = AclOptions::of(options)?;

    let mut acls = Vec::new();
    let filters = match asked.filters() {
        filters if filters.is_empty() => vec![Filter::EVERYTHING.with(None)],
        filters => filters.iter().map(|filter| filter.with(None)).collect(),
    };
    for filter in &filters {
        acls.extend(requests::describe(admin, filter).await?);
    }
    acls.sort_unstable();
    acls.dedup();

    let principals = asked::principals(options, "principal")?;
    if format == Format::Kafka {
        if principals.is_empty() {
            show(&acls, console);
        }
        for principal in &principals {
            console.line(format!("ACLs for principal `{principal}`"));
            let own = acls.iter().filter(|acl| acl.entry.principal == *principal);
            show(&own.cloned().collect::<Vec<_>>(), console);
        }
        return Ok(());
    }

    acls.retain(|acl| principals.is_empty() || principals.contains(&acl.entry.principal));
    if format == Format::Json {
        console.line(Json::Array(acls.iter().map(json).collect()).to_string());
    } else {
        let mut table = Table::new(&[
            "RESOURCE",
            "NAME",
            "PATTERN",
            "PRINCIPAL",
            "HOST",
            "OPERATION",
            "PERMISSION",
        ]);
        for AclBinding { pattern, entry } in acls {
            table.row([
                pattern.resource_type.to_string(),
                pattern.name,
                pattern.pattern_type.to_string(),
                entry.principal,
                entry.host,
                entry.operation.to_string(),
                entry.permission_type.to_string(),
            ]);
        }
        table.show(console);
    }

    Ok(())
}

/// Prints sorted ACLs, grouped by resource.
fn show(acls: &[AclBinding], console: &mut Console) {
    for same in acls.chunk_by(|a, b| a.pattern == b.pattern) {
        let entries = lines(same.iter().map(|acl| &acl.entry));
        console.line(format!("Current ACLs for resource `{}`:\n{entries}\n", same[0].pattern));
    }
}

fn lines<'a>(entries: impl Iterator<Item = &'a AccessControlEntry>) -> String {
    entries.map(|entry| format!("\t{entry}")).collect::<Vec<_>>().join("\n")
}

fn json(acl: &AclBinding) -> Json {
    let ResourcePattern { resource_type, name, pattern_type } = &acl.pattern;
    Json::object([
        ("resourceType", Json::text(resource_type.name())),
        ("name", Json::text(name)),
        ("patternType", Json::text(pattern_type.name())),
        ("principal", Json::text(&acl.entry.principal)),
        ("host", Json::text(&acl.entry.host)),
        ("operation", Json::text(acl.entry.operation.name())),
        ("permissionType", Json::text(acl.entry.permission_type.name())),
    ])
}
