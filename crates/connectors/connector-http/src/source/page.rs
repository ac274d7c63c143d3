//! Extracts the records that were not yet produced from an HTTP API response, and computes the
//! position from which polling continues.

use headwater_connect_data::json::{self, Members};
use headwater_connect_data::{ConnectError, Result, Value};
use headwater_connector_api::{Fields, first_inexact_number};
use serde_json::value::RawValue;

use super::seen::{MAX_HASHES, SeenRecords};
use super::settings::{Mode, Settings};

const CHANGED_RECORD: &str = "A repeated record has changed, and http.key.changes.enable is not \
    set. Set it to true to write such a record again, or to false to skip it, as for a field that \
    differs in each response.";

/// The position from which polling of an API entity resumes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Position {
    /// The value of `${offset}` in the next request.
    pub offset: String,
    /// Identifies the records of the current API page that were already produced, so that they are
    /// skipped when the page is requested again. The last page is requested repeatedly, because it
    /// points to no next page.
    seen: SeenRecords,
    /// In the `CHAINING` offset mode, the largest number of records seen in one response, which
    /// estimates the API's page size.
    page_size: usize,
}

impl Position {
    pub(super) fn at(offset: String) -> Self {
        Self { offset, ..Self::default() }
    }

    /// The offset for a log line. A cursor other than a page number is hidden, because it can be a
    /// session token or a signed URL. So is the initial offset, because a config provider may have
    /// supplied it.
    pub(super) fn loggable_offset(&self, mode: &Mode, initial_offset: &str) -> &str {
        match mode {
            _ if self.offset == initial_offset => "[initial]",
            Mode::Cursor(_) if !self.offset.is_empty() && self.offset.parse::<u32>().is_err() => {
                "[hidden]"
            }
            _ => &self.offset,
        }
    }

    pub(super) fn from_fields(fields: &Fields) -> Option<Self> {
        let offset = fields
            .text("offset")
            .map(String::from)
            .or_else(|| Some(fields.integer("offset")?.to_string()))?;
        let page_size = fields.integer("page_size").unwrap_or(0).try_into().ok()?;
        Some(Self { offset, seen: SeenRecords::from_fields(fields)?, page_size })
    }

    pub(super) fn to_fields(&self) -> Fields {
        let fields = self.seen.add_to(Fields::new().with("offset", self.offset.as_str()));
        if self.page_size > 0 { fields.with("page_size", self.page_size) } else { fields }
    }
}

pub(super) struct Page {
    /// The key and value of each record of the page.
    pub records: Vec<(Option<String>, Value)>,
    pub next: Position,
    pub warnings: Vec<String>,
    /// The number of changed records that are skipped because their key was already written.
    pub skipped_changes: usize,
}

impl Page {
    pub(super) fn parse(settings: &Settings, position: &Position, body: &str) -> Result<Self> {
        let body = Some(body.trim()).filter(|body| !body.is_empty());
        let data = body.map_or(Ok(Some("null")), |body| find(body, &settings.data_pointer))?;
        let items = data.map_or(Ok(Vec::new()), items)?;

        let mut warnings = Vec::new();
        // Only warn if the response has nothing at the data JSON pointer: many APIs omit an empty
        // array, but the pointer may also be wrong.
        if data.is_none() {
            let pointer = &settings.data_pointer;
            warnings.push(format!(
                "A response had nothing at {pointer}. If no records arrive, check \
                 http.response.data.json.pointer."
            ));
        }

        let key_pointer =
            settings.key_pointer.as_deref().filter(|_| settings.writes_changes != Some(true));
        require_same_beginning(&items, key_pointer, position, settings)?;
        let (new, mut next) = match &settings.mode {
            Mode::Count => {
                let count = position
                    .offset
                    .parse::<u64>()
                    .map_err(|_| ConnectError::fatal("the stored offset is not a number"))?;
                let next = Position::at(count.saturating_add(items.len() as u64).to_string());
                (items.clone(), next)
            }
            Mode::Chaining(pointer) => {
                chain(&items, pointer, key_pointer, position, &mut warnings)?
            }
            Mode::Cursor(pointer) => {
                let new = position.seen.unseen(&items, key_pointer);
                let next = match body.map_or(Ok(None), |body| scalar(body, pointer))? {
                    Some(cursor) if !cursor.is_empty() && cursor != position.offset => {
                        Position::at(cursor)
                    }
                    _ if new.is_empty() && items.len() < position.seen.count => position.clone(),
                    _ => {
                        Position { seen: SeenRecords::of(&items, key_pointer), ..position.clone() }
                    }
                };
                (new, next)
            }
        };

        let skipped_changes = position.seen.count_changed(&items, &new);
        if skipped_changes > 0 {
            if settings.writes_changes.is_none() {
                return Err(ConnectError::fatal(CHANGED_RECORD));
            }
            if next.seen == position.seen {
                next.seen.note_texts(&items);
            }
        }

        let is_same_page = next.offset == position.offset && items.len() == position.seen.count;
        if settings.key_pointer.is_none()
            && is_same_page
            && !new.is_empty()
            && new.len() == items.len()
        {
            warnings.push(
                "All records of the last page changed and were written. If a field differs in each \
                 response, set http.key.json.pointer to avoid duplicates."
                    .to_owned(),
            );
        }
        let is_inexact = |item: &&str| first_inexact_number(item).is_some();
        if !settings.rounds_numbers && new.iter().any(is_inexact) {
            return Err(ConnectError::fatal(
                "A number in a response does not fit into 64 bits. To accept a rounded one, set \
                 headwater.round.numbers=true.",
            ));
        }

        let record = |item: &str| {
            let key = settings
                .key_pointer
                .as_ref()
                .map(|pointer| scalar(item, pointer))
                .transpose()?
                .flatten();
            Ok((key, json::read(item, None, json::Options::default())?))
        };

        let records = new.into_iter().map(record).collect::<Result<_>>()?;
        Ok(Self { records, next, warnings, skipped_changes })
    }
}

