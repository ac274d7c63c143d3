//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_schema::AvroField
fn AvroField_members<'a>(a: &AvroField<'a>) { match a { AvroField { name: b0, field_type: b1, default: b2 } => { let _: *const &'a str = b0; let _: *const AvroType<'a> = b1; let _: *const Option<String> = b2; } } }
fn AvroField_traits<'a>(a: Box<AvroField<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_schema::AvroShape
fn AvroShape_members<'a>(a: &AvroShape<'a>) { match a { AvroShape::Null => {  } AvroShape::Boolean => {  } AvroShape::Int => {  } AvroShape::Long => {  } AvroShape::Float => {  } AvroShape::Double => {  } AvroShape::Bytes => {  } AvroShape::String => {  } AvroShape::Fixed(b0) => { let _: *const usize = b0; } AvroShape::Enum(b0) => { let _: *const &'a [String] = b0; } AvroShape::Array(b0) => { let _: *const AvroType<'a> = b0; } AvroShape::Map(b0) => { let _: *const AvroType<'a> = b0; } AvroShape::Union(b0) => { let _: *const Vec<AvroType<'a>> = b0; } AvroShape::Record(b0) => { let _: *const Vec<AvroField<'a>> = b0; } } }
fn AvroShape_traits<'a>(a: Box<AvroShape<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin> { a }

// headwater_schema::AvroType
fn AvroType_members<'a>(a: &AvroType<'a>) { match a { AvroType { .. } => {  } } }
fn AvroType_index<'a>(this: AvroType<'a>) -> usize { <AvroType<'a>>::index(this) }
fn AvroType_all_types<'a>(this: AvroType<'a>) -> impl Iterator<Item = AvroType<'a>> { <AvroType<'a>>::all_types(this) }
fn AvroType_all_types_is_send<'a>(this: AvroType<'a>) { send(<AvroType<'a>>::all_types(this)) }
fn AvroType_all_types_is_sync<'a>(this: AvroType<'a>) { sync(<AvroType<'a>>::all_types(this)) }
fn AvroType_all_types_is_unpin<'a>(this: AvroType<'a>) { unpin(<AvroType<'a>>::all_types(this)) }
fn AvroType_shape<'a>(this: AvroType<'a>) -> AvroShape<'a> { <AvroType<'a>>::shape(this) }
fn AvroType_full_name<'a>(this: AvroType<'a>) -> Option<&'a str> { <AvroType<'a>>::full_name(this) }
fn AvroType_aliases<'a>(this: AvroType<'a>) -> impl Iterator<Item = &'a str> { <AvroType<'a>>::aliases(this) }
fn AvroType_aliases_is_send<'a>(this: AvroType<'a>) { send(<AvroType<'a>>::aliases(this)) }
fn AvroType_aliases_is_sync<'a>(this: AvroType<'a>) { sync(<AvroType<'a>>::aliases(this)) }
fn AvroType_aliases_is_unpin<'a>(this: AvroType<'a>) { unpin(<AvroType<'a>>::aliases(this)) }
fn AvroType_field_aliases<'a>(this: AvroType<'a>, name: &str) -> (&'a [String],) { let returned = (<AvroType<'a>>::field_aliases(this, name),); returned }
fn AvroType_branch_name<'a>(this: AvroType<'a>) -> (&'a str,) { let returned = (<AvroType<'a>>::branch_name(this),); returned }
fn AvroType_properties<'a>(this: AvroType<'a>) -> String { <AvroType<'a>>::properties(this) }
fn AvroType_text_property<'a>(this: AvroType<'a>, name: &str) -> Option<&'a str> { <AvroType<'a>>::text_property(this, name) }
fn AvroType_integer_property<'a>(this: AvroType<'a>, name: &str) -> Option<u32> { <AvroType<'a>>::integer_property(this, name) }
fn AvroType_traits<'a>(a: Box<AvroType<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy> { a }

// headwater_schema::binary::protobuf::WireType
fn WireType_members(a: &WireType) { match a { WireType::Varint => {  } WireType::Fixed64 => {  } WireType::Delimited => {  } WireType::StartGroup => {  } WireType::EndGroup => {  } WireType::Fixed32 => {  } } }
fn WireType_traits(a: Box<WireType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::RecordCodec
fn RecordCodec_members(a: &RecordCodec) { match a { RecordCodec { .. } => {  } } }
fn RecordCodec_edit(this: &RecordCodec, original: &[u8], text: &str, out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::edit(this, original, text, out) }
fn RecordCodec_prefix(this: &RecordCodec, id: SchemaId) -> Vec<u8> { <RecordCodec>::prefix(this, id) }
fn RecordCodec_open<'a>(this: &RecordCodec, frame: &Frame<'a>) -> Result<(RecordCodec, &'a [u8]), RecordError> { <RecordCodec>::open(this, frame) }
fn RecordCodec_field_names<'this>(this: &'this RecordCodec) -> Vec<&'this str> { <RecordCodec>::field_names(this) }
fn RecordCodec_encode_cell(this: &RecordCodec, cell: &str, separator: DecimalSeparator, out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::encode_cell(this, cell, separator, out) }
fn RecordCodec_rows(this: &RecordCodec, columns: &[impl AsRef<str>]) -> Result<RowEncoder, RecordError> { <RecordCodec>::rows(this, columns) }
fn RecordCodec_with_options(this: RecordCodec, options: JsonOptions) -> RecordCodec { <RecordCodec>::with_options(this, options) }
fn RecordCodec_with_message(this: &RecordCodec, name: &str) -> Result<RecordCodec, SchemaError> { <RecordCodec>::with_message(this, name) }
fn RecordCodec_kind(this: &RecordCodec) -> headwater_serdes::SchemaType { <RecordCodec>::kind(this) }
fn RecordCodec_record_name<'this>(this: &'this RecordCodec) -> Option<&'this str> { <RecordCodec>::record_name(this) }
fn RecordCodec_protobuf_messages(this: &RecordCodec) -> Option<Vec<ProtobufMessage>> { <RecordCodec>::protobuf_messages(this) }
fn RecordCodec_is_protobuf_group(this: &RecordCodec, message: usize, field_number: u64) -> bool { <RecordCodec>::is_protobuf_group(this, message, field_number) }
fn RecordCodec_unusable_keywords<'this>(this: &'this RecordCodec) -> Vec<&'this str> { <RecordCodec>::unusable_keywords(this) }
fn RecordCodec_validate(this: &RecordCodec, record: &[u8]) -> Result<(), RecordError> { <RecordCodec>::validate(this, record) }
fn RecordCodec_to_json(this: &RecordCodec, record: &[u8], out: &mut String) -> Result<(), RecordError> { <RecordCodec>::to_json(this, record, out) }
fn RecordCodec_from_json(this: &RecordCodec, text: &str, out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::from_json(this, text, out) }
fn RecordCodec_resolve(this: &RecordCodec, writer: &RecordCodec, record: &[u8], out: &mut Vec<u8>) -> Result<(), RecordError> { <RecordCodec>::resolve(this, writer, record, out) }
fn RecordCodec_traits(a: Box<RecordCodec>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_schema::DecimalSeparator
fn DecimalSeparator_members(a: &DecimalSeparator) { match a { DecimalSeparator::AssumedPoint => {  } DecimalSeparator::Unknown => {  } DecimalSeparator::Point => {  } DecimalSeparator::Comma => {  } _ => {  } } }
fn DecimalSeparator_traits(a: Box<DecimalSeparator>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::Frame
fn Frame_members<'a>(a: &Frame<'a>) { match a { Frame { id: b0, .. } => { let _: *const SchemaId = b0; } } }
fn Frame_read<'a>(header: Option<&'a [u8]>, data: &'a [u8]) -> Result<Frame<'a>, RecordError> { <Frame<'a>>::read(header, data) }
fn Frame_traits<'a>(a: Box<Frame<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_serdes::SchemaId
fn SchemaId_members(a: &SchemaId) { match a { SchemaId::Id(b0) => { let _: *const i32 = b0; } SchemaId::Guid(b0) => { let _: *const [u8; 16] = b0; } } }
fn SchemaId_traits(a: Box<SchemaId>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash + std::fmt::Display> { a }

// headwater_schema::RowCell
fn RowCell_members<'a>(a: &RowCell<'a>) { match a { RowCell::Empty => {  } RowCell::Null => {  } RowCell::Text(b0) => { let _: *const &'a str = b0; } } }
fn RowCell_traits<'a>(a: Box<RowCell<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_schema::RowEncoder
fn RowEncoder_members(a: &RowEncoder) { match a { RowEncoder { .. } => {  } } }
fn RowEncoder_set_decimal_separator(this: &mut RowEncoder, separator: DecimalSeparator) { <RowEncoder>::set_decimal_separator(this, separator) }
fn RowEncoder_encode(this: &RowEncoder, cells: &[impl AsRef<str>], out: &mut Vec<u8>) -> Result<(), RecordError> { <RowEncoder>::encode(this, cells, out) }
fn RowEncoder_encode_cells(this: &RowEncoder, cells: Vec<RowCell<'_>>, out: &mut Vec<u8>) -> Result<(), RecordError> { <RowEncoder>::encode_cells(this, cells, out) }
fn RowEncoder_is_text_column(this: &RowEncoder, column: usize) -> bool { <RowEncoder>::is_text_column(this, column) }
fn RowEncoder_traits(a: Box<RowEncoder>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_schema::SchemaError
fn SchemaError_members(a: &SchemaError) { match a { SchemaError { .. } => {  } } }
fn SchemaError_is_limit(this: &SchemaError) -> bool { <SchemaError>::is_limit(this) }
fn SchemaError_traits(a: Box<SchemaError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_schema::Incompatibility
fn Incompatibility_members(a: &Incompatibility) { match a { Incompatibility { kind: b0, path: b1, .. } => { let _: *const &'static str = b0; let _: *const String = b1; } } }
fn Incompatibility_description(this: &Incompatibility, reader: &str, writer: &str) -> String { <Incompatibility>::description(this, reader, writer) }
fn Incompatibility_remedy(this: &Incompatibility, reader: &str, writer: &str) -> String { <Incompatibility>::remedy(this, reader, writer) }
fn Incompatibility_message(this: &Incompatibility, reader: &str, writer: &str) -> String { <Incompatibility>::message(this, reader, writer) }
fn Incompatibility_traits(a: Box<Incompatibility>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::Outline
fn Outline_members(a: &Outline) { match a { Outline { fields: b0, example: b1 } => { let _: *const Vec<OutlineField> = b0; let _: *const String = b1; } } }
fn Outline_traits(a: Box<Outline>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::OutlineField
fn OutlineField_members(a: &OutlineField) { match a { OutlineField { path: b0, type_name: b1, logical_type: b2, default: b3, doc: b4 } => { let _: *const Vec<String> = b0; let _: *const String = b1; let _: *const Option<String> = b2; let _: *const Option<String> = b3; let _: *const Option<String> = b4; } } }
fn OutlineField_traits(a: Box<OutlineField>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_schema::Dependency
fn Dependency_members<'a>(a: &Dependency<'a>) { match a { Dependency { name: b0, text: b1 } => { let _: *const &'a str = b0; let _: *const &'a str = b1; } } }
fn Dependency_traits<'a>(a: Box<Dependency<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug> { a }

// headwater_schema::Policy
fn Policy_members(a: &Policy) { match a { Policy::Strict => {  } Policy::Lenient => {  } } }
fn Policy_traits(a: Box<Policy>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_serdes::SchemaType
fn SchemaType_members(a: &headwater_serdes::SchemaType) { match a { headwater_serdes::SchemaType::Avro => {  } headwater_serdes::SchemaType::Json => {  } headwater_serdes::SchemaType::Protobuf => {  } } }
fn SchemaType_as_str(this: headwater_serdes::SchemaType) -> (&'static str,) { let returned = (<headwater_serdes::SchemaType>::as_str(this),); returned }
fn SchemaType_from_name(name: &str) -> Option<headwater_serdes::SchemaType> { <headwater_serdes::SchemaType>::from_name(name) }
fn SchemaType_traits(a: Box<headwater_serdes::SchemaType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord + std::hash::Hash> { a }

// headwater_schema::ProtobufField
fn ProtobufField_members(a: &ProtobufField) { match a { ProtobufField { name: b0, number: b1, label: b2, field_type: b3, oneof: b4, parameters: b5 } => { let _: *const String = b0; let _: *const u64 = b1; let _: *const ProtobufLabel = b2; let _: *const ProtobufType = b3; let _: *const Option<(usize, String)> = b4; let _: *const Vec<(String, String)> = b5; } } }
fn ProtobufField_traits(a: Box<ProtobufField>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::ProtobufLabel
fn ProtobufLabel_members(a: &ProtobufLabel) { match a { ProtobufLabel::Implicit => {  } ProtobufLabel::Optional => {  } ProtobufLabel::Repeated => {  } ProtobufLabel::Map => {  } } }
fn ProtobufLabel_traits(a: Box<ProtobufLabel>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::ProtobufMessage
fn ProtobufMessage_members(a: &ProtobufMessage) { match a { ProtobufMessage { full_name: b0, fields: b1 } => { let _: *const String = b0; let _: *const Vec<ProtobufField> = b1; } } }
fn ProtobufMessage_traits(a: Box<ProtobufMessage>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::ProtobufType
fn ProtobufType_members(a: &ProtobufType) { match a { ProtobufType::Varint { is_signed: b0, is_64_bits: b1 } => { let _: *const bool = b0; let _: *const bool = b1; } ProtobufType::Zigzag { is_64_bits: b0 } => { let _: *const bool = b0; } ProtobufType::Fixed { is_signed: b0, is_64_bits: b1 } => { let _: *const bool = b0; let _: *const bool = b1; } ProtobufType::Float => {  } ProtobufType::Double => {  } ProtobufType::Bool => {  } ProtobufType::String => {  } ProtobufType::Bytes => {  } ProtobufType::Enum(b0) => { let _: *const Vec<(i32, String)> = b0; } ProtobufType::Message(b0) => { let _: *const usize = b0; } ProtobufType::Other => {  } } }
fn ProtobufType_wire_type(this: &ProtobufType) -> WireType { <ProtobufType>::wire_type(this) }
fn ProtobufType_traits(a: Box<ProtobufType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::RecordError
fn RecordError_members(a: &RecordError) { match a { RecordError { field: b0, offset: b1, .. } => { let _: *const String = b0; let _: *const Option<usize> = b1; } } }
fn RecordError_is_limit(this: &RecordError) -> bool { <RecordError>::is_limit(this) }
fn RecordError_traits(a: Box<RecordError>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + std::error::Error + std::fmt::Display> { a }

// headwater_serdes::AvroStyle
fn AvroStyle_members(a: &AvroStyle) { match a { AvroStyle::Standard => {  } AvroStyle::Plain => {  } } }
fn AvroStyle_traits(a: Box<AvroStyle>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_serdes::JsonOptions
fn JsonOptions_members(a: &JsonOptions) { match a { JsonOptions { avro_style: b0, protobuf_declared_names: b1, protobuf_defaults: b2, max_bytes: b3 } => { let _: *const AvroStyle = b0; let _: *const bool = b1; let _: *const bool = b2; let _: *const usize = b3; } } }
fn JsonOptions_traits(a: Box<JsonOptions>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + Default> { a }

// headwater_schema::Schema
fn Schema_members(a: &headwater_schema::Schema) { match a { headwater_schema::Schema { .. } => {  } } }
fn Schema_parse(kind: headwater_serdes::SchemaType, text: &str, dependencies: &[Dependency<'_>]) -> Result<headwater_schema::Schema, SchemaError> { <headwater_schema::Schema>::parse(kind, text, dependencies) }
fn Schema_validate(this: &headwater_schema::Schema) -> Result<(), SchemaError> { <headwater_schema::Schema>::validate(this) }
fn Schema_validate_normalized(this: &headwater_schema::Schema) -> Result<(), SchemaError> { <headwater_schema::Schema>::validate_normalized(this) }
fn Schema_kind(this: &headwater_schema::Schema) -> headwater_serdes::SchemaType { <headwater_schema::Schema>::kind(this) }
fn Schema_canonical<'this>(this: &'this headwater_schema::Schema) -> (&'this str,) { let returned = (<headwater_schema::Schema>::canonical(this),); returned }
fn Schema_normalized(this: &headwater_schema::Schema) -> String { <headwater_schema::Schema>::normalized(this) }
fn Schema_formerly_normalized(this: &headwater_schema::Schema) -> Option<String> { <headwater_schema::Schema>::formerly_normalized(this) }
fn Schema_formatted(this: &headwater_schema::Schema, format: &str) -> Option<String> { <headwater_schema::Schema>::formatted(this, format) }
fn Schema_codec(this: &headwater_schema::Schema) -> Result<RecordCodec, SchemaError> { <headwater_schema::Schema>::codec(this) }
fn Schema_avro_type<'this>(this: &'this headwater_schema::Schema) -> Option<AvroType<'this>> { <headwater_schema::Schema>::avro_type(this) }
fn Schema_json_document(this: &headwater_schema::Schema) -> Option<JsonValue> { <headwater_schema::Schema>::json_document(this) }
fn Schema_outline(this: &headwater_schema::Schema) -> Result<Outline, SchemaError> { <headwater_schema::Schema>::outline(this) }
fn Schema_tags(this: &headwater_schema::Schema) -> Result<Vec<EntityTags>, SchemaError> { <headwater_schema::Schema>::tags(this) }
fn Schema_with_tags(this: &headwater_schema::Schema, add: &[EntityTags], remove: &[EntityTags]) -> Result<headwater_schema::Schema, SchemaError> { <headwater_schema::Schema>::with_tags(this, add, remove) }
fn Schema_incompatibilities(this: &headwater_schema::Schema, writer: &headwater_schema::Schema) -> Vec<Incompatibility> { <headwater_schema::Schema>::incompatibilities(this, writer) }
fn Schema_incompatibilities_with(this: &headwater_schema::Schema, writer: &headwater_schema::Schema, policy: Policy) -> Vec<Incompatibility> { <headwater_schema::Schema>::incompatibilities_with(this, writer, policy) }
fn Schema_traits(a: Box<headwater_schema::Schema>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug> { a }

// headwater_schema::EntityTags
fn EntityTags_members(a: &EntityTags) { match a { EntityTags { entity_type: b0, path: b1, tags: b2 } => { let _: *const EntityType = b0; let _: *const String = b1; let _: *const Vec<String> = b2; } } }
fn EntityTags_traits(a: Box<EntityTags>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_schema::EntityType
fn EntityType_members(a: &EntityType) { match a { EntityType::Record => {  } EntityType::Field => {  } } }
fn EntityType_as_str(this: EntityType) -> (&'static str,) { let returned = (<EntityType>::as_str(this),); returned }
fn EntityType_from_name(name: &str) -> Option<EntityType> { <EntityType>::from_name(name) }
fn EntityType_traits(a: Box<EntityType>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq + PartialOrd + Ord> { a }

// headwater_schema::JsonObject
fn Object_members(a: &JsonObject) { match a { JsonObject { .. } => {  } } }
fn Object_get<'this>(this: &'this JsonObject, name: &str) -> Option<&'this JsonValue> { <JsonObject>::get(this, name) }
fn Object_get_mut<'this>(this: &'this mut JsonObject, name: &str) -> Option<&'this mut JsonValue> { <JsonObject>::get_mut(this, name) }
fn Object_set(this: &mut JsonObject, name: &str, value: Option<JsonValue>) { <JsonObject>::set(this, name, value) }
fn Object_get_str<'this>(this: &'this JsonObject, name: &str) -> Option<&'this str> { <JsonObject>::get_str(this, name) }
fn Object_len(this: &JsonObject) -> usize { <JsonObject>::len(this) }
fn Object_is_empty(this: &JsonObject) -> bool { <JsonObject>::is_empty(this) }
fn Object_iter<'this>(this: &'this JsonObject) -> impl Iterator<Item = (&'this str, &'this JsonValue)> { <JsonObject>::iter(this) }
fn Object_iter_is_send(this: &JsonObject) { send(<JsonObject>::iter(this)) }
fn Object_iter_is_sync(this: &JsonObject) { sync(<JsonObject>::iter(this)) }
fn Object_iter_is_unpin(this: &JsonObject) { unpin(<JsonObject>::iter(this)) }
fn Object_iter_mut<'this>(this: &'this mut JsonObject) -> impl Iterator<Item = (&'this str, &'this mut JsonValue)> { <JsonObject>::iter_mut(this) }
fn Object_iter_mut_is_send(this: &mut JsonObject) { send(<JsonObject>::iter_mut(this)) }
fn Object_iter_mut_is_sync(this: &mut JsonObject) { sync(<JsonObject>::iter_mut(this)) }
fn Object_iter_mut_is_unpin(this: &mut JsonObject) { unpin(<JsonObject>::iter_mut(this)) }
fn Object_iter_sorted<'this>(this: &'this JsonObject) -> impl Iterator<Item = (&'this str, &'this JsonValue)> { <JsonObject>::iter_sorted(this) }
fn Object_iter_sorted_is_send(this: &JsonObject) { send(<JsonObject>::iter_sorted(this)) }
fn Object_iter_sorted_is_sync(this: &JsonObject) { sync(<JsonObject>::iter_sorted(this)) }
fn Object_iter_sorted_is_unpin(this: &JsonObject) { unpin(<JsonObject>::iter_sorted(this)) }
fn Object_traits(a: Box<JsonObject>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + Default + Eq + PartialEq> { a }
fn Object_traits_2<Name: Into<String>>(a: Box<JsonObject>) -> Box<impl ?Sized + std::iter::FromIterator<(Name, JsonValue)>> { a }

// headwater_schema::JsonValue
fn Value_members(a: &JsonValue) { match a { JsonValue::Null => {  } JsonValue::Bool(b0) => { let _: *const bool = b0; } JsonValue::Number(b0) => { let _: *const String = b0; } JsonValue::String(b0) => { let _: *const String = b0; } JsonValue::Array(b0) => { let _: *const Vec<JsonValue> = b0; } JsonValue::Object(b0) => { let _: *const JsonObject = b0; } } }
fn Value_as_str<'this>(this: &'this JsonValue) -> Option<&'this str> { <JsonValue>::as_str(this) }
fn Value_as_array<'this>(this: &'this JsonValue) -> Option<&'this [JsonValue]> { <JsonValue>::as_array(this) }
fn Value_as_object<'this>(this: &'this JsonValue) -> Option<&'this JsonObject> { <JsonValue>::as_object(this) }
fn Value_only_member<'this>(this: &'this JsonValue) -> Option<(&'this str, &'this JsonValue)> { <JsonValue>::only_member(this) }
fn Value_as_integer<T: std::str::FromStr>(this: &JsonValue) -> Option<T> { <JsonValue>::as_integer::<T>(this) }
fn Value_depth(this: &JsonValue) -> usize { <JsonValue>::depth(this) }
fn Value_sort(this: &mut JsonValue) { <JsonValue>::sort(this) }
fn Value_map_numbers(this: &mut JsonValue, replace: &impl Fn(&str) -> JsonValue) { <JsonValue>::map_numbers(this, replace) }
fn Value_traits(a: Box<JsonValue>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq + for<'any> From<&'any str> + std::fmt::Display> { a }
