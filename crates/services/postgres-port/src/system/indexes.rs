//! Primary keys and indexes, as rows of the system relations and as statements.

use headwater_sql::Value;
use headwater_sql::ast::Direction;

use super::casts::quote_identifier;
use super::catalog::{Catalog, Class, OWNER, PG_CATALOG, Row, Table, oid_of, schema_oid};
use super::rows::{BTREE, filled, row};
use crate::error::Result;
use crate::types::{DEFINITIONS, Type};

/// The primary key of a table, or an index of a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Index {
    pub name: String,
    pub columns: Vec<(String, Direction)>,
    pub is_unique: bool,
    pub is_primary: bool,
}

impl Index {
    pub fn primary_key(table: &str, columns: impl IntoIterator<Item = String>) -> Index {
        let ascending = Direction { descending: false, nulls_first: false };
        let columns = columns.into_iter().map(|name| (name, ascending)).collect();
        Index { name: format!("{table}_pkey"), columns, is_unique: true, is_primary: true }
    }

    fn column_list(&self) -> String {
        let column = |(name, direction): &(String, Direction)| {
            let order = match (direction.descending, direction.nulls_first) {
                (false, false) => "",
                (false, true) => " NULLS FIRST",
                (true, true) => " DESC",
                (true, false) => " DESC NULLS LAST",
            };
            quote_identifier(name) + order
        };
        Vec::from_iter(self.columns.iter().map(column)).join(", ")
    }
}

/// An index with its own row of `pg_class`, and that of its relation.
#[derive(Clone, Copy)]
pub(super) struct Indexed<'c> {
    class: &'c Class,
    pub index: &'c Index,
    pub table: &'c Class,
}

impl Indexed<'_> {
    fn constraint_oid(self) -> i64 {
        oid_of("constraint", &self.class.oid.to_string())
    }

    /// The result of `pg_get_indexdef`, whose pretty form leaves out a schema that is not needed.
    pub fn definition(self, is_pretty: bool) -> String {
        let Indexed { index, table, .. } = self;
        format!(
            "CREATE {}INDEX {} ON {} USING btree ({})",
            if index.is_unique { "UNIQUE " } else { "" },
            quote_identifier(&index.name),
            if is_pretty { table.shortest_name() } else { table.qualified_name() },
            index.column_list()
        )
    }
}

