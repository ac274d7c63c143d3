//! The views, tables, streams and topics that the system catalogs show a user.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_host::{AclOperation, Resource};
use headwater_postgres_port::system::{Database, Relation};
use headwater_postgres_port::{Column, Error, Result, presented_name, state};
use headwater_sql::Collection;
use headwater_sql::postgres::schema_of;
use tokio::runtime::Handle;

use crate::catalog::State;
use crate::failure::{Failure, SNAPSHOT_LOST, TOO_MANY_REQUESTS};
use crate::server::Call;
use crate::statements::{Session, describe, visible_statement};

/// Converts a failure of a statement that has been parsed.
pub(super) fn error_of(failure: Failure) -> Error {
    let state = match (failure.code, failure.status().as_u16()) {
        _ if let Some(cause) = &failure.cause => {
            return Error::of_sql(cause, state::SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION);
        }
        (SNAPSHOT_LOST, _) => state::SERIALIZATION_FAILURE,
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
    listing: OnceCell<Listing>,
}

struct Listing {
    state: Arc<State>,
    /// By presented name, the name in the catalog; `None` for a topic.
    names: BTreeMap<String, Option<String>>,
}

fn wait_for<T>(work: impl Future<Output = crate::failure::Result<T>>) -> Result<T> {
    Handle::current().block_on(work).map_err(error_of)
}

async fn list(call: &Call) -> crate::failure::Result<Listing> {
    let state = call.state().await?;
    let visible = call.visible_topics(&state).await?;
    let sources = || state.catalog.collections();

    // A name in lower case would be read as the one in upper case.
    let is_reachable = |source: &&Collection| {
        let upper = source.name.to_ascii_uppercase();
        upper == source.name || presented_name(&upper) != source.name
    };
    let listed = sources().filter(is_reachable).filter(|source| visible.contains(&source.topic));
    let mut names =
        BTreeMap::from_iter(listed.map(|it| (presented_name(&it.name), Some(it.name.clone()))));

    // A stream or table stands for its own topic, and hides one with its name.
    let declared = BTreeSet::from_iter(sources().map(|source| source.topic.as_str()));
    for topic in call.caller.clients().admin()?.list_topics().await? {
        let name = topic.name;
        let is_hidden =
            [&name, &name.to_uppercase()].iter().any(|it| state.catalog.collection(it).is_some());
        if !name.starts_with('_') && !is_hidden && !declared.contains(name.as_str()) {
            names.insert(name, None);
        }
    }
    Ok(Listing { state, names })
}

impl<'a> Relations<'a> {
    pub(super) fn new(call: &'a Call, session: &'a Session) -> Relations<'a> {
        Relations { call, session, listing: OnceCell::new() }
    }

    fn listing(&self) -> Result<&Listing> {
        if let Some(listing) = self.listing.get() {
            return Ok(listing);
        }
        wait_for(list(self.call)).map(|listing| self.listing.get_or_init(|| listing))
    }

    fn collection(&self, name: &str) -> Result<Option<&Collection>> {
        let Listing { state, names } = self.listing()?;
        Ok(names.get(name).and_then(|name| state.catalog.collection(name.as_ref()?)))
    }
}

impl Database for Relations<'_> {
    fn relations(&self) -> Result<Vec<Relation>> {
        let relation = |name: &String| {
            let source = self.collection(name)?;
            let schema = source.and_then(schema_of).map(|schema| presented_name(&schema));
            Ok(Relation {
                schema: schema.unwrap_or_else(|| "public".to_owned()),
                name: name.clone(),
                is_view: source.is_some_and(|source| source.is_view),
            })
        };
        self.listing()?.names.keys().map(relation).collect()
    }

    /// The columns of `SELECT *`. A relation that the dialect cannot read in full has none.
    fn columns(&self, relation: &Relation) -> Result<Vec<Column>> {
        // A topic's columns are inferred from its records.
        if self.collection(&relation.name)?.is_none() && !self.may_read(relation)? {
            return Ok(Vec::new());
        }

        let state = &self.listing()?.state;
        let text = format!("SELECT * FROM \"{}\"", relation.name.replace('"', "\"\""));
        let described = Handle::current().block_on(async {
            let statement = headwater_sql::postgres::parse(&text, &state.catalog, &[])?;
            describe::select(self.call, self.session, state, &statement).await
        });
        match described {
            Ok(description) => Ok(description.columns.iter().map(Column::of).collect()),
            Err(failure) if failure.status().is_server_error() => Err(error_of(failure)),
            Err(_) => Ok(Vec::new()),
        }
    }

    fn definition(&self, relation: &Relation) -> Result<Option<String>> {
        let Some(source) = self.collection(&relation.name)? else { return Ok(None) };
        let statement = wait_for(visible_statement(self.call, &self.listing()?.state, source))?;
        Ok(headwater_postgres_port::system::view_query(statement).map(str::to_owned))
    }

    fn may_read(&self, relation: &Relation) -> Result<bool> {
        let topic = self.collection(&relation.name)?.map_or(&relation.name, |source| &source.topic);
        wait_for(async {
            Ok(self.call.caller.may(AclOperation::Read, Resource::Topic(topic)).await?)
        })
    }
}
