use apache_avro::AvroSchema;
use headwater_client::typed::{
    AsyncDeserializer, AsyncSerializer, Deserializer, Field, FormatError, Serializer,
};
use headwater_schema::{Dependency, Schema};
use headwater_serdes::{
    AvroSerde, Frame, IdPlacement, JsonOptions, JsonSerde, Part, ProtobufSerde, Reference,
    SchemaSelection, SchemaText, SchemaType, SubjectNameStrategy, Version, block_on,
};
use prost_reflect::{DescriptorPool, MessageDescriptor, ReflectMessage};
use serde::{Deserialize, Serialize};

use crate::Cluster;

#[derive(Debug, PartialEq, Serialize, Deserialize, AvroSchema, schemars::JsonSchema)]
struct Order {
    item: String,
    #[schemars(range(min = 1))]
    count: i32,
}

#[derive(Debug, PartialEq, Serialize, Deserialize, AvroSchema)]
#[serde(rename = "Order")]
struct NewOrder {
    #[avro(default = "null")]
    note: Option<String>,
    count: i64,
    item: String,
}

fn tea() -> Order {
    Order { item: "tea".to_owned(), count: 2 }
}

#[test]
fn avro_records_are_resolved_through_an_evolution_and_a_refusal() {
    let cluster = Cluster::start();
    let client = cluster.client();
    let old = AvroSerde::<Order>::new(&client).unwrap();
    let new = AvroSerde::<NewOrder>::new(&client).unwrap();
    let lookup = old.clone().schema_selection(SchemaSelection::Lookup);
    assert!(lookup.serialize("orders", &tea()).unwrap_err().0.contains("40401"));

    let first = old.serialize("orders", &tea()).unwrap();
    assert_eq!(first, b"\0\0\0\0\x01\x06tea\x04");
    assert_eq!(lookup.serialize("orders", &tea()).unwrap(), first);

    // Deserialize twice, so that the second call takes the fast path for the type's own schema.
    // Later records with another schema id must not take it.
    assert_eq!([(); 2].map(|()| old.deserialize("orders", &first)), [Ok(tea()), Ok(tea())]);
    assert!(old.deserialize("orders", &[b"\0\0\0\0\x63", &first[5..]].concat()).is_err());
    assert_eq!(old.serialize("returns", &tea()).unwrap(), first);
    block_on(client.version("returns-value", Version::Latest)).unwrap();

    let evolved = NewOrder { note: None, count: 2, item: "tea".to_owned() };
    assert_eq!(new.deserialize("orders", &first).as_ref(), Ok(&evolved));
    let second = new.serialize("orders", &evolved).unwrap();
    assert!(
        old.deserialize("orders", &second)
            .unwrap_err()
            .0
            .contains("'count': the writer's long cannot be read as int")
    );
    assert_eq!(
        old.schema_selection(SchemaSelection::Latest).serialize("orders", &tea()).unwrap(),
        second
    );

    let refused =
        AvroSerde::<String>::new(&client).unwrap().serialize("orders", &String::new()).unwrap_err();
    assert!(refused.0.contains("TYPE_MISMATCH"), "{refused}");
    assert!(new.deserialize("orders", &second[..7]).unwrap_err().0.contains("Invalid Avro record"));
}

