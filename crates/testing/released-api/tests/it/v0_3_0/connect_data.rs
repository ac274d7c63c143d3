//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_connect_data::Transform
fn Transform_config_warning<This: Transform>(this: &This) -> Option<String> { <This as Transform>::config_warning(this) }
const _: () = { struct Own<This>(*const This); impl<This: Transform> Transform for Own<This> where Self: Send { fn apply(self: &mut Self, record: headwater_connect_data::Record) -> headwater_connect_data::Result<Option<headwater_connect_data::Record>> { loop {} } fn config_warning(self: &Self) -> Option<String> { loop {} } } };

// headwater_connect_data::Encoding
fn Encoding_members(a: &Encoding) { match a { Encoding::Json { replace_null_with_default: b0, numeric_decimals: b1 } => { let _: *const bool = b0; let _: *const bool = b1; } Encoding::Avro { replace_null_with_default: b0 } => { let _: *const bool = b0; } _ => {  } } }
fn Encoding_traits(a: Box<Encoding>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone + Copy + PartialEq + Eq> { a }

// headwater_connect_data::StructTemplate
fn StructTemplate_members(a: &StructTemplate) { match a { StructTemplate { .. } => {  } } }
fn StructTemplate_new(prototype: Struct, variable_fields: &[&str]) -> StructTemplate { <StructTemplate>::new(prototype, variable_fields) }
fn StructTemplate_fill(this: &StructTemplate, variables: Vec<headwater_connect_data::Value>) -> Struct { <StructTemplate>::fill(this, variables) }
fn StructTemplate_traits(a: Box<StructTemplate>) -> Box<impl ?Sized + Send + Sync + Unpin + std::fmt::Debug + Clone> { a }

// headwater_connect_data::transforms::TransformChain
fn TransformChain_warnings(properties: &headwater_connect_data::Properties) -> Vec<ConfigProblem> { <TransformChain>::warnings(properties) }

// headwater_connect_data::Struct
fn Struct_write_fields(this: &Struct, out: &mut Vec<u8>, encoding: Encoding, write_field: impl Fn(&mut Vec<u8>, usize, &headwater_connect_data::Field, &headwater_connect_data::Value) -> headwater_connect_data::Result<()>) -> headwater_connect_data::Result<()> { <Struct>::write_fields(this, out, encoding, write_field) }
fn Struct_get_or_default<'this>(this: &'this Struct, name: &str) -> Option<&'this headwater_connect_data::Value> { <Struct>::get_or_default(this, name) }
fn Struct_traits(a: Box<Struct>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + PartialEq + std::fmt::Debug> { a }
