//! Runs one of ksqlDB's query test cases.

use std::collections::BTreeSet;

use headwater_schema::{Dependency, Frame, Schema, SchemaId, SchemaType};
use headwater_sql::ast::Statement;
use headwater_sql::{
    Change, Collection, ColumnRole, Field, Format, JsonStyle, KeyWindow, Planned, RecordReader,
    RecordWriter, Type, Value, parse, read_json, write_json,
};
use headwater_topology::{Part, RawRecord};

use super::json::Json;
use crate::world::{Topic, World};

pub enum Failure {
    Refused(String),
    Differs(String),
}

const PARTS: [Part; 2] = [Part::Key, Part::Value];

pub fn run(case: &Json) -> Result<(), Failure> {
    let mut world = World::new();
    world.properties.insert("ksql.dialect".to_owned(), "ksqldb".to_owned());
    world.properties.extend(
        case.get("properties").members().iter().map(|(name, value)| (name.clone(), value.plain())),
    );

    let statements: Vec<String> = case.get("statements").items().iter().map(Json::plain).collect();
    for topic in case.get("topics").items() {
        add_topic(&mut world, topic).map_err(Failure::Differs)?;
    }

    for text in &statements {
        // Create the topic of a CREATE statement without a query, because ksqlDB's test cases
        // assume that it exists.
        if let Ok(Statement::Create(create)) = parse(text, &world.catalog)
            && let Some((_, topic)) =
                create.properties.iter().find(|(name, _)| name.text == "KAFKA_TOPIC")
            && create.query.is_none()
        {
            let entry = world.topics.entry(topic.text()).or_default();
            let partitions = create
                .properties
                .iter()
                .find(|(name, _)| name.text == "PARTITIONS" && entry.partitions == 0);
            entry.partitions = partitions
                .and_then(|(_, count)| count.text().parse().ok())
                .unwrap_or(entry.partitions);
        }
        world.execute(text).map_err(|error| Failure::Refused(format!("refused: {error}")))?;
    }

    check(&mut world, case).map_err(Failure::Differs)
}

fn add_topic(world: &mut World, topic: &Json) -> Result<(), String> {
    let name = topic.get("name").plain();
    world.topics.insert(
        name.clone(),
        Topic { partitions: topic.number("partitions").unwrap_or(0) as i32, records: Vec::new() },
    );

    for part in PARTS {
        let schema = topic.get(&format!("{part}Schema"));
        let (kind, text) = match topic.optional(&format!("{part}Format")).as_deref() {
            _ if *schema == Json::Null => continue,
            Some("PROTOBUF") => (SchemaType::Protobuf, schema.plain()),
            Some("JSON" | "JSON_SR") => (SchemaType::Json, schema.to_string()),
            _ => (SchemaType::Avro, schema.to_string()),
        };

        let references = topic.get(&format!("{part}SchemaReferences")).items().iter();
        let references: Vec<_> =
            references.map(|it| (it.get("name").plain(), it.get("schema").plain())).collect();
        let references: Vec<_> =
            references.iter().map(|(name, text)| Dependency { name, text }).collect();
        let schema = Schema::parse(kind, &text, &references).map_err(|error| error.to_string())?;

        let next = world.registry.schemas.lock().expect("not poisoned").len() as i32 + 1;
        world
            .registry
            .add(
                &format!("{name}-{part}"),
                Some(topic.number(&format!("{part}SchemaId")).map_or(next, |id| id as i32)),
                &schema,
            )
            .map_err(|error| error.to_string())?;
    }

    Ok(())
}

