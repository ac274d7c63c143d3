//! The relations that one query can see, with their OIDs, and the limits on that query's work.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::LazyLock;

pub(super) use headwater_sql::postgres::SYSTEM_SCHEMAS;
use headwater_sql::{EnumType, RelationName, Value};

use super::activity::Activity;
use super::casts::quote_identifier;
use super::indexes::Index;
use super::objects::Comments;
use crate::error::{Error, Result, state};
use crate::limits::{MAX_BYTES, MAX_STEPS};
use crate::settings::Settings;
use crate::types::{Column, FIRST_USER_OID, Type};

pub(super) const PG_CATALOG: i64 = 11;
/// The role that is shown as the owner of everything.
pub(super) const OWNER: (i64, &str) = (10, "headwater");

pub(super) type Row = Vec<Value>;
pub(super) type Rows = Rc<Vec<Row>>;

/// A view, table, stream or topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Relation {
    pub schema: String,
    pub name: String,
    pub is_view: bool,
    /// Whether its name means it also without the schema.
    pub is_visible: bool,
    pub indexes: Vec<Index>,
}

/// The relations that the session's user may describe. The calls may block.
pub trait Database {
    fn relations(&self) -> Result<Vec<Relation>>;

    /// The enums of the relations' columns.
    fn enums(&self) -> Result<Vec<EnumType>> {
        Ok(Vec::new())
    }

    /// An estimate, for a relation that the user may read. It can read a part of the topic.
    fn row_count(&self, _: &Relation) -> Result<Option<i64>> {
        Ok(None)
    }

    /// The size of one replica of the topic, for a relation that the user may read.
    fn byte_size(&self, _: &Relation) -> Result<Option<i64>> {
        Ok(None)
    }

    /// The grants of SELECT on a relation that the user may know of.
    fn grants(&self, _: &Relation) -> Result<Grants> {
        Ok(Grants::default())
    }

    /// The sessions of this server that the user may see.
    fn sessions(&self) -> Result<Vec<Activity>> {
        Ok(Vec::new())
    }

    /// Is called only if a query needs the columns, because a topic's come from its records.
    fn columns(&self, relation: &Relation) -> Result<Vec<Column>>;

    /// The [`Self::columns`] of each relation, for an implementation that can overlap its work.
    fn columns_of_all(&self, relations: &[&Relation]) -> Result<Vec<Vec<Column>>> {
        relations.iter().map(|relation| self.columns(relation)).collect()
    }

    /// The statement that has created a view, if the user may see it.
    fn definition(&self, relation: &Relation) -> Result<Option<String>>;

    /// Whether a view stores its rows.
    fn is_materialized(&self, _: &Relation) -> Result<bool> {
        Ok(false)
    }

    /// The relations that the query of a view names.
    fn inputs(&self, _: &Relation) -> Result<Vec<RelationName>> {
        Ok(Vec::new())
    }

    fn comments(&self, _: &Relation) -> Result<Comments> {
        Ok(Comments::default())
    }

    /// The schemas that exist also without a relation.
    fn created_schemas(&self) -> Result<Vec<&str>> {
        Ok(Vec::new())
    }

    fn schema_comment(&self, _schema: &str) -> Result<Option<String>> {
        Ok(None)
    }

    fn may_read(&self, relation: &Relation) -> Result<bool>;
}

#[derive(Default)]
pub struct Grants {
    /// Kafka's principals, such as `User:ann`.
    pub principals: Vec<String>,
    /// Whether the user could have given them, and can revoke them.
    pub are_own: bool,
}

/// What a query can find out about its connection.
pub struct Session<'a> {
    pub database: &'a dyn Database,
    pub database_name: &'a str,
    pub user: &'a str,
    pub process_id: i32,
    pub now_ms: i64,
    pub settings: &'a RefCell<Settings>,
}

/// A system relation.
pub(super) struct Table {
    /// `None` for a view.
    pub oid: Option<i64>,
    schema: &'static str,
    pub name: &'static str,
    pub columns: Vec<Column>,
}

static TABLES: LazyLock<Vec<Table>> = LazyLock::new(|| {
    let table = |line: &'static str| {
        let mut words = line.split(' ');
        let (oid, schema, name) = (words.next()?.parse().ok(), words.next()?, words.next()?);
        let column = |word: &str| {
            let (name, ty) = word.split_once(':')?;
            Some(Column::new(name, Type::named(ty)?))
        };
        Some(Table { oid, schema, name, columns: words.map(column).collect::<Option<_>>()? })
    };
    let lines = include_str!("relations.txt").lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| table(line).expect("relations.txt is well-formed")).collect()
});

