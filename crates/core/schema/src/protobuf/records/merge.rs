//! Applies a user's edit of a Protobuf record's JSON form to the original binary record, as a
//! three-way merge.
//!
//! A record's JSON omits unknown Protobuf fields and the bytes of strings that are not UTF-8. To
//! preserve them, the JSON is encoded with and without the edit, and each field that is equal in
//! both is copied from the original bytes.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::special::Special;
use super::wire::{WireType, read_tag, read_value, write_tag};
use super::{Cardinality, Kind, MessageId, Messages};
use crate::binary::write_varint;
use crate::record::{Walked, stop};

/// Three encodings of a Protobuf message or field: the original bytes, and those re-encoded from
/// its unedited and its edited JSON.
#[derive(Clone, Copy)]
pub struct Versions<T> {
    pub original: T,
    pub unedited: T,
    pub edited: T,
}

/// One occurrence of a Protobuf field: its tag and value.
#[derive(Clone, Copy, PartialEq)]
struct Occurrence<'a> {
    number: u64,
    wire_type: WireType,
    bytes: &'a [u8],
    /// The field's bytes without the tag and the length.
    content: &'a [u8],
}

struct ByNumber<'a>(BTreeMap<u64, Vec<Occurrence<'a>>>);

impl<'a> ByNumber<'a> {
    fn read(mut rest: &'a [u8]) -> Walked<Self> {
        let mut fields = BTreeMap::<_, Vec<_>>::new();
        while !rest.is_empty() {
            let start = rest;
            let (number, wire_type) = read_tag(&mut rest)?;
            let content = read_value(&mut rest, number, wire_type, 0)?.bytes;
            let bytes = &start[..start.len() - rest.len()];
            fields.entry(number).or_default().push(Occurrence {
                number,
                wire_type,
                bytes,
                content,
            });
        }
        Ok(Self(fields))
    }

    fn get(&self, number: u64) -> &[Occurrence<'a>] {
        self.0.get(&number).map_or(&[], Vec::as_slice)
    }
}

/// Merges an edit into a Protobuf message's original bytes. The recursion depth is bounded, because
/// the encoder has already limited the edited message's nesting.
pub fn merge(messages: &Messages, id: MessageId, versions: Versions<&[u8]>) -> Walked<Vec<u8>> {
    if versions.edited == versions.unedited {
        return Ok(versions.original.to_vec());
    } else if versions.original == versions.unedited {
        return Ok(versions.edited.to_vec());
    }

    let message = &messages.messages[id];
    let original = ByNumber::read(versions.original)?;
    let unedited = ByNumber::read(versions.unedited)?;
    let edited = ByNumber::read(versions.edited)?;
    let type_in_any = (edited.get(1).first())
        .filter(|_| message.special == Some(Special::Any) && edited.get(1) == unedited.get(1))
        .and_then(|url| messages.of_url(str::from_utf8(url.content).ok()?));

    let mut out = Vec::new();
    for number in original.0.keys().chain(edited.0.keys()).copied().collect::<BTreeSet<_>>() {
        let values = Versions {
            original: original.get(number),
            unedited: unedited.get(number),
            edited: edited.get(number),
        };
        let Some(field) = message.position(number).map(|position| &message.fields[position]) else {
            copy(values.original, &mut out);
            continue;
        };

        let is_repeated =
            matches!(field.cardinality, Cardinality::Repeated { .. } | Cardinality::Map);
        let merged = match (&field.kind, type_in_any) {
            (Kind::Bytes, Some(id)) => merge_nested(messages, id, values, &mut out),
            // Drop a field that is not in the edited message. This includes a oneof field that a
            // later field of the same oneof overrode in the original bytes.
            _ if values.edited.is_empty() => Ok(()),
            _ if values.edited == values.unedited => {
                copy(values.original, &mut out);
                Ok(())
            }
            (kind, _) if is_repeated && !kind.is_packable() => {
                merge_items(messages, kind, values, &mut out)
            }
            (Kind::Message(id) | Kind::Group(id), _) if !values.unedited.is_empty() => {
                merge_nested(messages, *id, values, &mut out)
            }
            _ => {
                copy(values.edited, &mut out);
                Ok(())
            }
        };
        merged.map_err(|stop| stop.in_field(&field.name))?;
    }

    Ok(out)
}

