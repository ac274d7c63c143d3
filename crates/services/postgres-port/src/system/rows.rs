//! The contents of the system relations. One about objects that Headwater lacks, such as triggers,
//! is empty.

use std::rc::Rc;
use std::sync::LazyLock;

use headwater_sql::Value;

use super::catalog::{Catalog, Class, OWNER, PG_CATALOG, Row, Rows, Table, oid_of, schema_oid};
use crate::error::Result;
use crate::types::{Column, DEFINITIONS, Definition, MODIFIER_OFFSET, Type, numeric_digits};

pub(super) const UTF8: i64 = 6;
const DEFAULT_TABLESPACE: i64 = 1_663;
const DEFAULT_COLLATION: i64 = 100;
const C_COLLATION: i64 = 950;
pub(super) const BTREE: i64 = 403;
const ARRAY_RECEIVE: &str = "array_recv";

/// A row with the named values. The other columns are zero, false or empty in a table of
/// `pg_catalog`, where they cannot be NULL.
macro_rules! row {
    ($table:expr, $($name:ident: $value:expr),* $(,)?) => {
        filled($table, [$((stringify!($name), Value::from($value))),*])
    };
}

pub(super) use row;

pub(super) fn filled<const N: usize>(table: &Table, values: [(&str, Value); N]) -> Row {
    let is_standard = !table.name.starts_with("pg_");
    let default = |column: &Column| match column.ty {
        _ if is_standard => Value::Null,
        Type::BOOL => false.into(),
        Type::INT2 | Type::INT4 | Type::OID | Type::REGPROC => Value::BigInt(0),
        Type::CHAR => "".into(),
        _ => Value::Null,
    };

    let mut row = Vec::from_iter(table.columns.iter().map(default));
    for (name, value) in values {
        let index = table.columns.iter().position(|column| column.name == name);
        // All integers have one representation, so that they compare and join as they are.
        row[index.expect("the relation has the column")] = match value {
            Value::Integer(number) => Value::BigInt(number.into()),
            other => other,
        };
    }
    row
}

fn oid(ty: Type) -> i64 {
    ty.0.into()
}

fn collation(ty: Type) -> i64 {
    match ty.element().unwrap_or(ty) {
        Type::NAME => C_COLLATION,
        Type::TEXT | Type::VARCHAR | Type::BPCHAR => DEFAULT_COLLATION,
        _ => 0,
    }
}

fn storage(ty: Type) -> &'static str {
    match ty {
        Type::NUMERIC => "m",
        _ if ty.length() == -1 => "x",
        _ => "p",
    }
}

fn type_name(ty: Type) -> String {
    let name = |ty: Type| ty.definition().map_or("", |it| it.name);
    let element = ty.element().filter(|_| ty.definition().is_none());
    element.map_or_else(|| name(ty).to_owned(), |element| format!("_{}", name(element)))
}

/// The input, output, receive and send function of a type, from the name of the third.
fn conversions(receive: &str) -> [(i64, String); 4] {
    let names = ["in", "out", "recv", "send"].map(|suffix| receive.replace("recv", suffix));
    names.map(|name| (oid_of("function", &name), name))
}

/// The functions that `pg_type` names, by which some drivers recognize types.
pub(super) fn procedures() -> impl Iterator<Item = (i64, &'static str)> {
    static ALL: LazyLock<Vec<(i64, String)>> = LazyLock::new(|| {
        DEFINITIONS
            .iter()
            .map(|it| it.receive)
            .chain([ARRAY_RECEIVE, "enum_recv"])
            .flat_map(conversions)
            .collect()
    });
    ALL.iter().map(|(oid, name)| (*oid, name.as_str()))
}

