//! Implements `change.data.capture.handler`: the sink applies change events to the collection as
//! inserts, updates and deletes, instead of storing each event as a document.

use headwater_connect_data::{ConnectError, Result};
use mongodb::bson::{Bson, Document, doc};

use super::definition::HandlerClass;
use super::documents::{Documents, Part};
use super::write::Write;
use crate::extended_json::{parse, parse_document};

#[derive(Clone, Copy, Debug)]
pub enum Handler {
    /// Handles change events in the format of MongoDB's official source connector.
    ChangeStream,
    DebeziumMongoDb,
    DebeziumSql,
}

impl Handler {
    pub fn of(class: HandlerClass) -> Option<Self> {
        match class {
            HandlerClass::None => None,
            HandlerClass::ChangeStream => Some(Self::ChangeStream),
            HandlerClass::DebeziumMongoDb => Some(Self::DebeziumMongoDb),
            HandlerClass::DebeziumSql => Some(Self::DebeziumSql),
        }
    }

    /// Converts a change event to MongoDB writes. A tombstone, or an event that changes no
    /// document, yields none.
    pub fn writes(self, mut documents: Documents) -> Result<Vec<Write>> {
        let Some(event) = documents.value.take() else { return Ok(Vec::new()) };
        match self {
            Self::ChangeStream => change_stream(event),
            Self::DebeziumMongoDb => {
                Ok(vec![debezium_mongodb(documents.required(Part::Key)?, &event)?])
            }
            Self::DebeziumSql => Ok(vec![debezium_sql(&mut documents, event)?]),
        }
    }

    /// The delete that a Debezium tombstone stands for. It normally repeats the delete event before
    /// it, but compaction removes that event. `None` if the key identifies no document.
    pub fn delete(self, documents: &mut Documents) -> Option<Write> {
        let key = documents.get(Part::Key).ok()?.filter(|key| !key.is_empty())?;
        let id = match self {
            Self::ChangeStream => return None,
            Self::DebeziumMongoDb => parse(key.get_str("id").ok()?).ok()?,
            Self::DebeziumSql => key.clone().into(),
        };
        Write::delete(doc! { "_id": id }).ok()
    }
}

fn missing(name: &str) -> ConnectError {
    ConnectError::data(format!("The change event has no valid {name}."))
}

fn text<'a>(document: &'a Document, name: &str) -> Result<&'a str> {
    document.get_str(name).map_err(|_| missing(name))
}

fn take(event: &mut Document, name: &str) -> Result<Document> {
    event.get_document_mut(name).map(std::mem::take).map_err(|_| missing(name))
}

fn change_stream(mut event: Document) -> Result<Vec<Write>> {
    let has_document = event.get_document("fullDocument").is_ok();
    let write = match text(&event, "operationType")? {
        "update" if !has_document => {
            return update(
                take(&mut event, "documentKey")?,
                take(&mut event, "updateDescription")?,
            );
        }
        "insert" | "replace" | "update" => {
            Write::replace(take(&mut event, "documentKey")?, take(&mut event, "fullDocument")?)
        }
        "delete" => Write::delete(take(&mut event, "documentKey")?),
        _ => return Ok(Vec::new()),
    };
    Ok(vec![write?])
}

/// Converts a change stream's update description to writes. Array truncations get a separate write,
/// because one update cannot change both an array and its items.
fn update(key: Document, mut description: Document) -> Result<Vec<Write>> {
    let truncation = |array: &Bson| {
        let array = array.as_document()?;
        let slice = doc! { "$each": [], "$slice": array.get("newSize")? };
        Some((array.get_str("field").ok()?.to_owned(), slice.into()))
    };
    let list = |name, entry: &dyn Fn(&Bson) -> Option<(String, Bson)>| {
        let entries: Option<Document> =
            description.get_array(name).into_iter().flatten().map(entry).collect();
        entries.ok_or_else(|| missing(name))
    };
    let truncations = list("truncatedArrays", &truncation)?;
    let removals = list("removedFields", &|name| Some((name.as_str()?.to_owned(), "".into())))?;
    let steps = [
        vec![("$push", truncations)],
        vec![("$set", take(&mut description, "updatedFields")?), ("$unset", removals)],
    ];
    let operators = steps.map(|step| {
        let used = step.into_iter().filter(|(_, fields)| !fields.is_empty());
        used.map(|(operator, fields)| (operator.to_owned(), fields.into())).collect::<Document>()
    });
    operators
        .into_iter()
        .filter(|it| !it.is_empty())
        .map(|it| Write::update(key.clone(), it, false))
        .collect()
}

fn debezium_mongodb(key: &Document, event: &Document) -> Result<Write> {
    let key = doc! { "_id": parse(text(key, "id")?)? };
    match text(event, "op")? {
        "c" | "r" | "u" => Write::replace(key, parse_document(text(event, "after")?)?),
        "d" => Write::delete(key),
        _ => Err(missing("op")),
    }
}

/// Converts a Debezium event from a SQL database to a write. The key columns form the `_id`; a row
/// without a key is matched by all of its `before` values.
fn debezium_sql(documents: &mut Documents, mut event: Document) -> Result<Write> {
    let key = documents.get(Part::Key)?.cloned().unwrap_or_default();
    let operation = text(&event, "op")?.to_owned();
    let row = |event: &mut Document| {
        take(event, "after").map(|row| {
            row.into_iter().filter(|(name, _)| !key.contains_key(name)).collect::<Document>()
        })
    };
    match operation.as_str() {
        "c" | "r" if key.is_empty() => Write::insert(&row(&mut event)?),
        "u" if key.is_empty() => Write::replace(take(&mut event, "before")?, row(&mut event)?),
        "d" if key.is_empty() => Write::delete(take(&mut event, "before")?),
        "c" | "r" | "u" => {
            let row = row(&mut event)?;
            let kept = documents.unavailable_fields(&row);
            Write::replace_except(doc! { "_id": &key }, row, kept)
        }
        "d" => Write::delete(doc! { "_id": &key }),
        "t" => Err(ConnectError::data(
            "The source table was truncated, which this sink does not apply. Empty the \
             collection, and move the connector's offset past this record.",
        )),
        _ => Err(missing("op")),
    }
}
