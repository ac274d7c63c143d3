//! Resolves the names of streams, tables and views, for both dialects (decision 170).
//!
//! A relation has a [`RelationName`], which is a schema and an exact identifier, and a *key*. The
//! key is its name in the catalog and in stored plans, and the one that ksqlDB's statements show:
//! `TOTALS` for `public.totals`, and `STAGING.TOTALS` for `staging.totals`. The parser replaces each
//! name by a key, so nothing after it knows schemas.
//!
//! Names are derived from the commands while they are applied. RENAME changes only the name, and
//! never the key.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use sqlparser::tokenizer::Token;

use super::managed::is_mysql;
use super::{Catalog, Change, ObjectChange, SourceOrSink};
use crate::ast::{ConnectorKind, TableMapping, default_sql_name};
use crate::collection::Collection;
use crate::error::Result;
use crate::format::FormatSpec;
use crate::identifier::{
    Identifier, PUBLIC_SCHEMA, RelationName, SearchPath, folded_name, presented_name, tokens_of,
};

/// A catalog, as the statements of one session see it.
#[derive(Clone)]
pub struct Namespace<'a> {
    pub catalog: &'a Catalog,
    pub search_path: SearchPath,
    /// The database to which the client has connected, and which may precede any schema.
    pub database: Option<&'a str>,
    /// The value of CURRENT_USER.
    pub user: Option<String>,
    /// Whether the text was accepted earlier, perhaps by a release whose names ignored case and schemas.
    pub is_stored: bool,
}

impl<'a> From<&'a Catalog> for Namespace<'a> {
    fn from(catalog: &'a Catalog) -> Namespace<'a> {
        let search_path = SearchPath::default();
        Namespace { catalog, search_path, database: None, user: None, is_stored: false }
    }
}

impl Deref for Namespace<'_> {
    type Target = Catalog;

    fn deref(&self) -> &Catalog {
        self.catalog
    }
}

impl Namespace<'_> {
    pub(crate) fn resolver(&self) -> Resolver {
        Resolver {
            names: Arc::clone(&self.catalog.names),
            search_path: self.search_path.clone(),
            database: self.database.map(str::to_owned),
            is_stored: self.is_stored,
        }
    }

    /// Whether PostgreSQL's catalogs may say that the identifier of a relation needs no schema. A topic
    /// has no `key`.
    pub fn is_visible(&self, name: &str, key: Option<&str>) -> bool {
        let name = Identifier { written: name.to_owned(), quote: Some('"') };
        let resolver = self.resolver();
        resolver.find(&[name]) == key && key.is_none_or(|key| resolver.is_on_path(key))
    }
}

#[derive(Clone, Debug)]
struct Entry {
    name: RelationName,
    /// Empty for a plain view.
    topic: String,
    /// The source of a captured table, in lower case.
    source: Option<String>,
    /// False for a stream or table of ksqlDB's statements, which may stand for one in any case.
    has_exact_case: bool,
    /// The schema of such a table is a database, whose applications leave it out.
    is_of_mysql: bool,
    /// Whether a relation in `public` has had the name that its short key stands for. After a DROP, that
    /// name must not mean this relation.
    was_shadowed: bool,
    /// It is kept here, because a replacement of the view has a query of its own.
    owns_topic: bool,
    /// Whether RENAME has given it a name that has nothing to do with its key or its topic.
    is_renamed: bool,
    /// The statement whose query the parser puts in the place of the name.
    inlined: Option<Arc<str>>,
}

impl Entry {
    fn new(name: RelationName, topic: &str) -> Entry {
        Entry {
            name,
            topic: topic.to_owned(),
            source: None,
            has_exact_case: true,
            is_of_mysql: false,
            was_shadowed: false,
            owns_topic: false,
            is_renamed: false,
            inlined: None,
        }
    }
}

/// What a new view has to know about the earlier view whose topic it takes.
#[derive(Clone, Debug)]
pub struct FormerView {
    pub value_format: FormatSpec,
    pub owned_topic: bool,
}