pub(super) fn find_table(schema: Option<&str>, name: &str) -> Option<&'static Table> {
    let schema = schema.unwrap_or(SYSTEM_SCHEMAS[0]);
    TABLES.iter().find(|table| table.schema == schema && table.name == name)
}

/// An OID that depends only on a name, so that it is the same on every server and after a restart.
pub(super) fn oid_of(kind: &str, name: &str) -> i64 {
    let fnv = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    let hash = kind.bytes().chain([0]).chain(name.bytes()).fold(0x811c_9dc5, fnv);
    FIRST_USER_OID + i64::from(hash >> 2)
}

pub(super) fn enum_oid(schema: &str, name: &str) -> i64 {
    oid_of(&format!("type {schema}"), name)
}

pub(super) fn schema_oid(name: &str) -> i64 {
    match name {
        "pg_catalog" => PG_CATALOG,
        "public" => 2_200,
        _ => oid_of("", name),
    }
}

/// A row of `pg_class`.
pub(super) struct Class {
    pub oid: i64,
    pub relation: Relation,
    pub table: Option<&'static Table>,
    /// For an index, the OID of its relation and its position among the indexes of that.
    pub index_of: Option<(i64, usize)>,
    columns: OnceCell<Vec<Column>>,
}

impl Class {
    pub fn qualified_name(&self) -> String {
        [&self.relation.schema, &self.relation.name].map(|it| quote_identifier(it)).join(".")
    }

    /// The name, with its schema only if it needs that.
    pub fn shortest_name(&self) -> String {
        let Relation { name, is_visible, .. } = &self.relation;
        if *is_visible { quote_identifier(name) } else { self.qualified_name() }
    }

    pub fn is_not_null(&self, column: &Column) -> bool {
        let mut keys = self.relation.indexes.iter().filter(|index| index.is_primary);
        column.is_not_null
            || keys.any(|key| key.columns.iter().any(|(name, _)| *name == column.name))
    }
}

pub(super) struct Catalog<'a> {
    pub session: &'a Session<'a>,
    classes: OnceCell<BTreeMap<i64, Class>>,
    pub enums: OnceCell<BTreeMap<i64, EnumType>>,
    /// Whether the query names `reltuples`. Otherwise `pg_class` spares the work of estimates.
    pub needs_estimates: bool,
    /// The rows of the system relations that have been read in full.
    pub tables: RefCell<BTreeMap<&'static str, Rows>>,
    steps: Cell<usize>,
    bytes: Cell<usize>,
}

pub(super) fn get_or_try_init<T>(
    cell: &OnceCell<T>,
    init: impl FnOnce() -> Result<T>,
) -> Result<&T> {
    if let Some(value) = cell.get() {
        return Ok(value);
    }
    init().map(|value| cell.get_or_init(|| value))
}

fn add(counter: &Cell<usize>, amount: usize, limit: usize) -> Result<()> {
    counter.set(counter.get().saturating_add(amount));
    if counter.get() > limit {
        let message = "The query of the system catalogs needs too much time or memory. Narrow it.";
        return Err(Error::new(state::PROGRAM_LIMIT_EXCEEDED, message));
    }
    Ok(())
}

