//! Writes the catalog as a script, in which each statement follows those that it depends on.

use std::collections::BTreeSet;

use headwater_host::platform::definition::Export;
use headwater_host::{AclOperation, Resource};
use headwater_sql::ast::{AllTables, ConnectorKind, Create, Literal, Subject, TableMapping};
use headwater_sql::postgres::TIME_ZONE;
use headwater_sql::{
    Catalog, Collection, CollectionKind, Column, ColumnRole, Dialect, Index, IndexColumn, KEYWORDS,
    PersistentQuery, PlainView, SinkGroup, SourceOrSink, SqlFunction, is_altered,
    written_identifier,
};

use super::{existing_state, is_fixed};
use crate::failure::Result;
use crate::properties::{self, ERROR_POLICY, OFFSET_RESET, Properties};
use crate::server::Call;
use crate::statements::inspect::spelled;
use crate::statements::managed::compare::{exported_url, is_excluded};
use crate::statements::visible_statement;

const CREDENTIALS: &str =
    "-- For a new cluster, add the user, the password and the parameters to the URL.\n";
const LISTED: &str = "-- FOR ALL TABLES cannot express what ADD TABLES has given this source, so this \
                      list is only for a new cluster.\n";

fn name(name: &str) -> String {
    if KEYWORDS.contains(&name) { format!("`{name}`") } else { spelled(name, false) }
}

/// The name of a relation in a script that creates it again. A view can then get another key.
fn relation(catalog: &Catalog, key: &str) -> String {
    let own = catalog.relation_name(key).filter(|it| it.in_ksqldb() != key);
    let is_view = catalog.collection(key).is_none_or(|source| source.is_view);
    own.filter(|_| is_view).map_or_else(|| name(key), ToString::to_string)
}