/// A topic that a query or a source writes or has written.
#[derive(Clone, Debug)]
pub(crate) struct WrittenTopic {
    /// The key of the relation, until that is dropped.
    pub writer: Option<String>,
    /// Tells the topic from a later one with its name, if it is known.
    pub id: Option<String>,
    /// Set if a materialized view has written it.
    view: Option<FormerView>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Names {
    by_key: BTreeMap<String, Entry>,
    written_topics: BTreeMap<String, WrittenTopic>,
}

impl Names {
    /// ksqlDB can tell `ORDERS` from `orders`, which have one name. The first in this order has it.
    fn key_of(&self, schema: &str, name: &str) -> Option<&str> {
        let named =
            self.by_key.iter().filter(|(_, it)| it.name.name == name && it.name.schema == schema);
        named.map(|(key, _)| key.as_str()).min_by_key(|key| key.len())
    }
}

/// The part of a key that an identifier becomes. Keys become names of topics, so they have no spaces.
fn key_part(identifier: &str) -> String {
    if identifier.contains(' ') { default_sql_name(identifier) } else { folded_name(identifier) }
}

/// The part of a [`Namespace`] that the parser needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Resolver {
    names: Arc<Names>,
    pub search_path: SearchPath,
    database: Option<String>,
    pub is_stored: bool,
}

impl Resolver {
    /// The relation whose key is `name` without a schema, as that of a captured table usually is.
    fn by_short_key(&self, name: &Identifier) -> Option<(&String, &Entry)> {
        let (by_key, spelling) = (&self.names.by_key, name.in_postgres());
        let found = by_key.get_key_value(&name.in_ksqldb()).or_else(|| {
            let found = by_key.get_key_value(&default_sql_name(&spelling));
            found.filter(|(_, entry)| !entry.has_exact_case || entry.name.name == spelling)
        });

        // A name that needs its quotes is PostgreSQL's, and so is exact.
        let is_meant = |entry: &Entry| {
            let needs_no_quotes = folded_name(&spelling) != spelling;
            name.quote != Some('"')
                || !entry.has_exact_case
                || entry.name.name == spelling && (needs_no_quotes || entry.is_of_mysql)
        };
        found.filter(|(_, entry)| !entry.is_renamed && (self.is_stored || is_meant(entry)))
    }

    /// The key of the relation with a name of the form `[[database.]schema.]name`.
    pub fn find(&self, parts: &[Identifier]) -> Option<&str> {
        let names = &*self.names;
        match parts {
            [name] => {
                let key = names.by_key.get_key_value(&name.written);
                let key = key.filter(|_| name.quote == Some('`')).map(|(key, _)| key.as_str());
                let (spelling, schemas) = (name.in_postgres(), self.search_path.schemas());
                let is_reachable = |(_, entry): &(_, &Entry)| {
                    self.search_path.has_public() && (self.is_stored || !entry.was_shadowed)
                };
                let short = || self.by_short_key(name).filter(is_reachable);

                key.or_else(|| schemas.iter().find_map(|schema| names.key_of(schema, &spelling)))
                    .or_else(|| Some(short()?.0.as_str()))
            }
            [schema, name] | [_, schema, name] => {
                let schema = schema.in_postgres();
                let short = || self.by_short_key(name).filter(|it| it.1.name.schema == schema);
                names.key_of(&schema, &name.in_postgres()).or_else(|| Some(short()?.0.as_str()))
            }
            _ => None,
        }
    }

    /// The key of the relation that a query reads under a name which can also be that of a topic.
    ///
    /// Change capture names its topics like `shop.public.orders`. So unless `is_in_definition`,
    /// that is the table `public.orders` only if `shop` is known to be its database.
    pub fn find_input(&self, parts: &[Identifier], is_in_definition: bool) -> Option<&str> {
        let names = &*self.names;
        let dotted =
            |part: fn(&Identifier) -> String| Vec::from_iter(parts.iter().map(part)).join(".");
        let writer = || {
            let topic = names.written_topics.get(&dotted(|it| it.written.clone()))?;
            topic.writer.as_deref().filter(|key| !self.is_renamed(key))
        };
        // A name in quotes can have dots of its own.
        let key = || {
            let found = names.by_key.get_key_value(&dotted(Identifier::in_ksqldb));
            found.filter(|(_, it)| it.name.name.contains('.')).map(|(key, _)| key.as_str())
        };

        // A view cannot read a topic, so there its name can stand for its only declaration.
        let declaration = || {
            let topic = dotted(|it| it.written.clone());
            let mut found = names.by_key.iter().filter(|(_, it)| it.topic == topic);
            let (first, is_only) = (found.next()?, found.next().is_none());
            (is_in_definition && is_only && parts.len() > 1).then_some(first.0.as_str())
        };
        let key = || key().or_else(declaration).filter(|key| !self.is_renamed(key));

        let [database, _, _] = parts else {
            return self.find(parts).or_else(|| key().filter(|_| parts.len() > 1)).or_else(writer);
        };
        let database = Some(database.in_postgres());
        let is_in_database = |key: &&str| {
            let Entry { topic, source, .. } = &names.by_key[*key];
            is_in_definition
                || database == self.database
                || database == *source
                || topic.eq_ignore_ascii_case(&dotted(|it| it.written.clone()))
                || source.is_none() && names.by_key.values().any(|it| it.source == database)
        };
        writer().or_else(|| self.find(parts).filter(is_in_database)).or_else(key)
    }

