//! The views, tables, streams and topics that the system catalogs show a user.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_host::{AclOperation, Resource};
use headwater_postgres_port::system::{Activity, Comments, Database, Grants, Index, Relation};
use headwater_postgres_port::{Column, Error, Result, state};
use headwater_sql::ast::Subject;
use headwater_sql::{
    Catalog, Collection, ColumnRole, EnumType, RelationName, TOPICS_SCHEMA, presented_name,
};
use tokio::runtime::Handle;

use super::activity::Activities;
use super::topic_columns;
use crate::catalog::State;
use crate::catalog::owners::grants::{MAX_AGE, includes};
use crate::failure::{Failure, POSITION_LOST, SNAPSHOT_LOST, TOO_MANY_REQUESTS};
use crate::server::Call;
use crate::server::access::resource_of;
use crate::statements::{Session, visible_statement};
use crate::topics::sizes;

/// Converts a failure of a statement that has been parsed.
pub(super) fn error_of(failure: Failure) -> Error {
    let state = match (failure.code, failure.status().as_u16()) {
        _ if let Some(cause) = &failure.cause => {
            return Error::of_sql(cause, state::SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION);
        }
        (SNAPSHOT_LOST, _) => state::SERIALIZATION_FAILURE,
        (POSITION_LOST, _) => state::SNAPSHOT_TOO_OLD,
        (TOO_MANY_REQUESTS, _) => state::CONFIGURATION_LIMIT_EXCEEDED,
        (_, 401 | 403) => state::INSUFFICIENT_PRIVILEGE,
        (_, 500..) => state::SYSTEM_ERROR,
        _ => state::OBJECT_NOT_IN_PREREQUISITE_STATE,
    };
    Error::new(state, failure.message)
}

/// Reads the catalog only if a query needs it, so that `SELECT version()` asks no broker. Its
/// methods block.
pub(super) struct Relations<'a> {
    call: &'a Call,
    session: &'a Session,
    activities: &'a Activities,
    is_administrator: OnceCell<bool>,
    listing: OnceCell<Listing>,
}

struct Listing {
    state: Arc<State>,
    /// The key in the catalog; `None` for a topic.
    names: BTreeMap<RelationName, Option<String>>,
    /// The keys of the relations that a grant opens to the user.
    granted: BTreeSet<String>,
}

fn wait_for<T>(work: impl Future<Output = crate::failure::Result<T>>) -> Result<T> {
    Handle::current().block_on(work).map_err(error_of)
}

async fn list(call: &Call) -> crate::failure::Result<Listing> {
    let state = call.state().await?;
    let catalog = &state.catalog;

    let granted = call.granted_relations(&state).await?;
    let listed = call.visible_relations(&state, &granted).await?.into_iter();
    let mut names = BTreeMap::from_iter(
        listed.filter_map(|key| Some((catalog.relation_name(key)?.clone(), Some(key.clone())))),
    );

    // A stream or table stands for its own topic.
    let declared = BTreeSet::from_iter(catalog.collections().map(|source| source.topic.as_str()));
    for topic in call.caller.clients().admin()?.list_topics().await? {
        let name = topic.name;
        if !name.starts_with('_')
            && !declared.contains(name.as_str())
            && !catalog.has_written(&name, &topic.id.to_string())
        {
            names.entry(RelationName::new(TOPICS_SCHEMA, name)).or_insert(None);
        }
    }
    Ok(Listing { state, names, granted })
}

/// The indexes of a view or table with this name, including the primary key of a table.
fn indexes(catalog: &Catalog, source: &Collection, name: &str) -> Vec<Index> {
    let keys = source.columns.iter().filter(|column| column.role == ColumnRole::Key);
    let keys = Vec::from_iter(keys.map(|column| source.spellings.of(&column.name)));
    // In other tables than captured ones, a part of a key can be NULL.
    let has_key =
        !source.is_view && source.keeps_rows() && (source.capture.is_some() || keys.len() == 1);
    let primary_key = has_key.then(|| Index::primary_key(name, keys));

    let index = |index: &headwater_sql::Index| Index {
        name: presented_name(index.unqualified_name()),
        columns: index
            .columns
            .iter()
            .map(|it| (source.spellings.of(&it.name), it.direction))
            .collect(),
        is_unique: index.is_unique,
        is_primary: false,
    };
    primary_key.into_iter().chain(catalog.indexes_of(&source.name).map(index)).collect()
}