/// The stream or table defined on a topic. If the test case gives the topic a schema, the value
/// columns come from that schema.
fn source_of(world: &World, case: &Json, topic: &str) -> Result<Collection, String> {
    let mut source = world
        .catalog
        .collections()
        .find(|source| source.topic == topic)
        .ok_or(format!("no source for {topic}"))?
        .clone();

    let has_schema = case
        .get("topics")
        .items()
        .iter()
        .any(|it| it.get("name").plain() == topic && *it.get("valueSchema") != Json::Null);
    let spec = &source.value_format;
    let wrapping = if spec.unwrapped { ", WRAP_SINGLE_VALUE=false" } else { "" };
    let name = spec
        .schema_name
        .as_ref()
        .map_or(String::new(), |name| format!(", VALUE_SCHEMA_FULL_NAME='{name}'"));
    let text = format!(
        "CREATE STREAM INFERRED WITH (KAFKA_TOPIC='{topic}', VALUE_FORMAT='{}'{wrapping}{name})",
        spec.format.name()
    );

    if has_schema
        && spec.format.uses_registry()
        && let Ok(Planned::Command(prepared)) = world.plan(&text)
        && let Change::Create { source: inferred, .. } = prepared.command.change
    {
        source.columns.retain(|column| column.role != ColumnRole::Value);
        source.columns.extend(inferred.columns);
        source.value_format = inferred.value_format;
    }
    Ok(source)
}

fn record_type(source: &Collection, part: Part) -> Type {
    match &source.fields(part)[..] {
        [only] if source.format(part).unwrapped => only.ty.clone(),
        fields => Type::Struct(fields.to_vec()),
    }
}

fn serialize(
    world: &World,
    source: &Collection,
    part: Part,
    json: &Json,
) -> Result<Option<Vec<u8>>, String> {
    match source.format(part).format {
        _ if *json == Json::Null => Ok(None),
        Format::Json => Ok(Some(json.to_string().into())),
        format if format == Format::Delimited || source.fields(part).is_empty() => {
            Ok(Some(json.plain().into()))
        }
        _ => {
            let value = read_json(&json.to_string(), &record_type(source, part))
                .map_err(|error| error.to_string())?;
            let row = if source.format(part).unwrapped {
                vec![value]
            } else {
                value.as_slice().unwrap_or_default().to_vec()
            };
            RecordWriter::new(source, &world.host)
                .map_err(|error| error.to_string())?
                .write_part(part, &row)
                .map_err(|error| error.to_string())
        }
    }
}

fn deserialize(
    world: &World,
    source: &Collection,
    part: Part,
    bytes: Option<&[u8]>,
) -> Result<Json, String> {
    let Some(bytes) = bytes else { return Ok(Json::Null) };
    let format = source.format(part).format;

    // Also check the serialized bytes with the registry's own validator.
    if let Some(frame @ Frame { id: SchemaId::Id(id), .. }) =
        Frame::read(None, bytes).ok().filter(|_| format.uses_registry())
    {
        let codec = world.registry.schemas.lock().expect("not poisoned")[&id]
            .0
            .codec()
            .map_err(|error| error.to_string())?;
        codec
            .open(&frame)
            .and_then(|(codec, record)| codec.validate(record))
            .map_err(|error| error.to_string())?;
    }

    match format {
        Format::Json => Ok(Json::parse(&String::from_utf8_lossy(bytes))),
        Format::Delimited => Ok(Json::Text(String::from_utf8_lossy(bytes).into())),
        _ => {
            let mut row = RecordReader::new(source, &world.host)
                .map_err(|error| error.to_string())?
                .read(part, bytes)
                .map_err(|error| error.to_string())?;
            let value = if source.format(part).unwrapped {
                row.pop().unwrap_or_default()
            } else {
                Value::structure(row)
            };
            let mut json = Vec::new();
            write_json(&value, &record_type(source, part), JsonStyle::Record, &mut json);
            Ok(Json::parse(&String::from_utf8_lossy(&json)))
        }
    }
}

/// The window suffix of a test record's serialized key.
fn window_bytes(record: &Json) -> Vec<u8> {
    let window = record.get("window");
    let end =
        window.number("end").filter(|_| window.get("type").plain().eq_ignore_ascii_case("session"));
    end.into_iter().chain(window.number("start")).flat_map(i64::to_be_bytes).collect()
}