    /// The key of the relation with exactly this name, or else one that no relation has.
    pub fn key_for(&self, RelationName { schema, name }: &RelationName) -> String {
        if let Some(key) = self.names.key_of(schema, name) {
            return key.to_owned();
        }

        let (short, qualified) = (key_part(name), [key_part(schema), key_part(name)].join("."));
        let numbered = (2..).map(|number| format!("{qualified}_{number}"));
        let short = (schema == PUBLIC_SCHEMA).then_some(short);
        let mut keys = short.into_iter().chain([qualified.clone()]).chain(numbered);
        keys.find(|key| !self.has_key(key)).expect("the keys do not end")
    }

    pub fn has_key(&self, key: &str) -> bool {
        self.names.by_key.contains_key(key)
    }

    pub fn is_renamed(&self, key: &str) -> bool {
        self.names.by_key.get(key).is_some_and(|it| it.is_renamed)
    }

    /// Whether the search path has the schema of a relation. Every path has the databases of MySQL.
    pub fn is_on_path(&self, key: &str) -> bool {
        let entry = self.names.by_key.get(key);
        entry.is_some_and(|it| {
            it.is_of_mysql || self.search_path.schemas().contains(&it.name.schema)
        })
    }

    pub fn is_view(&self, key: &str) -> bool {
        self.names.by_key.get(key).is_some_and(|it| it.has_exact_case && it.source.is_none())
    }

    pub fn is_plain_view(&self, key: &str) -> bool {
        self.names.by_key.get(key).is_some_and(|it| it.topic.is_empty())
    }

    /// The CREATE of a view that is computed by the query which reads it.
    pub fn inlined_statement(&self, key: &str) -> Option<&str> {
        self.names.by_key.get(key)?.inlined.as_deref()
    }

    /// Whether a query or a source writes the relation with this key.
    pub fn is_written(&self, key: &str) -> bool {
        self.names
            .by_key
            .get(key)
            .is_some_and(|it| self.names.written_topics.contains_key(&it.topic))
    }

    pub fn name_of(&self, key: &str) -> Option<&RelationName> {
        self.names.by_key.get(key).map(|entry| &entry.name)
    }
}

/// The parts of the name in a statement that creates a stream, table or view.
fn created_name(statement: &str) -> Vec<Identifier> {
    let is_among = |token: &Token, words: &[&str]| {
        matches!(token, Token::Word(word) if word.quote_style.is_none()
            && words.iter().any(|it| it.eq_ignore_ascii_case(&word.value)))
    };
    let tokens = tokens_of(statement).skip_while(|it| !is_among(it, &["STREAM", "TABLE", "VIEW"]));
    let tokens = Vec::from_iter(tokens.skip(1).take(8));
    let has_condition = tokens.get(1).is_some_and(|it| is_among(it, &["NOT"]));

    let mut parts = Vec::new();
    for pair in tokens.get(if has_condition { 3 } else { 0 }..).unwrap_or_default().chunks(2) {
        let Token::Word(word) = &pair[0] else { return Vec::new() };
        parts.push(Identifier::of(word));
        if pair.get(1) != Some(&Token::Period) {
            break;
        }
    }
    parts
}

/// The name of a relation that CREATE has declared.
fn declared_name(relation: &Collection) -> RelationName {
    let key = &relation.name;
    match &created_name(&relation.statement)[..] {
        [.., schema, name] => RelationName::new(schema.in_postgres(), name.in_postgres()),
        // The search path has chosen the schema, which the key then begins with.
        [name] if relation.is_view || key.starts_with("PUBLIC.") && !name.written.contains('.') => {
            let prefix = key.split_once('.').filter(|_| !name.written.contains('.'));
            let schema = prefix.map_or(PUBLIC_SCHEMA.to_owned(), |it| presented_name(it.0));
            RelationName::new(schema, name.in_postgres())
        }
        _ => match Vec::from_iter(relation.topic.split('.'))[..] {
            // The table is declared for the topic of a connector, such as `shop.sales.orders`.
            [_, .., schema, table] if table.eq_ignore_ascii_case(key) => {
                RelationName::new(schema, presented_name(key))
            }
            _ => RelationName::new(PUBLIC_SCHEMA, presented_name(key)),
        },
    }
}

