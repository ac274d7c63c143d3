//! Converts a `FileDescriptorProto` to the `.proto` syntax tree. Map fields stay repeated fields of
//! their entry types, as with Confluent.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;

use super::options;
use super::wire::{Fields, Malformed};
use crate::SchemaError;
use crate::limits::{MAX_DEPTH, too_deep};
use crate::protobuf::ast::{
    Enum, EnumValue, Extend, Extensions, Field, FieldType, File, Label, Message, Method, Oneof,
    OptionValue, Payload, ProtoOption, Range, Reserved, SCALARS, Service, Syntax,
};
use crate::protobuf::options::in_field_order;

impl From<Malformed> for SchemaError {
    fn from(_: Malformed) -> Self {
        Self::invalid("The schema is base64, but not of a valid FileDescriptorProto")
    }
}

/// Decodes a `FileDescriptorProto`; `None` if the text is not a Protobuf message in base64.
pub fn decode(text: &str) -> Option<Result<File, SchemaError>> {
    let bytes = STANDARD_NO_PAD
        .decode(text.trim().trim_end_matches('='))
        .ok()
        .filter(|bytes| !bytes.is_empty())?;
    Some(file(&Fields::read(&bytes).ok()?))
}

fn name(descriptor: &Fields<'_>) -> String {
    descriptor.string(1).unwrap_or_default()
}

fn file(descriptor: &Fields<'_>) -> Result<File, SchemaError> {
    let syntax = descriptor.string(12).and_then(|name| Syntax::from_name(&name));
    let is_proto3 = syntax == Some(Syntax::Proto3);
    let mut file = File {
        syntax,
        package: descriptor.string(2).filter(|package| !package.is_empty()),
        options: options::FILE.decode(&descriptor.message(8)?)?,
        messages: descriptor.messages(4, |it| message(it, is_proto3, 1))?,
        enums: descriptor.messages(5, enumeration)?,
        extends: extends(descriptor, 7, is_proto3)?,
        services: descriptor.messages(6, service)?,
        ..File::default()
    };
    let public = BTreeSet::from_iter(descriptor.varints(10)?);
    let weak = BTreeSet::from_iter(descriptor.varints(11)?);
    for (index, path) in (0..).zip(descriptor.strings(3)) {
        if public.contains(&index) {
            file.public_imports.push(path);
        } else if !weak.contains(&index) {
            file.imports.push(path);
        }
    }
    Ok(file)
}

fn message(descriptor: &Fields<'_>, is_proto3: bool, depth: usize) -> Result<Message, SchemaError> {
    if depth > MAX_DEPTH {
        return Err(too_deep());
    }
    let messages = descriptor.messages(3, |it| message(it, is_proto3, depth + 1))?;
    Ok(Message { messages, ..message_without_nested_messages(descriptor, is_proto3)? })
}

fn message_without_nested_messages(
    descriptor: &Fields<'_>,
    is_proto3: bool,
) -> Result<Message, Malformed> {
    let exclusive =
        |range: &Fields<'_>| Range::inclusive(range.int32(1), range.int32(2).saturating_sub(1));
    let extensions =
        |range: &Fields<'_>| Ok(Extensions { ranges: vec![exclusive(range)], options: Vec::new() });
    let mut message = Message {
        name: name(descriptor),
        reserved: reserved(descriptor, 9, exclusive)?,
        options: options::MESSAGE.decode(&descriptor.message(7)?)?,
        oneofs: descriptor.messages(8, |it| Ok(Oneof { name: name(it), ..Oneof::default() }))?,
        extensions: descriptor.messages(5, extensions)?,
        extends: extends(descriptor, 6, is_proto3)?,
        enums: descriptor.messages(4, enumeration)?,
        ..Message::default()
    };

    descriptor.messages(2, |descriptor| {
        let field = field(descriptor, is_proto3)?;
        // Ignore the synthetic oneof of a proto3 `optional` field, which exists only in
        // descriptors.
        match descriptor.varint(9).filter(|_| !descriptor.flag(17)) {
            Some(index) => {
                let oneof =
                    usize::try_from(index).ok().and_then(|index| message.oneofs.get_mut(index));
                oneof.ok_or(Malformed)?.fields.push(Field { label: None, ..field });
            }
            None => message.fields.push(field),
        }
        Ok(())
    })?;

    message.oneofs.retain(|oneof| !oneof.fields.is_empty());
    Ok(message)
}

