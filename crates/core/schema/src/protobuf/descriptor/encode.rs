//! Converts the `.proto` syntax tree to a `FileDescriptorProto`. As with Confluent, the file is
//! named `default`, type names stay as written, and no label is added to a field without one.

use std::collections::BTreeSet;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::options;
use super::wire::Writer;
use crate::SchemaError;
use crate::limits::{Budget, MAX_STEPS};
use crate::protobuf::ast::{
    Enum, Extend, Field, FieldType, Group, Label, Message, Range, Reserved, Service, Syntax,
    scalar_number, standard_option,
};
use crate::protobuf::symbols::{Definition, Symbols, qualify};
use crate::protobuf::{ProtobufSchema, well_known};

const TYPE_GROUP: u64 = 10;
const TYPE_MESSAGE: u64 = 11;
const TYPE_ENUM: u64 = 14;

pub fn encode(schema: &ProtobufSchema) -> Result<String, SchemaError> {
    let file = &schema.file;
    let scope = file.package.as_deref().unwrap_or_default();
    let mut encoder = Encoder {
        symbols: Symbols::of(schema)?,
        is_proto3: file.syntax == Some(Syntax::Proto3),
        budget: Budget::new(MAX_STEPS),
    };

    let mut writer = Writer::named("default");
    file.package.iter().for_each(|package| writer.string(2, package));
    file.syntax.iter().for_each(|syntax| writer.string(12, syntax.name()));

    // Omit imports that the registry cannot supply, because a client could not load a descriptor
    // that lists them.
    let referenced: BTreeSet<&String> = schema.dependencies.iter().map(|(path, _)| path).collect();
    let imports = file
        .imports
        .iter()
        .map(|path| (path, false))
        .chain(file.public_imports.iter().map(|path| (path, true)));
    let available =
        imports.filter(|(path, _)| referenced.contains(path) || well_known::is_well_known(path));
    for (index, (path, is_public)) in (0..).zip(available) {
        writer.string(3, path);
        if is_public {
            writer.varint(10, index);
        }
    }

    for message in &file.messages {
        writer.message(4, encoder.message(scope, message)?);
    }
    file.enums.iter().for_each(|it| writer.message(5, enumeration(it)));
    file.services.iter().for_each(|it| writer.message(6, service(it)));
    encoder.extends(scope, &file.extends, 7, 4, &mut writer)?;
    writer.message(8, options::FILE.encode(&file.options));

    Ok(STANDARD.encode(writer.finish()))
}

struct Encoder<'a> {
    symbols: Symbols<'a>,
    is_proto3: bool,
    budget: Budget,
}

impl Encoder<'_> {
    fn message(&mut self, scope: &str, message: &Message) -> Result<Writer, SchemaError> {
        let scope = &qualify(scope, &message.name);
        let mut writer = Writer::named(&message.name);
        for nested in &message.messages {
            writer.message(3, self.message(scope, nested)?);
        }
        self.members(scope, message, &mut writer)?;
        message.enums.iter().for_each(|it| writer.message(4, enumeration(it)));
        message
            .extensions
            .iter()
            .flat_map(|it| &it.ranges)
            .for_each(|it| writer.message(5, range(*it, 1)));
        self.extends(scope, &message.extends, 6, 3, &mut writer)?;
        writer.message(7, options::MESSAGE.encode(&message.options));
        reserved(&message.reserved, 9, 1, &mut writer);
        Ok(writer)
    }

    /// Writes the fields and oneofs. A proto3 `optional` field gets a oneof of its own, after the
    /// declared ones.
    fn members(
        &mut self,
        scope: &str,
        message: &Message,
        writer: &mut Writer,
    ) -> Result<(), SchemaError> {
        let mut oneof_index = 0;
        for oneof in &message.oneofs {
            writer.message(8, Writer::named(&oneof.name));
            for field in &oneof.fields {
                let mut field = self.field(scope, field, Some(Label::Optional), writer)?;
                field.varint(9, oneof_index);
                writer.message(2, field);
            }
            for group in &oneof.groups {
                let mut field = self.group(scope, group, 3, writer)?;
                field.varint(9, oneof_index);
                writer.message(2, field);
            }
            oneof_index += 1;
        }

        for field in &message.fields {
            let mut encoded = self.field(scope, field, field.label, writer)?;
            if self.is_proto3 && field.label == Some(Label::Optional) {
                writer.message(8, Writer::named(&format!("_{}", field.name)));
                encoded.varint(9, oneof_index);
                encoded.varint(17, 1);
                oneof_index += 1;
            }
            writer.message(2, encoded);
        }

        for group in &message.groups {
            let field = self.group(scope, group, 3, writer)?;
            writer.message(2, field);
        }

        Ok(())
    }

    /// Encodes a field's descriptor. For a map field, also adds the entry type to the message
    /// `owner`.
    fn field(
        &mut self,
        scope: &str,
        field: &Field,
        label: Option<Label>,
        owner: &mut Writer,
    ) -> Result<Writer, SchemaError> {
        let mut writer = match &field.field_type {
            FieldType::Plain(type_name) => {
                let mut writer = self.typed_field(scope, &field.name, field.number, type_name)?;
                label.iter().for_each(|label| writer.varint(4, *label as u64));
                writer
            }
            FieldType::Map { key, value } => {
                let entry_name = map_entry_name(&field.name);
                let mut entry = Writer::named(&entry_name);
                entry.message(2, self.typed_field(scope, "key", 1, key)?);
                entry.message(2, self.typed_field(scope, "value", 2, value)?);
                let mut entry_options = Writer::default();
                entry_options.varint(7, 1);
                entry.message(7, entry_options);
                owner.message(3, entry);
                nested_type_field(
                    &field.name,
                    field.number,
                    Label::Repeated,
                    TYPE_MESSAGE,
                    &entry_name,
                )
            }
        };

        for (name, number) in [("default", 7), ("json_name", 10)] {
            standard_option(&field.options, name)
                .iter()
                .for_each(|text| writer.string(number, text));
        }
        writer.message(8, options::FIELD.encode(&field.options));
        Ok(writer)
    }

    fn typed_field(
        &mut self,
        scope: &str,
        name: &str,
        number: i32,
        type_name: &str,
    ) -> Result<Writer, SchemaError> {
        let mut writer = Writer::named(name);
        writer.int32(3, number);
        if let Some(scalar) = scalar_number(type_name) {
            writer.varint(5, scalar);
            return Ok(writer);
        }
        let (_, symbol) = self.symbols.require_type(scope, type_name, &mut self.budget)?;
        writer.varint(
            5,
            if matches!(symbol.definition, Definition::Enum) { TYPE_ENUM } else { TYPE_MESSAGE },
        );
        writer.string(6, type_name);
        Ok(writer)
    }

    /// Returns the field descriptor of a proto2 group, and adds the group's message type to the
    /// descriptor `owner` under field number `types`.
    fn group(
        &mut self,
        scope: &str,
        group: &Group,
        types: u64,
        owner: &mut Writer,
    ) -> Result<Writer, SchemaError> {
        self.budget.spend_on_text(scope.len())?;
        owner.message(types, self.message(scope, &group.message)?);
        let label = group.label.unwrap_or(Label::Optional);
        let name = &group.message.name;
        let mut writer =
            nested_type_field(&name.to_lowercase(), group.number, label, TYPE_GROUP, name);
        writer.message(8, options::FIELD.encode(&group.options));
        Ok(writer)
    }

    /// Adds extension fields to the descriptor `owner` under field number `number`, and the message
    /// types of their groups under field number `types`.
    fn extends(
        &mut self,
        scope: &str,
        extends: &[Extend],
        number: u64,
        types: u64,
        owner: &mut Writer,
    ) -> Result<(), SchemaError> {
        for extend in extends {
            let mut writers = Vec::new();
            for field in &extend.fields {
                // Pass a throwaway writer for map entry types, because an extension field cannot be
                // a map.
                writers.push(self.field(scope, field, field.label, &mut Writer::default())?);
            }
            for group in &extend.groups {
                writers.push(self.group(scope, group, types, owner)?);
            }
            for mut writer in writers {
                self.budget.spend(extend.extendee.len())?;
                writer.string(2, &extend.extendee);
                owner.message(number, writer);
            }
        }
        Ok(())
    }
}