/// A captured table has the name that it has in its database, unless AS has given it another.
fn captured_name(TableMapping { schema, table, sql_name, .. }: &TableMapping) -> RelationName {
    let schema = schema.as_deref().unwrap_or(PUBLIC_SCHEMA);
    let is_key = |name: &str| default_sql_name(name) == *sql_name;
    let is_own = is_key(table)
        || is_key(&format!("{schema}.{table}"))
        || schema != PUBLIC_SCHEMA && is_key(&format!("{schema}_{table}"));

    match is_own {
        true => RelationName::new(schema, table),
        false => RelationName::new(PUBLIC_SCHEMA, presented_name(sql_name)),
    }
}

impl Catalog {
    /// The schema and the identifier of the relation with this key. A relation whose name another
    /// one has can be reached only by its key.
    pub fn relation_name(&self, key: &str) -> Option<&RelationName> {
        let name = &self.names.by_key.get(key)?.name;
        Some(name).filter(|name| self.names.key_of(&name.schema, &name.name) == Some(key))
    }

    /// The name of the relation with this key, also if another relation has it too.
    pub(crate) fn own_name(&self, key: &str) -> Option<&RelationName> {
        self.names.by_key.get(key).map(|entry| &entry.name)
    }

    /// A text that means the relation with this key under every search path.
    pub fn written_name(&self, key: &str) -> Option<String> {
        let in_backquotes = || self.own_name(key).map(|_| format!("`{}`", key.replace('`', "``")));
        self.relation_name(key).map(RelationName::to_string).or_else(in_backquotes)
    }

    /// The name of a relation in ksqlDB's spelling. That is its key, unless it has been renamed.
    pub fn shown_name(&self, key: &str) -> String {
        match self.names.by_key.get(key).filter(|it| it.is_renamed) {
            Some(entry) => entry.name.in_ksqldb(),
            None => key.to_owned(),
        }
    }

    /// The name of the topics that the relation with this key keeps a statement from reading.
    pub fn hiding_name(&self, key: &str) -> String {
        // A key has the schema `public` only if another relation has the one without.
        let differs = |entry: &&Entry| entry.is_renamed || key.starts_with("PUBLIC.");
        self.names.by_key.get(key).filter(differs).map_or(key.to_owned(), |it| it.name.in_ksqldb())
    }

    /// The same for a relation that may not exist yet.
    pub fn hiding_name_of(&self, relation: &Collection) -> String {
        match relation.name.starts_with("PUBLIC.") && !self.has_relation(&relation.name) {
            true => declared_name(relation).in_ksqldb(),
            false => self.hiding_name(&relation.name),
        }
    }

    pub(super) fn key_of(&self, name: &RelationName) -> Option<&str> {
        self.names.key_of(&name.schema, &name.name)
    }

    pub(super) fn keys_in<'a>(&'a self, schema: &'a str) -> impl Iterator<Item = &'a str> {
        let entries = self.names.by_key.iter().filter(move |(_, it)| it.name.schema == schema);
        entries.map(|(key, _)| key.as_str())
    }

    /// Refuses a table whose key or name is that of a plain or a renamed view.
    pub(super) fn check_captured_names(&self, connector: &SourceOrSink) -> Result<()> {
        let tables = connector.tables.iter().filter(|_| connector.kind == ConnectorKind::Source);
        let is_view = |key: &&str| {
            self.names.by_key.get(*key).is_some_and(|it| it.is_renamed || it.topic.is_empty())
        };
        for table in tables.filter(|table| self.capturer(&table.sql_name).is_none()) {
            let mut keys = self.key_of(&captured_name(table)).into_iter().chain([&*table.sql_name]);
            if let Some(key) = keys.find(is_view) {
                return Err(self.duplicate(key));
            }
        }
        Ok(())
    }

    /// Lets the parser replace the name of the view `key` by the query of `statement`.
    pub(crate) fn inline(&mut self, key: &str, statement: &str) {
        if let Some(entry) = Arc::make_mut(&mut self.names).by_key.get_mut(key) {
            entry.inlined = Some(statement.into());
        }
    }

    /// Whether a materialized view is [computed on reading](Catalog::compute_on_reading).
    pub fn is_inlined(&self, key: &str) -> bool {
        self.names.by_key.get(key).is_some_and(|it| it.inlined.is_some())
    }

