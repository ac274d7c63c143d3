//! Builds one statement of a MongoDB `insert`, `update` or `delete` command. Record data is never
//! interpreted as a MongoDB operator.

use headwater_connect_data::{ConnectError, Result};
use mongodb::bson::{Bson, Document, RawDocumentBuf, doc};

use crate::connection::invalid_bson;

/// MongoDB's maximum document size, in bytes.
const MAX_BYTES: usize = 16 * 1024 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Command {
    Insert,
    Update,
    Delete,
}

#[derive(Debug, PartialEq)]
pub struct Write {
    pub command: Command,
    pub statement: RawDocumentBuf,
    /// Whether the write leaves fields as they are, because the record lacks their values.
    pub is_partial: bool,
}

impl Write {
    pub fn insert(document: &Document) -> Result<Self> {
        Self::new(Command::Insert, document)
    }

    /// Builds an upsert that replaces the document matching `key`, or inserts it if there is none.
    pub fn replace(key: Document, document: Document) -> Result<Self> {
        document.keys().try_for_each(|name| check_name(name))?;
        Self::update(key, document, true)
    }

    /// Like [`Self::replace`], but the `kept` fields keep their stored values, if they have any.
    pub fn replace_except(key: Document, document: Document, kept: Vec<String>) -> Result<Self> {
        if kept.is_empty() {
            return Self::replace(key, document);
        }
        document.keys().try_for_each(|name| check_name(name))?;

        // The names are data too, and a field path would split them at dots.
        let names = Vec::from_iter(kept.into_iter().chain(["_id".to_owned()]));
        let stored = doc! { "$arrayToObject": { "$filter": {
            "input": { "$objectToArray": "$$ROOT" },
            "cond": { "$in": ["$$this.k", { "$literal": names }] },
        } } };
        let stage =
            doc! { "$replaceWith": { "$mergeObjects": [{ "$literal": document }, stored] } };

        let statement = doc! { "q": filter(key)?, "u": [stage], "upsert": true };
        Ok(Self { is_partial: true, ..Self::new(Command::Update, &statement)? })
    }

    /// Builds a MongoDB update statement for the document with `key`. The update `operators` are
    /// not checked, because the connector itself builds them.
    pub fn update(key: Document, operators: Document, upserts: bool) -> Result<Self> {
        Self::new(Command::Update, &doc! { "q": filter(key)?, "u": operators, "upsert": upserts })
    }

    pub fn delete(key: Document) -> Result<Self> {
        Self::new(Command::Delete, &doc! { "q": filter(key)?, "limit": 1 })
    }

    fn new(command: Command, statement: &Document) -> Result<Self> {
        let statement = RawDocumentBuf::try_from(statement).map_err(invalid_bson)?;
        match statement.as_bytes().len() {
            ..=MAX_BYTES => Ok(Self { command, statement, is_partial: false }),
            bytes => Err(ConnectError::data(format!(
                "The write has {bytes} bytes, and MongoDB accepts {MAX_BYTES}."
            ))),
        }
    }
}

fn check_name(name: &str) -> Result<()> {
    if name.starts_with('$') {
        return Err(ConnectError::data(format!(
            "The field {name} starts with $, which MongoDB reads as an operator."
        )));
    }
    Ok(())
}

fn filter(key: Document) -> Result<Document> {
    if key.is_empty() {
        return Err(ConnectError::data(
            "The record's key has no fields, so it would match any document.",
        ));
    }
    let condition = |(name, value): (String, Bson)| {
        check_name(&name)?;
        let is_operator = match &value {
            Bson::Document(inner) => inner.keys().any(|name| name.starts_with('$')),
            other => matches!(other, Bson::RegularExpression(_)),
        };
        Ok((name, if is_operator { doc! { "$eq": value }.into() } else { value }))
    };
    key.into_iter().map(condition).collect()
}
