//! Tests that the converters read records written by other serializers.

use headwater_connect_data::Result;
use headwater_registry_converters::ReadLoss;
use headwater_serdes::{Reference, SchemaId, SchemaText, SchemaType, block_on};

use crate::{Registry, as_json, read};

impl Registry {
    /// Encodes JSON with the schema, and returns what the converter reads as JSON.
    fn convert(
        &self,
        subject: &str,
        schema: SchemaText,
        json: &str,
        settings: &[(&str, &str)],
    ) -> Result<String> {
        let class = match schema.format {
            SchemaType::Avro => "Avro",
            SchemaType::Json => "JsonSchema",
            SchemaType::Protobuf => "Protobuf",
        };
        let id = block_on(self.client.register(subject, &schema, false)).unwrap().id;
        let codec = block_on(self.client.resolve(schema)).unwrap().codec().unwrap().clone();
        let codec = codec.with_message("Order").unwrap_or(codec);
        let mut bytes = codec.prefix(SchemaId::Id(id));
        let converter = &mut self.converter(class, settings);
        let prefix_length = bytes.len();
        codec.from_json(json, &mut bytes).unwrap();
        let data = read(converter, &bytes)?;
        let (header, record) = bytes.split_at(prefix_length);
        assert_eq!(
            block_on(converter.deserialize("t", Some(record), Some(header))).as_ref(),
            Ok(&data),
            "the id may be in a header"
        );
        Ok(as_json(&data))
    }

    fn with_reference(
        &self,
        format: SchemaType,
        name: &str,
        referenced: &str,
        text: &str,
    ) -> SchemaText {
        block_on(self.client.register("referenced", &SchemaText::new(format, referenced), false))
            .unwrap();
        let reference =
            Reference { name: name.to_owned(), subject: "referenced".to_owned(), version: 1 };
        SchemaText { references: vec![reference], ..SchemaText::new(format, text) }
    }
}

#[test]
fn avro() {
    let registry = Registry::start();
    let schema = registry.with_reference(
        SchemaType::Avro,
        "a.Place",
        r#"{"type":"record","name":"a.Place","fields":[{"name":"city","type":"string"}]}"#,
        r#"{"type":"record","name":"Order","namespace":"b","fields":[
            {"name":"from","type":"a.Place"}, {"name":"to","type":["null","a.Place"]},
            {"name":"state","type":{"type":"enum","name":"State","symbols":["NEW","PAID"]}}, {"name":"next","type":["State","null"]},
            {"name":"price","type":{"type":"fixed","name":"Price","size":4,"logicalType":"decimal","precision":8,"scale":2}},
            {"name":"either","type":["null","int","a.Place"]}, {"name":"micros","type":{"type":"long","logicalType":"timestamp-micros"}},
            {"name":"counts","type":{"type":"array","items":{"type":"record","name":"io.confluent.connect.avro.MapEntry",
                "fields":[{"name":"key","type":"int"},{"name":"value","type":"double"}]}}}]}"#,
    );
    let record = r#"{"from":{"city":"A"},"to":{"city":"B"},"state":"PAID","next":null,"price":-1.5,"either":{"city":"C"},"micros":5,"counts":[{"key":1,"value":2.5}]}"#;
    assert_eq!(
        registry.convert("order", schema, record, &[]).unwrap(),
        r#"{"from":{"city":"A"},"to":{"city":"B"},"state":"PAID","next":null,"price":-1.50,"either":{"int":null,"Place":{"city":"C"}},"micros":5,"counts":[[1,2.5]]}"#
    );

    let list = SchemaText::new(
        SchemaType::Avro,
        r#"{"type":"record","name":"List","fields":[{"name":"next","type":["null","List"]}]}"#,
    );
    assert!(
        registry
            .convert("list", list, r#"{"next":null}"#, &[])
            .unwrap_err()
            .message()
            .contains("List contains itself")
    );
}

