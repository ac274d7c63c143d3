//! The Parquet file format. Each field of a struct value becomes a column. A non-struct value, a
//! key or the headers are stored as a single column.

mod read;
mod schema;
mod write;

use headwater_connect_data::{ConnectError, Result, Schema, SchemaType};
pub(super) use read::read;
pub(super) use write::Writer;

use super::Part;

/// The name of a Parquet file's single column; `None` for a struct value, whose fields become the
/// columns.
fn single_column(part: Part, schema: &Schema) -> Option<&'static str> {
    match part {
        Part::Value if schema.schema_type() == SchemaType::Struct => None,
        Part::Value => Some("value"),
        Part::Key => Some("key"),
        Part::Headers => Some("headers"),
    }
}

fn require(schema: Option<&Schema>) -> Result<&Schema> {
    schema.ok_or_else(|| {
        ConnectError::data(
            "Parquet needs a schema. Use a converter with schemas, or JsonFormat or AvroFormat",
        )
    })
}