fn types(table: &Table) -> Vec<Row> {
    let row = |ty: Type, Definition { category, receive, .. }: &Definition| {
        let is_array = ty.definition().is_none();
        let is_pseudo = ty == Type::UNKNOWN || !is_array && *category == "P";
        let [input, output, receive, send] =
            conversions(if is_array { ARRAY_RECEIVE } else { receive }).map(|(oid, _)| oid);
        row!(table,
            oid: oid(ty), typname: type_name(ty), typnamespace: PG_CATALOG, typowner: OWNER.0,
            typlen: i64::from(ty.length()), typbyval: (1..=8).contains(&ty.length()),
            typtype: if is_pseudo { "p" } else { "b" },
            typcategory: if is_array { "A" } else { category }, typisdefined: true, typdelim: ",",
            typelem: ty.element().map_or(0, oid), typarray: ty.array().map_or(0, oid),
            typinput: input, typoutput: output, typreceive: receive, typsend: send,
            typalign: "i", typstorage: storage(ty), typtypmod: -1, typcollation: collation(ty),
        )
    };

    let arrays = DEFINITIONS.iter().filter_map(|it| Some(row(it.ty.array()?, it)));
    DEFINITIONS.iter().map(|it| row(it.ty, it)).chain(arrays).collect()
}

fn attribute(table: &Table, class: &Class, number: i64, column: &Column) -> Row {
    let ty = column.ty;
    row!(table,
        attrelid: class.oid, attname: &*column.name, atttypid: oid(ty), attstattarget: -1,
        attlen: i64::from(ty.length()), attnum: number, attndims: i64::from(ty.element().is_some()),
        attcacheoff: -1, atttypmod: column.modifier, attbyval: (1..=8).contains(&ty.length()),
        attalign: "i", attstorage: storage(ty), attislocal: true, attcollation: collation(ty),
        attnotnull: class.is_not_null(column),
    )
}

/// The precision, its radix and the scale of a number.
fn precision(column: &Column) -> [Option<i32>; 3] {
    match column.ty {
        Type::INT2 | Type::INT4 | Type::INT8 => {
            [Some(8 * i32::from(column.ty.length())), Some(2), Some(0)]
        }
        Type::FLOAT4 => [Some(24), Some(2), None],
        Type::FLOAT8 => [Some(53), Some(2), None],
        Type::NUMERIC => {
            let (precision, scale) = numeric_digits(column.modifier).unzip();
            [precision, Some(10), scale]
        }
        _ => [None; 3],
    }
}

