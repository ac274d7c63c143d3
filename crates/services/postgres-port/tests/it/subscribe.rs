//! The syntax of SUBSCRIBE and of FETCH with a timeout.

use std::time::Duration;

use headwater_postgres_port::{Command, Query, Subscribe, state};

#[test]
fn subscribe_has_materializes_syntax() {
    for (text, expected) in [
        ("SUBSCRIBE shop.\"Orders\";", "SELECT * FROM shop.\"Orders\" true false None"),
        ("subscribe to (SELECT (1) FROM t) with (progress)", "SELECT (1) FROM t true true None"),
        (
            "SUBSCRIBE t WITH (SNAPSHOT = false, PROGRESS on) AS OF 51 - 1",
            "SELECT * FROM t false true Some(\"51\")",
        ),
        ("SUBSCRIBE t WITH (SNAPSHOT false) AS OF '7'", "SELECT * FROM t false false Some(\"7\")"),
    ] {
        let it = Subscribe::parse(text).expect(text);
        let position = it.position(&[]).expect(text);
        assert_eq!(
            format!("{} {} {} {position:?}", it.query, it.sends_snapshot, it.sends_progress),
            expected
        );
    }

    let copy = Command::parse("COPY (SUBSCRIBE (SELECT $1 FROM t) AS OF $2) TO STDOUT");
    assert!(
        matches!(copy, Ok((Command::Copy(Query::Subscribe(it), _), 2)) if it.position_parameter() == Some(1))
    );
    let fetch = Command::parse("FETCH ALL c WITH (TIMEOUT = '250ms')");
    let expected = Some(Duration::from_millis(250));
    assert!(
        matches!(fetch, Ok((Command::Fetch { timeout, count: None, .. }, 0)) if timeout == expected)
    );

    for (text, expected) in [
        ("SUBSCRIBE t ENVELOPE UPSERT (KEY (id))", state::FEATURE_NOT_SUPPORTED),
        ("SUBSCRIBE t AS OF AT LEAST 5", state::FEATURE_NOT_SUPPORTED),
        ("SUBSCRIBE t AS OF 5 UP TO 6", state::FEATURE_NOT_SUPPORTED),
        ("SUBSCRIBE t AS OF 5 - 2", state::SYNTAX_ERROR),
        ("SUBSCRIBE t WITH (PROGRES)", state::SYNTAX_ERROR),
        ("SUBSCRIBE (SELECT 1", state::SYNTAX_ERROR),
        ("FETCH c WITH (timeout 5)", state::INVALID_PARAMETER_VALUE),
    ] {
        assert_eq!(Command::parse(text).expect_err(text).state, expected, "{text}");
    }
}