fn string(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

fn joined(parts: impl Iterator<Item = String>) -> String {
    Vec::from_iter(parts).join(", ")
}

/// Ends a statement, and keeps what looks like a variable from being substituted.
fn terminated(statement: &str) -> String {
    let statement = statement.trim_end_matches(';');
    let mut parts = statement.split("${");
    let mut text = parts.next().unwrap_or_default().to_owned();

    for part in parts {
        let after_name = part.trim_start_matches(|it: char| it.is_alphanumeric() || it == '_');
        text += if after_name.starts_with('}') { "$${" } else { "${" };
        text += part;
    }
    text + ";\n"
}

pub(crate) async fn export(call: &Call) -> Result<Export> {
    let state = existing_state(call).await?;
    let visible = call.visible_topics(&state).await?;
    let administers = call.caller.may(AclOperation::Alter, Resource::Cluster).await?;

    let mut catalog = state.catalog.clone();
    catalog.complete_replacements()?;
    let mut script = Script {
        catalog: &catalog,
        defaults: properties::stored(call.server.context.settings(), &Properties::new()),
        statements: Vec::new(),
    };
    let mut hidden = 0;

    for schema in catalog.created_schemas() {
        let statement = format!("CREATE SCHEMA IF NOT EXISTS {}", written_identifier(schema));
        script.statements.push(terminated(&statement));
    }
    for (type_name, ty) in catalog.types() {
        script.statements.push(terminated(&format!("CREATE TYPE {} AS {ty}", name(type_name))));
    }

    let (sources, sinks): (Vec<_>, Vec<_>) =
        catalog.connectors().partition(|it| it.kind == ConnectorKind::Source);
    match administers {
        true => sources.iter().for_each(|source| script.add_connector(source, &source.database)),
        false => hidden += sources.len() + sinks.len(),
    }

    let captured = catalog.collections().filter(|it| administers && it.capture.is_some());
    captured.for_each(|table| script.add_indexes(table));

    let mut functions = Vec::from_iter(catalog.functions());
    let is_hidden =
        |input: &String| catalog.collection(input).is_some_and(|it| !visible.contains(&it.topic));
    hidden += functions.extract_if(.., |function| function.inputs.iter().any(is_hidden)).count();

    let mut views = Vec::from_iter(catalog.plain_views());
    hidden += views.extract_if(.., |view| view.inputs.iter().any(is_hidden)).count();

    let ordered = in_order(&catalog);
    for (index, source) in ordered.iter().enumerate() {
        script.add_inlined(&mut functions, &mut views, &ordered[index..]);
        if visible.contains(&source.topic)
            && !visible_statement(call, &state, source).await?.is_empty()
        {
            script.add_source(source);
        } else {
            hidden += 1;
        }
    }

    script.add_inlined(&mut functions, &mut views, &[]);

    for query in catalog.queries().filter(|query| query.owner.is_none()) {
        let mut used = query.plan.sources().into_iter().chain(&query.plan.sink);
        match used.all(|source| visible.contains(&source.topic)) {
            true => script.add_query(&query.statement, query, true),
            false => hidden += 1,
        }
    }

    let is_visible = |key: &String| {
        catalog.collections_behind(key).iter().all(|source| visible.contains(&source.topic))
    };
    for (subject, text) in catalog.comments().filter(|it| it.0.relation().is_none_or(is_visible)) {
        script.add_comment(subject, text);
    }

    if administers {
        for sink in sinks.iter().filter(|it| it.group.is_none()) {
            script.add_connector(sink, &exported_url(call, sink).await?);
        }
        for group in catalog.sink_groups() {
            let Some(member) = catalog.members_of(&group.name).pop() else { continue };
            script.add_sink_group(group, &exported_url(call, member).await?);
        }
    }
    Ok(Export { script: script.statements.join("\n"), hidden })
}

/// The streams, tables and views that are no tables of a source, each after its inputs.
fn in_order(catalog: &Catalog) -> Vec<&Collection> {
    let mut waiting = Vec::from_iter(catalog.collections().filter(|it| it.capture.is_none()));
    let mut ordered = Vec::new();

    while !waiting.is_empty() {
        let names = BTreeSet::from_iter(waiting.iter().map(|it| &it.name));
        let is_ready = |source: &&Collection| {
            let Some(query) = catalog.materializer(&source.name) else { return true };
            let behind = query.plain_views.iter().flat_map(|key| catalog.collections_behind(key));
            let mut inputs = query.plan.sources().into_iter().chain(behind);
            inputs.all(|it| it.name == source.name || !names.contains(&it.name))
        };

        // Declarations come first, because one may be that of a query's topic.
        let (mut ready, rest): (Vec<_>, Vec<_>) = waiting.iter().copied().partition(is_ready);
        if ready.is_empty() {
            ordered.extend(rest);
            break;
        }
        ready.sort_by_key(|it| catalog.materializer(&it.name).is_some());
        ordered.extend(ready);
        waiting = rest;
    }
    ordered
}

struct Script<'a> {
    catalog: &'a Catalog,
    /// The properties that a query gets without any SET.
    defaults: Properties,
    statements: Vec<String>,
}