impl<'a> Relations<'a> {
    pub(super) fn new(
        call: &'a Call,
        session: &'a Session,
        activities: &'a Activities,
    ) -> Relations<'a> {
        let (is_administrator, listing) = Default::default();
        Relations { call, session, activities, is_administrator, listing }
    }

    fn is_administrator(&self) -> Result<bool> {
        if let Some(known) = self.is_administrator.get() {
            return Ok(*known);
        }
        let may_alter = self.call.caller.may(AclOperation::Alter, Resource::Cluster);
        wait_for(async { Ok(may_alter.await?) }).map(|it| *self.is_administrator.get_or_init(|| it))
    }

    /// The topic of a relation that the user may read.
    fn readable_topic<'r>(&'r self, relation: &'r Relation) -> Result<Option<&'r String>> {
        let topic = match self.key(relation)? {
            Some(_) => self.collection(relation)?.map(|source| &source.topic),
            None => Some(&relation.name),
        };
        Ok(if self.may_read(relation)? { topic } else { None })
    }

    fn listing(&self) -> Result<&Listing> {
        if let Some(listing) = self.listing.get() {
            return Ok(listing);
        }
        wait_for(list(self.call)).map(|listing| self.listing.get_or_init(|| listing))
    }

    fn catalog(&self) -> Result<&Catalog> {
        Ok(&self.listing()?.state.catalog)
    }

    /// `None` for a topic.
    fn key(&self, Relation { schema, name, .. }: &Relation) -> Result<Option<&String>> {
        Ok(self.listing()?.names.get(&RelationName::new(schema, name)).and_then(Option::as_ref))
    }

    fn collection(&self, relation: &Relation) -> Result<Option<&Collection>> {
        let catalog = self.catalog()?;
        Ok(self.key(relation)?.and_then(|key| catalog.collection(key)))
    }

    fn declared_columns(&self, relation: &Relation) -> Result<Vec<Column>> {
        let (state, name) = (&self.listing()?.state, [&*relation.schema, &*relation.name]);
        let columns = wait_for(topic_columns::of_select(self.call, self.session, state, name))?;
        let mut columns = columns.unwrap_or_default();

        if let Some(source) = self.collection(relation)? {
            for (key, _) in source.declarations().filter(|(_, it)| it.is_not_null) {
                let name = source.spellings.of(key);
                let column = columns.iter_mut().find(|column| column.name == name);
                column.into_iter().for_each(|column| column.is_not_null = true);
            }
        }
        Ok(columns)
    }
}

