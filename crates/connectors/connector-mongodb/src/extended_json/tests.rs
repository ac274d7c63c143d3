//! Compares the Extended JSON writer with the Java driver's recorded output, and the reader with
//! the writer.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use headwater_connect_data::ErrorKind;
use headwater_testkit::{Random, seeds};
use mongodb::bson::RawDocumentBuf;
use serde_json::Value;

use super::read::SyntaxError;
use super::{MAX_DEPTH, Mode, Style, parse, parse_document};

macro_rules! recorded {
    ($name:literal) => {
        values(include_str!(concat!(
            "../../../../../conformance/services/connectors/mongodb_events/",
            $name,
            ".jsonl"
        )))
    };
}

/// Extracts from recorded connector output the record values for the `types` collection, which
/// contains every BSON type.
fn values(lines: &str) -> Vec<Value> {
    let lines = [":TIME", ":ORD", ":NUMBER"]
        .iter()
        .fold(lines.to_owned(), |lines, word| lines.replace(word, ":0"));
    let lines =
        lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("a recorded line"));
    let topic = lines
        .skip_while(|line| !line["topic"].as_str().is_some_and(|topic| topic.ends_with(".types")))
        .skip(1);
    topic
        .take_while(|line| line["topic"].is_null())
        .filter_map(|line| line.get("value").cloned())
        .collect()
}

fn documents() -> Vec<RawDocumentBuf> {
    let decode =
        |value: &Value| RawDocumentBuf::from_bytes(STANDARD.decode(value.as_str()?).ok()?).ok();
    recorded!("bson").iter().map(|value| decode(value).expect("recorded BSON")).collect()
}

#[test]
fn every_type_is_written_as_in_java() {
    let debezium = recorded!("debezium").into_iter().map(|event| event["after"].clone()).collect();
    for (style, expected) in [
        (Style::compact(Mode::Strict), debezium),
        (Style::spaced(Mode::Canonical), recorded!("extended")),
        (Style::spaced(Mode::Simplified), recorded!("simplified")),
    ] {
        assert!(expected.len() > 10 && expected.len() == documents().len());
        for (document, expected) in documents().iter().zip(expected) {
            assert_eq!(style.document(document).ok().as_deref(), expected.as_str());
        }
    }
}

#[test]
fn what_is_written_is_read_back() {
    for document in documents() {
        for style in [
            Style::spaced(Mode::Canonical),
            Style::compact(Mode::Strict),
            Style::spaced(Mode::Relaxed),
        ] {
            let text = style.document(&document).expect("JSON");
            let read = RawDocumentBuf::try_from(parse_document(&text).expect(&text)).expect("BSON");
            assert_eq!(style.document(&read), Ok(text));
        }
    }
}

#[test]
fn damaged_text_is_read_or_refused() {
    let texts: Vec<String> = documents()
        .iter()
        .filter_map(|it| Style::spaced(Mode::Canonical).document(it).ok())
        .collect();
    for seed in seeds(1000) {
        let mut random = Random::new(seed);
        let mut text: Vec<char> = random.pick(&texts).chars().collect();
        for _ in 0..=random.below(3) {
            let at = random.below(text.len());
            text[at] =
                *random.pick(&['\\', 'u', 'é', '"', '\'', '/', '(', '{', ']', '\0', '-', '$']);
        }
        let text = String::from_iter(&text[..=random.below(text.len() * 2).min(text.len() - 1)]);
        assert!(
            parse(&text)
                .err()
                .is_none_or(|error| error.message().starts_with("Invalid JSON at byte")),
            "seed {seed}"
        );
    }
    assert!(parse(&("[".repeat(MAX_DEPTH) + &"]".repeat(MAX_DEPTH))).is_ok());
    let error = parse(&"{a:".repeat(100_000)).expect_err("too deep");
    assert!(error.message().contains("nested"));
    assert!(matches!(
        (error.kind(), error.find_source()),
        (ErrorKind::Data, Some(SyntaxError::TooDeep))
    ));
}