impl<'a> Catalog<'a> {
    pub fn new(session: &'a Session<'a>) -> Catalog<'a> {
        let (classes, enums, tables, steps, bytes) = Default::default();
        Catalog { session, classes, enums, needs_estimates: false, tables, steps, bytes }
    }

    pub fn count_steps(&self, steps: usize) -> Result<()> {
        add(&self.steps, steps, MAX_STEPS)
    }

    /// Counts the work of reading a value.
    pub fn count_value(&self, value: &Value) -> Result<()> {
        const BYTES_PER_STEP: usize = 32;
        self.count_steps(1 + value.byte_size() / BYTES_PER_STEP)
    }

    pub fn count_bytes(&self, bytes: usize) -> Result<()> {
        add(&self.bytes, bytes, MAX_BYTES)
    }

    /// Counts the memory of a row that the query keeps.
    pub fn keep(&self, row: Row) -> Result<Row> {
        let bytes = size_of::<Row>() + row.iter().map(Value::byte_size).sum::<usize>();
        self.count_bytes(bytes).map(|()| row)
    }

    pub fn classes(&self) -> Result<&BTreeMap<i64, Class>> {
        get_or_try_init(&self.classes, || {
            let system = TABLES.iter().map(|table| {
                let (schema, name) = (table.schema.to_owned(), table.name.to_owned());
                let (is_view, is_visible) = (table.oid.is_none(), schema == SYSTEM_SCHEMAS[0]);
                (Relation { schema, name, is_view, is_visible, indexes: Vec::new() }, Some(table))
            });
            let mut own = self.session.database.relations()?;
            own.sort_by(|first, second| first.name.cmp(&second.name));

            let mut classes = BTreeMap::new();
            let mut add = |relation: Relation, table: Option<&'static Table>, index_of| {
                let fixed = table.and_then(|table| table.oid);
                let mut oid = fixed.unwrap_or_else(|| oid_of(&relation.schema, &relation.name));
                while classes.contains_key(&oid) {
                    oid += 1;
                }
                classes.insert(
                    oid,
                    Class { oid, relation, table, index_of, columns: OnceCell::new() },
                );
                oid
            };
            for (relation, table) in system.chain(own.into_iter().map(|it| (it, None))) {
                let oid = add(relation.clone(), table, None);
                for (position, Index { name, .. }) in relation.indexes.iter().enumerate() {
                    let (name, indexes) = (name.clone(), Vec::new());
                    let index = Relation { name, is_view: false, indexes, ..relation.clone() };
                    add(index, None, Some((oid, position)));
                }
            }
            Ok(classes)
        })
    }

    pub fn class(&self, oid: &Value) -> Result<Option<&Class>> {
        let classes = self.classes()?;
        Ok(oid.as_i64().and_then(|oid| classes.get(&oid)))
    }

    pub fn class_named(&self, schema: Option<&str>, name: &str) -> Result<Option<&Class>> {
        let classes = self.classes()?;
        self.count_steps(classes.len())?;
        Ok(classes.values().find(|class| {
            let Relation { schema: own, name: own_name, .. } = &class.relation;
            own_name == name && schema.map_or(class.relation.is_visible, |schema| schema == own)
        }))
    }

    /// Looks up the [`Self::columns`] of several relations together.
    pub fn describe_all(&self, classes: &[&Class]) -> Result<()> {
        let is_unknown = |it: &&&Class| {
            it.table.is_none() && it.index_of.is_none() && it.columns.get().is_none()
        };
        let unknown = Vec::from_iter(classes.iter().filter(is_unknown));
        let relations = Vec::from_iter(unknown.iter().map(|class| &class.relation));
        for (class, columns) in
            unknown.iter().zip(self.session.database.columns_of_all(&relations)?)
        {
            class.columns.get_or_init(|| columns);
        }
        Ok(())
    }

    pub fn columns<'c>(&self, class: &'c Class) -> Result<&'c [Column]> {
        if let Some(table) = class.table {
            return Ok(&table.columns);
        }
        let columns = || {
            let Some(indexed) = self.index(class)? else {
                return self.session.database.columns(&class.relation);
            };
            let all = self.columns(indexed.table)?;
            let names = indexed.index.columns.iter().map(|(name, _)| name);
            Ok(names.filter_map(|name| all.iter().find(|it| it.name == *name).cloned()).collect())
        };
        Ok(get_or_try_init(&class.columns, columns)?)
    }

    pub fn definition(&self, class: &Class) -> Result<Value> {
        if class.table.is_some() || !class.relation.is_view {
            return Ok(Value::Null);
        }
        self.count_request()?;
        Ok(self.session.database.definition(&class.relation)?.into())
    }

    pub fn may_read(&self, class: &Class) -> Result<bool> {
        if class.table.is_some() {
            return Ok(true);
        } else if class.index_of.is_some() {
            return Ok(false);
        }
        self.count_request()?;
        self.session.database.may_read(&class.relation)
    }

    /// Counts a call that may ask a broker.
    pub fn count_request(&self) -> Result<()> {
        self.count_steps(MAX_STEPS / 50_000)
    }

    /// The enums by their OIDs.
    pub fn enums(&self) -> Result<&BTreeMap<i64, EnumType>> {
        get_or_try_init(&self.enums, || {
            let all = self.session.database.enums()?.into_iter();
            Ok(all.map(|it| (enum_oid(&it.schema, &it.name), it)).collect())
        })
    }

    pub fn schemas(&self) -> Result<BTreeMap<i64, &str>> {
        let classes = self.classes()?;
        self.count_steps(classes.len())?;
        let names = classes.values().map(|class| class.relation.schema.as_str()).chain(["public"]);
        let names = names.chain(self.session.database.created_schemas()?);
        let names = names.chain(self.enums()?.values().map(|it| it.schema.as_str()));
        Ok(names.map(|name| (schema_oid(name), name)).collect())
    }

    /// The owner's role, and the user's.
    pub fn roles(&self) -> Vec<(i64, &'a str)> {
        let user = self.session.user;
        [OWNER].into_iter().chain((user != OWNER.1).then(|| (oid_of("role", user), user))).collect()
    }
}