impl Script<'_> {
    /// Adds the functions and plain views that read none of the `later` relations, each after those
    /// that it uses.
    fn add_inlined(
        &mut self,
        functions: &mut Vec<&SqlFunction>,
        views: &mut Vec<&PlainView>,
        later: &[&Collection],
    ) {
        loop {
            let is_ready = |inputs: &BTreeSet<String>, calls: &BTreeSet<String>| {
                later.iter().all(|source| !inputs.contains(&source.name))
                    && views.iter().all(|view| !inputs.contains(&view.key))
                    && functions.iter().all(|function| !calls.contains(&function.name))
            };
            let function = functions.iter().position(|it| is_ready(&it.inputs, &it.calls));
            let view = views.iter().position(|it| is_ready(&it.inputs, &it.calls));

            match (function, view) {
                (Some(index), _) => {
                    self.statements.push(terminated(&functions.remove(index).statement));
                }
                (_, Some(index)) => {
                    let PlainView { statement, time_zone, .. } = views.remove(index);
                    let zone = time_zone.iter().map(|zone| (TIME_ZONE.to_owned(), zone.clone()));
                    self.add_with_properties(statement, &zone.collect());
                }
                _ => return,
            }
        }
    }

    fn add_comment(&mut self, subject: &Subject, text: &str) {
        let exact = |key: &str| self.catalog.written_name(key).unwrap_or_else(|| name(key));
        let subject = match subject {
            Subject::Schema(schema) => format!("SCHEMA {}", written_identifier(schema)),
            Subject::Relation(key) => format!("TABLE {}", exact(key)),
            Subject::Column(key, column) => {
                // The comment of a column stays in the catalog when a replacement leaves that out.
                if let Some(source) = self.catalog.collection(key)
                    && source.columns.iter().all(|it| source.spellings.of(&it.name) != *column)
                {
                    return;
                }
                format!("COLUMN {}.{}", exact(key), written_identifier(column))
            }
        };
        self.statements.push(terminated(&format!("COMMENT ON {subject} IS {}", string(text))));
    }

    fn add_source(&mut self, source: &Collection) {
        let stored = self.catalog.stored_statement(source);
        let has_select = stored.as_ref().is_some_and(|it| it.query.is_some());

        match (self.catalog.materializer(&source.name), stored) {
            (Some(query), _) => self.add_query(self.catalog.statement_of(source), query, false),
            // The query was terminated, and must not start again.
            (None, Some(stored)) if has_select || is_altered(source, &stored) => {
                self.statements.push(terminated(&declaration(source, &stored)));
            }
            (None, _) => self.statements.push(terminated(&source.statement)),
        }
        self.add_indexes(source);
    }

    /// Adds the indexes of a view or a captured table.
    fn add_indexes(&mut self, source: &Collection) {
        for index in self.catalog.indexes_of(&source.name) {
            self.statements.push(terminated(&create_index(self.catalog, index)));
        }
    }

    /// Adds a statement with the properties that it was run with.
    fn add_query(&mut self, statement: &str, query: &PersistentQuery, needs_offset_reset: bool) {
        let mut own = query.properties.clone();
        own.retain(|name, value| {
            let is_default_of_views =
                query.plan.is_view() && name == ERROR_POLICY && value == "fail";
            self.defaults.get(name) != Some(value) && !is_fixed(query, name) && !is_default_of_views
        });
        // Without it, a query that is created from the script would have other values.
        let dialect = query.plan.dialect();
        let default =
            self.defaults.get(Dialect::DEFAULT_PROPERTY).and_then(|it| Dialect::named(it));
        if needs_offset_reset && dialect != default.unwrap_or(Dialect::Postgres) {
            own.insert(Dialect::PROPERTY.to_owned(), dialect.name().to_lowercase());
        }
        if needs_offset_reset {
            own.entry(OFFSET_RESET.to_owned()).or_insert_with(|| "latest".to_owned());
        }
        self.add_with_properties(statement, &own);
    }

    /// Adds a statement between SET and UNSET.
    fn add_with_properties(&mut self, statement: &str, own: &Properties) {
        let set =
            own.iter().map(|(name, value)| format!("SET {} = {}", string(name), string(value)));
        let unset = own.keys().map(|name| format!("UNSET {}", string(name)));
        let all = set.chain([statement.to_owned()]).chain(unset);
        self.statements.push(all.map(|statement| terminated(&statement)).collect());
    }

    fn has_own_name(&self, table: &TableMapping) -> bool {
        let name = self.catalog.relation_name(&table.sql_name);
        name.is_some_and(|it| it.name == table.table && Some(&it.schema) == table.schema.as_ref())
    }

    fn add_connector(&mut self, connector: &SourceOrSink, url: &str) {
        let (own_name, url) = (name(&connector.name), string(url));

        let statement = match (connector.kind, &connector.tables[..]) {
            (ConnectorKind::Sink, [table]) => {
                let (input, table) =
                    (relation(self.catalog, &table.sql_name), database_table(table));
                format!("CREATE SINK {own_name} FROM {input} INTO {url} TABLE {table}")
                    + history(connector.keeps_history)
            }
            (_, tables)
                if let Some(all) = &connector.all_tables
                    && tables.iter().all(|it| {
                        it.columns.is_empty() && self.has_own_name(it) && !is_excluded(all, it)
                    }) =>
            {
                format!("CREATE SOURCE {own_name} FROM {url}\n  FOR ALL TABLES{}", except(all))
            }
            (_, tables) => {
                let tables = joined(tables.iter().map(source_table));
                let note = if connector.all_tables.is_some() { LISTED } else { "" };
                format!("{note}CREATE SOURCE {own_name} FROM {url}\n  FOR TABLES ({tables})")
            }
        };
        self.statements.push(CREDENTIALS.to_owned() + &terminated(&statement));
    }

    fn add_sink_group(&mut self, group: &SinkGroup, url: &str) {
        let statement = format!(
            "CREATE SINK {} FROM SOURCE {}{}\n  INTO {} SCHEMA {}{}",
            name(&group.name),
            name(&group.source),
            except(&group.tables),
            string(url),
            in_database(&group.schema),
            history(group.keeps_history)
        );
        self.statements.push(CREDENTIALS.to_owned() + &terminated(&statement));
    }
}

