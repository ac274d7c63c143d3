use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::thread::JoinHandle;

use headwater_serdes::{
    Encoder, Error, IdPlacement, Part, Reference, RegistryClient, SchemaId, SchemaText, SchemaType,
    Version, block_on,
};

use crate::Cluster;

/// Starts a mock HTTP server that sends these responses, one per connection. Returns its URL and a
/// thread that yields each request's request line and headers.
fn server(responses: &'static [(u16, &str)]) -> (String, JoinHandle<Vec<String>>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let respond = move |(status, body): &(u16, &str)| {
        let (mut stream, _) = listener.accept().unwrap();
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head = lines.take_while(|line| !line.is_empty()).collect::<Vec<_>>().join("\n");
        write!(stream, "HTTP/1.1 {status} X\r\nContent-Length: {}\r\n\r\n{body}", body.len())
            .unwrap();
        head
    };
    (url, std::thread::spawn(move || responses.iter().map(respond).collect()))
}

#[test]
fn json_is_encoded_and_decoded_in_all_formats_with_references() {
    let cluster = Cluster::start();
    let cases = [
        (
            SchemaType::Avro,
            (
                "a.Item",
                r#"{"type":"record","name":"a.Item","fields":[{"name":"count","type":"int"}]}"#,
            ),
            r#"{"type":"record","name":"Order","fields":[{"name":"item","type":"a.Item"}]}"#,
        ),
        (
            SchemaType::Json,
            ("item.json", r#"{"properties":{"count":{"type":"integer"}}}"#),
            r#"{"properties":{"item":{"$ref":"item.json"}}}"#,
        ),
        (
            SchemaType::Protobuf,
            ("a/item.proto", r#"syntax = "proto3"; message Item { int32 count = 1; }"#),
            r#"syntax = "proto3"; import "a/item.proto"; message Order { Item item = 1; }"#,
        ),
    ];

    block_on(async {
        let (writer, reader) = (cluster.client(), cluster.client());
        for (format, (name, item), order) in cases {
            writer.register(name, &SchemaText::new(format, item), false).await.unwrap();
            let references =
                vec![Reference { name: name.to_owned(), subject: name.to_owned(), version: 1 }];
            let order = SchemaText { references, ..SchemaText::new(format, order) };
            let registration = writer.register(format.as_str(), &order, false).await.unwrap();
            assert_eq!(
                writer.version(format.as_str(), Version::Latest).await.unwrap().registration,
                registration
            );
            let schema = writer.resolve(order).await.unwrap();

            // Reuse the headers, to check that the prefix encoder removes the schema id header that
            // the header encoder added.
            let mut headers = Vec::new();
            for (placement, header_count) in [(IdPlacement::Header, 1), (IdPlacement::Prefix, 0)] {
                let encoder = Encoder::new(
                    schema.codec().unwrap().clone(),
                    registration,
                    Part::Key,
                    placement,
                )
                .unwrap();
                let error = encoder.encode(r#"{"item":{"count":"x"}}"#, &mut headers).unwrap_err();
                assert!(error.to_string().contains("item.count"), "{error}");

                let key = encoder.encode(r#"{"item": {"count": 3}}"#, &mut headers).unwrap();
                assert_eq!(headers.len(), header_count);
                let decoded = reader.decode(Part::Key, &key, &headers).await.unwrap();
                assert_eq!(
                    (decoded.json.as_str(), decoded.schema.format()),
                    (r#"{"item":{"count":3}}"#, format)
                );
            }
        }

        assert_eq!(reader.latest_versions("").await.unwrap().len(), 6);
        let unknown = reader.decode(Part::Value, &[0, 0, 0, 0, 99], &[]).await.unwrap_err();
        assert!(unknown.is_not_found() && unknown.is_bad_data(), "{unknown}");

        let other = SchemaText::new(SchemaType::Avro, r#""int""#);
        assert!(reader.check("AVRO", &other, false).await.unwrap()[0].contains("TYPE_MISMATCH"));
        assert!(reader.register("AVRO", &other, false).await.unwrap_err().is_incompatible());
    });
}

#[test]
fn a_failing_url_is_left_for_the_next_and_schemas_are_cached() {
    let (failing, first) = server(&[(503, "")]);
    let (working, second) = server(&[
        (200, r#"{"schema":"\"int\""}"#),
        (404, r#"{"error_code":40403,"message":"No"}"#),
    ]);
    let builder =
        RegistryClient::builder(&format!("{failing}, {working}/base/")).set("max.retries", "0");
    let client = builder
        .set("missing.id.cache.ttl.sec", "600")
        .bearer_auth(|| "abc".to_owned())
        .build()
        .unwrap();
    for _ in 0..2 {
        assert_eq!(
            block_on(client.decode(Part::Value, &[0, 0, 0, 0, 7, 4], &[])).unwrap().json,
            "2"
        );
        assert!(block_on(client.schema(SchemaId::Id(8))).unwrap_err().is_not_found());
    }
    assert_eq!(first.join().unwrap().len(), 1);
    let request = &second.join().unwrap()[0];
    assert!(
        request.starts_with("GET /base/schemas/ids/7 ")
            && request.contains("authorization: Bearer abc")
    );
}

#[test]
fn failures_of_the_registry_do_not_blame_the_record() {
    let (url, requests) =
        server(&[(500, ""), (500, ""), (401, "<html>"), (404, "<html>"), (200, "<html>")]);
    let builder = RegistryClient::builder(&url).set("max.retries", "1").set("retries.wait.ms", "1");
    let client = builder.set("basic.auth.user.info", "ann:pw").build().unwrap();
    let errors = [(); 4].map(|()| block_on(client.schema(SchemaId::Id(1))).unwrap_err());
    assert!(
        matches!(errors[..2], [Error::Unavailable(_), Error::Refused { status: 401, .. }]),
        "{errors:?}"
    );
    assert!(!errors.iter().any(Error::is_bad_data), "{errors:?}");
    assert!(requests.join().unwrap()[0].contains("authorization: Basic YW5uOnB3"));
}

#[test]
fn https_needs_a_trusted_certificate() {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let cluster = Cluster::start_with(|options| {
        options
            .set("headwater.services.ssl.keystore.type", "PEM")
            .set("headwater.services.ssl.keystore.key", &issued.signing_key.serialize_pem())
            .set("headwater.services.ssl.keystore.certificate.chain", &issued.cert.pem())
    });
    assert!(cluster.url().starts_with("https://"));
    let subjects = |trusted: String| {
        let builder = RegistryClient::builder(&cluster.url()).set("max.retries", "0");
        let builder = builder.set("schema.registry.ssl.truststore.type", "PEM");
        block_on(
            builder
                .set("schema.registry.ssl.truststore.certificates", trusted)
                .build()
                .unwrap()
                .subjects(),
        )
    };
    assert_eq!(subjects(issued.cert.pem()), Ok(Vec::new()));
    let other = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    assert!(subjects(other.cert.pem()).unwrap_err().to_string().contains("certificate"));
}
