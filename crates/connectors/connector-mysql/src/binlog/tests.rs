//! Unit tests of the binlog value decoders. `conformance/services/mysql` also compares rows from a
//! real server with Debezium's output.

use headwater_testkit::{Random, seeds};

use super::*;
use crate::reader::Reader;
use crate::schema::Column;
use crate::types::{Cell, json, packed};

#[test]
fn decimals_are_read_as_the_server_documents_them() {
    let read =
        |precision, scale, bytes: &[u8]| packed::decimal(precision, scale, &mut Reader::new(bytes));
    assert_eq!(read(14, 4, b"\x81\x0d\xfb\x38\xd2\x04\xd2").as_deref(), Some("1234567890.1234"));
    assert_eq!(read(14, 4, b"\x7e\xf2\x04\xc7\x2d\xfb\x2d").as_deref(), Some("-1234567890.1234"));
    assert_eq!(read(2, 2, b"\x85").as_deref(), Some("0.05"));
    assert_eq!(read(14, 4, b"\x81"), None);
}

#[test]
fn spaces_are_removed_from_json_except_in_strings() {
    assert_eq!(json::from_text(r#"{"a \" b": [1, "\\", " "]}"#), r#"{"a \" b":[1,"\\"," "]}"#);
}

#[test]
fn no_bytes_make_the_decoders_panic() {
    const TYPES: [u8; 20] =
        [1, 2, 3, 4, 5, 7, 8, 9, 10, 11, 12, 13, 15, 16, 17, 18, 19, 245, 246, 254];
    let mut images = 0;
    for seed in seeds(5000) {
        let mut random = Random::new(seed);
        let column_type = *random.pick(&TYPES);
        let bytes: Vec<u8> = (0..40)
            .map(|_| if random.one_in(2) { random.below(16) } else { random.below(256) } as u8)
            .collect();
        let event = [&[0; 8], &b"\x01d\0\x01t\0\x01"[..], &[column_type, 2], &bytes[..6]].concat();
        let mut cells = Vec::<Cell<'_>>::new();
        if let Some(layout) = TableMap::parse(&event).and_then(|map| map.layout()) {
            images += layout.read_image(&mut Reader::new(&bytes[6..]), &mut cells).iter().count();
        }
        let mut columns = ["INT", "YEAR", "TEXT", "ENUM", "SET"]
            .map(|name| Column { type_name: name.to_owned(), ..Column::default() });
        metadata::Metadata::parse(Reader::new(&bytes)).correct(
            &mut columns,
            &[(8, "latin1".to_owned())].into(),
            random.one_in(2),
        );
        Rows::parse(&bytes, random.one_in(2), random.one_in(2));
        json::from_binary(&bytes);
    }
    assert!(images > 0, "some images are complete");
}
