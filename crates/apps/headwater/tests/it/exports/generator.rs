//! Random schemas in the three languages, with records that are encoded independently of the codecs
//! under test.

use headwater_testkit::Random;
use serde_json::{Map, Value, json};

const TEXTS: [&str; 7] = ["", "é\"\\\n", "null", "12", "NaN", "\0\0\0\0\x01a", "😀\u{2028}"];
const BYTES: [&[u8]; 5] = [b"", b"2", b"\xff\0", b"\0\0\0\0\x01\x02a", "é".as_bytes()];
const LONGS: [i64; 6] = [0, -1, 17_064_290, (1 << 53) + 1, i64::MIN, i64::MAX];
const DOUBLES: [f64; 6] = [0.1, -0.0, 1e300, 5e-324, f64::NAN, f64::NEG_INFINITY];
const MAX_DEPTH: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Language {
    Avro,
    Protobuf,
    Json,
}

/// A type, which each language expresses as well as it can.
#[derive(Clone)]
pub enum Type {
    Boolean,
    Int,
    Long,
    Double,
    Text,
    Bytes,
    Enum,
    Decimal,
    /// One of Avro's logical types for dates and times, and the type that it annotates.
    Time(&'static str, &'static str),
    Array(Box<Type>),
    Map(Box<Type>),
    Record(Vec<Type>),
    /// Null, or one of these types.
    Union(Vec<Type>),
    /// The record of [`Language::shared_schema`], which is a reference.
    Shared,
}

impl Type {
    pub fn random(random: &mut Random, depth: usize) -> Self {
        let inner = |random: &mut Random| Box::new(Self::random(random, depth + 1));
        match random.below(if depth < MAX_DEPTH { 16 } else { 10 }) {
            10 => Self::Array(inner(random)),
            11 => Self::Map(inner(random)),
            12 | 13 => Self::Record((0..=random.below(3)).map(|_| *inner(random)).collect()),
            14 | 15 => {
                // Two records of the same fields can only be told apart by their branch.
                let record = Self::Record(vec![*inner(random)]);
                let branches = [Self::Int, Self::Long, Self::Text, Self::Enum, Self::Decimal];
                let branches = branches.into_iter().chain([record.clone(), record]);
                Self::Union(branches.filter(|_| random.one_in(2)).chain([Self::Double]).collect())
            }
            index => Self::leaves(random).swap_remove(index),
        }
    }

    /// Each type that contains no other generated type.
    pub fn leaves(random: &mut Random) -> Vec<Self> {
        let (logical, base) = *random.pick(&[
            ("date", "int"),
            ("time-millis", "int"),
            ("time-micros", "long"),
            ("timestamp-millis", "long"),
            ("timestamp-micros", "long"),
            ("local-timestamp-millis", "long"),
        ]);
        let numbers = [Self::Int, Self::Long, Self::Double, Self::Decimal];
        let others = [Self::Boolean, Self::Text, Self::Bytes, Self::Enum, Self::Shared];
        numbers.into_iter().chain(others).chain([Self::Time(logical, base)]).collect()
    }
}

