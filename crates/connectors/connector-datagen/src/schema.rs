//! Turns an Avro schema with `arg.properties` into a generator.

use std::collections::HashMap;
use std::ops::Range;

use headwater_connect_data::{ConnectError, Result};
use serde_json::Value as Json;

use crate::generator::{Counter, Generator, write_long, write_string};
use crate::pattern::Pattern;

const PROPERTIES: &str = "arg.properties";
const MAX_RECORD_BYTES: i64 = 8 << 20;
/// The maximum size of an Avro schema with its named types expanded. Each use of a type counts
/// again, so that references cannot multiply the work.
const MAX_EXPANDED_BYTES: usize = 8 << 20;
const MAX_DEPTH: usize = 32;
const DEFAULT_LENGTH: Range<i64> = 8..16;
const DAY_MS: i64 = 86_400_000;
/// The days from 1970 to 2030, the default range of generated dates and timestamps.
const DEFAULT_DAYS: i64 = 21_915;

pub(crate) fn compile(schema: &Json) -> Result<Generator> {
    let expanded = Expansion::default().expand(schema, "", 0)?;
    ensure(kind(&expanded) == "record", "it must be a record")?;
    let generator = generator(&expanded)?;
    ensure(generator.max_bytes() <= MAX_RECORD_BYTES, "a record could be larger than 8 MiB")?;
    Ok(generator)
}

fn ensure(holds: bool, problem: &str) -> Result<()> {
    if holds { Ok(()) } else { Err(ConnectError::config(problem)) }
}

fn kind(schema: &Json) -> &str {
    if schema.is_array() {
        "union"
    } else {
        schema.as_str().or(schema["type"].as_str()).unwrap_or_default()
    }
}

fn items(array: &Json) -> &[Json] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// Replaces references to named types by their definitions.
#[derive(Default)]
struct Expansion<'a> {
    named: HashMap<String, &'a Json>,
    bytes: usize,
}

impl<'a> Expansion<'a> {
    fn expand(&mut self, schema: &'a Json, namespace: &str, depth: usize) -> Result<Json> {
        self.bytes += schema.to_string().len();
        ensure(
            depth <= MAX_DEPTH && self.bytes <= MAX_EXPANDED_BYTES,
            "it is recursive, too deep or too large",
        )?;

        let namespace = schema["namespace"].as_str().unwrap_or(namespace);
        let name = schema.as_str().or(schema["name"].as_str()).unwrap_or_default();
        let (namespace, name) = name.rsplit_once('.').unwrap_or((namespace, name));
        let full_name = format!("{namespace}.{name}");
        if schema["name"].is_string() {
            self.named.insert(full_name, schema);
        } else if let Some(definition) = self.named.get(&full_name) {
            return self.expand(definition, namespace, depth + 1);
        }

        let mut child = |schema| self.expand(schema, namespace, depth + 1);
        if let Json::Array(branches) = schema {
            return branches.iter().map(child).collect();
        }

        let mut expanded = schema.clone();
        for member in ["items", "values"].into_iter().filter(|member| schema.get(member).is_some())
        {
            expanded[member] = child(&schema[member])?;
        }
        for (index, field) in items(&schema["fields"]).iter().enumerate() {
            ensure(field.is_object(), "a field must be an object")?;
            expanded["fields"][index]["type"] = child(&field["type"])?;
        }

        Ok(expanded)
    }
}

/// Rejects entries of `arg.properties` that the Avro type does not support or that cannot be
/// combined. The first of `options`, `iteration` and `regex` that is present determines which other
/// entries are allowed.
fn check_properties(kind: &str, properties: &Json) -> Result<()> {
    let has = |name| properties.get(name).is_some();
    let allowed: &[&str] = match kind {
        _ if has("options") => &["options"],
        "int" | "long" if has("iteration") => &["iteration"],
        "int" | "long" | "float" | "double" => &["range"],
        "string" if has("iteration") => &["iteration", "prefix", "suffix"],
        "string" if has("regex") => &["regex", "prefix", "suffix"],
        "string" => &["length", "prefix", "suffix"],
        "boolean" => &["odds"],
        "bytes" | "array" => &["length"],
        "map" => &["length", "keys"],
        _ => &[],
    };
    let mut names = properties.as_object().into_iter().flat_map(|object| object.keys());
    names.try_for_each(|name| {
        ensure(
            allowed.contains(&name.as_str()),
            &format!("{name} is not supported for this {kind}"),
        )
    })
}