/// Decodes the `reserved` statements of a Protobuf descriptor. Reserved ranges are in the
/// descriptor's field `number`, and reserved names in field `number + 1`.
fn reserved(
    descriptor: &Fields<'_>,
    number: u64,
    range: impl Fn(&Fields<'_>) -> Range,
) -> Result<Vec<Vec<Reserved>>, Malformed> {
    let mut statements =
        descriptor.messages(number, |it| Ok(vec![Reserved::Numbers(range(it))]))?;
    statements.extend(descriptor.strings(number + 1).map(|name| vec![Reserved::Name(name)]));
    Ok(statements)
}

fn field(descriptor: &Fields<'_>, is_proto3: bool) -> Result<Field, Malformed> {
    let label = Label::ALL
        .into_iter()
        .find(|label| Some(*label as u64) == descriptor.varint(4))
        .unwrap_or(Label::Optional);
    let scalar = || {
        SCALARS
            .iter()
            .find(|(_, number)| Some(*number) == descriptor.varint(5))
            .map(|(name, _)| (*name).to_owned())
    };
    let field_type = FieldType::Plain(descriptor.string(6).or_else(scalar).ok_or(Malformed)?);
    let mut options = options::FIELD.decode(&descriptor.message(8)?)?;
    for (name, text) in [
        ("default", descriptor.string(7).filter(|_| !is_proto3)),
        ("json_name", descriptor.string(10)),
    ] {
        options.extend(text.map(|text| ProtoOption::standard(name, OptionValue::String(text))));
    }
    Ok(Field {
        label: (!is_proto3 || label == Label::Repeated || descriptor.flag(17)).then_some(label),
        name: name(descriptor),
        number: descriptor.int32(3),
        options: in_field_order(options, &field_type),
        field_type,
    })
}

/// Decodes extensions into one `extend` block for each extended message.
fn extends(
    descriptor: &Fields<'_>,
    number: u64,
    is_proto3: bool,
) -> Result<Vec<Extend>, Malformed> {
    let mut extends: Vec<Extend> = Vec::new();
    let mut positions = BTreeMap::new();
    descriptor.messages(number, |descriptor| {
        let extendee = descriptor.string(2).ok_or(Malformed)?;
        let position = *positions.entry(extendee.clone()).or_insert(extends.len());
        if position == extends.len() {
            extends.push(Extend { extendee, fields: Vec::new(), groups: Vec::new() });
        }
        field(descriptor, is_proto3).map(|field| extends[position].fields.push(field))
    })?;
    Ok(extends)
}

fn enumeration(descriptor: &Fields<'_>) -> Result<Enum, Malformed> {
    Ok(Enum {
        name: name(descriptor),
        reserved: reserved(descriptor, 4, |range| {
            Range::inclusive(range.int32(1), range.int32(2))
        })?,
        options: options::ENUM.decode(&descriptor.message(3)?)?,
        values: descriptor.messages(2, |value| {
            let options = options::ENUM_VALUE.decode(&value.message(3)?)?;
            Ok(EnumValue { name: name(value), number: value.int32(2), options })
        })?,
    })
}

fn service(descriptor: &Fields<'_>) -> Result<Service, Malformed> {
    let methods = descriptor.messages(2, |method| {
        let payload = |type_name, is_stream| Payload {
            type_name: method.string(type_name).unwrap_or_default(),
            is_stream: method.flag(is_stream),
        };
        let options = options::METHOD.decode(&method.message(4)?)?;
        Ok(Method { name: name(method), request: payload(2, 5), response: payload(3, 6), options })
    })?;
    Ok(Service {
        name: name(descriptor),
        options: options::SERVICE.decode(&descriptor.message(3)?)?,
        methods,
    })
}
