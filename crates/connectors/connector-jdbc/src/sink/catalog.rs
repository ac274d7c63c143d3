//! Reads a target table's column details, unique indexes and triggers from the database catalog,
//! and determines whether the order of writes to it matters.

use std::collections::BTreeMap;

use headwater_database::{Connection, Dialect, Result, Row, TableName};

use super::widening::ElementType;

const PADDED_COLLATION: &str = "utf8mb4_bin";

/// A table's definition. It is read again for each batch, and a change invalidates mappings and
/// prepared statements.
#[derive(Debug, PartialEq)]
pub(super) struct Definition {
    pub columns: BTreeMap<String, ColumnDefinition>,
    /// The columns of each unique index. They are read only for MySQL.
    pub unique_indexes: Vec<Vec<String>>,
    pub triggers: Triggers,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ColumnDefinition {
    /// The column's type name without a length: the base type for a domain, and the element type
    /// for an array.
    pub type_name: String,
    /// Whether the column's collation compares strings byte by byte, apart from trailing spaces, so
    /// that different strings are different keys.
    pub compares_bytes: bool,
    /// Whether the column has a collation of MySQL under which different strings can be equal.
    pub merges_texts: bool,
    /// Whether the column is `GENERATED ALWAYS AS IDENTITY`, so that an UPDATE cannot set it.
    pub is_insert_only: bool,
    /// Whether the database supplies a value if an INSERT omits the column.
    pub has_default: bool,
    /// The digits of a second that the column keeps, if it has a time.
    pub fraction_digits: Option<usize>,
    /// The type of a PostgreSQL array's elements, if they are numbers, dates or times.
    pub element_type: Option<ElementType>,
    /// Further column attributes, used only to detect a changed definition.
    details: String,
}

impl ColumnDefinition {
    /// Like `type_name`, which is empty on SQLite because a type's name does not limit its values.
    pub(super) fn declared_type(&self) -> &str {
        match self.type_name.as_str() {
            "" => self.details.split(' ').next().unwrap_or_default(),
            name => name,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Triggers {
    None,
    /// The table's triggers run as each row is written.
    Immediate,
    /// The table has PostgreSQL AFTER triggers, which run only after a statement has written all
    /// its rows.
    AfterStatement,
}

impl Definition {
    /// Reads a table's definition from the database catalog. The result has no columns if the table
    /// does not exist.
    pub(super) async fn read(connection: &mut Connection, table: &TableName) -> Result<Self> {
        let queries = Queries::new(table, connection.dialect());
        let column = |row: &Row| {
            let text = |index: usize| {
                row.get(index).and_then(|cell| cell.to_text()).unwrap_or_default().into_owned()
            };
            let flag = |index: usize| row.get(index).is_some_and(|cell| cell.is_true());
            (
                text(0),
                ColumnDefinition {
                    type_name: text(1),
                    compares_bytes: flag(2),
                    merges_texts: flag(8),
                    is_insert_only: flag(3),
                    has_default: flag(4),
                    details: text(5),
                    fraction_digits: text(6).parse().ok(),
                    element_type: ElementType::parse(&text(7)),
                },
            )
        };
        Ok(Self {
            columns: connection.query(&queries.columns()).await?.iter().map(column).collect(),
            unique_indexes: connection.mysql_unique_indexes(table).await?,
            triggers: match connection.query_cell(&queries.triggers()).await?.to_integer() {
                None => Triggers::None,
                Some(0) => Triggers::Immediate,
                Some(_) => Triggers::AfterStatement,
            },
        })
    }
}

/// Whether changes to different rows of `table` can be reordered: it is a plain table without a
/// foreign key, rule or second unique constraint.
pub(super) async fn has_independent_rows(
    connection: &mut Connection,
    table: &TableName,
) -> Result<bool> {
    let sql = Queries::new(table, connection.dialect()).independence();
    Ok(connection.query_cell(&sql).await?.is_true())
}

/// The collation for text keys on MySQL. `utf8mb4_bin` ignores trailing spaces, so it is only the
/// choice for a server that has no other binary collation.
pub(super) async fn key_collation(connection: &mut Connection) -> Result<String> {
    let sql = "SELECT MIN(collation_name) FROM information_schema.collations WHERE collation_name \
               IN ('utf8mb4_0900_bin', 'utf8mb4_nopad_bin')";
    Ok(connection.query_cell(sql).await?.into_text().unwrap_or_else(|| PADDED_COLLATION.to_owned()))
}

/// A table whose rows a delete from `table` removes or changes.
pub(super) async fn cascading_child(
    connection: &mut Connection,
    table: &TableName,
) -> Result<Option<String>> {
    let sql = Queries::new(table, connection.dialect()).cascade();
    Ok(connection.query_cell(&sql).await?.into_text())
}

/// A warning if a foreign key makes a delete from the table remove or change other rows.
pub(super) async fn cascade_warning(
    connection: &mut Connection,
    table: &TableName,
) -> Result<Option<String>> {
    Ok(cascading_child(connection, table).await?.map(|child| {
        format!(
            "A foreign key from {child} to {table} has an ON DELETE action. A delete that is \
             repeated after a crash can remove or change newer rows of {child}. Drop that foreign \
             key, or run `headwater connectors verify` after a crash."
        )
    }))
}

/// Builds the catalog queries for one table. The text fields are SQL expressions.
struct Queries {
    dialect: Dialect,
    schema: String,
    name: String,
    /// PostgreSQL's OID of the table.
    oid: String,
    /// A subquery for the OIDs of the table and its partitions.
    tree: String,
}

impl Queries {
    fn new(table: &TableName, dialect: Dialect) -> Self {
        let literal = |text: &str| dialect.literal(&text.into());
        let oid = format!("to_regclass({})", literal(&dialect.quote_table(table)));
        Self {
            dialect,
            schema: table.schema.as_deref().map_or("DATABASE()".to_owned(), literal),
            name: literal(&table.name),
            tree: format!("(SELECT {oid} UNION SELECT relid FROM pg_partition_tree({oid}))"),
            oid,
        }
    }

    fn columns(&self) -> String {
        let Self { schema, name, oid, .. } = self;
        match self.dialect {
            Dialect::Postgres => format!(
                "SELECT attname, ltrim(base.typname, '_'), collisdeterministic, attidentity = 'a',
                   atthasdef OR attidentity <> '' OR t.typdefault IS NOT NULL,
                   concat_ws(' ', attrelid, atttypid, atttypmod, attnotnull, attgenerated,
                     (SELECT indkey FROM pg_index WHERE indrelid = attrelid AND indisprimary)),
                   CASE WHEN base.typname IN ('time', 'timetz', 'timestamp', 'timestamptz')
                     THEN coalesce(nullif(greatest(atttypmod, t.typtypmod), -1), 6) END,
                   (SELECT format_type(coalesce(nullif(e.typbasetype, 0), e.oid), greatest(atttypmod, t.typtypmod, e.typtypmod))
                     FROM pg_type e WHERE e.typarray = base.oid AND e.oid = base.typelem)
                 FROM pg_attribute JOIN pg_type t ON t.oid = atttypid JOIN pg_type base ON base.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
                   LEFT JOIN pg_collation c ON c.oid = attcollation
                 WHERE attrelid = {oid} AND attnum > 0 AND NOT attisdropped"
            ),
            Dialect::MySql => format!(
                "SELECT column_name, data_type, RIGHT(collation_name, 4) = '_bin' AND data_type <> 'enum', 0,
                   column_default IS NOT NULL OR extra LIKE '%auto_increment%', CONCAT_WS(' ', column_type, is_nullable, extra),
                   datetime_precision, NULL, collation_name NOT REGEXP '_(0900|nopad)_bin$' AND data_type <> 'enum'
                 FROM information_schema.columns WHERE table_schema = {schema} AND table_name = {name}"
            ),
            Dialect::Sqlite => format!(
                "SELECT name, '', 0, 0, dflt_value IS NOT NULL, type || ' ' || `notnull` || pk || \
                 hidden FROM pragma_table_xinfo({name})"
            ),
        }
    }

    /// The catalog query for the table's triggers. Its result is NULL if there are none, 1 if one
    /// runs after the whole statement, and otherwise 0.
    fn triggers(&self) -> String {
        let Self { schema, name, tree, .. } = self;
        match self.dialect {
            // The bits 2 and 64 of `tgtype` mean BEFORE and INSTEAD OF.
            Dialect::Postgres => format!(
                "SELECT max((tgtype & 66 = 0)::int) FROM pg_trigger WHERE tgrelid IN {tree} AND \
                 NOT tgisinternal AND tgenabled <> 'D'"
            ),
            Dialect::MySql => format!(
                "SELECT 0 FROM information_schema.triggers WHERE event_object_schema = {schema} \
                 AND event_object_table = {name}"
            ),
            Dialect::Sqlite => format!(
                "SELECT 0 FROM sqlite_schema WHERE type = 'trigger' AND tbl_name = {name} COLLATE \
                 NOCASE"
            ),
        }
    }

    /// Builds the SQL query for the name of one table whose foreign key references this table with
    /// ON DELETE CASCADE, SET NULL or SET DEFAULT. The query returns NULL if there is none.
    fn cascade(&self) -> String {
        let Self { schema, name, tree, .. } = self;
        match self.dialect {
            Dialect::Postgres => format!(
                "SELECT min(conrelid::regclass::text) FROM pg_constraint WHERE confdeltype IN \
                 ('c', 'n', 'd') AND confrelid IN {tree}"
            ),
            // Also filter on `constraint_schema`; otherwise MariaDB opens every table on the server
            // to run this query.
            Dialect::MySql => format!(
                "SELECT MIN(table_name) FROM information_schema.referential_constraints WHERE constraint_schema = {schema}
                   AND unique_constraint_schema = {schema} AND referenced_table_name = {name} AND delete_rule IN ('CASCADE', 'SET NULL')"
            ),
            Dialect::Sqlite => format!(
                "SELECT min(t.name) FROM sqlite_schema t, pragma_foreign_key_list(t.name) k
                 WHERE t.type = 'table' AND k.`table` = {name} COLLATE NOCASE AND k.on_delete IN ('CASCADE', 'SET NULL', 'SET DEFAULT')"
            ),
        }
    }

    fn independence(&self) -> String {
        let Self { schema, name, oid, tree, .. } = self;
        match self.dialect {
            Dialect::Postgres => format!(
                "SELECT bool_and(relkind IN ('r', 'p') AND NOT relhasrules AND NOT relrowsecurity
                   AND NOT (relispartition AND c.oid = {oid}) AND NOT (relhassubclass AND relkind = 'r')
                   AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisunique OR indisexclusion) AND NOT indisprimary))
                   AND NOT EXISTS (SELECT FROM pg_constraint WHERE contype = 'f' AND (conrelid IN {tree} OR confrelid IN {tree}))
                 FROM pg_class c WHERE c.oid IN {tree}"
            ),
            // On MySQL, allow reordering row changes only if the user has the TRIGGER privilege on
            // the whole database. Without it, the catalog may hide triggers and referencing tables.
            Dialect::MySql => format!(
                "SELECT table_type = 'BASE TABLE'
                   AND EXISTS (SELECT 1 FROM (SELECT grantee, privilege_type FROM information_schema.user_privileges UNION ALL
                       SELECT grantee, privilege_type FROM information_schema.schema_privileges WHERE {schema} LIKE table_schema) p
                     WHERE privilege_type = 'TRIGGER' AND REPLACE(grantee, CHAR(39), '') = CURRENT_USER())
                   AND NOT EXISTS (SELECT 1 FROM information_schema.statistics WHERE table_schema = {schema} AND table_name = {name}
                     AND non_unique = 0 AND (index_name <> 'PRIMARY' OR sub_part IS NOT NULL))
                   AND NOT EXISTS (SELECT 1 FROM information_schema.referential_constraints
                     WHERE constraint_schema = {schema} AND table_name = {name} OR unique_constraint_schema = {schema} AND referenced_table_name = {name})
                 FROM information_schema.tables WHERE table_schema = {schema} AND table_name = {name}"
            ),
            // Never reorder writes on SQLite: its statements need no network round trip, so that
            // would save little.
            Dialect::Sqlite => "SELECT 0".to_owned(),
        }
    }
}
