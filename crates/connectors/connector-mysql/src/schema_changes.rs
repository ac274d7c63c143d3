//! The records of the schema change topic.

use std::slice;

use headwater_change_events::Topic;
use headwater_connect_data::SchemaType::{Boolean, Int32, Int64, String as Text};
use headwater_connect_data::{Record, Schema, SchemaBuilder, Struct, Value};
use headwater_connector_api::now_us;

use crate::ddl::Statement;
use crate::events::{Events, Source};
use crate::history::TableChange;
use crate::schema::{Column, Definition, TableId, quoted};
use crate::settings::Settings;

pub struct SchemaChanges {
    topic: Topic,
    change: Schema,
    table: Schema,
    column: Schema,
    has_comments: bool,
}

impl SchemaChanges {
    /// Creates the builder of schema change records; `None` without `include.schema.changes`.
    pub fn new(settings: &Settings, events: &Events) -> Option<Self> {
        let common = &settings.common;
        let connector = settings.class.short_name();
        let text = || Schema::optional(Text);
        let number = || Schema::optional(Int32);
        let flag = || Schema::optional(Boolean);
        let texts = || SchemaBuilder::array(Schema::string()).optional().build();
        let array = |it: &Schema| SchemaBuilder::array(it.clone()).build();

        let column = common
            .connector_struct("schema.Column")
            .field("name", Schema::string())
            .field("jdbcType", Schema::required(Int32))
            .field("nativeType", number())
            .field("typeName", Schema::string())
            .field("typeExpression", text())
            .field("charsetName", text())
            .field("length", number())
            .field("scale", number())
            .field("position", Schema::required(Int32))
            .field("optional", flag())
            .field("autoIncremented", flag())
            .field("generated", flag())
            .field("comment", text())
            .field("defaultValueExpression", text())
            .field("enumValues", texts())
            .build();

        let table = common
            .connector_struct("schema.Table")
            .optional()
            .field("defaultCharsetName", text())
            .field("primaryKeyColumnNames", texts());
        let table = table.field("columns", array(&column)).field("comment", text()).build();

        let change = common
            .connector_struct("schema.Change")
            .field("type", Schema::string())
            .field("id", Schema::string());
        let change = change.field("table", table.clone()).build();

        let topic = Topic {
            name: common.prefix.as_str().into(),
            key: common
                .connector_struct(&format!("{connector}.SchemaChangeKey"))
                .field("databaseName", Schema::string())
                .build(),
            value: common
                .connector_struct(&format!("{connector}.SchemaChangeValue"))
                .field("source", events.source_schema.clone())
                .field("ts_ms", Schema::required(Int64))
                .field("databaseName", text())
                .field("schemaName", text())
                .field("ddl", text())
                .field("tableChanges", array(&change))
                .build(),
        };

        let has_comments = common.events.has_comments;
        settings.config.includes_schema_changes.then_some(Self {
            topic,
            change,
            table,
            column,
            has_comments,
        })
    }

    /// Builds a schema change record. It goes to the first partition, so that all changes are in
    /// order.
    pub fn record(
        &self,
        events: &Events,
        source: &Source,
        ddl: &str,
        change: &TableChange,
    ) -> Record {
        let TableChange { id, kind, definition } = change;
        let name = format!(
            "\"{}\".\"{}\"",
            id.database.replace('"', "\"\""),
            id.name.replace('"', "\"\"")
        );
        let values = vec![
            (*kind).into(),
            name.into(),
            definition.as_deref().map(|it| self.table(it)).into(),
        ];
        let changes =
            (!id.is_database()).then(|| Struct::from_values(self.change.clone(), values).into());

        let source = events.source(
            source,
            &id.database,
            (!id.is_database()).then(|| id.name.clone()).into(),
        );
        let database = Value::from(id.database.clone());
        let changes = Value::Array(changes.into_iter().collect());
        let values = vec![
            source,
            (now_us() / 1000).into(),
            database.clone(),
            Value::Null,
            ddl.into(),
            changes,
        ];

        Record {
            partition: Some(0),
            headers: events.envelopes.headers().to_vec(),
            ..self.topic.record(database, values)
        }
    }

    fn table(&self, table: &Definition) -> Struct {
        let key = table.key.iter().map(|name| name.as_str().into()).collect();
        let columns = table
            .columns
            .iter()
            .zip(1..)
            .map(|(column, position)| self.column(column, position))
            .collect();
        let comment = table.comment.as_deref().filter(|_| self.has_comments).into();
        Struct::from_values(
            self.table.clone(),
            vec![table.charset.as_str().into(), Value::Array(key), Value::Array(columns), comment],
        )
    }

    fn column(&self, column: &Column, position: i32) -> Value {
        let labels: Vec<Value> = column
            .labels
            .iter()
            .map(|label| format!("'{}'", label.replace('\'', "''")).into())
            .collect();
        let values = vec![
            column.name.as_str().into(),
            column.jdbc_type().into(),
            Value::Null,
            column.type_name.as_str().into(),
            column.type_name.as_str().into(),
            column.charset.as_deref().into(),
            column.length.into(),
            column.scale.into(),
            position.into(),
            (!column.is_required).into(),
            column.is_generated.into(),
            column.is_generated.into(),
            column.comment.as_deref().filter(|_| self.has_comments).into(),
            column.default.as_deref().into(),
            Some(labels).filter(|labels| !labels.is_empty()).into(),
        ];
        Struct::from_values(self.column.clone(), values).into()
    }
}

/// Whether the `index`-th change of a statement has a record. `dropped` has the tables that the
/// statement removes.
pub fn is_published(
    (statement, index): (&Statement, usize),
    id: &TableId,
    dropped: &[TableId],
    settings: &Settings,
) -> bool {
    let former = match statement {
        Statement::AlterTable(former, _) => slice::from_ref(former),
        Statement::RenameTables(pairs) => slice::from_ref(&pairs[index].0),
        Statement::DropDatabase(_) => dropped,
        _ => &[],
    };
    former.iter().chain([id]).any(|id| settings.publishes_ddl(id))
}

/// The DDL text for the `index`-th table of a statement. A DROP or RENAME of several tables is
/// split into one statement per table.
pub fn part_of(sql: &str, statement: &Statement, index: usize) -> String {
    match statement {
        Statement::DropTables(ids) => format!("DROP TABLE {}", ids[index].quoted()),
        Statement::RenameTables(pairs) if pairs.len() > 1 => {
            let (old, new) = &pairs[index];
            format!("RENAME TABLE {} TO {}", old.quoted(), new.quoted())
        }
        _ => sql.trim().to_owned(),
    }
}

/// Builds the DROP DATABASE, CREATE DATABASE and USE statements that Debezium emits for a database
/// during a snapshot.
pub fn database_statements(name: &str, charset: &str, collation: &str) -> [String; 3] {
    let name = quoted(name);
    [
        format!("DROP DATABASE IF EXISTS {name}"),
        format!("CREATE DATABASE {name} CHARSET {charset} COLLATE {collation}"),
        format!("USE {name}"),
    ]
}
