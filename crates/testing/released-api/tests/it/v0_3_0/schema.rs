//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_schema::AvroType
fn AvroType_aliases<'a>(this: AvroType<'a>) -> impl Iterator<Item = &'a str> { <AvroType<'a>>::aliases(this) }
fn AvroType_aliases_is_send<'a>(this: AvroType<'a>) { send(<AvroType<'a>>::aliases(this)) }
fn AvroType_aliases_is_sync<'a>(this: AvroType<'a>) { sync(<AvroType<'a>>::aliases(this)) }
fn AvroType_aliases_is_unpin<'a>(this: AvroType<'a>) { unpin(<AvroType<'a>>::aliases(this)) }
fn AvroType_field_aliases<'a>(this: AvroType<'a>, name: &str) -> (&'a [String],) { let returned = (<AvroType<'a>>::field_aliases(this, name),); returned }

// headwater_schema::RowCell
fn RowCell_members<'a>(a: &RowCell<'a>) { match a { RowCell::Empty => {  } RowCell::Null => {  } RowCell::Text(b0) => { let _: *const &'a str = b0; } } }
fn RowCell_traits<'a>(a: Box<RowCell<'a>>) -> Box<impl ?Sized + Send + Sync + Unpin + Clone + Copy + std::fmt::Debug + Default + PartialEq + Eq> { a }

// headwater_schema::RowEncoder
fn RowEncoder_encode_cells(this: &RowEncoder, cells: Vec<RowCell<'_>>, out: &mut Vec<u8>) -> Result<(), RecordError> { <RowEncoder>::encode_cells(this, cells, out) }
fn RowEncoder_is_text_column(this: &RowEncoder, column: usize) -> bool { <RowEncoder>::is_text_column(this, column) }