fn copy(occurrences: &[Occurrence<'_>], out: &mut Vec<u8>) {
    occurrences.iter().for_each(|it| out.extend_from_slice(it.bytes));
}

/// Merges an edit into a singular nested message and appends it. Multiple occurrences of the field
/// are concatenated first.
fn merge_nested(
    messages: &Messages,
    id: MessageId,
    values: Versions<&[Occurrence<'_>]>,
    out: &mut Vec<u8>,
) -> Walked {
    let Some(&Occurrence { number, wire_type, .. }) =
        values.original.first().or(values.edited.first())
    else {
        return Ok(());
    };
    let [original, unedited, edited] = [values.original, values.unedited, values.edited]
        .map(|parts| parts.iter().map(|it| it.content).collect::<Vec<_>>().concat());
    let content = merge(
        messages,
        id,
        Versions { original: &original, unedited: &unedited, edited: &edited },
    )?;
    write_tag(out, number, wire_type);
    if wire_type == WireType::StartGroup {
        out.extend(content);
        write_tag(out, number, WireType::EndGroup);
    } else {
        write_varint(out, content.len() as u64);
        out.extend(content);
    }
    Ok(())
}

/// Writes the items of an edited repeated or map field to `out`. Unchanged items are matched to
/// their originals first; changed items are then paired with the remaining originals in order.
fn merge_items(
    messages: &Messages,
    kind: &Kind,
    values: Versions<&[Occurrence<'_>]>,
    out: &mut Vec<u8>,
) -> Walked {
    let Versions { original, unedited, edited } = values;
    if original.len() != unedited.len() {
        return Err(stop("the map has keys that JSON cannot tell apart, so it cannot be edited"));
    }

    let (sources, mut remaining) = find_unchanged(unedited, edited);
    let changed = sources.iter().filter(|source| source.is_none()).count();
    if changed != remaining.len() {
        if changed > 0 && remaining.iter().any(|at| original[*at] != unedited[*at]) {
            return Err(stop(
                "its items have content that JSON does not show, so one edit cannot both change \
                 items and add or remove some",
            ));
        }
        remaining.clear();
    }

    for (index, source) in sources.into_iter().enumerate() {
        if let Some(at) = source {
            out.extend_from_slice(original[at].bytes);
        } else if let (Kind::Message(id) | Kind::Group(id), Some(at)) =
            (kind, remaining.pop_first())
        {
            let item = Versions {
                original: &original[at..=at],
                unedited: &unedited[at..=at],
                edited: &edited[index..=index],
            };
            merge_nested(messages, *id, item, out).map_err(|stop| stop.in_item(index))?;
        } else {
            out.extend_from_slice(edited[index].bytes);
        }
    }

    Ok(())
}

/// Matches the items of an edited repeated field with the old items. Returns, for each new item,
/// the index of an equal old item, if any. Also returns the indexes of the unmatched old items.
fn find_unchanged(
    old: &[Occurrence<'_>],
    new: &[Occurrence<'_>],
) -> (Vec<Option<usize>>, BTreeSet<usize>) {
    let is_in_place = |at: usize| old.len() == new.len() && old[at] == new[at];
    let mut moved = BTreeMap::<&[u8], VecDeque<usize>>::new();
    for at in (0..old.len()).filter(|at| !is_in_place(*at)) {
        moved.entry(old[at].bytes).or_default().push_back(at);
    }
    let source = |at: usize| {
        if is_in_place(at) { Some(at) } else { moved.get_mut(new[at].bytes)?.pop_front() }
    };
    let sources = (0..new.len()).map(source).collect();
    (sources, moved.into_values().flatten().collect())
}