impl Language {
    pub fn name(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Protobuf => "PROTOBUF",
            Self::Json => "JSON",
        }
    }

    /// The name and the text of the referenced schema, which has one integer named `field`.
    pub fn shared_schema(self, field: &str) -> (&'static str, String) {
        match self {
            Self::Avro => {
                let fields = json!([{"name": field, "type": "long"}]);
                ("Money", json!({"type": "record", "name": "Money", "fields": fields}).to_string())
            }
            Self::Protobuf => (
                "money.proto",
                format!("syntax = \"proto3\"; message Money {{ int64 {field} = 1; }}"),
            ),
            Self::Json => {
                let schema = json!({"type": "object", "properties": {field: {"type": "integer"}}});
                ("money.json", schema.to_string())
            }
        }
    }

    /// A record whose fields' names begin with `prefix`. It is compatible with the schema of its
    /// first fields.
    pub fn schema(self, prefix: &str, fields: &[Type]) -> String {
        match self {
            Self::Avro => {
                let field = |(name, it): (String, &Type)| {
                    let kind = avro_type(&nullable(it), &name);
                    json!({"name": name, "type": kind, "default": null})
                };
                let fields = Vec::from_iter(named(prefix, fields).map(field));
                json!({"type": "record", "name": "R", "fields": fields}).to_string()
            }
            Self::Protobuf => {
                let body = protobuf_body(prefix, fields);
                format!(
                    "syntax = \"proto3\"; import \"money.proto\";
                     import \"google/protobuf/timestamp.proto\"; enum E {{ A = 0; B = 1; }}
                     message First {{ {body} }} message R {{ message Inner {{ {body} }} {body} }}"
                )
            }
            Self::Json => json_type(&Type::Record(fields.to_vec()), prefix).to_string(),
        }
    }

    /// A record of [`Self::schema`], as the bytes that belong to the schema id (the indexes of a
    /// Protobuf message) and the rest.
    pub fn record(self, prefix: &str, fields: &[Type], random: &mut Random) -> [Vec<u8>; 2] {
        let mut out = Vec::new();
        match self {
            Self::Avro => fields.iter().for_each(|it| write_avro(&nullable(it), random, &mut out)),
            Self::Json => out = json_text(&Type::Record(fields.to_vec()), prefix, random).into(),
            Self::Protobuf => {
                // `First`, `R` and `R.Inner`. No schema has the field 99.
                let indexes: [&[u8]; 3] = [&[0], &[2, 2], &[4, 2, 0]];
                let mut message = protobuf_message(fields, random);
                write_varint_field(99, 7, &mut message);
                return [random.pick(&indexes).to_vec(), message];
            }
        }
        [Vec::new(), out]
    }
}

fn named<'a>(prefix: &'a str, types: &'a [Type]) -> impl Iterator<Item = (String, &'a Type)> {
    types.iter().enumerate().map(move |(index, it)| (format!("{prefix}_f{index}"), it))
}

fn nullable(kind: &Type) -> Type {
    match kind {
        Type::Union(_) => kind.clone(),
        _ => Type::Union(vec![kind.clone()]),
    }
}

