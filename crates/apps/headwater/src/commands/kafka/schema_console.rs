//! `kafka-{avro,json-schema,protobuf}-console-{producer,consumer}`: console producers and consumers
//! that convert between JSON on the console and records serialized with a registered schema.
//!
//! Different from Confluent's: a consumer shows the records of all three formats; without
//! `schema.registry.url` the registry of a node on this machine is used, if there is one; rule sets
//! and metadata are refused.

use std::path::Path;

use headwater_client::Record;
use headwater_client::config::Properties;
use headwater_serdes::{
    AvroStyle, Encoder, Frame, IdPlacement, JsonOptions, Part, Reference, Registration,
    RegistryClient, ResolvedSchema, SchemaId, SchemaText, SchemaType, SubjectNameStrategy, Version,
    block_on, header_in, topic_subject,
};
use headwater_text::{Cause, Charset};
use headwater_tools::console::{Console, Thrown};
use headwater_tools::conversion::{Decode, Encode, Setup};
use headwater_tools::{console_consumer_with, console_producer_with};

use crate::failure::Failure;
use crate::remote::registry::{self, URL_SETTING};
use crate::schema_file;

/// Where Confluent's scripts look for the registry.
const DEFAULT_URL: &str = "http://localhost:8081";

pub fn consumer(arguments: &[String], console: &mut Console) -> i32 {
    console_consumer_with(
        arguments,
        console,
        Some(&|setup| {
            let registry = client(setup).map_err(invalid_config)?;
            Ok(Box::new(Formatter { registry, properties: setup.properties.clone() }))
        }),
    )
}

pub fn producer(format: SchemaType, arguments: &[String], console: &mut Console) -> i32 {
    console_producer_with(
        arguments,
        console,
        Some(&|setup| Ok(Box::new(Reader::new(format, setup).map_err(invalid_config)?))),
    )
}

fn invalid_config(failure: Failure) -> Thrown {
    Thrown::new("org.apache.kafka.common.config.ConfigException", failure.0)
}

fn not_serializable(problem: impl ToString) -> Thrown {
    Thrown::new("org.apache.kafka.common.errors.SerializationException", problem.to_string())
}

fn is_true(properties: &Properties, key: &str) -> Option<bool> {
    properties.get(key).map(|text| text.trim().eq_ignore_ascii_case("true"))
}

fn client(setup: &Setup<'_>) -> Result<RegistryClient, Failure> {
    let servers =
        setup.client.get("bootstrap.servers").into_iter().flat_map(|list| list.split(','));
    let servers: Vec<String> = servers.filter_map(crate::remote::servers::whole).collect();
    let mut properties = setup.client.clone();
    properties.extend(setup.properties.clone());
    if let Some(client) = registry::find(properties.clone(), Some(&servers))? {
        return Ok(client);
    }
    properties.insert(URL_SETTING.to_owned(), DEFAULT_URL.to_owned());
    Ok(RegistryClient::from_properties(&properties)?)
}

fn json_options(properties: &Properties) -> JsonOptions {
    let protobuf_declared_names = is_true(properties, "preserve.json.field.name") == Some(true);
    JsonOptions {
        avro_style: AvroStyle::Standard,
        protobuf_declared_names,
        ..JsonOptions::default()
    }
}

#[derive(Debug)]
struct Formatter {
    registry: RegistryClient,
    properties: Properties,
}

impl Decode for Formatter {
    fn decode(
        &self,
        topic: &str,
        part: Part,
        data: Option<&[u8]>,
        headers: &[(&[u8], Option<&[u8]>)],
    ) -> Result<String, Thrown> {
        let setting = |key, default| self.properties.get(key).map_or(default, String::as_str);
        let (text, id) = match data {
            None => (setting("null.literal", "null").to_owned(), "null".to_owned()),
            Some(data) => {
                let frame = Frame::read(header_in(part, headers.iter().copied()), data)
                    .map_err(not_serializable)?;
                let decoded = block_on(self.registry.decode_from(
                    topic,
                    part,
                    frame,
                    json_options(&self.properties),
                ));
                (decoded.map_err(not_serializable)?.json, frame.id.to_string())
            }
        };
        let prints_id = is_true(&self.properties, "print.schema.ids") == Some(true);
        Ok(if prints_id {
            format!("{text}{}{id}", setting("schema.id.separator", "\t"))
        } else {
            text
        })
    }
}

struct Reader {
    key: KeyFormat,
    value: Encoder,
}

enum KeyFormat {
    Text,
    Integer,
    Long,
    Schema(Encoder),
}

impl Reader {
    fn new(format: SchemaType, setup: &Setup<'_>) -> Result<Self, Failure> {
        let properties = setup.properties;
        if let Some(key) =
            properties.keys().find(|key| key.ends_with(".rule.set") || key.ends_with(".metadata"))
        {
            return Err(Failure(format!("{key} is not supported.")));
        }
        let registry = client(setup)?;
        let key = match properties
            .get("key.serializer")
            .map(|class| class.trim().rsplit('.').next().unwrap_or_default())
        {
            Some("StringSerializer") => KeyFormat::Text,
            Some("IntegerSerializer") => KeyFormat::Integer,
            Some("LongSerializer") => KeyFormat::Long,
            Some(other) => {
                return Err(Failure(format!(
                    "key.serializer can be StringSerializer, IntegerSerializer or LongSerializer, \
                     not {other}."
                )));
            }
            None if is_true(properties, "parse.key") == Some(true) => {
                KeyFormat::Schema(encoder(&registry, format, Part::Key, setup)?)
            }
            None => KeyFormat::Text,
        };
        Ok(Self { key, value: encoder(&registry, format, Part::Value, setup)? })
    }
}

