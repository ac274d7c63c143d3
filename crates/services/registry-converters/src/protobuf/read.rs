//! From Protobuf records to values.

use headwater_connect_data::java::days_of;
use headwater_connect_data::{
    BigDecimal, Logical, Result, Schema, SchemaAndValue, SchemaType, Struct, Value,
    decimal_from_bytes,
};
use headwater_schema::binary::protobuf::{self, Occurrence, Raw, WireType};
use headwater_schema::binary::{Strictness, from_zigzag};
use headwater_schema::{ProtobufLabel, ProtobufType, RecordCodec};

use super::read_schema::{Layout, Mapper, Node, Slot};
use super::{MICRO_TIME, MICRO_TIMESTAMP};
use crate::document::Expansion;
use crate::losses::{ReadLoss, ReadLosses};
use crate::settings::Options;
use crate::wire::{malformed, out_of_range, undecodable};

/// The largest absolute scale accepted for a Protobuf decimal. It bounds the number of digits that
/// the decimal can expand to.
const MAX_SCALE: u32 = 20_000;

/// Reads the records of one Protobuf message type.
pub(crate) struct Reader(Node);

impl Reader {
    pub fn new(codec: &RecordCodec, options: &Options) -> Result<Self> {
        let messages = codec.protobuf_messages().unwrap_or_default();
        let root = messages
            .iter()
            .find(|message| Some(&*message.full_name) == codec.record_name())
            .ok_or_else(malformed)?;
        Mapper { messages: &messages, options, expansion: Expansion::default() }
            .root(root)
            .map(Self)
    }

    pub fn read(&self, record: &[u8], losses: &mut ReadLosses) -> Result<SchemaAndValue> {
        Ok(SchemaAndValue::new(
            self.0.schema.clone(),
            value(&self.0, &[untagged(Raw { bytes: record, bits: 0 })], losses)?,
        ))
    }
}

/// Wraps a Protobuf value that has no field tag: a whole record, an item of a packed field, or the
/// content of a wrapper message.
fn untagged(value: Raw<'_>) -> Occurrence<'_> {
    Occurrence { number: 0, wire_type: WireType::Delimited, value }
}

/// Reads a Protobuf message's fields in wire order. If the message occurs several times, the fields
/// of all occurrences are concatenated, which merges them.
fn fields<'a>(occurrences: &[Occurrence<'a>]) -> Result<Vec<Occurrence<'a>>> {
    let mut fields = Vec::new();
    for occurrence in occurrences {
        let mut reader = protobuf::Reader::new(occurrence.value.bytes, Strictness::Strict);
        while let Some(field) = reader.next_field().map_err(undecodable)? {
            fields.push(field);
        }
    }
    Ok(fields)
}

fn last<'a>(fields: &[Occurrence<'a>], number: u64) -> Raw<'a> {
    fields.iter().rfind(|raw| raw.number == number).map(|it| it.value).unwrap_or_default()
}