#[test]
fn protobuf() {
    let registry = Registry::start();
    let text = r#"syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
        message Place { string city = 1; }
        message Order {
          enum State { NEW = 0; PAID = 1; }
          sint32 delta = 1; fixed32 big = 2; repeated sfixed64 codes = 3; State state = 4; map<int32, Place> places = 5;
          oneof payment { string card = 6; Place shop = 7; }
          google.protobuf.Timestamp at = 8; optional int32 absent = 9; google.protobuf.Int64Value count = 10; string empty = 11;
        }"#;
    let record = r#"{"delta":-3,"big":4000000000,"codes":[-1,2],"state":"PAID","places":{"1":{"city":"A"}},"card":"","at":"1970-01-01T00:00:01.5Z","count":0}"#;
    let convert = |settings| {
        registry
            .convert("order", SchemaText::new(SchemaType::Protobuf, text), record, settings)
            .unwrap()
    };
    assert_eq!(
        convert(&[]),
        r#"{"payment_0":{"card":"","shop":null},"delta":-3,"big":4000000000,"codes":[-1,2],"state":"PAID","places":[[1,{"city":"A"}]],"at":1500,"absent":null,"count":{"value":0},"empty":""}"#
    );
    assert_eq!(
        convert(&[
            ("flatten.unions", "true"),
            ("int.for.enums", "true"),
            ("wrapper.for.nullables", "true")
        ]),
        r#"{"card":"","shop":null,"delta":-3,"big":4000000000,"codes":[-1,2],"state":1,"places":[[1,{"city":"A"}]],"at":1500,"absent":null,"count":0,"empty":""}"#
    );
}

#[test]
fn protobuf_groups() {
    let registry = Registry::start();
    // Test a Protobuf group, and the nested message that a schema registry stores for that group's
    // descriptor.
    let declarations = [
        "repeated group Line = 1 { optional int32 count = 2; }",
        "repeated Line line = 1; message Line { optional int32 count = 2; }",
    ];
    for (subject, declaration) in ["text", "descriptor"].into_iter().zip(declarations) {
        let text =
            SchemaText::new(SchemaType::Protobuf, format!("message Order {{ {declaration} }}"));
        let id = block_on(registry.client.register(subject, &text, false)).unwrap().id;
        // A Protobuf record with two `Line` groups and an unknown group between them.
        let bytes = [0, 0, 0, 0, id as u8, 0, 0x0b, 0x10, 7, 0x0c, 0x4b, 0x4c, 0x0b, 0x0c];
        let data = read(&mut registry.converter("Protobuf", &[]), &bytes).unwrap();
        assert_eq!(as_json(&data), r#"{"line":[{"count":7},{"count":null}]}"#);
    }
}

#[test]
fn json_schema() {
    let registry = Registry::start();
    let schema = registry.with_reference(
        SchemaType::Json,
        "place.json",
        r#"{"type":"object","properties":{"city":{"type":"string"}}}"#,
        r##"{"type":"object","required":["id"],"definitions":{"Money":{"type":"number"}},
            "allOf":[{"properties":{"id":{"type":"integer"}}}],
            "properties":{"price":{"$ref":"#/definitions/Money"},"to":{"oneOf":[{"type":"null"},{"$ref":"place.json"}]},
              "note":{"type":["string","null"]},"state":{"enum":["NEW","PAID"],"default":"NEW"},"free":{},
              "either":{"anyOf":[{"type":"number"},{"type":"string"}]},"counts":{"type":"object","additionalProperties":{"type":"integer"}}}}"##,
    );
    let record = r#"{"id":1,"price":2,"to":{"city":"A"},"free":{"x":[1]},"either":"5","counts":{"a":1},"unknown":true}"#;
    assert_eq!(
        registry
            .convert("order", schema, record, &[])
            .unwrap()
            .replace("io.confluent.connect.json.OneOf.", ""),
        r#"{"id":1,"price":2.0,"to":{"city":"A"},"note":null,"state":"NEW","free":"{\"x\":[1]}","either":{"field.0":null,"field.1":"5"},"counts":{"a":1}}"#
    );

    let tree = SchemaText::new(
        SchemaType::Json,
        r##"{"type":"object","properties":{"child":{"$ref":"#"}}}"##,
    );
    assert!(
        registry
            .convert("tree", tree, "{}", &[])
            .unwrap_err()
            .message()
            .contains("contains itself")
    );
}