fn check(world: &mut World, case: &Json) -> Result<(), String> {
    for input in case.get("inputs").items() {
        let topic = input.get("topic").plain();
        let source = source_of(world, case, &topic)?;
        let header = |header: &Json| {
            let value = read_json(&header.get("VALUE").to_string(), &Type::Bytes).ok();
            (
                header.get("KEY").plain(),
                value.and_then(|value| value.as_bytes().map(<[u8]>::to_vec)),
            )
        };
        let record = RawRecord {
            key: serialize(world, &source, Part::Key, input.get("key"))?
                .map(|key| [key, window_bytes(input)].concat()),
            value: serialize(world, &source, Part::Value, input.get("value"))?,
            timestamp: input.number("timestamp").unwrap_or(0),
            headers: input.get("headers").items().iter().map(header).collect(),
        };
        world.produce(&topic, record).map_err(|error| error.to_string())?;
    }

    let outputs = case.get("outputs").items();
    let mut topics: BTreeSet<String> =
        outputs.iter().map(|output| output.get("topic").plain()).collect();
    topics.retain(|topic| !topic.starts_with("_confluent-ksql"));
    if outputs.is_empty() {
        topics.extend(
            world
                .catalog
                .queries()
                .filter_map(|query| Some(query.plan.sink.as_ref()?.topic.clone())),
        );
    }

    for topic in topics {
        let expected: Vec<&Json> =
            outputs.iter().filter(|output| output.get("topic").plain() == topic).collect();
        check_topic(world, &source_of(world, case, &topic)?, &expected)?;
    }

    case.get("post")
        .get("sources")
        .items()
        .iter()
        .try_for_each(|expected| check_source(world, expected))
}

fn check_topic(world: &World, source: &Collection, expected: &[&Json]) -> Result<(), String> {
    let actual = &world.topics[&source.topic].records;
    let log = world.registry.log.lock().expect("not poisoned").first().cloned().unwrap_or_default();
    let suffix =
        source.window.map_or(0, |window| if window == KeyWindow::Session { 16 } else { 8 });

    for (index, (expected, actual)) in expected.iter().zip(actual).enumerate() {
        let (key, window) =
            actual.key.as_deref().map(|key| key.split_at(key.len() - suffix)).unzip();
        for (part, bytes) in [(Part::Key, key), (Part::Value, actual.value.as_deref())] {
            let expected = expected.get(&part.to_string());
            let found = deserialize(world, source, part, bytes)?;
            if !expected.matches(&found, &record_type(source, part)) {
                return Err(format!("{part} {index} is {found}, not {expected} {log}"));
            }
        }
        if window.unwrap_or_default() != window_bytes(expected)
            || expected.number("timestamp").is_some_and(|it| it != actual.timestamp)
        {
            return Err(format!(
                "record {index} has the window {window:?} and the time {}, unlike {expected}",
                actual.timestamp
            ));
        }
    }

    if actual.len() == expected.len() {
        Ok(())
    } else {
        Err(format!("{} records, not {} {log}", actual.len(), expected.len()))
    }
}

fn check_source(world: &World, expected: &Json) -> Result<(), String> {
    let source =
        world.catalog.require(&expected.get("name").plain()).map_err(|error| error.to_string())?;

    if let Some(schema) = expected.optional("schema") {
        let text = format!("CREATE STREAM S ({})", schema.replace("PRIMARY KEY", "KEY"));
        let Ok(Statement::Create(create)) = parse(&text, &world.catalog) else {
            return Err(format!("cannot parse {schema}"));
        };
        for (part, role) in PARTS.into_iter().zip([ColumnRole::Key, ColumnRole::Value]) {
            let columns = create.columns.iter().filter(|column| column.role == role);
            let (fields, found): (Vec<Field>, _) = (
                columns.map(|it| Field::new(&it.name.text, it.ty.clone())).collect(),
                source.fields(part),
            );
            if fields != found {
                return Err(format!(
                    "the {part} is {}, not {}",
                    Type::Struct(found),
                    Type::Struct(fields)
                ));
            }
        }
    }

    let key = expected.get("keyFormat");
    let properties = [
        (expected.optional("type"), source.kind.to_string()),
        (key.optional("format"), source.key_format.format.name().to_owned()),
        (key.optional("windowType"), source.window.map_or("", KeyWindow::name).to_owned()),
        (expected.optional("valueFormat"), source.value_format.format.name().to_owned()),
    ];
    let different = properties.iter().find(|(expected, found)| {
        expected.as_ref().is_some_and(|it| !it.eq_ignore_ascii_case(found))
    });
    different.map_or(Ok(()), |(expected, found)| {
        Err(format!("{} has {found}, not {expected:?}", source.name))
    })
}
