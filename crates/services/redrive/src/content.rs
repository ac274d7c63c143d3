//! Filters and edits records during a redrive. A key or value that uses a registered schema is
//! first converted to JSON, and is serialized again after an edit.

use headwater_client::shared::ConsumerRecord;
use headwater_client::{Error, ErrorKind};
use headwater_filter::{Data, Filter, Record};
use headwater_serdes::{Frame, JsonOptions, Part, RecordCodec, id_header, topic_subject};

use crate::Options;
use crate::letter::Letter;
use crate::report::{EditExample, NotSent, SkipReason, shortened};

struct Decoded {
    json: String,
    codec: RecordCodec,
    /// The wire-format prefix that identifies the schema; empty if a record header identifies it.
    prefix: Vec<u8>,
}

fn bytes_of(record: &ConsumerRecord, part: Part) -> Option<&[u8]> {
    if part == Part::Key { record.key.as_deref() } else { record.value.as_deref() }
}

/// Decodes a key or value with its schema; `None` without a registry, and for bytes that name no
/// schema or do not fit it.
async fn decode(
    options: &Options,
    letter: &Letter<'_>,
    record: &ConsumerRecord,
    part: Part,
) -> Result<Option<Decoded>, Error> {
    let (Some(registry), Some(bytes)) = (&options.registry, bytes_of(record, part)) else {
        return Ok(None);
    };
    let Ok(frame) = Frame::read(id_header(part, &record.headers), bytes) else { return Ok(None) };

    let topic = letter.topic.or(options.to.as_deref()).unwrap_or(&letter.record.topic);
    let schema = match registry.schema_in(&topic_subject(topic, part), frame.id).await {
        Ok(schema) => schema,
        Err(error) if error.is_bad_data() => return Ok(None),
        Err(error) => {
            return Err(Error::new(ErrorKind::Disconnected, format!("Schema Registry: {error}")));
        }
    };
    let Some((codec, payload)) = schema.codec().ok().and_then(|codec| codec.open(&frame).ok())
    else {
        return Ok(None);
    };

    // Name the JSON members as the Protobuf schema declares its fields, which is how the console's
    // filters name them.
    let codec =
        codec.with_options(JsonOptions { protobuf_declared_names: true, ..JsonOptions::default() });
    let mut json = String::new();
    let prefix = bytes[..bytes.len() - payload.len()].to_vec();
    Ok(codec.to_json(payload, &mut json).is_ok().then_some(Decoded { json, codec, prefix }))
}

/// Returns `NotSent` unless a dead letter matches all redrive filters. The filters see the key and
/// value of `record`, and the headers and metadata of the dead letter.
pub(crate) async fn filter(
    options: &Options,
    letter: &Letter<'_>,
    record: &ConsumerRecord,
) -> Result<(), NotSent> {
    if options.filters.is_empty() {
        return Ok(());
    }

    let reads_key = options.filters.iter().any(Filter::reads_key);
    let reads_value = options.filters.iter().any(Filter::reads_value);
    let key = if reads_key { decode(options, letter, record, Part::Key).await? } else { None };
    let value =
        if reads_value { decode(options, letter, record, Part::Value).await? } else { None };

    let letter = letter.record;
    let raw = |part| bytes_of(record, part).map_or(Data::Null, Data::Raw);
    let headers: Vec<_> =
        letter.headers.iter().map(|(name, value)| (name.as_bytes(), value.as_deref())).collect();
    let seen = Record {
        key: key.as_ref().map_or(raw(Part::Key), |it| Data::Json(&it.json)),
        value: value.as_ref().map_or(raw(Part::Value), |it| Data::Json(&it.json)),
        headers: &headers,
        partition: letter.partition,
        offset: letter.offset,
        timestamp: letter.timestamp,
        size: [&record.key, &record.value].into_iter().flatten().map(Vec::len).sum(),
    };

    options.filters.iter().try_for_each(|filter| match filter.matches(&seen) {
        Ok(true) => Ok(()),
        Ok(false) => Err(NotSent::FilteredOut),
        Err(_) => Err(NotSent::Skipped(
            SkipReason::FilterTooCostly,
            "The filter is too costly for this record.".to_owned(),
        )),
    })
}

/// Applies the redrive's edits to a record's key, value and headers. If the value has changed,
/// returns its old and new form.
pub(crate) async fn edit(
    options: &Options,
    letter: &Letter<'_>,
    record: &mut ConsumerRecord,
) -> Result<Option<EditExample>, NotSent> {
    edit_part(options, letter, record, Part::Key).await?;
    let example = edit_part(options, letter, record, Part::Value).await?;
    options.edits.iter().for_each(|edit| edit.apply_to_headers(&mut record.headers));
    Ok(example)
}

async fn edit_part(
    options: &Options,
    letter: &Letter<'_>,
    record: &mut ConsumerRecord,
    part: Part,
) -> Result<Option<EditExample>, NotSent> {
    let edits: Vec<_> = options.edits.iter().filter(|edit| edit.part() == Some(part)).collect();
    if edits.is_empty() {
        return Ok(None);
    }

    let name = if part == Part::Key { "key" } else { "value" };
    let cannot = |why: &dyn std::error::Error| {
        NotSent::Skipped(SkipReason::CannotEdit, format!("The {name} cannot be edited: {why}."))
    };

    let decoded = decode(options, letter, record, part).await?;
    let before = decoded.as_ref().map(|it| it.json.as_bytes()).or(bytes_of(record, part));
    let after = edits
        .iter()
        .try_fold(before.map(Vec::from), |bytes, edit| edit.apply(bytes))
        .map_err(|error| cannot(&error))?;
    if after.as_deref() == before {
        return Ok(None);
    }

    let text = |bytes: Option<&[u8]>| shortened(&String::from_utf8_lossy(bytes.unwrap_or(b"null")));
    let example = EditExample { before: text(before), after: text(after.as_deref()) };
    let after = match (decoded, after) {
        (Some(Decoded { codec, prefix: mut bytes, .. }), Some(json)) => {
            let json = String::from_utf8_lossy(&json);
            let encoded = match bytes_of(record, part)
                .filter(|_| !edits.iter().any(|edit| edit.replaces_all()))
            {
                Some(original) => codec.edit(&original[bytes.len()..], &json, &mut bytes),
                None => codec.from_json(&json, &mut bytes),
            };
            encoded.map_err(|error| cannot(&error))?;
            Some(bytes)
        }
        (_, after) => after,
    };

    *(if part == Part::Key { &mut record.key } else { &mut record.value }) = after;
    Ok(Some(example))
}