fn strategy(side: &str, class: Option<&str>) -> Result<SubjectNameStrategy, Failure> {
    match class {
        None | Some("TopicNameStrategy") => Ok(SubjectNameStrategy::Topic),
        Some("RecordNameStrategy") => Ok(SubjectNameStrategy::Record),
        Some("TopicRecordNameStrategy") => Ok(SubjectNameStrategy::TopicRecord),
        Some(other) => {
            Err(Failure(format!("{side}.subject.name.strategy: {other} is not supported.")))
        }
    }
}

fn encoder(
    registry: &RegistryClient,
    format: SchemaType,
    part: Part,
    setup: &Setup<'_>,
) -> Result<Encoder, Failure> {
    let side = if part == Part::Key { "key" } else { "value" };
    let setting =
        |name: &str| setup.properties.get(&format!("{side}.{name}")).map(|text| text.trim());
    let class = |name| setting(name).map(|class| class.rsplit('.').next().unwrap_or_default());

    let strategy = strategy(side, class("subject.name.strategy"))?;
    let subject = |name: Option<&str>| {
        strategy.subject(setup.topic, part == Part::Key, name).ok_or_else(|| {
            Failure(format!("{side}.subject.name.strategy needs a schema with a name."))
        })
    };

    let codec_in = |schema: &ResolvedSchema| -> Result<_, Failure> {
        let codec = schema.codec()?.clone().with_options(json_options(setup.properties));
        setting("schema.full.name")
            .map_or(Ok(codec.clone()), |name| codec.with_message(name).map_err(Failure::of))
    };
    let codec_of = |schema: SchemaText| codec_in(&*block_on(registry.resolve(schema))?);

    let flag = |key| is_true(setup.properties, key);
    let registers = flag("auto.register").or(flag("auto.register.schemas")).unwrap_or(true);

    let text =
        setting("schema.file").map(|file| schema_file::read_text(Path::new(file))).transpose()?;
    let references = Reference::parse_list(setting("refs").unwrap_or("[]"))?;
    let given = text.or(setting("schema").map(str::to_owned)).map(|text| SchemaText {
        format,
        text,
        references,
    });

    let (codec, registration) = match (setting("schema.id"), given) {
        (Some(id), _) => {
            let id = id
                .parse()
                .map_err(|_| Failure(format!("{side}.schema.id={id} is not a number.")))?;
            let schema =
                block_on(registry.schema_in(&topic_subject(setup.topic, part), SchemaId::Id(id)))?;
            (codec_in(&schema)?, Registration { id, guid: None })
        }
        (None, given)
            if flag("use.latest.version") == Some(true) && (!registers || given.is_none()) =>
        {
            let codec = given.map(codec_of).transpose()?;
            let latest = block_on(registry.version(
                &subject(codec.as_ref().and_then(|it| it.record_name()))?,
                Version::Latest,
            ))?;
            (
                codec_in(&*block_on(registry.resolve_in(&latest.subject, latest.schema))?)?,
                latest.registration,
            )
        }
        (None, Some(schema)) => {
            let codec = codec_of(schema.clone())?;
            let normalize = flag("normalize.schemas") == Some(true);
            let subject = subject(codec.record_name())?;
            let registration = match registers {
                true => block_on(registry.register(&subject, &schema, normalize))?,
                false => block_on(registry.lookup(&subject, &schema, normalize))?.registration,
            };
            (codec, registration)
        }
        (None, None) => {
            return Err(Failure(format!(
                "Name the schema with --property {side}.schema, {side}.schema.file or \
                 {side}.schema.id."
            )));
        }
    };

    let in_header = class("schema.id.serializer") == Some("HeaderSchemaIdSerializer");
    Ok(Encoder::new(
        codec,
        registration,
        part,
        if in_header { IdPlacement::Header } else { IdPlacement::Prefix },
    )?)
}

impl Encode for Reader {
    fn encode(&self, line_number: u64, record: &mut Record) -> Result<(), Thrown> {
        let failed = |error: &dyn std::fmt::Display| {
            not_serializable(format_args!("Line {line_number}: {error}"))
        };
        let decode = |bytes: &[u8]| match str::from_utf8(bytes) {
            Ok(text) => Ok(text.to_owned()),
            Err(_) => Err(failed(&Cause::Malformed(Charset::UTF_8))),
        };
        if let Some(key) = &mut record.key {
            let text = decode(key)?;
            *key = match &self.key {
                KeyFormat::Text => text.into_bytes(),
                KeyFormat::Integer => {
                    text.trim().parse::<i32>().map_err(|error| failed(&error))?.to_be_bytes().into()
                }
                KeyFormat::Long => {
                    text.trim().parse::<i64>().map_err(|error| failed(&error))?.to_be_bytes().into()
                }
                KeyFormat::Schema(encoder) => {
                    encoder.encode(&text, &mut record.headers).map_err(|error| failed(&error))?
                }
            };
        }
        if let Some(value) = &mut record.value {
            *value = self
                .value
                .encode(&decode(value)?, &mut record.headers)
                .map_err(|error| failed(&error))?;
        }
        Ok(())
    }
}
