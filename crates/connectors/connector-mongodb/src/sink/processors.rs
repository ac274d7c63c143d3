//! The post-processors (`post.processor.chain`) that modify a record's key and value documents
//! before they are written to MongoDB.

use headwater_connect_data::java::{brace_group_numbers, full_match_regex, search_regex};
use headwater_connect_data::{ConnectError, Named, Result};
use headwater_connector_api::{Problem, SinkRecord};
use mongodb::bson::{Bson, DateTime, Document};
use regex::Regex;

use super::definition::{ProcessorClass, SinkConfig};
use super::documents::{Documents, Part, each_document, retain};
use super::ids::IdStrategy;
use super::projection::Projection;
use crate::extended_json::{parse_date, parse_documents};

pub enum Processor {
    AddId { strategy: IdStrategy, overwrites: bool },
    AddCoordinates,
    RemoveNulls,
    Project(Part, Projection),
    Rename(Vec<Renaming>),
    ConvertTime { field: String },
}

/// A rule for renaming fields: if a field's path, such as `value.address.city`, matches `path`,
/// then `pattern` in its name is replaced by `replacement`.
pub struct Renaming {
    path: Regex,
    pattern: Regex,
    replacement: String,
}

impl Processor {
    pub fn parse_chain(config: &SinkConfig, ids: &IdStrategy) -> Result<Vec<Self>, Problem> {
        let mut classes = config.processors.clone();
        if !classes.contains(&ProcessorClass::AddId) {
            classes.insert(0, ProcessorClass::AddId);
        }
        let mut chain = classes
            .into_iter()
            .map(|class| Self::parse(class, config, ids))
            .collect::<Result<Vec<_>, _>>()?;
        let time_field = config.time_field.as_ref().filter(|_| config.converts_time);
        chain.extend(time_field.map(|field| Self::ConvertTime { field: field.to_owned() }));
        Ok(chain)
    }

    fn parse(
        class: ProcessorClass,
        config: &SinkConfig,
        ids: &IdStrategy,
    ) -> Result<Self, Problem> {
        let paths = |part| &config.projections.of(part).paths;

        Ok(match class {
            ProcessorClass::AddId => {
                Self::AddId { strategy: ids.clone(), overwrites: config.overwrites_ids }
            }
            ProcessorClass::AddCoordinates => Self::AddCoordinates,
            ProcessorClass::RemoveNulls => Self::RemoveNulls,
            ProcessorClass::RenameByMapping => renamings(&config.renamed_fields, |entry| {
                let replacement = member(entry, "newName")?.replace('$', "$$");
                Renaming::new(&regex::escape(member(entry, "oldName")?), "(?s)^.*$", replacement)
            })?,
            ProcessorClass::RenameByPattern => renamings(&config.renaming_patterns, |entry| {
                let replacement = brace_group_numbers(member(entry, "replace")?);
                Renaming::new(member(entry, "regexp")?, member(entry, "pattern")?, replacement)
            })?,
            ProcessorClass::AllowKey => {
                Self::Project(Part::Key, Projection::allow(paths(Part::Key)))
            }
            ProcessorClass::AllowValue => {
                Self::Project(Part::Value, Projection::allow(paths(Part::Value)))
            }
            ProcessorClass::BlockKey => {
                Self::Project(Part::Key, Projection::block(paths(Part::Key)))
            }
            ProcessorClass::BlockValue => {
                Self::Project(Part::Value, Projection::block(paths(Part::Value)))
            }
        })
    }

    pub fn apply(&self, documents: &mut Documents, record: &SinkRecord) -> Result<()> {
        match (self, &mut documents.value) {
            (Self::Project(part, projection), _) => {
                documents.get(*part)?.into_iter().for_each(|it| projection.apply(it))
            }
            (Self::Rename(renamings), _) => {
                for part in [Part::Key, Part::Value] {
                    if let Ok(Some(document)) = documents.get(part) {
                        rename(document, part.name(), renamings);
                    }
                }
            }
            (_, None) => {}
            (Self::AddId { strategy, overwrites }, Some(value)) => {
                if *overwrites || !value.contains_key("_id") {
                    let id = strategy.id(documents, record)?;
                    documents.required(Part::Value)?.insert("_id", id);
                }
            }
            (Self::AddCoordinates, Some(value)) => {
                let coordinates =
                    format!("{}-{}-{}", record.record.topic, record.partition.index, record.offset);
                value.insert("topic-partition-offset", coordinates);
                value.extend(
                    record.record.timestamp_ms.map(|ms| ("CREATE_TIME".to_owned(), ms.into())),
                );
            }
            (Self::RemoveNulls, Some(value)) => remove_nulls(value),
            (Self::ConvertTime { field }, Some(value)) => {
                value.get_mut(field).into_iter().for_each(convert_time)
            }
        }

        Ok(())
    }
}

impl Renaming {
    fn new(path: &str, pattern: &str, replacement: String) -> Result<Self> {
        Ok(Self { path: full_match_regex(path)?, pattern: search_regex(pattern)?, replacement })
    }
}

fn renamings(
    setting: &Named<String>,
    parse: fn(&Document) -> Result<Renaming>,
) -> Result<Processor, Problem> {
    let renamings =
        parse_documents(setting).and_then(|entries| entries.iter().map(parse).collect());
    renamings.map(Processor::Rename).map_err(|reason| setting.invalid(reason).into())
}

fn member<'a>(entry: &'a Document, name: &str) -> Result<&'a str> {
    entry
        .get_str(name)
        .map_err(|error| ConnectError::config(format!("An entry has no {name}")).with_source(error))
}

/// Applies the renaming rules to a document, recursively. A renamed field moves to the end, or is
/// dropped if its new name already exists.
fn rename(document: &mut Document, path: &str, renamings: &[Renaming]) {
    let mut renamed = Vec::new();
    retain(document, |name, value| {
        let field = format!("{path}.{name}");
        let matching = renamings.iter().filter(|renaming| renaming.path.is_match(&field));
        let new_name = matching.fold(name.to_owned(), |name, it| {
            it.pattern.replace_all(&name, &it.replacement).into_owned()
        });
        if let Bson::Document(inner) = value {
            rename(inner, &format!("{path}.{new_name}"), renamings);
        }
        let is_kept = new_name == name;
        if !is_kept {
            renamed.push((new_name, std::mem::take(value)));
        }
        is_kept
    });
    for (name, value) in renamed {
        document.entry(name).or_insert(value);
    }
}

fn remove_nulls(document: &mut Document) {
    retain(document, |_, value| {
        each_document(value, remove_nulls);
        *value != Bson::Null
    });
}

/// Converts a value to a BSON date. A value that is not a time is left unchanged, and the server
/// rejects it.
fn convert_time(value: &mut Bson) {
    let date = match &*value {
        Bson::Int32(ms) => Some(DateTime::from_millis((*ms).into())),
        Bson::Int64(ms) => Some(DateTime::from_millis(*ms)),
        Bson::Double(ms) => Some(DateTime::from_millis(*ms as i64)),
        other => other.as_str().and_then(parse_date),
    };
    if let Some(date) = date {
        *value = date.into();
    }
}
