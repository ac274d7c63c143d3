//! Converts a Connect schema to a JSON Schema.

use headwater_connect_data::{ConnectError, Logical, Result, Schema, SchemaType, Value, json};

use crate::document::{self, Object};
use crate::settings::Options;
use crate::wire::in_field;

pub(crate) fn schema_text(schema: &Schema, options: &Options) -> Result<String> {
    document::print(&nullable(schema, options)?.into())
}

fn nullable(schema: &Schema, options: &Options) -> Result<Object> {
    let required = required(schema, options)?;
    Ok(if schema.is_optional() {
        Object::default()
            .with("oneOf", Value::Array(vec![Object::of_type("null").into(), required.into()]))
    } else {
        required
    })
}

fn required(schema: &Schema, options: &Options) -> Result<Object> {
    let typed = |name| {
        Object::of_type(name).with("connect.type", schema.schema_type().name().to_lowercase())
    };
    let nested = || {
        nullable(
            schema.value_schema().ok_or_else(|| {
                ConnectError::data("The schema of an array or map has no schema for its items")
            })?,
            options,
        )
    };
    let is_numeric =
        options.json.numeric_decimals && matches!(schema.logical(), Some(Logical::Decimal { .. }));

    let object = match schema.schema_type() {
        SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32 | SchemaType::Int64 => {
            typed("integer")
        }
        SchemaType::Float32 | SchemaType::Float64 => typed("number"),
        SchemaType::Boolean => Object::of_type("boolean"),
        SchemaType::String => Object::of_type("string"),
        SchemaType::Bytes => typed(if is_numeric { "number" } else { "string" }),
        SchemaType::Array => Object::of_type("array").with("items", nested()?),
        SchemaType::Map
            if schema.key_schema().is_some_and(|keys| keys.schema_type() == SchemaType::String) =>
        {
            typed("object").with("additionalProperties", nested()?)
        }
        SchemaType::Map => {
            return Err(ConnectError::data(
                "Only maps with string keys can be written with a JSON Schema",
            ));
        }
        SchemaType::Struct => {
            let properties = (0..).zip(schema.fields()).try_fold(
                Object::default(),
                |properties, (index, field): (i32, _)| {
                    Ok::<_, ConnectError>(
                        properties.with(
                            &field.name,
                            nullable(&field.schema, options)
                                .map_err(in_field(&field.name))?
                                .with("connect.index", index),
                        ),
                    )
                },
            )?;
            Object::of_type("object")
                .with("properties", properties)
                .with("additionalProperties", (!options.allows_other_properties).then_some(false))
        }
    };

    let default =
        schema.default_value().map(|default| as_json(default, schema, options)).transpose()?;
    Ok(object
        .with("title", schema.name())
        .with("description", schema.doc())
        .with("default", default)
        .with_connect_metadata(schema))
}

fn as_json(value: &Value, schema: &Schema, options: &Options) -> Result<Value> {
    let mut text = Vec::new();
    json::write(&mut text, Some(schema), value, options.json)?;
    document::parse(&String::from_utf8_lossy(&text))
}
