//! Records changes of the catalog, and denied statements, in the audit log. A statement's text is
//! left out: it can have secrets.

use axum::http::StatusCode;
use headwater_host::audit::{self, Category, Event, Outcome};
use headwater_sql::CollectionKind;
use headwater_sql::ast::{ConnectorKind, GrantTarget, Manage, ManageAction, Name, Statement};

use super::Executed;
use crate::catalog::State;
use crate::failure::Result;
use crate::ksql::entity::Entity;
use crate::server::Call;

pub(super) fn record(
    call: &Call,
    state: &State,
    statement: &Statement,
    outcome: &Result<Executed>,
) {
    // A statement with IF EXISTS or IF NOT EXISTS returns a warning if it changes nothing.
    if let Ok(Executed::Entity(Entity::Warning { .. })) = outcome {
        return;
    }

    let status = outcome.as_ref().map_or_else(|failure| failure.status(), |_| StatusCode::OK);
    let event = match change(statement) {
        Some((action, resource)) => audit::change(action, status).resource(resource),
        None if status == StatusCode::FORBIDDEN => {
            Event::new(Category::Denial, Outcome::Denied, "Statement")
        }
        None => return,
    };

    // Audit the error message only for an authorization failure. Other messages may quote more than
    // resource names.
    call.caller.audit(match outcome {
        Ok(_) if let Statement::Manage(manage) = statement => {
            let after = call.server.catalog.get().map(|log| log.current()).unwrap_or_default();
            event.detail(data_flow(&after, manage))
        }
        Ok(_) => event.detail(sources(state, statement)),
        Err(failure) if status == StatusCode::FORBIDDEN => event.detail(&failure.message),
        Err(_) => event,
    });
}

/// Names what a source or sink reads and writes, after a statement that can change that. The
/// catalog has the database's address without credentials and parameters.
fn data_flow(state: &State, Manage { name, action, .. }: &Manage) -> String {
    use ManageAction::{AddTables, Adopt, Refresh, SetUrl};

    let mut all = state.catalog.members_of(&name.text);
    let can_change = action.verb() == "CREATE"
        || matches!(action, AddTables(_) | SetUrl(_) | Adopt)
        || *action == Refresh && !all.is_empty();
    all.extend(state.catalog.connector(&name.text));
    let Some(managed) = all.first().filter(|_| can_change) else { return String::new() };

    let topics = all.iter().flat_map(|it| state.catalog.tables_of(it));
    let topics = Vec::from_iter(topics.map(|table| format!("TOPIC {}", table.topic))).join(", ");
    let tables = all
        .iter()
        .flat_map(|it| &it.tables)
        .map(|table| format!("TABLE {}", table.qualified_table()));
    let tables = Vec::from_iter(tables).join(", ");

    let database = &managed.database;
    match managed.kind {
        ConnectorKind::Source => format!("reads from {database} {tables}; writes {topics}"),
        ConnectorKind::Sink => format!("reads {topics}; writes to {database} {tables}"),
    }
}

/// Names the topics that a statement's persistent query reads.
fn sources(state: &State, statement: &Statement) -> String {
    // The statement's relations begin with the stream or table that it replaces or inserts into.
    let targets = match statement {
        Statement::Create(create) => usize::from(create.or_replace),
        Statement::InsertSelect { .. } => 1,
        _ => return String::new(),
    };
    let describe = |name: &Name| match state.catalog.collection(&name.text) {
        Some(source) => format!("TOPIC {}", source.topic),
        None => name.text.clone(),
    };
    let read = Vec::from_iter(statement.relations().into_iter().skip(targets).map(describe));
    if read.is_empty() { String::new() } else { format!("reads {}", read.join(", ")) }
}

/// The audit action and resource of a statement that changes the catalog. Connector changes are
/// audited by Connect.
fn change(statement: &Statement) -> Option<(&'static str, String)> {
    let source = |kind: &CollectionKind, name: &Name| {
        format!("{} {}", if *kind == CollectionKind::Table { "TABLE" } else { "STREAM" }, name.text)
    };
    let query = |id: &Option<String>| format!("QUERY {}", id.as_deref().unwrap_or("ALL"));
    Some(match statement {
        Statement::Create(it) if it.or_replace => ("CREATE OR REPLACE", source(&it.kind, &it.name)),
        Statement::Create(it) => ("CREATE", source(&it.kind, &it.name)),
        Statement::InsertSelect { target, .. } => {
            ("INSERT INTO", source(&CollectionKind::Stream, target))
        }
        Statement::Drop { kind, name, delete_topic: true, .. } => {
            ("DROP, DELETE TOPIC", source(kind, name))
        }
        Statement::Drop { kind, name, .. } => ("DROP", source(kind, name)),
        Statement::Alter { kind, name, .. } => ("ALTER", source(kind, name)),
        Statement::Object(it) => {
            let (action, kind, name) = it.summary();
            (action, format!("{kind} {name}"))
        }
        Statement::CreateType { name, .. } => ("CREATE", format!("TYPE {}", name.text)),
        Statement::DropType { name, .. } => ("DROP", format!("TYPE {}", name.text)),
        Statement::CreateFunction(it) => (
            if it.or_replace { "CREATE OR REPLACE" } else { "CREATE" },
            format!("FUNCTION {}", it.name.text),
        ),
        Statement::DropFunction { name, .. } => ("DROP", format!("FUNCTION {}", name.text)),
        Statement::CreateIndex(create) => {
            let name = create.name.as_ref().map_or(String::new(), |name| format!("{} ", name.text));
            ("CREATE", format!("INDEX {name}ON {}", create.view.text))
        }
        Statement::DropIndex { name, .. } => ("DROP", format!("INDEX {}", name.text)),
        Statement::Manage(Manage { kind, name, action }) => {
            let action = match (action, kind) {
                (ManageAction::Drop { deletes_rows: true, .. }, ConnectorKind::Source) => {
                    "DROP, DELETE TOPIC"
                }
                (ManageAction::Drop { deletes_rows: true, .. }, ConnectorKind::Sink) => {
                    "DROP, DELETE TABLE"
                }
                (ManageAction::DropTables { deletes_topics: true, .. }, _) => "ALTER, DELETE TOPIC",
                _ => action.verb(),
            };
            (action, format!("{} {}", kind.keyword(), name.text))
        }
        Statement::Grant(grant) => {
            let target = match &grant.target {
                GrantTarget::Relations(names) => {
                    Vec::from_iter(names.iter().map(|name| name.text.as_str())).join(", ")
                }
                GrantTarget::Schemas(names) => format!("ALL TABLES IN SCHEMA {}", names.join(", ")),
                GrantTarget::Entrance => return None,
            };
            (grant.verb(), format!("SELECT ON {target} FOR {}", grant.principals.join(", ")))
        }
        Statement::Pause(id) => ("PAUSE", query(id)),
        Statement::Resume(id) => ("RESUME", query(id)),
        Statement::AlterQuery { id, .. } => ("ALTER", format!("QUERY {id}")),
        Statement::Acknowledge(id) => ("ACKNOWLEDGE", format!("QUERY {id}")),
        Statement::Terminate(id) => ("TERMINATE", query(id)),
        _ => return None,
    })
}