    /// The dropped materialized view that has left the topic with this name and id.
    pub fn former_view(&self, topic: &str, id: &str) -> Option<&FormerView> {
        let written = self.written_topic(topic).filter(|it| it.writer.is_none())?;
        written.view.as_ref().filter(|_| self.has_written(topic, id))
    }

    /// The catalog as the statement of a persistent query has seen it.
    pub(crate) fn namespace_of(&self, properties: &BTreeMap<String, String>) -> Namespace<'_> {
        Namespace { search_path: SearchPath::of(properties), is_stored: true, ..self.into() }
    }

    /// The topic of the view with this key, if the view [owns](super::PersistentQuery::owns_topic) it.
    pub fn owned_topic(&self, key: &str) -> Option<&str> {
        self.names.by_key.get(key).filter(|it| it.owns_topic).map(|it| it.topic.as_str())
    }

    pub(crate) fn written_topic(&self, topic: &str) -> Option<&WrittenTopic> {
        self.names.written_topics.get(topic)
    }

    /// Whether a query or a source writes the topic with this name and id, or has written it.
    pub fn has_written(&self, topic: &str, id: &str) -> bool {
        self.written_topic(topic).is_some_and(|it| it.id.as_ref().is_none_or(|own| own == id))
    }

    /// Follows a change that has been applied to the relations.
    pub(super) fn update_names(&mut self, change: &Change) {
        let mut names = std::mem::take(&mut self.names);
        self.follow(change, Arc::make_mut(&mut names));
        self.names = names;
    }

    fn follow(&self, change: &Change, Names { by_key, written_topics }: &mut Names) {
        by_key.retain(|key, _| self.has_relation(key));
        for topic in written_topics.values_mut() {
            topic.writer.take_if(|key| !by_key.contains_key(key));
        }

        let written = |relation: &Collection, id, owned_topic| {
            let value_format = relation.value_format.clone();
            let view = relation.is_view.then_some(FormerView { value_format, owned_topic });
            (relation.topic.clone(), WrittenTopic { writer: Some(relation.name.clone()), id, view })
        };
        match change {
            Change::Create { source, query, .. } => {
                by_key.entry(source.name.clone()).or_insert_with(|| Entry {
                    has_exact_case: source.is_view,
                    owns_topic: query.as_ref().is_some_and(|query| query.owns_topic),
                    ..Entry::new(declared_name(source), &source.topic)
                });
                let writer = query.as_ref().filter(|query| query.plan.sink.is_some());
                written_topics.extend(writer.map(|query| {
                    let id = query.topics.get(&source.topic).map(|it| it.id.clone());
                    written(source, id, query.owns_topic)
                }));
            }
            Change::PutConnector(connector, tables) => {
                for table in tables.iter().filter(|it| self.collections.contains_key(&it.name)) {
                    let Some(mapping) = connector.table(&table.name) else { continue };
                    let source = Some(connector.connector_name());
                    let entry = Entry {
                        source,
                        is_of_mysql: is_mysql(&connector.database),
                        was_shadowed: by_key.get(&table.name).is_some_and(|it| it.was_shadowed),
                        ..Entry::new(captured_name(mapping), &table.topic)
                    };
                    by_key.insert(table.name.clone(), entry);
                    written_topics.extend([written(table, None, false)]);
                }
            }
            Change::Object(ObjectChange::PutView(name, views)) => {
                for view in views.iter().take(1) {
                    let entry = by_key.entry(view.key.clone());
                    entry.or_insert_with(|| Entry::new(name.clone(), "")).inlined =
                        Some(view.statement.as_str().into());
                }
            }
            Change::Object(ObjectChange::Rename { key, name, views, .. }) => {
                by_key
                    .entry(key.clone())
                    .and_modify(|it| (it.name, it.is_renamed) = (name.clone(), true));
                for (key, statement) in views {
                    by_key
                        .entry(key.clone())
                        .and_modify(|it| it.inlined = Some(statement.as_str().into()));
                }
            }
            _ => return,
        }

        // A relation in `public` has its short key, unless another one had that first.
        let others = by_key.iter().filter(|(key, it)| it.is_renamed || key.starts_with("PUBLIC."));
        let public = others.map(|(_, it)| &it.name).filter(|name| name.schema == PUBLIC_SCHEMA);
        for key in Vec::from_iter(public.map(|name| key_part(&name.name))) {
            by_key.entry(key).and_modify(|it| it.was_shadowed |= it.name.schema != PUBLIC_SCHEMA);
        }
    }
}