fn generator(schema: &Json) -> Result<Generator> {
    with_properties(schema, &schema[PROPERTIES])
}

fn with_properties(schema: &Json, properties: &Json) -> Result<Generator> {
    check_properties(kind(schema), properties)?;
    if let Some(values) = properties.get("options").or(schema.get("symbols")) {
        return options(schema, values);
    }

    let length = || length(&properties["length"]);
    let field = |it: &Json| {
        generator(&it["type"]).map_err(|error| error.context(format_args!("field {}", it["name"])))
    };

    Ok(match kind(schema) {
        "null" => Generator::Record(Vec::new()),
        "boolean" => Generator::Boolean(member(properties, "odds", Json::as_f64, 0.5)?),
        "int" | "long" => integer(schema, properties)?,
        "float" => Generator::Float(range(&properties["range"], Json::as_f64, 0.0..1.0)?),
        "double" => Generator::Double(range(&properties["range"], Json::as_f64, 0.0..1.0)?),
        "string" => text(properties)?,
        "bytes" | "fixed" if schema["logicalType"] == "decimal" => {
            return Err(ConnectError::config("decimals are not supported"));
        }
        "bytes" => Generator::Bytes { length: length()?, is_fixed: false },
        "fixed" => Generator::Bytes { length: self::length(&schema["size"])?, is_fixed: true },
        "record" => {
            Generator::Record(items(&schema["fields"]).iter().map(field).collect::<Result<_>>()?)
        }
        "array" => Generator::Array(Box::new(generator(&schema["items"])?), length()?),
        "map" => {
            let entry = vec![
                with_properties(&"string".into(), &properties["keys"])?,
                generator(&schema["values"])?,
            ];
            Generator::Array(Box::new(Generator::Record(entry)), length()?)
        }
        "union" if !items(schema).is_empty() => {
            Generator::Union(items(schema).iter().map(generator).collect::<Result<_>>()?)
        }
        other => {
            return Err(ConnectError::config(format!(
                "the type {other:?} is unknown or incomplete"
            )));
        }
    })
}

fn member<'a, T>(
    object: &'a Json,
    name: &str,
    read: fn(&'a Json) -> Option<T>,
    default: T,
) -> Result<T> {
    ensure(object.is_object() || object.is_null(), &format!("{name} must be in an object"))?;
    object
        .get(name)
        .map_or(Some(default), read)
        .ok_or_else(|| ConnectError::config(format!("{name} has the wrong type")))
}

fn range<T: PartialOrd>(
    bounds: &Json,
    read: fn(&Json) -> Option<T>,
    default: Range<T>,
) -> Result<Range<T>> {
    let range =
        member(bounds, "min", read, default.start)?..member(bounds, "max", read, default.end)?;
    ensure(!range.is_empty(), "min must be less than max").map(|()| range)
}

fn length(length: &Json) -> Result<Range<i64>> {
    let range = match length.as_i64() {
        Some(exact) => exact..exact.saturating_add(1),
        None if length.is_null() => DEFAULT_LENGTH,
        None => range(length, Json::as_i64, 0..DEFAULT_LENGTH.end)?,
    };
    ensure(range.start >= 0, "a length must not be negative").map(|()| range)
}

fn integer(schema: &Json, properties: &Json) -> Result<Generator> {
    let limits =
        if kind(schema) == "int" { i32::MIN.into()..i32::MAX.into() } else { i64::MIN..i64::MAX };
    if let Some(iteration) = properties.get("iteration") {
        return counter(iteration, limits).map(Generator::Counter);
    }
    let default = match schema["logicalType"].as_str() {
        Some("date") => 0..DEFAULT_DAYS,
        Some("time-millis") => 0..DAY_MS,
        Some("timestamp-millis") => 0..DEFAULT_DAYS * DAY_MS,
        _ => limits.clone(),
    };
    let range = range(&properties["range"], Json::as_i64, default)?;
    ensure(limits.start <= range.start && range.end <= limits.end, "the range exceeds the type")?;
    Ok(Generator::Integer(range))
}