fn value(node: &Node, occurrences: &[Occurrence<'_>], losses: &mut ReadLosses) -> Result<Value> {
    match &node.layout {
        Layout::Scalar(field_type) => scalar(
            field_type,
            &node.schema,
            occurrences.last().map(|it| it.value).unwrap_or_default(),
            losses,
        ),
        Layout::Wrapper(inner) => value(inner, &[untagged(last(&fields(occurrences)?, 1))], losses),
        Layout::Logical => logical(&node.schema, &fields(occurrences)?, losses)
            .ok_or_else(|| out_of_range(&node.schema)),
        Layout::Message(slots) => {
            message(&node.schema, slots, fields(occurrences)?, losses).map(Value::from)
        }
    }
}

fn message(
    schema: &Schema,
    slots: &[Slot],
    mut fields: Vec<Occurrence<'_>>,
    losses: &mut ReadLosses,
) -> Result<Struct> {
    // Of the members of a oneof, the last on the wire counts.
    let oneof_of =
        |number| slots[slots.binary_search_by_key(&number, |slot| slot.number).ok()?].oneof;
    let chosen: std::collections::BTreeMap<usize, u64> =
        fields.iter().filter_map(|raw| Some((oneof_of(raw.number)?, raw.number))).collect();
    fields.sort_by_key(|raw| raw.number);
    let mut result = Struct::new(schema.clone());
    for slot in slots
        .iter()
        .filter(|slot| slot.oneof.is_none_or(|oneof| chosen.get(&oneof) == Some(&slot.number)))
    {
        let from = fields.partition_point(|raw| raw.number < slot.number);
        let to = fields.partition_point(|raw| raw.number <= slot.number);
        let mut found = field(slot, &fields[from..to], losses)?;
        if let Some(index) = slot.index_in_oneof {
            let mut oneof = Struct::new(schema.fields()[slot.index].schema.clone());
            oneof.values_mut()[index] = found;
            found = oneof.into();
        }
        result.values_mut()[slot.index] = found;
    }
    Ok(result)
}

fn field(slot: &Slot, occurrences: &[Occurrence<'_>], losses: &mut ReadLosses) -> Result<Value> {
    match slot.label {
        ProtobufLabel::Optional if occurrences.is_empty() => Ok(Value::Null),
        ProtobufLabel::Optional | ProtobufLabel::Implicit => value(&slot.node, occurrences, losses),
        ProtobufLabel::Map => {
            let entry = |raw: &Occurrence<'_>| match value(&slot.node, &[*raw], losses)? {
                Value::Struct(entry) => <[Value; 2]>::try_from(entry.into_values())
                    .map(Into::into)
                    .map_err(|_| malformed()),
                _ => Err(malformed()),
            };
            occurrences.iter().map(entry).collect::<Result<_>>().map(Value::map)
        }
        ProtobufLabel::Repeated => {
            let mut items = Vec::new();
            for raw in occurrences {
                let Some(wire_type) =
                    packed_wire_type(&slot.node).filter(|_| raw.wire_type == WireType::Delimited)
                else {
                    items.push(value(&slot.node, &[*raw], losses)?);
                    continue;
                };
                let mut reader = protobuf::Reader::new(raw.value.bytes, Strictness::Strict);
                while let Some(item) = reader.next_packed(wire_type).map_err(undecodable)? {
                    items.push(value(&slot.node, &[untagged(item)], losses)?);
                }
            }

            Ok(items.into())
        }
    }
}

fn packed_wire_type(node: &Node) -> Option<WireType> {
    let Layout::Scalar(field_type) = &node.layout else { return None };
    Some(field_type.wire_type()).filter(|it| *it != WireType::Delimited)
}

fn scalar(
    field_type: &ProtobufType,
    schema: &Schema,
    raw: Raw<'_>,
    losses: &mut ReadLosses,
) -> Result<Value> {
    let number = match field_type {
        ProtobufType::Zigzag { .. } => from_zigzag(raw.bits),
        ProtobufType::Varint { is_signed: false, is_64_bits: false } => (raw.bits as u32).into(),
        _ => raw.bits as i64,
    };
    let is_unsigned = matches!(
        field_type,
        ProtobufType::Varint { is_signed: false, .. }
            | ProtobufType::Fixed { is_signed: false, .. }
    );
    if is_unsigned && schema.logical().is_some() {
        return Ok(BigDecimal::from(raw.bits).into());
    }
    losses.add_if(is_unsigned && number < 0, ReadLoss::Number);

    Ok(match (schema.schema_type(), field_type) {
        (SchemaType::Int8, _) => {
            Value::Int8((number as i32).try_into().map_err(|_| out_of_range(schema))?)
        }
        (SchemaType::Int16, _) => {
            Value::Int16((number as i32).try_into().map_err(|_| out_of_range(schema))?)
        }
        (SchemaType::Int32, _) => Value::Int32(number as i32),
        (SchemaType::Int64, _) => Value::Int64(number),
        (SchemaType::Float32, _) => f32::from_bits(raw.bits as u32).into(),
        (SchemaType::Float64, _) => f64::from_bits(raw.bits).into(),
        (SchemaType::Boolean, _) => (raw.bits != 0).into(),
        (SchemaType::Bytes, _) => raw.bytes.into(),
        // Return an unknown enum value, which a later schema version may have added, as its number
        // in a string.
        (_, ProtobufType::Enum(names)) => {
            match names.iter().find(|(known, _)| *known == number as i32) {
                Some((_, name)) => name.as_str().into(),
                None => (number as i32).to_string().into(),
            }
        }
        _ => Value::String(String::from_utf8_lossy(raw.bytes).into()),
    })
}

fn logical(schema: &Schema, fields: &[Occurrence<'_>], losses: &mut ReadLosses) -> Option<Value> {
    let int32 = |number| i64::from(last(fields, number).bits as i32);
    let mut fraction = |number, nanos_per_unit| {
        losses.add_if(int32(number) % nanos_per_unit != 0, ReadLoss::Time);
        int32(number) / nanos_per_unit
    };
    let seconds_of_day = || (int32(1) * 60 + int32(2)) * 60 + int32(3);
    let in_micros = |seconds: i64, micros| {
        Some(Value::Int64(seconds.checked_mul(1_000_000)?.checked_add(micros)?))
    };
    match schema.name() {
        Some(MICRO_TIMESTAMP) => return in_micros(last(fields, 1).bits as i64, fraction(2, 1000)),
        Some(MICRO_TIME) => return in_micros(seconds_of_day(), fraction(4, 1000)),
        _ => {}
    }

    Some(match schema.logical()? {
        Logical::Date => Value::Date(days_of(int32(1), int32(2), int32(3)).try_into().ok()?),
        Logical::Time => {
            Value::Time((seconds_of_day() * 1000 + fraction(4, 1_000_000)).try_into().ok()?)
        }
        Logical::Timestamp => Value::Timestamp(
            (last(fields, 1).bits as i64).checked_mul(1000)?.checked_add(fraction(2, 1_000_000))?,
        ),
        Logical::Decimal { scale } => {
            let own_scale =
                Some(int32(3) as i32).filter(|scale| scale.unsigned_abs() <= MAX_SCALE)?;
            let decimal = decimal_from_bytes(last(fields, 1).bytes, own_scale);
            Some(decimal.with_scale(scale.into()))
                .filter(|scaled| *scaled == decimal)
                .unwrap_or(decimal)
                .into()
        }
    })
}
