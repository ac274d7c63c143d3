//! Tests the wire format prefix of serialized records: the schema id and the Protobuf message
//! indexes.

use headwater_schema::SchemaType::{Avro, Protobuf};
use headwater_schema::{Frame, SchemaId};

use super::codec;

const MESSAGES: &str = "syntax = 'proto3'; package p; enum E { Z = 0; } message A {} message B {}
    message C { map<int32, int32> m = 1; message D {} message F { int32 n = 1; } }";

#[test]
fn a_prefix_names_the_schema_and_the_message() {
    let first = codec(Protobuf, MESSAGES);
    for (name, indexes) in
        [("A", &[0][..]), ("p.C", &[2, 4]), (".p.C.F", &[4, 4, 2]), ("C.D", &[4, 4, 0])]
    {
        let chosen = first.with_message(name).expect(name);
        let prefix = chosen.prefix(SchemaId::Id(258));
        assert_eq!(prefix, [&[0, 0, 0, 1, 2], indexes].concat());

        let value = [&prefix[..], &[8, 1]].concat();
        let header = chosen.prefix(SchemaId::Guid([9; 16]));
        assert_eq!(header, [&[1][..], &[9; 16], indexes].concat());
        for (header, data, id) in [
            (None, &value[..], SchemaId::Id(258)),
            (Some(&header[..]), &[8, 1], SchemaId::Guid([9; 16])),
        ] {
            let frame = Frame::read(header, data).expect("it has a prefix");
            let (opened, record) = first.open(&frame).expect("the message exists");
            assert_eq!(
                (frame.id, opened.record_name(), record),
                (id, chosen.record_name(), &[8, 1][..])
            );
        }
    }

    let unknown = first.with_message("google.protobuf.Any").expect_err("it has no indexes");
    assert_eq!(
        unknown.to_string(),
        "The schema has no message 'google.protobuf.Any'; it has 'p.A', 'p.B', 'p.C'"
    );

    assert_eq!(codec(Avro, r#""int""#).prefix(SchemaId::Id(1)), [0, 0, 0, 0, 1]);
}

#[test]
fn malformed_prefixes_are_refused() {
    let codec = codec(Protobuf, MESSAGES);
    let cases: [(_, &[u8], _); 7] = [
        (
            None,
            b"{}",
            "it starts with the unknown magic byte 0x7b, so it was not written with a schema \
             registry",
        ),
        (None, &[], "it has 0 bytes, too few for a schema id"),
        (
            Some(&[1, 2][..]),
            &[0; 9],
            "the header with its schema id has 2 bytes, too few for a schema id",
        ),
        (
            None,
            &[0, 0, 0, 0, 1],
            "the message indexes after the schema id are missing or malformed",
        ),
        (
            None,
            &[0, 0, 0, 0, 1, 2, 1],
            "the message indexes after the schema id are missing or malformed",
        ),
        (
            None,
            &[0, 0, 0, 0, 1, 0xfe, 0xff, 0x7f],
            "it has 1048575 message indexes after the schema id",
        ),
        (None, &[0, 0, 0, 0, 1, 4, 4, 4], "the message index 2 is outside the 2 messages in 'p.C'"),
    ];

    for (header, data, expected) in cases {
        let error =
            Frame::read(header, data).and_then(|frame| codec.open(&frame)).expect_err(expected);
        assert!(error.to_string().ends_with(expected), "{error}");
    }
}
