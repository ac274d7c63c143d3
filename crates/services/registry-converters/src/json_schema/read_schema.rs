//! Converts a JSON Schema to a Connect schema.

use std::collections::BTreeMap;

use headwater_connect_data::{
    ConnectError, Field, Result, Schema, SchemaBuilder, SchemaType, Value,
};

use super::read::read_slowly;
use super::{JSON_TEXT, ONE_OF};
use crate::document::{self, Expansion, integer, items, members, text};
use crate::settings::Options;

pub(super) struct Mapper<'a> {
    /// The JSON Schema documents by reference name; the main schema has the empty name.
    pub documents: &'a BTreeMap<String, Value>,
    pub options: &'a Options,
    pub expansion: Expansion,
    /// Whether records of this schema need the slower fallback reader, because `json::read` cannot
    /// decode them.
    pub needs_slow_reader: bool,
}

/// A subschema, and the name of the document that has it.
#[derive(Clone, Copy)]
pub(super) struct Located<'a> {
    pub json: &'a Value,
    pub document: &'a str,
}

impl<'a> Located<'a> {
    fn at(self, json: &'a Value) -> Self {
        Self { json, ..self }
    }
}

impl<'a> Mapper<'a> {
    /// The target of a `$ref`, and a name that identifies it.
    fn follow(&self, reference: &str, from: &'a str) -> Result<(Located<'a>, String)> {
        let (name, pointer) = reference.split_once('#').unwrap_or((reference, ""));
        let name = if name.is_empty() { from } else { name.trim_start_matches("./") };
        let found = self.documents.get_key_value(name).and_then(|(document, root)| {
            let json = pointer.split('/').skip(1).try_fold(root, |json, step| {
                json.get(&step.replace("~1", "/").replace("~0", "~"))
                    .or_else(|| items(Some(json)).get(step.parse::<usize>().ok()?))
            });
            Some(Located {
                json: json.filter(|_| pointer.is_empty() || pointer.starts_with('/'))?,
                document,
            })
        });
        Ok((
            found.ok_or_else(|| {
                ConnectError::data(format!(
                    "The reference {reference} is neither a pointer nor a registered reference"
                ))
            })?,
            format!("{name}#{pointer}"),
        ))
    }

