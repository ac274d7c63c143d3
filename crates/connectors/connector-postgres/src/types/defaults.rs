//! Derives a Connect field's default value from the text of its column's DEFAULT expression, as
//! Debezium does.

use headwater_connect_data::{SchemaType, Value};

use super::{Kind, PgType};

const CURRENT_TIMES: [&str; 5] =
    ["current_timestamp", "current_time", "current_date", "localtime", "localtimestamp"];

/// Derives a field's default from a column's DEFAULT expression without evaluating it: a function
/// call gives the type's zero value, and anything else its first literal.
pub fn default_value(expression: &str, pg_type: &PgType, kind: &Kind) -> Option<Value> {
    let zero = match (pg_type.declared_name.as_str(), kind) {
        (
            "bool" | "bit" | "varbit" | "numeric" | "float4" | "float8" | "int2" | "int4" | "int8",
            _,
        ) => Some("0"),
        ("bpchar" | "varchar" | "text" | "xml", _) => Some(""),
        ("json" | "jsonb", _) => Some("{}"),
        ("uuid", _) => Some("00000000-0000-0000-0000-000000000000"),
        ("date" | "time" | "timestamp" | "timestamptz" | "interval", Kind::Temporal(temporal)) => {
            Some(temporal.zero_text())
        }
        (_, Kind::Enum { .. }) => None,
        _ => return None,
    };
    let text = match first_literal(expression) {
        _ if is_call(expression) => zero?.to_owned(),
        _ if expression.starts_with("NULL::") => return None,
        literal => literal.unwrap_or_else(|| expression.to_owned()),
    };
    let schema = kind.schema().build();
    kind.parse(&text, &schema).filter(|_| schema.schema_type() != SchemaType::Struct)
}

fn is_call(expression: &str) -> bool {
    let is_name = |name: &str| {
        !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.".contains(c))
    };
    let call = expression.strip_prefix('(').unwrap_or(expression).split_once('(');
    call.is_some_and(|(name, _)| is_name(name))
        || CURRENT_TIMES.iter().any(|name| name.eq_ignore_ascii_case(expression))
}

fn first_literal(expression: &str) -> Option<String> {
    let mut text = String::new();
    let mut rest = expression.split_once('\'')?.1;
    loop {
        let (part, after) = rest.split_once('\'')?;
        text.push_str(part);
        let Some(after_escape) = after.strip_prefix('\'') else { return Some(text) };
        text.push('\'');
        rest = after_escape;
    }
}
