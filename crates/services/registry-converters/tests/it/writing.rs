//! Round-trip tests that convert Connect data to each schema registry format and back.

use headwater_connect_data::{
    ErrorKind, Properties, Schema, SchemaAndValue, SchemaBuilder, SchemaType, StructTemplate,
    Value, json,
};
use headwater_registry_converters::RegistryConverter;
use headwater_serdes::{Part, SchemaText, Version, block_on};
use headwater_testkit::{Random, seeds};

use crate::{EXACT, Registry, as_json, converter, read, write};

const ROW: &str = r#"{"tiny":-1,"id":9007199254740993,"ratio":0.1,"ok":true,"name":"Zoë","blob":"AP8=","price":-12.34,"day":19782,"time":45296789,"at":-1,"tags":[1,0,300],"attributes":{"k":"v"},"note":null}"#;

fn row_schema() -> SchemaBuilder {
    SchemaBuilder::structure()
        .name("db.shop.Value")
        .field("tiny", Schema::required(SchemaType::Int8))
        .field("id", Schema::required(SchemaType::Int64))
        .field("ratio", Schema::required(SchemaType::Float32))
        .field("ok", Schema::required(SchemaType::Boolean))
        .field(
            "name",
            SchemaBuilder::new(SchemaType::String).optional().default_value("none").build(),
        )
        .field("blob", Schema::optional(SchemaType::Bytes))
        .field(
            "price",
            SchemaBuilder::decimal(2).parameter("connect.decimal.precision", "10").build(),
        )
        .field("day", SchemaBuilder::date().build())
        .field("time", SchemaBuilder::time().build())
        .field("at", SchemaBuilder::timestamp().optional().build())
        .field("tags", SchemaBuilder::array(Schema::required(SchemaType::Int32)).build())
        .field(
            "attributes",
            SchemaBuilder::map(Schema::string(), Schema::optional(SchemaType::String)).build(),
        )
        .field("note", Schema::optional(SchemaType::String))
}

fn data(schema: Schema, payload: &str) -> SchemaAndValue {
    let value = json::read(payload, Some(&schema), EXACT).unwrap();
    SchemaAndValue::new(schema, value)
}