impl Catalog<'_> {
    pub(super) fn index<'c>(&'c self, class: &'c Class) -> Result<Option<Indexed<'c>>> {
        let Some((table, position)) = class.index_of else { return Ok(None) };
        let table = &self.classes()?[&table];
        Ok(Some(Indexed { class, index: &table.relation.indexes[position], table }))
    }

    fn indexes(&self) -> Result<Vec<Indexed<'_>>> {
        self.count_steps(self.classes()?.len())?;
        self.classes()?.values().filter_map(|class| self.index(class).transpose()).collect()
    }

    /// The result of `pg_get_constraintdef`.
    pub(super) fn constraint_definition(&self, oid: i64) -> Result<Option<String>> {
        let found = self.indexes()?.into_iter().find(|it| it.constraint_oid() == oid);
        Ok(found.map(|key| format!("PRIMARY KEY ({})", key.index.column_list())))
    }

    /// The rows of a system relation about indexes or constraints.
    pub(super) fn index_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for indexed in self.indexes()? {
            match table.name {
                "pg_index" | "pg_indexes" => rows.extend(self.index_row(table, indexed)?),
                "pg_stat_user_indexes" => {
                    let Indexed { class, index, table: Class { oid, relation, .. } } = indexed;
                    rows.push(row!(table,
                        relid: *oid, indexrelid: class.oid, schemaname: &*relation.schema,
                        relname: &*relation.name, indexrelname: &*index.name,
                    ));
                }
                _ if indexed.index.is_primary => rows.extend(self.key_rows(table, indexed)?),
                _ => {}
            }
        }
        Ok(rows)
    }

    /// The numbers of the indexed columns; `None` if their relation shows no columns.
    fn column_numbers(&self, Indexed { index, table, .. }: Indexed<'_>) -> Result<Option<Value>> {
        let columns = self.columns(table)?;
        let number = |(name, _): &(String, Direction)| {
            Some(Value::BigInt(columns.iter().position(|it| it.name == *name)? as i64 + 1))
        };
        Ok(index.columns.iter().map(number).collect::<Option<Vec<_>>>().map(Value::from))
    }

    fn index_row(&self, table: &Table, indexed: Indexed<'_>) -> Result<Option<Row>> {
        let Indexed { class, index, table: Class { oid, relation, .. } } = indexed;
        if table.name == "pg_indexes" {
            return Ok(Some(row!(table,
                schemaname: &*relation.schema, tablename: &*relation.name, indexname: &*index.name,
                indexdef: indexed.definition(false),
            )));
        }

        let each = |value: fn(&Direction) -> i64| {
            Value::array(index.columns.iter().map(|(_, it)| Value::BigInt(value(it))))
        };
        let count = index.columns.len() as i64;
        let columns = self.columns(indexed.table)?;
        let class_of = |(name, _): &(String, Direction)| {
            let column = columns.iter().find(|column| column.name == *name);
            Value::BigInt(column.map_or(0, |it| oid_of(OPERATOR_CLASS, &operator_class(it.ty))))
        };
        let classes = Value::array(index.columns.iter().map(class_of));
        Ok(self.column_numbers(indexed)?.map(|numbers| {
            row!(table,
                indexrelid: class.oid, indrelid: *oid, indnatts: count, indnkeyatts: count,
                indisunique: index.is_unique, indisprimary: index.is_primary, indimmediate: true,
                indisvalid: true, indisready: true, indislive: true, indkey: numbers,
                indcollation: each(|_| 0), indclass: classes,
                indoption: each(|it| i64::from(it.descending) + 2 * i64::from(it.nulls_first)),
            )
        }))
    }

    fn key_rows(&self, table: &Table, key: Indexed<'_>) -> Result<Vec<Row>> {
        let (database, name) = (self.session.database_name, &*key.index.name);
        let (schema, relation) = (&*key.table.relation.schema, &*key.table.relation.name);
        let columns = key.index.columns.iter().map(|(column, _)| column.as_str());

        Ok(match table.name {
            "pg_constraint" => Vec::from_iter(self.column_numbers(key)?.map(|numbers| {
                row!(table,
                    oid: key.constraint_oid(), conname: name, connamespace: schema_oid(schema),
                    contype: "p", convalidated: true, conrelid: key.table.oid,
                    conindid: key.class.oid, confupdtype: " ", confdeltype: " ", confmatchtype: " ",
                    conislocal: true, connoinherit: true, conkey: numbers,
                )
            })),
            "table_constraints" => vec![row!(table,
                constraint_catalog: database, constraint_schema: schema, constraint_name: name,
                table_catalog: database, table_schema: schema, table_name: relation,
                constraint_type: "PRIMARY KEY", is_deferrable: "NO", initially_deferred: "NO",
                enforced: "YES",
            )],
            "key_column_usage" => Vec::from_iter(columns.zip(1_i64..).map(|(column, position)| {
                row!(table,
                    constraint_catalog: database, constraint_schema: schema, constraint_name: name,
                    table_catalog: database, table_schema: schema, table_name: relation,
                    column_name: column, ordinal_position: position,
                )
            })),
            _ => Vec::from_iter(columns.map(|column| {
                row!(table,
                    constraint_catalog: database, constraint_schema: schema, constraint_name: name,
                    table_catalog: database, table_schema: schema, table_name: relation,
                    column_name: column,
                )
            })),
        })
    }
}

const OPERATOR_CLASS: &str = "operator class";

/// The name of the default operator class for a type.
fn operator_class(ty: Type) -> String {
    let name = match ty.definition() {
        _ if ty == Type::VARCHAR => "text",
        Some(definition) => definition.name,
        None if ty.is_user_defined() => "enum",
        None => "array",
    };
    format!("{name}_ops")
}

impl Catalog<'_> {
    /// The rows of `pg_opclass`.
    pub(super) fn operator_classes(&self, table: &Table) -> Vec<Row> {
        let sorted = DEFINITIONS.iter().filter(|it| !["P", "X"].contains(&it.category));
        let own =
            sorted.filter(|it| it.ty != Type::VARCHAR).map(|it| (operator_class(it.ty), it.ty.0));
        // These two are for the pseudo-types `anyarray` and `anyenum`.
        let generic = [("array_ops".to_owned(), 2_277), ("enum_ops".to_owned(), 3_500)];

        let class = |(name, input): (String, u32)| {
            row!(table,
                oid: oid_of(OPERATOR_CLASS, &name), opcmethod: BTREE, opcname: &*name,
                opcnamespace: PG_CATALOG, opcowner: OWNER.0, opcintype: i64::from(input), opcdefault: true,
            )
        };
        own.chain(generic).map(class).collect()
    }
}