impl Database for Relations<'_> {
    fn relations(&self) -> Result<Vec<Relation>> {
        let Listing { state, names, .. } = self.listing()?;
        let namespace = self.session.namespace(self.call, &state.catalog);

        let relation = |(RelationName { schema, name }, key): (&RelationName, &Option<String>)| {
            let source = key.as_ref().and_then(|key| state.catalog.collection(key));
            Relation {
                schema: schema.clone(),
                name: name.clone(),
                is_view: key.is_some() && source.is_none_or(|source| source.is_view),
                is_visible: namespace.is_visible(name, key.as_deref()),
                indexes: source.map_or_else(Vec::new, |it| indexes(&state.catalog, it, name)),
            }
        };
        Ok(names.iter().map(relation).collect())
    }

    fn enums(&self) -> Result<Vec<EnumType>> {
        let Listing { state, names, .. } = self.listing()?;
        let listed = names.values().flatten().filter_map(|key| state.catalog.collection(key));
        Ok(EnumType::merged(listed.flat_map(Collection::enums)))
    }

    // A topic that is missing or unavailable has no size, and must not fail the listing of others.
    fn row_count(&self, relation: &Relation) -> Result<Option<i64>> {
        let Some(topic) = self.readable_topic(relation)? else { return Ok(None) };
        let (state, source) = (&self.listing()?.state, self.collection(relation)?);
        Ok(wait_for(sizes::row_count(&self.call.server, state, topic, source)).ok())
    }

    fn byte_size(&self, relation: &Relation) -> Result<Option<i64>> {
        let Some(topic) = self.readable_topic(relation)? else { return Ok(None) };
        Ok(wait_for(sizes::byte_size(&self.call.server, topic)).ok().flatten())
    }

    fn grants(&self, relation: &Relation) -> Result<Grants> {
        let state = &self.listing()?.state;
        let resource = self.key(relation)?.and_then(|key| resource_of(state, key));
        let Some(resource) = resource else { return Ok(Grants::default()) };

        let grants = wait_for(self.call.grants(MAX_AGE))?;
        let mut principals = Vec::from_iter(grants.principals(resource).cloned());
        let are_own = !principals.is_empty() && self.is_administrator()?;
        principals.retain(|principal| are_own || includes(principal, &self.call.caller));
        Ok(Grants { principals, are_own })
    }

    fn sessions(&self) -> Result<Vec<Activity>> {
        let (mut sessions, sees_all) = (self.activities.list(), self.is_administrator()?);
        sessions.retain(|session| sees_all || session.user == self.call.caller.name());
        Ok(sessions)
    }

    /// The columns of `SELECT *`. A relation that the dialect cannot read in full has none.
    fn columns(&self, relation: &Relation) -> Result<Vec<Column>> {
        Ok(self.columns_of_all(&[relation])?.remove(0))
    }

    fn columns_of_all(&self, relations: &[&Relation]) -> Result<Vec<Vec<Column>>> {
        let mut topics = Vec::new();
        for relation in relations {
            topics.extend(self.key(relation)?.is_none().then_some(relation.name.as_str()));
        }
        let mut inferred = BTreeMap::new();
        if !topics.is_empty() {
            let state = &self.listing()?.state;
            let found = topic_columns::of_topics(self.call, self.session, state, &topics);
            inferred = found.map_err(error_of)?;
        }

        let columns = |relation: &&Relation| match self.key(relation)? {
            Some(_) => self.declared_columns(relation),
            None => Ok(inferred.remove(&relation.name).unwrap_or_default()),
        };
        relations.iter().map(columns).collect()
    }

    fn definition(&self, relation: &Relation) -> Result<Option<String>> {
        let (state, Some(key)) = (&self.listing()?.state, self.key(relation)?) else {
            return Ok(None);
        };
        let statement = match (state.catalog.plain_view(key), state.catalog.collection(key)) {
            (Some(view), _) => &view.statement,
            (_, Some(source)) => wait_for(visible_statement(self.call, state, source))?,
            _ => "",
        };
        let restated = state.catalog.statement_for_any_path(key).filter(|_| !statement.is_empty());
        let statement = restated.as_deref().unwrap_or(statement);
        Ok(headwater_postgres_port::system::view_query(statement).map(str::to_owned))
    }

    fn is_materialized(&self, relation: &Relation) -> Result<bool> {
        Ok(self.collection(relation)?.is_some_and(|source| source.is_view))
    }

    fn inputs(&self, relation: &Relation) -> Result<Vec<RelationName>> {
        let catalog = self.catalog()?;
        let keys = self.key(relation)?.into_iter().flat_map(|key| catalog.named_inputs(key));
        Ok(keys.filter_map(|key| catalog.relation_name(&key).cloned()).collect())
    }

    fn comments(&self, relation: &Relation) -> Result<Comments> {
        let (key, mut comments) = (self.key(relation)?, Comments::default());
        for (subject, text) in self.catalog()?.comments() {
            match subject {
                _ if subject.relation() != key => {}
                Subject::Relation(_) => comments.own = Some(text.to_owned()),
                Subject::Column(_, name) => comments.columns.push((name.clone(), text.to_owned())),
                Subject::Schema(_) => {}
            }
        }
        Ok(comments)
    }

    fn created_schemas(&self) -> Result<Vec<&str>> {
        Ok(self.catalog()?.created_schemas().collect())
    }

    fn schema_comment(&self, schema: &str) -> Result<Option<String>> {
        Ok(self.catalog()?.comment(&Subject::Schema(schema.to_owned())).map(str::to_owned))
    }

    fn may_read(&self, relation: &Relation) -> Result<bool> {
        let topics = match self.key(relation)? {
            Some(key) if self.listing()?.granted.contains(key) => Vec::new(),
            Some(key) => {
                let (granted, inputs) =
                    (&self.listing()?.granted, self.catalog()?.collections_behind(key));
                inputs.iter().filter(|it| !granted.contains(&it.name)).map(|it| &it.topic).collect()
            }
            None => vec![&relation.name],
        };
        wait_for(async {
            for topic in topics {
                if !self.call.caller.may(AclOperation::Read, Resource::Topic(topic)).await? {
                    return Ok(false);
                }
            }
            Ok(true)
        })
    }
}