#[test]
fn an_id_is_read_in_the_context_of_its_topic() {
    let registry = Registry::start();
    let mut converter = registry.converter("Avro", &[]);
    for (subject, topic) in [("stock-value", "stock"), (":.eu:refunds-value", "refunds")] {
        let text = format!(
            r#"{{"type":"record","name":"R","fields":[{{"name":"{topic}","type":"int"}}]}}"#
        );
        block_on(registry.client.register(
            subject,
            &SchemaText::new(SchemaType::Avro, text),
            false,
        ))
        .unwrap();
        let data = block_on(converter.deserialize(topic, Some(&[0, 0, 0, 0, 1, 2]), None)).unwrap();
        assert_eq!(as_json(&data), format!(r#"{{"{topic}":1}}"#));
    }
}

#[test]
fn a_value_that_connect_cannot_hold_is_a_loss() {
    use ReadLoss::{Number, Property, Time};

    const PROTOBUF: &str = r#"syntax = "proto3"; import "google/protobuf/timestamp.proto";
        message E { uint64 u = 1; fixed64 f = 2; int64 i = 3; repeated google.protobuf.Timestamp at = 4; fixed32 g = 5; }"#;
    const JSON: &str = r#"{"type":"object","properties":{"n":{"type":"number"},"i":{"type":"integer"},
        "rows":{"type":"array","items":{"type":"object","properties":{"id":{"type":"integer"}}}}}}"#;
    const MICROS: &[(&str, &str)] = &[("headwater.micro.timestamps", "true")];

    let registry = Registry::start();
    let read_back = |settings, record: &str| {
        let is_json = ["\"n\"", "rows"].iter().any(|it| record.contains(it));
        let (class, schema) = match is_json {
            true => ("JsonSchema", SchemaText::new(SchemaType::Json, JSON)),
            false => ("Protobuf", SchemaText::new(SchemaType::Protobuf, PROTOBUF)),
        };
        let id = block_on(registry.client.register(class, &schema, false)).unwrap().id;
        let codec = block_on(registry.client.resolve(schema)).unwrap().codec().unwrap().clone();
        let mut bytes = codec.prefix(SchemaId::Id(id));
        match is_json {
            true => bytes.extend(record.bytes()),
            false => codec.from_json(record, &mut bytes).unwrap(),
        }

        let converter = &mut registry.converter(class, settings);
        converter.watch_reads();
        let data = read(converter, &bytes).unwrap();
        (
            as_json(&data),
            [Time, Number, Property].into_iter().find(|it| converter.read_losses().contains(*it)),
        )
    };

    for (settings, record, expected) in [
        (
            &[][..],
            r#"{"u":"9223372036854775807","i":"-1","g":4294967295,"at":["2020-01-01T00:00:00.123Z"]}"#,
            None,
        ),
        (&[], r#"{"u":"18446744073709551615"}"#, Some(Number)),
        (&[], r#"{"f":"9223372036854775808"}"#, Some(Number)),
        (&[], r#"{"at":["2020-01-01T00:00:00.123456Z"]}"#, Some(Time)),
        (MICROS, r#"{"at":["2020-01-01T00:00:00.123456789Z"]}"#, Some(Time)),
        (&[], r#"{"n":0.10000000000000001,"i":9007199254740993,"rows":[{"id":1,"x":null}]}"#, None),
        (&[], r#"{"n":9007199254740993}"#, Some(Number)),
        (&[], r#"{"n":1234567890.123456789}"#, Some(Number)),
        (&[], r#"{"rows":[{"id":1,"n":2}]}"#, Some(Property)),
    ] {
        assert_eq!(read_back(settings, record).1, expected, "{record}");
    }

    let unsigned = r#"{"u":"18446744073709551615","f":"9223372036854775808"}"#;
    let (decimals, loss) = read_back(&[("headwater.unsigned.decimals", "true")], unsigned);
    assert!(decimals.contains(r#""u":18446744073709551615,"f":9223372036854775808"#), "{decimals}");
    assert_eq!(loss, None);

    let (exact, loss) = read_back(MICROS, r#"{"at":["2020-01-01T00:00:00.123456Z"]}"#);
    assert!(exact.contains("[1577836800123456]") && loss.is_none(), "{exact}");
}
