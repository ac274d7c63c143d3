//! Builds the Connect schema and the query for a Salesforce object's fields, and converts their
//! values.

use headwater_connect_data::{
    ConnectError, Result, Schema, SchemaBuilder, SchemaType, Struct, Value,
};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::cursor::{Cursor, DAY_MS, parse_date, parse_time, time_text};
use crate::session::{Session, parse};
use crate::settings::{FIELDS, Settings};

/// The fields that are always queried, along with the modification time field, even if
/// `salesforce.fields` does not list them.
const ALWAYS: [&str; 2] = ["Id", "IsDeleted"];
/// The Salesforce field types that are skipped: the components of addresses and locations are
/// separate fields, and a query returns only a link for a blob.
const OMITTED_TYPES: [&str; 3] = ["address", "location", "base64"];

/// The response of sObject Describe.
#[derive(Deserialize)]
struct Description {
    name: String,
    replicateable: bool,
    updateable: Option<bool>,
    fields: Vec<Field>,
}

#[derive(Deserialize)]
struct Field {
    name: String,
    #[serde(rename = "type")]
    field_type: String,
}

pub(crate) struct Object {
    name: String,
    /// Whether the Salesforce object supports Get Deleted, which lists its deleted records.
    pub is_replicable: bool,
    /// The field with the time of a record's last change.
    pub time_field: &'static str,
    schema: Schema,
    fields: Vec<Field>,
}

impl Object {
    pub(crate) async fn describe(session: &mut Session, settings: &Settings) -> Result<Self> {
        let path = session.path(&format!("sobjects/{}/describe", settings.object));
        let description = parse(session.get(&path, &[]).await?);
        let Description { name, replicateable, updateable, mut fields } = description
            .map_err(|error| error.context(format_args!("Cannot describe {}", settings.object)))?;
        fields.retain(|field| !OMITTED_TYPES.contains(&&*field.field_type));

        // Order field history objects by `CreatedDate`: they have no `SystemModstamp`, and their
        // records never change.
        let is_history = updateable == Some(false)
            && fields
                .iter()
                .all(|field| !["SystemModstamp", "LastModifiedDate"].contains(&&*field.name));
        let time_field = if is_history { "CreatedDate" } else { "SystemModstamp" };

        let needed =
            ["Id", time_field].into_iter().chain(settings.created_since_ms.map(|_| "CreatedDate"));
        let mut needed = needed.chain(settings.fields.iter().map(String::as_str));
        if let Some(missing) = needed
            .find(|needed| !fields.iter().any(|field| field.name.eq_ignore_ascii_case(needed)))
        {
            return Err(ConnectError::config(format!(
                "{name} has no field {missing} that the user may read. {FIELDS} cannot list blobs \
                 or compound fields"
            )));
        }

        let is_listed = |name: &str| {
            ALWAYS.contains(&name)
                || name == time_field
                || settings.fields.iter().any(|it| it.eq_ignore_ascii_case(name))
        };
        fields.retain(|field| settings.fields.is_empty() || is_listed(&field.name));

        let schema = fields.iter().fold(SchemaBuilder::structure().name(&name), |all, it| {
            all.field(&*it.name, it.schema())
        });
        Ok(Self {
            schema: schema.try_build()?,
            name,
            is_replicable: replicateable,
            time_field,
            fields,
        })
    }

    /// The SOQL for the records after `cursor` and before `end_ms`.
    pub(crate) fn query(
        &self,
        settings: &Settings,
        cursor: Option<&Cursor>,
        end_ms: i64,
    ) -> String {
        let fields = Vec::from_iter(self.fields.iter().map(|field| field.name.as_str())).join(",");
        let time_field = self.time_field;
        let mut conditions = vec![format!("{time_field} < {}", time_text(end_ms))];
        conditions.extend(cursor.map(|cursor| cursor.condition(time_field)));
        conditions.extend(
            settings.created_since_ms.map(|since| format!("CreatedDate >= {}", time_text(since))),
        );
        format!(
            "SELECT {fields} FROM {} WHERE {} ORDER BY {time_field},Id",
            self.name,
            conditions.join(" AND ")
        )
    }

    pub(crate) fn value(&self, row: &Json) -> Result<Struct> {
        let value = |field: &Field| {
            let invalid = || {
                ConnectError::fatal(format!(
                    "The field {} of {} is not a valid {}",
                    field.name, row["Id"], field.field_type
                ))
            };
            field.value(&row[&field.name]).ok_or_else(invalid)
        };
        Ok(Struct::from_values(
            self.schema.clone(),
            self.fields.iter().map(value).collect::<Result<_>>()?,
        ))
    }
}

impl Field {
    fn schema(&self) -> Schema {
        let builder = match &*self.field_type {
            "boolean" => SchemaBuilder::new(SchemaType::Boolean),
            "int" | "long" => SchemaBuilder::new(SchemaType::Int64),
            "double" | "currency" | "percent" => SchemaBuilder::new(SchemaType::Float64),
            "date" => SchemaBuilder::date(),
            "datetime" => SchemaBuilder::timestamp(),
            "time" => SchemaBuilder::time(),
            _ => SchemaBuilder::new(SchemaType::String),
        };
        builder.optional_if(self.name != "Id").build()
    }

    fn value(&self, json: &Json) -> Option<Value> {
        Some(match &*self.field_type {
            _ if json.is_null() => Value::Null,
            "boolean" => json.as_bool()?.into(),
            "int" | "long" => json
                .as_i64()
                .or_else(|| json.as_f64().filter(|it| it.fract() == 0.0).map(|it| it as i64))?
                .into(),
            "double" | "currency" | "percent" => json.as_f64()?.into(),
            "date" => Value::Date((parse_date(json.as_str()?)? / DAY_MS).try_into().ok()?),
            "datetime" => Value::Timestamp(parse_time(json.as_str()?)?),
            "time" => {
                Value::Time(parse_time(&format!("1970-01-01T{}", json.as_str()?))?.try_into().ok()?)
            }
            // Convert a non-string value to its JSON text, because a field of `anyType` can hold
            // any JSON value.
            _ => json.as_str().map_or_else(|| json.to_string().into(), Value::from),
        })
    }
}