fn avro_type(kind: &Type, name: &str) -> Value {
    match kind {
        Type::Boolean => json!("boolean"),
        Type::Int => json!("int"),
        Type::Long => json!("long"),
        Type::Double => json!("double"),
        Type::Text => json!("string"),
        Type::Bytes => json!("bytes"),
        Type::Shared => json!("Money"),
        Type::Enum => json!({"type": "enum", "name": name, "symbols": ["NaN", "B"]}),
        Type::Decimal => {
            json!({"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2})
        }
        Type::Time(logical, base) => json!({"type": base, "logicalType": logical}),
        Type::Array(items) => json!({"type": "array", "items": avro_type(items, name)}),
        Type::Map(values) => json!({"type": "map", "values": avro_type(values, name)}),
        Type::Record(fields) => {
            let field = |(index, (name, it)): (usize, (String, &Type))| json!({"name": format!("f{index}"), "type": avro_type(it, &name)});
            let fields = Vec::from_iter(named(name, fields).enumerate().map(field));
            json!({"type": "record", "name": name, "fields": fields})
        }
        Type::Union(branches) => {
            let branches = named(name, branches).map(|(name, it)| avro_type(it, &name));
            [json!("null")].into_iter().chain(branches).collect()
        }
    }
}

fn write_varint(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn write_zigzag(number: i64, out: &mut Vec<u8>) {
    write_varint(((number << 1) ^ (number >> 63)) as u64, out);
}

fn write_avro_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    write_zigzag(bytes.len() as i64, out);
    out.extend(bytes);
}

fn write_avro(kind: &Type, random: &mut Random, out: &mut Vec<u8>) {
    match kind {
        Type::Boolean => out.push(random.below(2) as u8),
        Type::Int => write_zigzag((*random.pick(&LONGS) as i32).into(), out),
        Type::Long | Type::Shared => write_zigzag(*random.pick(&LONGS), out),
        Type::Double => out.extend(random.pick(&DOUBLES).to_le_bytes()),
        Type::Text => write_avro_bytes(random.pick(&TEXTS).as_bytes(), out),
        Type::Bytes => write_avro_bytes(BYTES[random.below(BYTES.len())], out),
        Type::Enum => write_zigzag(random.below(2) as i64, out),
        // The bytes of some decimals are digits.
        Type::Decimal => {
            write_avro_bytes(random.pick(&[b"12", b"\x01\xa9", b"\x80\0"]).as_slice(), out)
        }
        Type::Time(..) => write_zigzag(random.below(86_400_000) as i64 - 1000, out),
        Type::Record(fields) => fields.iter().for_each(|it| write_avro(it, random, out)),
        Type::Union(branches) => {
            let index = if random.one_in(6) { 0 } else { 1 + random.below(branches.len()) };
            write_zigzag(index as i64, out);
            if index > 0 {
                write_avro(&branches[index - 1], random, out);
            }
        }
        // Each item is a block of its own, which an encoder that starts from JSON would not write.
        Type::Array(inner) | Type::Map(inner) => {
            for key in &TEXTS[..random.below(3)] {
                write_zigzag(1, out);
                if matches!(kind, Type::Map(_)) {
                    write_avro_bytes(key.as_bytes(), out);
                }
                write_avro(inner, random, out);
            }
            out.push(0);
        }
    }
}

/// The fields of a message. Each array, map, record or union is a nested message.
fn protobuf_body(prefix: &str, fields: &[Type]) -> String {
    let field = |(index, (name, it)): (usize, (String, &Type))| {
        let (kind, definition) = protobuf_type(it, &name);
        format!("{kind} {name} = {}; {definition}", index + 1)
    };
    named(prefix, fields).enumerate().map(field).collect()
}

/// The name of a type, and its definition if it needs one.
fn protobuf_type(kind: &Type, name: &str) -> (String, String) {
    let known = |name: &str| (name.to_owned(), String::new());
    let body = match kind {
        Type::Boolean => return known("bool"),
        Type::Int => return known("sint32"),
        Type::Long => return known("int64"),
        Type::Double => return known("double"),
        Type::Text => return known("string"),
        Type::Bytes | Type::Decimal => return known("bytes"),
        Type::Enum => return known("E"),
        Type::Shared => return known("Money"),
        Type::Time(..) => return known("google.protobuf.Timestamp"),
        Type::Record(fields) => protobuf_body(name, fields),
        Type::Array(inner) | Type::Map(inner) => {
            let (inner, definition) = protobuf_type(inner, &format!("{name}_item"));
            match kind {
                Type::Map(_) => format!("map<string, {inner}> entries = 1; {definition}"),
                _ => format!("repeated {inner} items = 1; {definition}"),
            }
        }
        Type::Union(branches) => {
            let (mut members, mut definitions) = (String::new(), String::new());
            for (index, (name, branch)) in named(name, branches).enumerate() {
                let (kind, definition) = protobuf_type(branch, &name);
                members += &format!("{kind} {name} = {};", index + 1);
                definitions += &definition;
            }
            format!("oneof choice {{ {members} }} {definitions}")
        }
    };
    (format!("M{name}"), format!("message M{name} {{ {body} }}"))
}

fn write_varint_field(number: u64, value: u64, out: &mut Vec<u8>) {
    write_varint(number << 3, out);
    write_varint(value, out);
}

fn write_bytes_field(number: u64, bytes: &[u8], out: &mut Vec<u8>) {
    write_varint(number << 3 | 2, out);
    write_varint(bytes.len() as u64, out);
    out.extend(bytes);
}

fn protobuf_message(fields: &[Type], random: &mut Random) -> Vec<u8> {
    let mut out = Vec::new();
    (1..).zip(fields).for_each(|(number, it)| write_protobuf(number, it, random, &mut out));
    out
}

fn write_protobuf(number: u64, kind: &Type, random: &mut Random, out: &mut Vec<u8>) {
    let mut content = Vec::new();
    match kind {
        Type::Boolean => return write_varint_field(number, random.below(2) as u64, out),
        // The enum has no name for 2.
        Type::Enum | Type::Int => return write_varint_field(number, random.below(3) as u64, out),
        Type::Long => return write_varint_field(number, *random.pick(&LONGS) as u64, out),
        Type::Double => {
            write_varint(number << 3 | 1, out);
            return out.extend(random.pick(&DOUBLES).to_le_bytes());
        }
        Type::Text => content.extend(random.pick(&TEXTS).bytes()),
        Type::Bytes | Type::Decimal => content.extend(*random.pick(&BYTES)),
        Type::Shared => write_protobuf(1, &Type::Long, random, &mut content),
        Type::Time(..) => write_varint_field(1, random.below(1 << 31) as u64, &mut content),
        Type::Record(fields) => content = protobuf_message(fields, random),
        Type::Union(branches) => {
            let index = random.below(branches.len());
            write_protobuf(index as u64 + 1, &branches[index], random, &mut content);
        }
        Type::Array(items) => {
            (0..random.below(3)).for_each(|_| write_protobuf(1, items, random, &mut content));
        }
        Type::Map(values) => {
            for key in &TEXTS[..random.below(3)] {
                let mut entry = Vec::new();
                write_bytes_field(1, key.as_bytes(), &mut entry);
                write_protobuf(2, values, random, &mut entry);
                write_bytes_field(1, &entry, &mut content);
            }
        }
    }
    write_bytes_field(number, &content, out);
}

fn json_type(kind: &Type, name: &str) -> Value {
    match kind {
        Type::Boolean => json!({"type": "boolean"}),
        Type::Int | Type::Long => json!({"type": "integer"}),
        Type::Double | Type::Decimal => json!({"type": "number"}),
        Type::Text | Type::Bytes => json!({"type": "string"}),
        Type::Time(..) => json!({"type": "string", "format": "date-time"}),
        Type::Enum => json!({"enum": ["A", 1, null]}),
        Type::Shared => json!({"$ref": "money.json"}),
        Type::Array(items) => json!({"type": "array", "items": json_type(items, name)}),
        Type::Map(values) => {
            json!({"type": "object", "additionalProperties": json_type(values, name)})
        }
        Type::Record(fields) => {
            let field = |(name, it): (String, &Type)| (name.clone(), json_type(it, &name));
            let properties = Map::from_iter(named(name, fields).map(field));
            json!({"type": "object", "properties": properties, "additionalProperties": false})
        }
        Type::Union(branches) => {
            let branches = branches.iter().map(|it| json_type(it, name));
            json!({"anyOf": Vec::from_iter(branches.chain([json!({"type": "null"})]))})
        }
    }
}

/// JSON with white space, and with numbers that a double cannot hold.
fn json_text(kind: &Type, name: &str, random: &mut Random) -> String {
    let object = |members: Vec<(String, String)>| {
        let members = members.into_iter().map(|(name, it)| format!("{}: {it}", json!(name)));
        format!("{{{}}}", Vec::from_iter(members).join(",\r\n"))
    };

    match kind {
        Type::Boolean => random.one_in(2).to_string(),
        Type::Int | Type::Long => random.pick(&LONGS).to_string(),
        Type::Double | Type::Decimal => {
            random.pick(&["1.10", "-0.0", "1E+2", "0.1234567890123456789012"]).to_string()
        }
        Type::Text | Type::Bytes => json!(random.pick(&TEXTS)).to_string(),
        Type::Time(..) => r#""2024-03-04T10:00:00+01:00""#.to_owned(),
        Type::Enum => random.pick(&[r#""\u0041""#, "1", "null"]).to_string(),
        Type::Shared => format!(r#"{{"cents":{}}}"#, random.pick(&LONGS)),
        Type::Array(items) => {
            let items = (0..random.below(3)).map(|_| json_text(items, name, random));
            format!("[{}]", Vec::from_iter(items).join(", "))
        }
        Type::Map(values) => {
            let keys = TEXTS[..random.below(3)].iter();
            object(keys.map(|key| (key.to_string(), json_text(values, name, random))).collect())
        }
        Type::Record(fields) => {
            let field = |(name, it): (String, &Type)| (name.clone(), json_text(it, &name, random));
            object(named(name, fields).map(field).collect())
        }
        Type::Union(_) if random.one_in(6) => "null".to_owned(),
        Type::Union(branches) => json_text(random.pick(branches), name, random),
    }
}
