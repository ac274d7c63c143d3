//! `pg_catalog` and `information_schema`, and the queries with which tools read them.
//!
//! These queries need what users' queries do not, such as `regclass`, recursion and functions that
//! read the session. So they share only the grammar with those, and have a small interpreter of
//! their own. Its types are checked before it runs, and whatever has no rule here is refused.
//!
//! | Path | Job |
//! | --- | --- |
//! | `choice.rs` | decides from its names whether a query is for this interpreter |
//! | `binder.rs`, `binder/` | resolves names and types, and turns the tree into closures |
//! | `functions.rs`, `casts.rs` | compute single values |
//! | `rows.rs`, `indexes.rs`, `objects.rs` | the contents of the relations |
//! | `enums.rs`, `usage.rs`, `activity.rs` | those about enums; about grants, sizes and sessions |
//! | `catalog.rs`, `relations.txt` | the relations and their OIDs, and the limits of one query |

mod activity;
mod binder;
mod casts;
mod catalog;
mod choice;
mod enums;
mod functions;
mod indexes;
mod objects;
mod rows;
mod usage;

use headwater_sql::Value;
use headwater_sql::ast::view as ast;
use headwater_sql::postgres::Parameter;

pub use activity::Activity;
pub(crate) use casts::quote_identifier;
pub use catalog::{Database, Grants, Relation, Session};
pub use indexes::Index;
pub use objects::Comments;

use crate::error::Result;
use crate::tokens::{Token, Tokens, scan};
use crate::types::{Column, Type};
use binder::Binder;
use catalog::Catalog;

/// The query in a statement that creates a view.
pub fn view_query(statement: &str) -> Option<&str> {
    let mut tokens = scan(statement).map_while(Result::ok);
    let (_, keyword) =
        tokens.find(|(token, _)| matches!(token, Token::Word(word) if word == "as"))?;
    Some(statement[keyword.end..].trim())
}

/// A SELECT of system relations or of functions about the session.
#[derive(Debug)]
pub struct Query {
    tree: ast::Query,
    needs_estimates: bool,
}

impl Query {
    /// Returns `None` for a query that is for the SQL engine.
    pub(crate) fn parse(tokens: &Tokens<'_>) -> Result<Option<Query>> {
        let needs_estimates = tokens.all.iter().any(|(token, _)| {
            matches!(token, Token::Word(name) | Token::Quoted(name) if name == "reltuples")
        });
        Ok(choice::system_query(tokens)?.map(|tree| Query { tree, needs_estimates }))
    }

    /// The result's columns, and the type of each parameter. `declared` has the types that the
    /// client has given them.
    pub fn describe(
        &self,
        session: &Session<'_>,
        declared: &[Type],
    ) -> Result<(Vec<Column>, Vec<Type>)> {
        let catalog = Catalog::new(session);
        let mut binder = Binder::new(&catalog, declared, &[]);
        let columns = binder.statement(&self.tree)?.columns;
        Ok((columns, binder.parameter_types))
    }

    pub fn run(
        &self,
        session: &Session<'_>,
        declared: &[Type],
        parameters: &[Parameter],
    ) -> Result<(Vec<Column>, Vec<Vec<Value>>)> {
        let mut catalog = Catalog::new(session);
        catalog.needs_estimates = self.needs_estimates;
        let mut binder = Binder::new(&catalog, declared, parameters);
        let plan = binder.statement(&self.tree)?;
        let rows = (plan.produce)(&mut vec![Value::Null; binder.slot_count])?;
        Ok((plan.columns, std::rc::Rc::unwrap_or_clone(rows)))
    }
}