fn except(all: &AllTables) -> String {
    let excluded = joined(all.excluded.iter().map(|(schema, table)| {
        let schema = schema.iter().map(|schema| in_database(schema) + ".");
        schema.chain([in_database(table)]).collect()
    }));
    if excluded.is_empty() { excluded } else { format!(" EXCEPT ({excluded})") }
}

fn history(keeps_history: bool) -> &'static str {
    if keeps_history { " WITH HISTORY" } else { "" }
}

fn in_database(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn database_table(table: &TableMapping) -> String {
    let schema = table.schema.iter().map(|schema| in_database(schema) + ".");
    schema.chain([in_database(&table.table)]).collect()
}

fn source_table(table: &TableMapping) -> String {
    let columns = match &table.columns[..] {
        [] => String::new(),
        columns => format!(" ({})", joined(columns.iter().map(|it| in_database(it)))),
    };
    format!("{}{columns} AS {}", database_table(table), name(&table.sql_name))
}

fn create_index(catalog: &Catalog, index: &Index) -> String {
    let column = |column: &IndexColumn| {
        IndexColumn { name: name(&column.name), ..column.clone() }.to_string()
    };
    let unique = if index.is_unique { "UNIQUE " } else { "" };
    let columns = joined(index.columns.iter().map(column));
    let (own_name, view) = (name(index.unqualified_name()), relation(catalog, &index.view));
    format!("CREATE {unique}INDEX {own_name} ON {view} ({columns})")
}

/// A CREATE without a query, with the columns that a stream or table has now.
fn declaration(source: &Collection, stored: &Create) -> String {
    let column = |Column { name: column, ty, role }: &Column| {
        let role = match role {
            ColumnRole::Value => String::new(),
            ColumnRole::Key if source.kind == CollectionKind::Table => " PRIMARY KEY".to_owned(),
            ColumnRole::Key => " KEY".to_owned(),
            ColumnRole::Headers => " HEADERS".to_owned(),
            ColumnRole::Header(header) => format!(" HEADER({})", string(header)),
        };
        format!("{} {ty}{role}", name(column))
    };

    // A query inherits what its statement leaves out.
    let mut properties = vec![
        ("KAFKA_TOPIC".to_owned(), string(&source.topic)),
        ("KEY_FORMAT".to_owned(), string(source.key_format.format.name())),
        ("VALUE_FORMAT".to_owned(), string(source.value_format.format.name())),
    ];
    if let Some(window) = source.window {
        properties.push(("WINDOW_TYPE".to_owned(), string(window.name())));
        let size = window.size_ms().map(|size| string(&format!("{size} MILLISECONDS")));
        properties.extend(size.map(|size| ("WINDOW_SIZE".to_owned(), size)));
    }
    for (key, value) in &stored.properties {
        if key.text != "FORMAT" && properties.iter().all(|(known, _)| *known != key.text) {
            let value = if let Literal::String(text) = value { string(text) } else { value.text() };
            properties.push((key.text.clone(), value));
        }
    }

    format!(
        "CREATE {} {} ({})\n  WITH ({})",
        source.kind.to_string().to_uppercase(),
        name(&source.name),
        joined(source.columns.iter().map(column)),
        joined(properties.iter().map(|(key, value)| format!("{key} = {value}")))
    )
}