    /// Calls `visit` with the subschema, or with the target if it is a reference.
    fn enter<T>(
        &mut self,
        located: Located<'a>,
        visit: impl FnOnce(&mut Self, Located<'a>) -> Result<T>,
    ) -> Result<T> {
        let (mut located, mut levels) = (located, 1);
        self.expansion.enter("")?;
        while let Some(reference) = text(located.json, "$ref") {
            let (target, name) = self.follow(reference, located.document)?;
            self.expansion.enter(&name)?;
            (located, levels) = (target, levels + 1);
        }
        let result = visit(self, located);
        (0..levels).for_each(|_| self.expansion.leave());
        result
    }

    pub fn schema(&mut self, located: Located<'a>, is_optional: bool) -> Result<Schema> {
        self.enter(located, |mapper, located| mapper.convert_resolved(located, is_optional))
    }

    fn convert_resolved(&mut self, located: Located<'a>, is_optional: bool) -> Result<Schema> {
        let json = located.json;
        let is_null = |json: &Value| json.as_str().or(text(json, "type")) == Some("null");
        let branches = items(json.get("oneOf").or(json.get("anyOf")));
        let types: Vec<&Value> = json.get("type").map_or(Vec::new(), |one| {
            if one.as_str().is_some() { vec![one] } else { items(Some(one)).iter().collect() }
        });
        let symbols = items(json.get("enum"));

        let is_optional = is_optional
            || branches.iter().chain(types.iter().copied()).any(is_null)
            || symbols.contains(&Value::Null);
        let branches: Vec<&Value> = branches.iter().filter(|branch| !is_null(branch)).collect();
        let types: Vec<&str> =
            types.iter().filter_map(|name| name.as_str()).filter(|name| *name != "null").collect();
        let has_properties = json.get("properties").is_some();

        let builder = match (
            &types[..],
            &branches[..],
            &items(json.get("allOf")).iter().collect::<Vec<_>>()[..],
        ) {
            ([] | ["object"], [only], _) | ([], [], [only]) if !has_properties => {
                return self.schema(located.at(only), is_optional);
            }
            ([] | ["object"], [_, _, ..], _) if !has_properties => {
                let schemas = branches
                    .iter()
                    .map(|branch| self.schema(located.at(branch), true))
                    .collect::<Result<_>>()?;
                self.one_of(schemas)
            }
            ([_, _, ..], ..) => {
                let schemas = types
                    .iter()
                    .map(|name| self.convert_type(name, located)?.optional().try_build())
                    .collect::<Result<_>>()?;
                self.one_of(schemas)
            }
            ([name], ..) => self.convert_type(name, located)?,
            _ if !symbols.is_empty()
                && symbols.iter().all(|symbol| symbol.is_null() || symbol.as_str().is_some()) =>
            {
                SchemaBuilder::new(SchemaType::String)
            }
            _ => self.convert_type("object", located)?,
        };

        let shape = builder.clone().build();
        let builder = builder
            .name_if(shape.name().or(text(json, "title")))
            .optional_if(is_optional || shape.is_optional());
        let builder = text(json, "description").into_iter().fold(builder, SchemaBuilder::doc);
        let schema = document::read_connect_metadata(builder, json).try_build()?;

        let default = json.get("default").and_then(|default| {
            read_slowly(&document::print(default).ok()?, &schema, self.options.json).ok()
        });
        Ok(default
            .map_or(schema.clone(), |default| schema.to_builder().default_value(default).build()))
    }

    fn one_of(&mut self, branches: Vec<Schema>) -> SchemaBuilder {
        self.needs_slow_reader = true;
        let fields = branches.into_iter().enumerate().map(|(index, schema)| Field {
            name: format!("{ONE_OF}.field.{index}").into(),
            schema,
        });
        SchemaBuilder::structure().name(ONE_OF).fields(fields)
    }

    fn json_text(&mut self) -> SchemaBuilder {
        self.needs_slow_reader = true;
        SchemaBuilder::new(SchemaType::String).name(JSON_TEXT).optional()
    }

    fn convert_type(&mut self, name: &str, located: Located<'a>) -> Result<SchemaBuilder> {
        let json = located.json;
        let connect_type = text(json, "connect.type");
        let declared = SchemaType::PRIMITIVES
            .into_iter()
            .find(|known| connect_type.is_some_and(|name| known.name().eq_ignore_ascii_case(name)));
        let subschema = |name| {
            json.get(name)
                .filter(|subschema| matches!(subschema, Value::Map(_)))
                .map(|subschema| located.at(subschema))
        };

        Ok(match (name, subschema("items"), subschema("additionalProperties")) {
            ("integer", ..) => SchemaBuilder::new(declared.unwrap_or(SchemaType::Int64)),
            ("number", ..) => SchemaBuilder::new(declared.unwrap_or(SchemaType::Float64)),
            ("string", ..) => SchemaBuilder::new(declared.unwrap_or(SchemaType::String)),
            ("boolean", ..) => SchemaBuilder::new(SchemaType::Boolean),
            ("array", Some(item), _) => {
                let item = self.schema(item, false)?;
                match item
                    .field("key")
                    .zip(item.field("value"))
                    .filter(|_| connect_type == Some("map"))
                {
                    Some((key, value)) => {
                        self.needs_slow_reader = true;
                        SchemaBuilder::map(key.schema.clone(), value.schema.clone())
                    }
                    None => SchemaBuilder::array(item),
                }
            }
            ("object", _, Some(values)) if json.get("properties").is_none() => {
                SchemaBuilder::map(Schema::string(), self.schema(values, false)?)
            }
            ("object", ..) if json.get("properties").or(json.get("allOf")).is_some() => {
                let mut fields = Vec::new();
                self.properties(located, &mut fields)?;
                fields.sort_by_key(|(index, _)| *index);
                SchemaBuilder::structure().fields(fields.into_iter().map(|(_, field)| field))
            }
            _ => self.json_text(),
        })
    }

    /// Converts the properties of a JSON Schema object, including those under `allOf`, to Connect
    /// fields. Appends each to `fields` with its `connect.index`.
    fn properties(
        &mut self,
        located: Located<'a>,
        fields: &mut Vec<(Option<i32>, Field)>,
    ) -> Result<()> {
        for part in items(located.json.get("allOf")) {
            self.enter(located.at(part), |mapper, part| mapper.properties(part, fields))?;
        }
        let required = items(located.json.get("required"));
        for (name, property) in members(located.json.get("properties")) {
            let index = integer(property, "connect.index");
            // By default, a property with `connect.index` is not optional just because `required`
            // omits it: a converter writes every field, but lists none as required.
            let is_optional = (index.is_none() || self.options.nonrequired_is_optional)
                && !required.iter().any(|listed| listed.as_str() == Some(name));
            fields.retain(|(_, field)| &*field.name != name);
            fields.push((
                index,
                Field {
                    name: name.into(),
                    schema: self.schema(located.at(property), is_optional)?,
                },
            ));
        }
        Ok(())
    }
}