#[test]
fn avro_types_without_a_plan_and_raw_bytes() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, AvroSchema)]
    struct Tree {
        size: u64,
        children: Vec<Tree>,
    }
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(transparent)]
    struct Blob(#[serde(with = "apache_avro::serde::bytes")] Vec<u8>);
    let cluster = Cluster::start();
    let trees = AvroSerde::<Tree>::new(&cluster.client()).unwrap();
    let tree = Tree { size: u64::MAX, children: vec![Tree { size: 1, children: Vec::new() }] };
    assert_eq!(trees.deserialize("t", &trees.serialize("t", &tree).unwrap()), Ok(tree));
    let blobs = AvroSerde::<Blob>::with_schema(&cluster.client(), r#""bytes""#).unwrap().for_keys();
    let key = blobs.serialize("t", &Blob(vec![7; 100])).unwrap();
    assert_eq!((&key[5..], blobs.deserialize("t", &key)), (&[7; 100][..], Ok(Blob(vec![7; 100]))));
    assert_eq!(block_on(cluster.client().subjects()).unwrap(), ["t-key", "t-value"]);
}

#[test]
fn json_with_each_strategy_and_the_guid_in_a_header() {
    let cluster = Cluster::start();
    let client = cluster.client();
    let field = Field::new("orders", Part::Key);
    let serde = JsonSerde::<Order>::new(&client).unwrap().id_placement(IdPlacement::Header);

    block_on(async {
        for strategy in [
            SubjectNameStrategy::Topic,
            SubjectNameStrategy::Record,
            SubjectNameStrategy::TopicRecord,
        ] {
            let serde = serde.clone().subject_name_strategy(strategy);
            let mut headers = Vec::new();
            let key = serde.encode(field, &tea(), &mut headers).await.unwrap();
            assert_eq!(
                (&key[..], headers[0].0.as_str()),
                (&br#"{"item":"tea","count":2}"#[..], "__key_schema_id")
            );
            assert_eq!(serde.decode(field, &key, &headers).await, Ok(tea()));

            let avro =
                AvroSerde::<Order>::new(&client).unwrap().decode(field, &key, &headers).await;
            assert!(
                matches!(avro, Err(FormatError::Unfit(why)) if why.0.contains("is JSON, not AVRO"))
            );
        }

        assert_eq!(client.subjects().await.unwrap(), ["Order", "orders-Order", "orders-key"]);
        let invalid = serde.encode(field, &Order { count: 0, ..tea() }, &mut Vec::new()).await;
        assert!(matches!(invalid, Err(FormatError::Unfit(why)) if why.0.contains("'count'")));
    });
}

const MONEY: &str = r#"syntax = "proto3"; package shop; message Money { int64 cents = 1; }"#;
const INVOICE: &str = r#"syntax = "proto3"; package shop; import "money.proto"; message Other {} message Invoice { Money sum = 1; }"#;

#[derive(Clone, PartialEq, prost::Message)]
struct Money {
    #[prost(int64, tag = "1")]
    cents: i64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct Invoice {
    #[prost(message, optional, tag = "1")]
    sum: Option<Money>,
}

impl ReflectMessage for Invoice {
    fn descriptor(&self) -> MessageDescriptor {
        use base64::Engine as _;
        use prost::Message as _;
        let mut pool = DescriptorPool::new();
        let money = [Dependency { name: "money.proto", text: MONEY }];
        for (name, text, imports) in
            [("money.proto", MONEY, &[][..]), ("invoice.proto", INVOICE, &money)]
        {
            let encoded = Schema::parse(SchemaType::Protobuf, text, imports)
                .unwrap()
                .formatted("serialized")
                .unwrap();
            let bytes = base64::engine::general_purpose::STANDARD.decode(encoded).unwrap();
            let mut file =
                prost_reflect::prost_types::FileDescriptorProto::decode(&bytes[..]).unwrap();
            file.name = Some(name.to_owned());
            pool.add_file_descriptor_proto(file).unwrap();
        }
        pool.get_message_by_name("shop.Invoice").unwrap()
    }
}

#[test]
fn protobuf_registers_its_imports_and_names_its_message() {
    let cluster = Cluster::start();
    let client = cluster.client();
    let invoices = ProtobufSerde::<Invoice>::new(&client).unwrap();
    let invoice = Invoice { sum: Some(Money { cents: 5 }) };
    let value = invoices.serialize("invoices", &invoice).unwrap();
    assert_eq!(value, [0, 0, 0, 0, 2, 2, 2, 10, 2, 8, 5]);
    assert_eq!(invoices.deserialize("invoices", &value), Ok(invoice));
    assert_eq!(
        block_on(client.decode(Part::Value, &value, &[])).unwrap().json,
        r#"{"sum":{"cents":"5"}}"#
    );
    let registered = block_on(client.version("invoices-value", Version::Latest)).unwrap();
    assert_eq!(registered.schema.references[0].subject, "money.proto");
    let money = ProtobufSerde::<Money>::with_schema(&client, MONEY, "Money").unwrap();
    assert!(
        money
            .deserialize("invoices", &value)
            .unwrap_err()
            .0
            .contains("shop.Invoice, not shop.Money")
    );
}

#[test]
fn an_id_and_its_references_are_resolved_in_the_context_of_the_topic() {
    let cluster = Cluster::start();
    let client = cluster.client();
    let register = |subject: &str, text: &str, references: &str| {
        let references = Reference::parse_list(references).unwrap();
        block_on(client.register(
            subject,
            &SchemaText { references, ..SchemaText::new(SchemaType::Avro, text) },
            false,
        ))
        .unwrap()
        .id
    };
    let serde = AvroSerde::<Order>::new(&client).unwrap();
    let own = serde.serialize("orders", &tea()).unwrap();
    assert_eq!(serde.deserialize("orders", &own), Ok(tea()));
    let other = r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"string"},{"name":"cents","type":"int"}]}"#;
    assert_eq!(register(":.eu:refunds-value", other, "[]"), 1);
    assert!(serde.deserialize("refunds", &own).is_err_and(|error| error.0.contains("count")));

    register(":.eu:orders-value", other, "[]");
    let references = r#"[{"name":"Order","subject":"orders-value","version":1}]"#;
    assert_eq!(register(":.eu:events-value", r#"["Order"]"#, references), 2);
    let decode = |topic, bytes| {
        block_on(client.decode_from(
            topic,
            Part::Value,
            Frame::read(None, bytes).unwrap(),
            JsonOptions::default(),
        ))
        .unwrap()
        .json
    };
    assert_eq!(decode("events", b"\0\0\0\0\x02\0\x06tea\x04"), r#"{"item":"tea","cents":2}"#);
    assert_eq!(decode("without-a-subject", &own), r#"{"item":"tea","count":2}"#);
}