fn counter(iteration: &Json, limits: Range<i64>) -> Result<Counter> {
    let number = |name, default| member(iteration, name, Json::as_i64, default);
    let start = number("start", 0)?;
    let restart =
        number("restart", if number("step", 1)? < 0 { limits.start } else { limits.end })?;
    let step = number("step", if restart < start { -1 } else { 1 })?;
    let initial = number("initial", start)?;
    let is_ordered = if step > 0 {
        start <= initial && initial < restart
    } else {
        restart < initial && initial <= start
    };
    ensure(step != 0 && is_ordered, "step must lead from start through initial to restart")?;
    ensure(
        limits.start <= start.min(restart) && start.max(restart) <= limits.end,
        "the iteration exceeds the type",
    )?;
    Ok(Counter { start, restart, initial, step })
}

fn text(properties: &Json) -> Result<Generator> {
    let text = |name| member(properties, name, Json::as_str, "").map(str::to_owned);
    if let Some(iteration) = properties.get("iteration") {
        return Ok(Generator::CounterText(
            text("prefix")?,
            counter(iteration, i64::MIN..i64::MAX)?,
            text("suffix")?,
        ));
    }
    let middle = match properties.get("regex") {
        Some(_) => Pattern::parse(&text("regex")?)?,
        None => Pattern::letters(length(&properties["length"])?),
    };
    Ok(Generator::Text(Pattern::Sequence(vec![
        Pattern::Literal(text("prefix")?),
        middle,
        Pattern::Literal(text("suffix")?),
    ])))
}

fn options(schema: &Json, values: &Json) -> Result<Generator> {
    ensure(!items(values).is_empty(), "options must be an array with at least one value")?;
    let option = |value| {
        encode(schema, value).ok_or_else(|| {
            ConnectError::config(format!("the option {value} is not a valid {}", kind(schema)))
        })
    };
    items(values).iter().map(option).collect::<Result<_>>().map(Generator::Options)
}

/// Encodes a JSON value as Avro; `None` if it does not fit the schema.
fn encode(schema: &Json, value: &Json) -> Option<Vec<u8>> {
    let mut out = Vec::new();
    match (kind(schema), value) {
        ("null", Json::Null) => {}
        ("boolean", _) => out.push(value.as_bool()?.into()),
        ("int", _) => write_long(&mut out, i32::try_from(value.as_i64()?).ok()?.into()),
        ("long", _) => write_long(&mut out, value.as_i64()?),
        ("float", _) => out.extend((value.as_f64()? as f32).to_le_bytes()),
        ("double", _) => out.extend(value.as_f64()?.to_le_bytes()),
        ("string" | "bytes", _) => write_string(&mut out, value.as_str()?),
        ("enum", _) => write_long(
            &mut out,
            items(&schema["symbols"]).iter().position(|it| it == value)? as i64,
        ),
        ("record", Json::Object(_)) => {
            for field in items(&schema["fields"]) {
                out.extend(encode(
                    &field["type"],
                    value.get(field["name"].as_str()?).unwrap_or(&field["default"]),
                )?);
            }
        }
        // Each item is encoded as its own Avro block.
        ("array", Json::Array(values)) => {
            for value in values {
                write_long(&mut out, 1);
                out.extend(encode(&schema["items"], value)?);
            }
            out.push(0);
        }
        ("map", Json::Object(entries)) => {
            for (key, value) in entries {
                write_long(&mut out, 1);
                write_string(&mut out, key);
                out.extend(encode(&schema["values"], value)?);
            }
            out.push(0);
        }
        ("union", _) => {
            let (index, bytes) = (0..)
                .zip(items(schema))
                .find_map(|(index, it)| Some((index, encode(it, value)?)))?;
            write_long(&mut out, index);
            out.extend(bytes);
        }
        _ => return None,
    }

    Some(out)
}