fn nested_type_field(
    name: &str,
    number: i32,
    label: Label,
    field_type: u64,
    type_name: &str,
) -> Writer {
    let mut writer = Writer::named(name);
    writer.int32(3, number);
    writer.varint(4, label as u64);
    writer.varint(5, field_type);
    writer.string(6, type_name);
    writer
}

/// The name of a map field's entry type: `UserTagsEntry` for `user_tags`. The C++ runtime rejects
/// any other name.
fn map_entry_name(field_name: &str) -> String {
    let capitalized = |word: &str| {
        let (first, rest) = word.split_at_checked(1).unwrap_or_default();
        first.to_ascii_uppercase() + rest
    };
    field_name.split('_').map(capitalized).collect::<String>() + "Entry"
}

/// Encodes a range of numbers. `end_offset` is 1 where the end is exclusive (messages) and 0 where
/// it is inclusive (enums).
fn range(range: Range, end_offset: i32) -> Writer {
    let mut writer = Writer::default();
    writer.int32(1, range.first);
    writer.int32(2, range.last().saturating_add(end_offset));
    writer
}

/// Encodes `reserved` statements. The ranges go into the descriptor field `number`, the names into
/// the next one.
fn reserved(statements: &[Vec<Reserved>], number: u64, end_offset: i32, writer: &mut Writer) {
    for item in statements.iter().flatten() {
        match item {
            Reserved::Numbers(numbers) => writer.message(number, range(*numbers, end_offset)),
            Reserved::Name(name) => writer.string(number + 1, name),
        }
    }
}

fn enumeration(enumeration: &Enum) -> Writer {
    let mut writer = Writer::named(&enumeration.name);
    for value in &enumeration.values {
        let mut encoded = Writer::named(&value.name);
        encoded.int32(2, value.number);
        encoded.message(3, options::ENUM_VALUE.encode(&value.options));
        writer.message(2, encoded);
    }
    writer.message(3, options::ENUM.encode(&enumeration.options));
    reserved(&enumeration.reserved, 4, 0, &mut writer);
    writer
}

fn service(service: &Service) -> Writer {
    let mut writer = Writer::named(&service.name);
    for method in &service.methods {
        let mut encoded = Writer::named(&method.name);
        for (payload, type_name, is_stream) in [(&method.request, 2, 5), (&method.response, 3, 6)] {
            encoded.string(type_name, &payload.type_name);
            if payload.is_stream {
                encoded.varint(is_stream, 1);
            }
        }
        encoded.message(4, options::METHOD.encode(&method.options));
        writer.message(2, encoded);
    }
    writer.message(3, options::SERVICE.encode(&service.options));
    writer
}
