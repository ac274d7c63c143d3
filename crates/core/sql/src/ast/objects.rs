//! PostgreSQL's statements about schemas, plain views, names and comments. None of them touches a
//! topic or a query.

use serde::{Deserialize, Serialize};

use super::{Name, ViewDefinition};
use crate::identifier::RelationName;

#[derive(Clone, Debug, PartialEq)]
pub enum ObjectStatement {
    CreateSchema {
        name: String,
        if_not_exists: bool,
    },
    DropSchemas {
        names: Vec<String>,
        if_exists: bool,
        cascades: bool,
    },
    /// CREATE VIEW, without MATERIALIZED.
    CreateView {
        view: Name,
        name: RelationName,
        or_replace: bool,
        query: Box<ViewDefinition>,
    },
    /// DROP with a list of views. One view has a [`Drop`](super::Statement::Drop).
    DropViews {
        views: Vec<Name>,
        if_exists: bool,
        cascades: bool,
    },
    /// RENAME TO, which names an identifier, or SET SCHEMA.
    Rename {
        view: Name,
        if_exists: bool,
        schema: Option<String>,
        identifier: Option<String>,
    },
    /// COMMENT ON. Without a text, it removes the comment.
    Comment {
        subject: Subject,
        text: Option<String>,
    },
}

/// What a comment describes. A relation is named by its key, and a column by its spelling in
/// PostgreSQL.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Subject {
    Schema(String),
    Relation(String),
    Column(String, String),
}

impl Subject {
    pub fn relation(&self) -> Option<&String> {
        match self {
            Subject::Schema(_) => None,
            Subject::Relation(key) | Subject::Column(key, _) => Some(key),
        }
    }
}

impl ObjectStatement {
    /// The statement's verb, and the kind and the name of its object.
    pub fn summary(&self) -> (&'static str, &'static str, String) {
        match self {
            Self::CreateSchema { name, .. } => ("CREATE", "SCHEMA", name.clone()),
            Self::DropSchemas { names, .. } => ("DROP", "SCHEMA", names.join(",")),
            Self::CreateView { view, or_replace, .. } => {
                let verb = if *or_replace { "CREATE OR REPLACE" } else { "CREATE" };
                (verb, "VIEW", view.text.clone())
            }
            Self::DropViews { views, .. } => {
                ("DROP", "VIEW", Vec::from_iter(views.iter().map(|it| &*it.text)).join(","))
            }
            Self::Rename { view, .. } => ("RENAME", "VIEW", view.text.clone()),
            Self::Comment { subject: Subject::Schema(name), .. } => {
                ("COMMENT", "SCHEMA", name.clone())
            }
            Self::Comment { subject: Subject::Relation(key) | Subject::Column(key, _), .. } => {
                ("COMMENT", "RELATION", key.clone())
            }
        }
    }

    /// The key of the relation that the statement changes, if that may exist already.
    pub fn changed_relation(&self) -> Option<&String> {
        match self {
            Self::CreateView { view, .. } | Self::Rename { view, .. } => Some(&view.text),
            Self::Comment { subject, .. } => subject.relation(),
            _ => None,
        }
    }

    /// The relations whose columns the statement refers to.
    pub(super) fn relations(&self) -> Vec<&Name> {
        match self {
            Self::CreateView { query, .. } => query.inputs.iter().collect(),
            _ => Vec::new(),
        }
    }
}