/// Builds a test change event in which two fields have the same struct schema.
fn event() -> SchemaAndValue {
    let row = row_schema().optional().build();
    let envelope = SchemaBuilder::structure()
        .name("db.shop.Envelope")
        .field("before", row.clone())
        .field("after", row);
    data(envelope.build(), &format!(r#"{{"before":null,"after":{ROW}}}"#))
}

fn one_field(name: &str, schema_type: SchemaType, payload: &str) -> SchemaAndValue {
    data(
        SchemaBuilder::structure().field(name, Schema::required(schema_type)).build(),
        &format!(r#"{{"{name}":{payload}}}"#),
    )
}

impl Registry {
    fn decode(&self, bytes: &[u8]) -> String {
        block_on(self.client.decode(Part::Value, bytes, &[])).unwrap().json
    }

    fn latest(&self, subject: &str) -> String {
        block_on(self.client.version(subject, Version::Latest)).unwrap().schema.text
    }
}

#[test]
fn each_format_writes_a_change_event_and_reads_it_back() {
    let registry = Registry::start();
    let event = event();
    let mut report = String::new();
    let cases: [(_, _, &[_]); 5] = [
        ("avro", "io.confluent.connect.avro.AvroConverter", &[]),
        ("json", "JsonSchemaConverter", &[("json.fail.invalid.schema", "true")]),
        ("protobuf", "Protobuf", &[]),
        ("optional", "Protobuf", &[("optional.for.nullables", "true")]),
        ("wrappers", "Protobuf", &[("wrapper.for.nullables", "true")]),
    ];

    for (topic, class, settings) in cases {
        let converter = &mut registry.converter(class, settings);
        let bytes = write(converter, topic, &event).unwrap();
        report += &format!(
            "# {topic}\n{}\n{}\n\n",
            registry.latest(&format!("{topic}-value")),
            registry.decode(&bytes)
        );

        let read_back = read(converter, &bytes).unwrap();
        // By default, Protobuf cannot tell null from the empty string.
        assert_eq!(
            as_json(&read_back),
            as_json(&event).replace(
                r#""note":null"#,
                if topic == "protobuf" { r#""note":"""# } else { r#""note":null"# }
            )
        );
        assert!(class == "Protobuf" || read_back == event, "{read_back:?}");

        for seed in seeds(100) {
            let random = &mut Random::new(seed);
            let mut damaged = bytes.clone();
            damaged[5 + random.below(bytes.len() - 5)] = random.next_u64() as u8;
            let checked = read(converter, &damaged)
                .map(|data| data.value.validate(&data.schema.unwrap()).unwrap());
            assert!(
                checked.is_ok() || checked.is_err_and(|error| error.kind() == ErrorKind::Data),
                "{topic}, seed {seed}"
            );
        }

        for key in [
            SchemaAndValue::string("k"),
            SchemaAndValue::new(Schema::required(SchemaType::Bytes), vec![1_u8, 2]),
        ] {
            let bytes =
                write(converter, &format!("{topic}-{}", key.value.type_name()), &key).unwrap();
            registry.decode(&bytes);
            assert_eq!(read(converter, &bytes).unwrap().value, key.value, "{topic}");
        }
    }

    headwater_testkit::script::compare(
        concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/change-event.txt").as_ref(),
        &report,
    );
}

/// A row with the microseconds of 01:01:40, in a field whose schema has this name.
fn time_of_day(name: &str) -> SchemaAndValue {
    let field = SchemaBuilder::new(SchemaType::Int64).name(name).optional().build();
    data(SchemaBuilder::structure().field("at", field).build(), r#"{"at":3700000000}"#)
}

#[test]
fn protobuf_names_the_time_types_of_values_and_accepts_the_schema_without_them() {
    const MICRO_TIME: &str = "io.debezium.time.MicroTime";
    let registry = Registry::start();
    let (named, unnamed) = (time_of_day(MICRO_TIME), time_of_day("io.debezium.time.\"other\""));
    let registering = &mut registry.converter("Protobuf", &[]);
    let lookup = &mut registry.converter("Protobuf", &[("auto.register.schemas", "false")]);

    let earlier = write(registering, "t", &unnamed).unwrap();
    assert!(!registry.latest("t-value").contains("connect.name"));
    assert_eq!(write(lookup, "t", &named).unwrap(), earlier);

    let bytes = write(registering, "t", &named).unwrap();
    let latest = registry.latest("t-value");
    assert!(latest.contains("connect.name") && latest.contains(MICRO_TIME), "{latest}");
    assert_eq!(read(registering, &bytes).unwrap(), read(registering, &earlier).unwrap());

    let lookup = &mut registry.converter("Protobuf", &[("auto.register.schemas", "false")]);
    assert_eq!(write(lookup, "t", &named).unwrap(), bytes);

    let settings = Properties::from([("schema.registry.url".to_owned(), registry.url.clone())]);
    let class = headwater_registry_converters::find("Protobuf").unwrap();
    let keys = &mut class.create(&settings, true).unwrap();
    assert_eq!(write(keys, "t", &named).unwrap(), write(keys, "t", &unnamed).unwrap());
}

#[test]
fn settings_select_the_subject_and_the_schema() {
    let registry = Registry::start();
    let narrow = one_field("n", SchemaType::Int32, "1");
    let lookup = &mut registry.converter("Avro", &[("auto.register.schemas", "false")]);
    assert!(write(lookup, "t", &narrow).unwrap_err().message().contains("not found"));
    let avro = &mut registry.converter("Avro", &[]);
    assert_eq!(write(avro, "t", &narrow), write(lookup, "t", &narrow));
    let incompatible = write(avro, "t", &one_field("n", SchemaType::String, "\"x\"")).unwrap_err();
    assert!(
        incompatible.kind() == ErrorKind::Data && incompatible.message().contains("incompatible"),
        "{incompatible}"
    );

    let wide = r#"{"type":"record","name":"io.confluent.connect.avro.ConnectDefault","fields":[{"name":"m","type":"string","default":"d"},{"name":"n","type":"long"}]}"#;
    block_on(registry.client.register(
        "t-value",
        &SchemaText::new(headwater_serdes::SchemaType::Avro, wide),
        false,
    ))
    .unwrap();
    let latest = &mut registry
        .converter("Avro", &[("auto.register.schemas", "false"), ("use.latest.version", "true")]);
    assert_eq!(registry.decode(&write(latest, "t", &narrow).unwrap()), r#"{"m":"d","n":1}"#);
    assert!(
        write(latest, "t", &one_field("other", SchemaType::Int32, "1"))
            .unwrap_err()
            .message()
            .contains("cannot read")
    );

    let spaced = one_field("1st näme", SchemaType::Int32, "1");
    assert!(write(avro, "u", &spaced).unwrap_err().message().contains("scrub.invalid.names"));
    let strategy = (
        "value.subject.name.strategy",
        "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy",
    );
    write(
        &mut registry.converter("Avro", &[("scrub.invalid.names", "true"), strategy]),
        "u",
        &spaced,
    )
    .unwrap();
    assert!(
        registry.latest("u-io.confluent.connect.avro.ConnectDefault").contains("x1st_n_C3_A4me")
    );

    let schemaless = SchemaAndValue::schemaless(
        json::read(r#"{"a":[1,2.5,null,true,"x"]}"#, None, EXACT).unwrap(),
    );
    let bytes = write(avro, "any", &schemaless).unwrap();
    assert_eq!(read(avro, &bytes), Ok(schemaless));
}

#[test]
fn a_null_stays_null_unless_the_default_is_chosen_or_it_is_in_a_key() {
    let registry = Registry::start();
    let row = data(row_schema().build(), &ROW.replace("\"Zoë\"", "null"));
    let name_of = |converter: &mut RegistryConverter, topic: &str| {
        let bytes = write(converter, topic, &row).unwrap();
        read(converter, &bytes).unwrap().value.get("name").cloned()
    };

    let labels = ("optional.for.nullables", "true");
    for (class, settings) in [("Avro", vec![]), ("JsonSchema", vec![]), ("Protobuf", vec![labels])]
    {
        assert_eq!(name_of(&mut registry.converter(class, &settings), class), Some(Value::Null));

        let chosen = [settings, vec![("ignore.default.for.nullables", "false")]].concat();
        assert_eq!(name_of(&mut registry.converter(class, &chosen), class), Some("none".into()));
    }

    let url = Properties::from([("schema.registry.url".to_owned(), registry.url.clone())]);
    let mut of_keys =
        headwater_registry_converters::find("Avro").unwrap().create(&url, true).unwrap();
    assert_eq!(name_of(&mut of_keys, "keyed"), Some("none".into()));
}

#[test]
fn an_outage_is_retriable_and_a_foreign_record_is_not() {
    let closed = headwater_testkit::unused_address();
    let converter = &mut converter(&format!("http://{closed}"), "Avro", &[("max.retries", "0")]);
    assert!(write(converter, "t", &event()).unwrap_err().is_retriable());
    assert!(read(converter, &[0, 0, 0, 0, 1, 2]).unwrap_err().is_retriable());
    let error = read(converter, b"{}").unwrap_err();
    assert!(error.kind() == ErrorKind::Data && error.message().contains("magic byte"), "{error}");
}

#[test]
fn a_struct_from_a_template_has_the_same_bytes_and_errors_in_each_format() {
    let registry = Registry::start();
    let mut converters = [
        ("avro", registry.converter("Avro", &[])),
        ("avro", registry.converter("Avro", &[("ignore.default.for.nullables", "false")])),
        ("json", registry.converter("JsonSchema", &[])),
        ("protobuf", registry.converter("Protobuf", &[])),
    ];
    let row = data(row_schema().build(), ROW);
    for (topic, converter) in &mut converters {
        write(converter, topic, &row).unwrap();
    }

    let row = row.value.as_struct().unwrap();
    for seed in seeds(200) {
        let random = &mut Random::new(seed);
        let mut full = row.clone();
        for (field, value) in row.schema().fields().iter().zip(full.values_mut()) {
            if random.one_in(if field.schema.is_optional() { 2 } else { 40 }) {
                *value = Value::Null;
            }
        }

        let variable = row.iter().filter(|_| random.one_in(3));
        let (names, values): (Vec<_>, Vec<_>) =
            variable.map(|(field, value)| (&*field.name, value.clone())).unzip();
        let filled = StructTemplate::new(full.clone(), &names).fill(values.clone()).into();
        for (name, value) in names.iter().zip(values) {
            full.put(name, value).unwrap();
        }

        let full = full.into();
        for _ in 0..4 {
            let (topic, converter) = &mut converters[random.below(4)];
            let expected = write(converter, topic, &full);
            assert_eq!(write(converter, topic, &filled), expected, "seed {seed}");
        }
    }
}

#[test]
fn a_protobuf_field_keeps_its_number_and_no_other_field_gets_it() {
    let event = |columns: &[&str]| {
        let row = SchemaBuilder::structure().name("db.t.Value").optional();
        let row = columns.iter().fold(row, |row, name| row.field(*name, Schema::string())).build();
        let rows = SchemaBuilder::array(row.clone()).build();
        let schema = SchemaBuilder::structure().name("db.t.Envelope");
        let schema = schema.field("after", row).field("rows", rows).build();

        let row = Vec::from_iter(columns.iter().map(|name| format!(r#""{name}":"{name}""#)));
        let text = format!(r#"{{"after":{{{0}}},"rows":[{{{0}}}]}}"#, row.join(","));
        let value = json::read(&text, Some(&schema), EXACT);
        SchemaAndValue::new(schema, value.unwrap())
    };

    let registry = Registry::start();
    let first =
        write(&mut registry.converter("Protobuf", &[]), "t", &event(&["nick", "email", "phone"]))
            .unwrap();

    // Each new converter is a restarted task. The first schema stands for a generated class.
    for (columns, expected) in [
        (&["email", "phone"][..], ["", "email", "phone"]),
        (&["email"], ["", "email", ""]),
        (&["city", "email"], ["", "email", ""]),
        (&["phone", "email", "nick"], ["nick", "email", "phone"]),
    ] {
        let (converter, data) = (&mut registry.converter("Protobuf", &[]), event(columns));
        let bytes = write(converter, "t", &data).unwrap();
        assert_eq!(write(&mut registry.converter("Protobuf", &[]), "t", &data).unwrap(), bytes);
        let members =
            |it: &SchemaAndValue| serde_json::from_str::<serde_json::Value>(&as_json(it)).unwrap();
        assert_eq!(members(&read(converter, &bytes).unwrap()), members(&data));

        let old = read(converter, &[&first[..5], &bytes[5..]].concat()).unwrap().value;
        let field =
            |name| old.get("after").unwrap().get(name).unwrap().as_str().unwrap_or_default();
        assert_eq!(["nick", "email", "phone"].map(field), expected, "{columns:?}");
    }
}