impl Catalog<'_> {
    /// The column by which rows of `table` can be found without the columns of all relations.
    pub(super) fn key_column(table: &Table) -> Option<usize> {
        let name = match table.name {
            "pg_attribute" => "attrelid",
            "columns" => "table_name",
            _ => return None,
        };
        table.columns.iter().position(|column| column.name == name)
    }

    /// The rows whose [`Catalog::key_column`] has the value `key`.
    pub(super) fn rows_with_key(&self, table: &Table, key: &Value) -> Result<Rows> {
        let classes = match key.as_str() {
            Some(name) => {
                self.count_steps(self.classes()?.len())?;
                self.classes()?.values().filter(|class| class.relation.name == name).collect()
            }
            None => Vec::from_iter(self.class(key)?),
        };
        self.column_rows(table, classes).map(Rc::new)
    }

    pub(super) fn rows(&self, table: &'static Table) -> Result<Rows> {
        if let Some(rows) = self.tables.borrow().get(table.name) {
            return Ok(Rc::clone(rows));
        }

        let rows = Rc::new(match table.name {
            "pg_attribute" | "columns" => self.column_rows(table, self.classes()?.values())?,
            "pg_class"
            | "pg_tables"
            | "pg_views"
            | "pg_matviews"
            | "pg_stat_user_tables"
            | "pg_statio_all_tables"
            | "tables"
            | "views" => {
                let rows = self.classes()?.values().map(|class| self.relation_row(table, class));
                rows.filter_map(Result::transpose).collect::<Result<_>>()?
            }
            "pg_index"
            | "pg_indexes"
            | "pg_stat_user_indexes"
            | "pg_constraint"
            | "table_constraints"
            | "key_column_usage"
            | "constraint_column_usage" => self.index_rows(table)?,
            "pg_description" => self.description_rows(table)?,
            "pg_depend" | "pg_rewrite" => self.rule_rows(table)?,
            _ => self.other_rows(table)?,
        });
        self.tables.borrow_mut().insert(table.name, Rc::clone(&rows));
        Ok(rows)
    }

    fn column_rows<'c>(
        &self,
        table: &Table,
        classes: impl IntoIterator<Item = &'c Class>,
    ) -> Result<Vec<Row>> {
        /// The relations that are described at once. A statement can end between two such parts.
        const DESCRIBED_AT_ONCE: usize = 128;

        let (classes, mut rows) = (Vec::from_iter(classes), Vec::new());
        for (index, &class) in classes.iter().enumerate() {
            if index % DESCRIBED_AT_ONCE == 0 {
                self.describe_all(&classes[index..classes.len().min(index + DESCRIBED_AT_ONCE)])?;
            }
            if class.index_of.is_some() && table.name == "columns" {
                continue;
            }
            for (column, number) in self.columns(class)?.iter().zip(1..) {
                self.count_steps(table.columns.len())?;
                rows.push(match table.name {
                    "columns" => self.standard_column(table, class, number, column)?,
                    _ => attribute(table, class, number, column),
                });
            }
        }
        Ok(rows)
    }

    fn standard_column(
        &self,
        table: &Table,
        class: &Class,
        number: i64,
        column: &Column,
    ) -> Result<Row> {
        let (database, ty) = (self.session.database_name, column.ty);
        let (data_type, type_schema, type_name) = match self.enum_of(ty)? {
            Some(it) => ("USER-DEFINED".to_owned(), it.schema.as_str(), it.name.clone()),
            None if ty.element().is_some() => ("ARRAY".to_owned(), "pg_catalog", type_name(ty)),
            None => (ty.format(None), "pg_catalog", type_name(ty)),
        };
        let has_length = matches!(ty, Type::VARCHAR | Type::BPCHAR) && column.modifier >= 0;
        let [precision, radix, scale] = precision(column);
        let datetime_precision = match ty {
            Type::DATE => Some(0),
            Type::TIME | Type::TIMESTAMP | Type::TIMESTAMPTZ | Type::INTERVAL => Some(6),
            _ => None,
        };

        Ok(row!(table,
            table_catalog: database, table_schema: &*class.relation.schema,
            table_name: &*class.relation.name, column_name: &*column.name, ordinal_position: number,
            is_nullable: if class.is_not_null(column) { "NO" } else { "YES" },
            data_type: data_type, numeric_precision: precision,
            numeric_precision_radix: radix, numeric_scale: scale,
            datetime_precision: datetime_precision, udt_catalog: database, udt_schema: type_schema,
            character_maximum_length: has_length.then(|| column.modifier - MODIFIER_OFFSET),
            udt_name: type_name, dtd_identifier: number.to_string(), is_self_referencing: "NO",
            is_identity: "NO", identity_cycle: "NO", is_generated: "NEVER", is_updatable: "NO",
        ))
    }

    fn relation_row(&self, table: &Table, class: &Class) -> Result<Option<Row>> {
        let (schema, name) = (&*class.relation.schema, &*class.relation.name);
        let (database, is_view) = (self.session.database_name, class.relation.is_view);
        let has_indexes = !class.relation.indexes.is_empty();
        let is_own_view = is_view && class.table.is_none();
        let is_materialized =
            is_own_view && self.session.database.is_materialized(&class.relation)?;
        let view_kind = if is_materialized { "m" } else { "v" };

        // Unlike PostgreSQL's, `information_schema` has the materialized views, because many tools
        // look only there.
        Ok(Some(match (table.name, is_view) {
            ("pg_class", _) if class.index_of.is_some() => row!(table,
                oid: class.oid, relname: name, relnamespace: schema_oid(schema), relowner: OWNER.0,
                relam: BTREE, reltuples: -1.0, relpersistence: "p", relkind: "i",
                relispopulated: true, relreplident: "n",
            ),
            _ if class.index_of.is_some() => return Ok(None),
            ("pg_class", _) => row!(table,
                oid: class.oid, relname: name, relnamespace: schema_oid(schema), relowner: OWNER.0,
                relpersistence: "p", relkind: if is_view { view_kind } else { "r" },
                relispopulated: true, relreplident: if is_view { "n" } else { "d" },
                relnatts: class.table.map(|table| table.columns.len() as i64),
                relhasindex: has_indexes, relhasrules: is_own_view,
                reltuples: self.tuple_count(class)?, relacl: self.access_list(class)?,
            ),
            ("pg_tables", false) => row!(table,
                schemaname: schema, tablename: name, tableowner: OWNER.1, hasindexes: has_indexes,
            ),
            ("pg_stat_user_tables", false) if class.table.is_none() => row!(table,
                relid: class.oid, schemaname: schema, relname: name,
                n_live_tup: self.row_count(class)?,
            ),
            ("pg_statio_all_tables", false) if class.table.is_none() => {
                row!(table, relid: class.oid, schemaname: schema, relname: name)
            }
            ("pg_matviews", true) if is_materialized => row!(table,
                schemaname: schema, matviewname: name, matviewowner: OWNER.1,
                hasindexes: has_indexes, ispopulated: true, definition: self.definition(class)?,
            ),
            ("pg_views", true) if !is_materialized => row!(table,
                schemaname: schema, viewname: name, viewowner: OWNER.1,
                definition: self.definition(class)?,
            ),
            ("tables", _) => row!(table,
                table_catalog: database, table_schema: schema, table_name: name,
                table_type: if is_view { "VIEW" } else { "BASE TABLE" },
                is_insertable_into: "NO", is_typed: "NO",
            ),
            ("views", true) => row!(table,
                table_catalog: database, table_schema: schema, table_name: name,
                view_definition: self.definition(class)?, check_option: "NONE", is_updatable: "NO",
                is_insertable_into: "NO", is_trigger_updatable: "NO", is_trigger_deletable: "NO",
                is_trigger_insertable_into: "NO",
            ),
            _ => return Ok(None),
        }))
    }

    fn other_rows(&self, table: &Table) -> Result<Vec<Row>> {
        let database = self.session.database_name;
        let roles = self.roles().into_iter();
        let is_user = |name: &str| name == self.session.user;

        Ok(match table.name {
            "pg_type" => [types(table), self.enum_rows(table)?].concat(),
            "pg_enum" => self.enum_rows(table)?,
            "pg_stat_activity" => self.activity_rows(table)?,
            "role_table_grants" | "table_privileges" => self.grant_rows(table)?,
            "pg_proc" => Vec::from_iter(procedures().map(|(oid, name)| {
                row!(table,
                    oid: oid, proname: name, pronamespace: PG_CATALOG, proowner: OWNER.0, prokind: "f",
                )
            })),
            "pg_namespace" => Vec::from_iter(self.schemas()?.into_iter().map(|(oid, name)| {
                row!(table, oid: oid, nspname: name, nspowner: OWNER.0)
            })),
            "schemata" => Vec::from_iter(self.schemas()?.into_values().map(|name| {
                row!(table, catalog_name: database, schema_name: name, schema_owner: OWNER.1)
            })),
            "pg_database" => vec![row!(table,
                oid: oid_of("database", database), datname: database, datdba: OWNER.0,
                encoding: UTF8, datlocprovider: "c", datallowconn: true, datconnlimit: -1,
                dattablespace: DEFAULT_TABLESPACE, datcollate: "C", datctype: "C.UTF-8",
            )],
            "pg_opclass" => self.operator_classes(table),
            "pg_am" => vec![row!(table, oid: BTREE, amname: "btree", amtype: "i")],
            "pg_tablespace" => {
                vec![row!(table, oid: DEFAULT_TABLESPACE, spcname: "pg_default", spcowner: OWNER.0)]
            }
            "pg_collation" => Vec::from_iter(
                [(DEFAULT_COLLATION, "default", "d"), (C_COLLATION, "C", "c")].map(
                    |(oid, name, provider)| {
                        row!(table,
                            oid: oid, collname: name, collnamespace: PG_CATALOG, collowner: OWNER.0,
                            collprovider: provider, collisdeterministic: true, collencoding: -1,
                        )
                    },
                ),
            ),
            "pg_roles" => Vec::from_iter(roles.map(|(oid, name)| {
                row!(table,
                    oid: oid, rolname: name, rolinherit: true, rolcanlogin: is_user(name),
                    rolconnlimit: -1, rolpassword: "********",
                )
            })),
            "pg_user" => Vec::from_iter(roles.filter(|(_, name)| is_user(name)).map(|(oid, name)| {
                row!(table, usesysid: oid, usename: name, passwd: "********")
            })),
            "pg_settings" => {
                let settings = self.session.settings.borrow();
                settings.all().map(|(name, value)| row!(table, name: name, setting: value)).collect()
            }
            _ => Vec::new(),
        })
    }
}
