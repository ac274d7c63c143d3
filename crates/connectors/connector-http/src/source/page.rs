//! Finds the new records of a response, and the position after them.

use headwater_connect_data::json::{self, Members};
use headwater_connect_data::{ConnectError, Result, Value};
use headwater_connector_api::Fields;
use serde_json::value::RawValue;

use super::settings::{Mode, Settings};

/// Where an entity continues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Position {
    /// For `${offset}` in the next request.
    pub offset: String,
    /// The records of that request's response that are written already. The last page has no cursor, so it is requested again.
    pub skipped: usize,
}

impl Position {
    pub(super) fn from_fields(fields: &Fields) -> Option<Self> {
        let offset = fields
            .text("offset")
            .map(String::from)
            .or_else(|| Some(fields.integer("offset")?.to_string()))?;
        Some(Self { offset, skipped: fields.integer("skipped").unwrap_or(0).try_into().ok()? })
    }

    pub(super) fn to_fields(&self) -> Fields {
        Fields::new().with("offset", self.offset.as_str()).with("skipped", self.skipped)
    }
}

pub(super) struct Page {
    /// Keys and values.
    pub records: Vec<(Option<String>, Value)>,
    pub next: Position,
    /// The response has nothing at the data pointer. Many APIs leave out an empty array, but the pointer may also be wrong.
    pub lacks_data: bool,
}

impl Page {
    pub(super) fn parse(settings: &Settings, position: &Position, body: &str) -> Result<Self> {
        let body = Some(body.trim()).filter(|body| !body.is_empty());
        let data = body.map_or(Ok(Some("null")), |body| find(body, &settings.data_pointer))?;
        let mut items = data.map_or(Ok(Vec::new()), items)?;
        let at = |offset: String| Position { offset, skipped: 0 };
        let next = match &settings.mode {
            Mode::Count => {
                let count = position
                    .offset
                    .parse::<u64>()
                    .map_err(|_| ConnectError::fatal("the stored offset is not a number"))?;
                at(count.saturating_add(items.len() as u64).to_string())
            }
            Mode::Chaining(pointer) => {
                let offset_of = |item: &str| {
                    scalar(item, pointer)?
                        .ok_or_else(|| ConnectError::fatal(format!("a record has no offset at {pointer}")))
                };
                // An API whose lower bound is inclusive repeats the records with the request's offset.
                let offsets = items.iter().map(|item| offset_of(item)).collect::<Result<Vec<_>>>()?;
                let repeated =
                    offsets.iter().take_while(|it| **it == position.offset).count().min(position.skipped);
                items.drain(..repeated);
                match offsets.last() {
                    Some(last) if !items.is_empty() => Position {
                        offset: last.clone(),
                        skipped: offsets.iter().rev().take_while(|it| *it == last).count(),
                    },
                    _ => position.clone(),
                }
            }
            Mode::Cursor(pointer) => {
                let count = items.len().max(position.skipped);
                items.drain(..position.skipped.min(items.len()));
                let cursor = body.map_or(Ok(None), |body| scalar(body, pointer))?;
                let cursor = cursor.filter(|cursor| !cursor.is_empty() && *cursor != position.offset);
                cursor.map_or_else(|| Position { offset: position.offset.clone(), skipped: count }, at)
            }
        };
        let record = |item: &str| {
            let key =
                settings.key_pointer.as_ref().map(|pointer| scalar(item, pointer)).transpose()?.flatten();
            Ok((key, json::read(item, None, json::Options::default())?))
        };
        Ok(Self {
            records: items.into_iter().map(record).collect::<Result<_>>()?,
            next,
            lacks_data: data.is_none(),
        })
    }
}

/// The elements of an array, or a single value.
fn items(json: &str) -> Result<Vec<&str>> {
    match json {
        "null" | "{}" => Ok(Vec::new()),
        _ if json.starts_with('[') => elements(json),
        _ => Ok(vec![json]),
    }
}

fn elements(array: &str) -> Result<Vec<&str>> {
    let elements: Vec<&RawValue> =
        serde_json::from_str(array).map_err(|why| ConnectError::fatal(format!("Invalid JSON: {why}")))?;
    Ok(elements.into_iter().map(RawValue::get).collect())
}

/// The text of the value at an RFC 6901 pointer. It stays text so that a number keeps all its digits.
fn find<'a>(json: &'a str, pointer: &str) -> Result<Option<&'a str>> {
    let mut json = json.trim();
    for token in pointer.split('/').skip(1) {
        let found = if json.starts_with('[') {
            elements(json)?.get(token.parse().unwrap_or(usize::MAX)).copied()
        } else {
            Members::parse(json)?
                .and_then(|members| members.get(&token.replace("~1", "/").replace("~0", "~")))
        };
        let Some(found) = found else { return Ok(None) };
        json = found;
    }
    Ok(Some(json))
}

/// The string or number at `pointer`.
fn scalar(json: &str, pointer: &str) -> Result<Option<String>> {
    let is_number = |json: &str| json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    Ok(find(json, pointer)?.and_then(|json| {
        if is_number(json) { Some(json.to_owned()) } else { serde_json::from_str(json).ok() }
    }))
}
