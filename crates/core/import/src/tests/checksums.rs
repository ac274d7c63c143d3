//! The checksums of an export, and the shortcuts for its unedited lines.

use base64::prelude::{BASE64_STANDARD, Engine as _};
use sha2::{Digest as _, Sha256};

use super::*;
use crate::checksum::text_crc;

const BYTES: &[u8] = b"\0\0\0\0\x01{\"n\":1}";
const JSON: &str = r#"{"n":1}"#;

/// The algorithm as release 0.5.0 has it, whose exports must still import.
fn released_checksum(json: &str, bytes: &[u8]) -> String {
    let mut hash = Sha256::new();
    let mut add = |kind: u8, token: &str| {
        hash.update([&[kind][..], &(token.len() as u64).to_be_bytes(), token.as_bytes()].concat());
    };
    add(0, str::from_utf8(bytes).expect("text"));

    let mut rest = json.trim_start();
    while !rest.is_empty() {
        let mut strings = serde_json::Deserializer::from_str(rest).into_iter::<String>();
        let end = rest.find(|it| "{}[],:\" \t\r\n".contains(it));
        let token = &rest[..end.map_or(rest.len(), |at| at.max(1))];
        let (kind, text, length) = match strings.next() {
            Some(Ok(text)) => (1, text, strings.byte_offset()),
            _ if rest.starts_with('"') => (2, rest.to_owned(), rest.len()),
            _ if token.contains('.') && !token.contains(['e', 'E']) => {
                (2, token.trim_end_matches('0').trim_end_matches('.').to_owned(), token.len())
            }
            _ => (2, token.to_owned(), token.len()),
        };
        add(kind, &text);
        rest = rest[length..].trim_start();
    }
    BASE64_STANDARD.encode(&hash.finalize()[..9])
}

#[test]
fn the_checksum_is_that_of_the_release_for_any_text() {
    let pieces = [
        "\"", "\"a\"", "\\", "\\n", "\\ud800", "\\u00e9", "é", "\u{a0}", " ", "\n", "\u{1}", "{",
        "}", "[", "]", ",", ":", "1", "0", ".", "e", "null",
    ];
    for seed in seeds(2_000) {
        let mut random = Random::new(seed);
        let json: String = (0..random.below(16)).map(|_| *random.pick(&pieces)).collect();
        assert_eq!(checksum(&json, BYTES), released_checksum(&json, BYTES), "seed {seed}: {json}");
    }
}

fn line(members: &str) -> String {
    format!(
        r#"{{"topic":"t","partition":0,"offset":0,"timestamp":1,"key":null,{members},"headers":[]}}"#
    )
}

/// Imports `members` in a second line, because the first always takes the long way.
fn import(members: &str, value_schema: Option<RegisteredSchema>) -> String {
    let options = Options { format: Some(Format::Export), value_schema, ..Options::default() };
    let file = format!("{}\n{}\n", line(&decoded_members("value", JSON, BYTES)), line(members));
    read(options, file)[1..].join("|")
}

#[test]
fn an_unedited_line_needs_no_checksum() {
    let base64 = BASE64_STANDARD.encode(BYTES);
    let members = format!(r#""value":{JSON},"valueBase64":"{base64}","valueChecksum":"wrong""#);
    assert!(import(&members, None).contains("two readings"));

    let members = format!(r#"{members},"valueCrc":"{:x}""#, text_crc(JSON, &base64, "wrong"));
    let options = Options { format: Some(Format::Export), ..Options::default() };
    let record = Importer::of_file(options, line(&members).as_bytes()).next_record();
    let record = record.expect("valid").expect("a record");
    assert_eq!(record.value.as_deref(), Some(BYTES));
    assert_eq!(record.value_decoding.map(|it| it.json).as_deref(), Some(JSON));
}

#[test]
fn an_edit_is_found_beside_the_crc() {
    let members = decoded_members("value", JSON, BYTES);
    let edited = |from: &str, to: &str| {
        assert!(members.contains(from));
        members.replace(from, to)
    };
    let other_bytes = BASE64_STANDARD.encode(b"\0\0\0\0\x01{\"n\":3}");

    for same in [members.clone(), edited(JSON, r#"{ "\u006e": 1.0 }"#)] {
        assert_eq!(import(&same, None), r#"- #{"n":1}"#);
        assert_eq!(import(&same, schema("{}")), r#"- #{"n":1}"#);
    }
    assert_eq!(import(&edited(JSON, r#"{"n":2}"#), schema("{}")), r#"- #{"n":2}"#);
    for other in [edited(JSON, r#"{"n":2}"#), edited(&BASE64_STANDARD.encode(BYTES), &other_bytes)]
    {
        let error = import(&other, None);
        assert!(error.contains("line 2") && error.contains("two readings"), "{error}");
    }
}

#[test]
fn whole_lines_mix_with_other_layouts() {
    let record = |value| line(&format!(r#""value":"{value}""#));
    let (spread, pair) = (record("c").replace(",\"key", ",\n\"key"), record("d") + &record("e"));
    let file = [record("a"), record("b"), spread, pair, record("f"), "{\"topic\":".to_owned()];

    let options = Options { format: Some(Format::Export), ..Options::default() };
    let mut found = read(options, file.join("\n"));
    assert!(found.pop().is_some_and(|error| error.contains("line 7")));
    assert_eq!(found, ["- a", "- b", "- c", "- d", "- e", "- f"]);
}
