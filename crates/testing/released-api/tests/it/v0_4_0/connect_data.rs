//! The public API of release 0.4.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connect_data::change_event::envelope
fn envelope(record: &headwater_connect_data::Record) -> Option<&Struct> { headwater_connect_data::change_event::envelope(record) }

// headwater_connect_data::change_event::is_change_event
fn is_change_event(record: &headwater_connect_data::Record) -> bool { headwater_connect_data::change_event::is_change_event(record) }

// headwater_connect_data::change_event::is_envelope
fn is_envelope(schema: &headwater_connect_data::Schema) -> bool { headwater_connect_data::change_event::is_envelope(schema) }

// headwater_connect_data::change_event::is_event_header
fn is_event_header(name: &[u8]) -> bool { headwater_connect_data::change_event::is_event_header(name) }

// headwater_connect_data::change_event::primary_key
fn primary_key(record: &headwater_connect_data::Record) -> Option<&Struct> { headwater_connect_data::change_event::primary_key(record) }

// headwater_connect_data::change_event::truncated_table
fn truncated_table(record: &headwater_connect_data::Record) -> Option<String> { headwater_connect_data::change_event::truncated_table(record) }

// headwater_connect_data::json::NullWatch
fn NullWatch_members<'a>(a: &NullWatch<'a>) { match a { NullWatch(b0) => { let _: *const Option<&'a mut Option<std::sync::Arc<str>>> = b0; } } }
fn NullWatch_reborrow<'this>(this: &'this mut NullWatch<'_>) -> NullWatch<'this> { <NullWatch<'_>>::reborrow(this) }
fn NullWatch_within<'this>(this: &'this mut NullWatch<'_>, parent: &headwater_connect_data::Schema, field: &headwater_connect_data::Field) -> NullWatch<'this> { <NullWatch<'_>>::within(this, parent, field) }
fn NullWatch_covers(this: &NullWatch<'_>, field: &headwater_connect_data::Field) -> bool { <NullWatch<'_>>::covers(this, field) }
fn NullWatch_note_null(this: &mut NullWatch<'_>, field: &headwater_connect_data::Field) { <NullWatch<'_>>::note_null(this, field) }
fn NullWatch_traits<'a>(a: Box<NullWatch<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Default> { a }

// headwater_connect_data::json::read_watching
fn read_watching(text: &str, schema: Option<&headwater_connect_data::Schema>, options: headwater_connect_data::json::Options, watch: NullWatch<'_>) -> headwater_connect_data::Result<headwater_connect_data::Value> { headwater_connect_data::json::read_watching(text, schema, options, watch) }

// headwater_connect_data::loss::Loss
fn Loss_members(a: &Loss) { match a { Loss::ReplacedNull { field: b0, setting: b1 } => { let _: *const std::sync::Arc<str> = b0; let _: *const std::sync::Arc<str> = b1; } Loss::NullAsZero { field: b0, setting: b1 } => { let _: *const std::sync::Arc<str> = b0; let _: *const std::sync::Arc<str> = b1; } Loss::NullAsEmpty { field: b0 } => { let _: *const std::sync::Arc<str> = b0; } Loss::TimeType { field: b0 } => { let _: *const std::sync::Arc<str> = b0; } Loss::KeyColumn => {  } Loss::Truncate { table: b0, source_time: b1 } => { let _: *const String = b0; let _: *const String = b1; } } }
fn Loss_of_replacing_nulls(value: &headwater_connect_data::Value, setting: &str) -> Option<Loss> { <Loss>::of_replacing_nulls(value, setting) }
fn Loss_traits(a: Box<Loss>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connect_data::loss::UnwrappedDelete
fn UnwrappedDelete_members(a: &UnwrappedDelete) { match a { UnwrappedDelete::Dropped => {  } UnwrappedDelete::NullValue => {  } UnwrappedDelete::MarkedRow => {  } } }
fn UnwrappedDelete_traits(a: Box<UnwrappedDelete>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + PartialEq + Eq> { a }

// headwater_connect_data::loss::find_field
fn find_field(value: &headwater_connect_data::Value, test: &dyn Fn(&headwater_connect_data::Field, &headwater_connect_data::Value) -> bool) -> Option<std::sync::Arc<str>> { headwater_connect_data::loss::find_field(value, test) }

// headwater_connect_data::Converter
fn Converter_report_write_losses<This: Converter>(this: &This, a1: &SchemaAndValue, a2: &mut Vec<Loss>) { <This as Converter>::report_write_losses(this, a1, a2) }
fn Converter_read_loss<This: Converter>(this: &This) -> Option<Loss> { <This as Converter>::read_loss(this) }
const _: () = { struct Own<This>(*const This); impl<This: Converter> Converter for Own<This> where Self: Send { fn serialize(self: &mut Self, data: &SchemaAndValue, out: &mut Vec<u8>) -> headwater_connect_data::Result<Written> { loop {} } fn deserialize(self: &mut Self, bytes: Option<&[u8]>) -> headwater_connect_data::Result<SchemaAndValue> { loop {} } fn report_write_losses(self: &Self, _data: &SchemaAndValue, _losses: &mut Vec<Loss>) -> () { loop {} } fn read_loss(self: &Self) -> Option<Loss> { loop {} } } };

// headwater_connect_data::Transform
fn Transform_report_losses<This: Transform>(this: &This, a1: &headwater_connect_data::Record, a2: &mut Vec<Loss>) { <This as Transform>::report_losses(this, a1, a2) }
fn Transform_unwrapped_delete<This: Transform>(this: &This) -> Option<UnwrappedDelete> { <This as Transform>::unwrapped_delete(this) }
const _: () = { struct Own<This>(*const This); impl<This: Transform> Transform for Own<This> where Self: Send { fn apply(self: &mut Self, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>> { loop {} } fn report_losses(self: &Self, _record: &headwater_connect_data::Record, _losses: &mut Vec<Loss>) -> () { loop {} } fn unwrapped_delete(self: &Self) -> Option<UnwrappedDelete> { loop {} } fn config_warning(self: &Self) -> Option<String> { loop {} } } };

// headwater_connect_data::transforms::TransformChain
fn TransformChain_apply_reporting(this: &mut TransformChain, record: headwater_connect_data::Record, losses: &mut Vec<Loss>) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>, (&'static str, ConnectError)> { <TransformChain>::apply_reporting(this, record, losses) }
fn TransformChain_remove_unwrapping(this: &mut TransformChain) -> Vec<UnwrappedDelete> { <TransformChain>::remove_unwrapping(this) }