/// Fails if the new records of a page cannot be told from those that it had before.
fn require_same_beginning(
    items: &[&str],
    key_pointer: Option<&str>,
    position: &Position,
    settings: &Settings,
) -> Result<()> {
    // With a chain, a page that has none of the repeated records is the next one.
    let is_next = |pointer: &str| {
        items.first().is_some_and(|it| {
            scalar(it, pointer).is_ok_and(|it| it.as_ref() != Some(&position.offset))
        })
    };
    if position.seen.have_moved(items, key_pointer)
        && settings.writes_changes != Some(false)
        && !matches!(&settings.mode, Mode::Chaining(pointer) if is_next(pointer))
    {
        return Err(ConnectError::fatal(format!(
            "A repeated page had more than {MAX_HASHES} records, and no longer begins with \
                 them, so its new records cannot be found. Request smaller pages, or take only those \
                 after that number with http.key.changes.enable=false."
        )));
    }
    Ok(())
}

/// Implements the `CHAINING` offset mode, in which the next request's offset comes from the
/// returned items. Returns the items not seen before, and the next position.
fn chain<'a>(
    items: &[&'a str],
    pointer: &str,
    key_pointer: Option<&str>,
    position: &Position,
    warnings: &mut Vec<String>,
) -> Result<(Vec<&'a str>, Position)> {
    let offset_of = |item: &&str| {
        scalar(item, pointer)?
            .ok_or_else(|| ConnectError::fatal(format!("a record has no offset at {pointer}")))
    };
    // Only the offsets at the ends of the page matter, and each costs a parse of its record.
    let count_equal = |items: &mut dyn Iterator<Item = &&str>, wanted: &str| {
        let offsets = items.map(offset_of);
        let mut equal = offsets.take_while(|it| it.as_ref().map_or(true, |it| it == wanted));
        equal.try_fold(0, |count, offset| offset.map(|_| count + 1))
    };

    // Drop the records at the start of the page that were already delivered. An API whose lower
    // bound is inclusive returns the records at the requested offset again.
    let repeated: usize = count_equal(&mut items.iter(), &position.offset)?;
    let mut new = position.seen.unseen(&items[..repeated], key_pointer);
    new.extend(&items[repeated..]);

    let Some(last) = items.last().filter(|_| !new.is_empty()) else {
        if repeated > 1 && repeated >= position.page_size {
            warnings.push(format!(
                "All {repeated} records of a response have the offset {}. If that is a full page, \
                 the source cannot get past it: request larger pages, or use a unique offset.",
                position.offset
            ));
        }
        return Ok((new, position.clone()));
    };

    let offset = offset_of(last)?;
    let ties = count_equal(&mut items.iter().rev(), &offset)?;
    let seen = SeenRecords::of(&items[items.len() - ties..], key_pointer);
    Ok((new, Position { offset, seen, page_size: position.page_size.max(items.len()) }))
}

/// Splits a JSON array into its elements. Any other value is one item, except `null` and `{}`,
/// which give none.
fn items(json: &str) -> Result<Vec<&str>> {
    match json {
        "null" | "{}" => Ok(Vec::new()),
        _ if json.starts_with('[') => elements(json),
        _ => Ok(vec![json]),
    }
}

fn elements(array: &str) -> Result<Vec<&str>> {
    let elements: Vec<&RawValue> = serde_json::from_str(array)
        .map_err(|why| ConnectError::fatal(format!("Invalid JSON: {why}")).with_source(why))?;
    Ok(elements.into_iter().map(RawValue::get).collect())
}

/// The text of the value at an RFC 6901 pointer. It stays text so that a number keeps all its
/// digits.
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

/// Returns the string or number at a JSON Pointer in `json`, as text; `None` if it is missing or
/// has another type.
pub(super) fn scalar(json: &str, pointer: &str) -> Result<Option<String>> {
    let is_number =
        |json: &str| json.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    Ok(find(json, pointer)?.and_then(|json| {
        if is_number(json) { Some(json.to_owned()) } else { serde_json::from_str(json).ok() }
    }))
}
