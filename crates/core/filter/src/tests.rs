use headwater_testkit::{Random, seeds};

use super::*;

const FLIGHT: &str = r#"{"id":9007199254740993,"to":"M\u00fcnchen","delay":132,"load":0.5,"legs":[{"at":"EWR"},{"at":"IAH"}]}"#;

fn matches(text: &str) -> bool {
    let record = Record {
        key: Data::Raw(b"N635DL"),
        value: Data::Raw(FLIGHT.as_bytes()),
        headers: &[(b"source", Some(b"radar")), (b"source", Some(b"the tower")), (b"none", None)],
        partition: 3,
        offset: 7,
        timestamp: 1_000,
        size: 99,
    };
    Filter::parse(text)
        .unwrap_or_else(|error| panic!("{text}: {error}"))
        .matches(&record)
        .expect(text)
}

fn refusal(text: &str) -> (String, String) {
    let error = Filter::parse(text).err().expect(text);
    (error.message, text.chars().take(error.span.end).skip(error.span.start).collect())
}

#[test]
fn words_search_key_value_and_headers_in_any_case() {
    for text in [
        "",
        "ewr n635",
        "\"THE TOWER\"",
        "MÜNCHEN",
        r#""at":"EWR""#,
        "key:N635DL",
        "key: \"N635DL\"",
    ] {
        assert!(matches(text), "{text}");
    }
    for text in ["ewr jfk", "\"tower the\"", "key:N635", "key:n635dl", "E.R"] {
        assert!(!matches(text), "{text}");
    }
}

#[test]
fn ordinary_texts_are_not_taken_for_expressions() {
    for text in [
        "YQ==",
        "offset-commit failed",
        "the value. Then",
        "api.key.size",
        "\"value.x > 1\"",
        "<b>",
        "it's a key",
    ] {
        assert!(matches!(Filter::parse(text), Ok(Filter::Words(_))), "{text}");
    }
}

#[test]
fn expressions_see_the_whole_record_and_exact_numbers() {
    for text in [
        "value.delay > 30 && headers.source == \"the tower\"",
        "value.id == 9007199254740993 && value.id != 9007199254740992",
        "value.load < 1 && value.delay > 131.5",
        "partition==3 && offset == 7 && timestamp == 1000 && size == 99",
        "value.legs.exists(leg, leg.at == 'IAH')",
        "value.legs.filter(leg, leg.at.startsWith('E')).size() == 1",
        r"key.matches('^N\\d+DL$') && matches(value.to, '(?i)^mÜ.chen')",
        "!has(value.gate)",
        "\"none\" in headers",
        "value.gate == 1 || value['delay'] == 132",
        "type(value.to) == string",
        "value.delay == 132 && size(value) == 5 && value.load == 0.5",
        "value.legs.exists(value, value.at == 'IAH') && has(value.load)",
    ] {
        assert!(matches(text), "{text}");
    }
    for text in [
        "value.gate == 1",
        "value.gate != 1",
        "value.to > 1",
        "value.delay",
        "value.delay / 0 == 1",
    ] {
        assert!(!matches(text), "{text}");
    }
}

#[test]
fn errors_point_at_their_cause() {
    for (text, message, part) in [
        ("'ä😀' == key && delay > 30", "Unknown name delay", "delay"),
        ("value.a >", "incomplete", ">"),
        ("'ä😀' == key && value.a = 1", "Write ==", "="),
        ("key.matches('(')", "unclosed group", "'('"),
        ("key.matches(value)", "string in quotes", "value"),
        ("key.matches('(a{999}){999}')", "size limit", "'(a{999}){999}'"),
        ("key.lower() == 'a'", "Unknown function lower", "("),
    ] {
        let found = refusal(text);
        assert!(found.0.contains(message) && found.1 == part, "{text}: {found:?}");
    }
}

#[test]
fn length_depth_and_cost_are_limited() {
    let digits = "[0,1,2,3,4,5,6,7,8,9]";
    for (text, message) in [
        ("ä".repeat(MAX_LENGTH), "longer than"),
        ("a ".repeat(17), "more than 16 words"),
        (format!("size > {}1{}", "(".repeat(900), ")".repeat(900)), "brackets"),
        (format!("size > 1{}", "+1".repeat(900)), "too many operators"),
        (format!("size > 1{}", "+1".repeat(98)), "levels deep"),
        (
            format!("{}size > 1{}", format!("{digits}.all(x, ").repeat(7), ")".repeat(7)),
            "too costly",
        ),
        (format!("[key]{}.size() > 1", ".map(x, x+x+x+x+x+x+x+x)".repeat(9)), "too costly"),
    ] {
        let found = refusal(&text).0;
        assert!(found.contains(message), "{found}");
    }
}

#[test]
fn the_cost_depends_on_the_record() {
    let on_list = |text: &str, length: usize| {
        let json = format!("[{}7]", "1,".repeat(length));
        Filter::parse(text)
            .expect(text)
            .matches(&Record { value: Data::Json(&json), ..Record::default() })
    };
    let pairs = "value.exists(a, value.exists(b, a + b == 14))";
    assert_eq!(on_list(pairs, 10), Ok(true));
    assert_eq!(on_list(pairs, 10_000), Err(TooCostly));
    assert_eq!(on_list("value.exists(a, a == 7)", 10_000), Ok(true));
}

#[test]
fn any_text_is_a_filter_or_has_an_error_inside_it() {
    let pieces = [
        "value",
        "key",
        "key:",
        ".",
        "a",
        " ",
        " == ",
        "(",
        ")",
        "[",
        "]",
        "'",
        "\"",
        "\\",
        "ä",
        "😀",
        "1",
        "-",
        "!",
        " && ",
        "?",
        ":",
        "{",
        "}",
        ",",
        "\n",
        ".map(x, x)",
        ".matches(",
        "has(",
        "9223372036854775808",
        "b'",
        " in ",
        "%",
        "0",
    ];

    for seed in seeds(400) {
        let mut random = Random::new(seed);
        let text: String = (0..random.below(10)).map(|_| *random.pick(&pieces)).collect();
        let text = if random.one_in(2) { format!("value.a == {text}") } else { text };

        match Filter::parse(&text) {
            Ok(filter) => {
                assert!(
                    filter
                        .matches(&Record { value: Data::Raw(b"{\"a\":[1]}"), ..Record::default() })
                        .is_ok(),
                    "seed {seed}: {text:?}"
                )
            }
            Err(error) => {
                assert!(error.span.end <= text.chars().count(), "seed {seed}: {text:?} {error:?}")
            }
        }
    }
}
