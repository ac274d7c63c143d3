//! Tests schemas that are very large, deeply nested, recursive or exponentially expensive to
//! process. Without the schema limits, these tests would overflow the stack or never finish.

use headwater_schema::SchemaType::{Avro, Json, Protobuf};
use headwater_schema::limits::{
    MAX_DEPTH, MAX_INCOMPATIBILITIES, MAX_SCHEMA_BYTES, MAX_TOTAL_BYTES,
};
use headwater_schema::{Schema, SchemaType};

use crate::{reasons, register};

/// Runs a test on a 1.5 MiB stack. The crate promises to work on a 2 MiB stack, and this leaves a
/// quarter of that for its callers.
pub fn on_small_stack(test: impl FnOnce() + Send + 'static) {
    std::thread::Builder::new()
        .stack_size(1536 << 10)
        .spawn(test)
        .expect("a thread starts")
        .join()
        .expect("it passes");
}

fn accepted(kind: SchemaType, text: &str) -> Schema {
    register(kind, text, &[]).unwrap_or_else(|error| panic!("{error}: {text:.200}"))
}

#[track_caller]
fn assert_above_limit(kind: SchemaType, text: &str) {
    let error = register(kind, text, &[]).map(drop).expect_err("it is above a limit");
    assert!(error.is_limit(), "{error}");
}

fn join(count: usize, item: impl Fn(usize) -> String) -> String {
    (0..count).map(item).collect::<Vec<_>>().join(",")
}

fn record(name: &str, fields: &str) -> String {
    format!(r#"{{"type":"record","name":"{name}","fields":[{fields}]}}"#)
}

#[test]
fn a_long_text_is_refused() {
    for kind in [Avro, Json, Protobuf] {
        assert_above_limit(kind, &" ".repeat(MAX_SCHEMA_BYTES + 1));
    }
    let error = register(Json, "{}", &[("a", &" ".repeat(MAX_TOTAL_BYTES))])
        .expect_err("the reference is long");
    assert!(error.is_limit());
}

#[test]
fn the_deepest_nesting_works_and_deeper_nesting_is_refused() {
    // Each case builds a nested schema from: the text that opens a nesting, two different innermost
    // types, the text that closes it, and the depth that each nesting adds.
    let cases = [
        (Avro, r#"{"type":"array","items":"#, [r#""int""#, r#""null""#], "}", 1),
        (Avro, r#"[{"type":"map","values":"#, [r#""int""#, r#""null""#], "}]", 2),
        (Json, r#"{"items":"#, ["false", "true"], "}", 1),
        (Json, r#"{"not":"#, ["false", "true"], "}", 1),
        (Json, r#"{"oneOf":["#, ["false", "true"], "]}", 2),
        (Json, r#"{"properties":{"a":"#, ["false", "true"], "}}", 2),
        (Protobuf, "message M {", ["optional int32 a = 1;", "optional bytes a = 1;"], "}", 1),
    ];

    on_small_stack(move || {
        for (kind, open, centers, close, levels) in cases {
            let text = |count: usize, center| open.repeat(count) + center + &close.repeat(count);
            let [reader, writer] =
                centers.map(|center| accepted(kind, &text(MAX_DEPTH / levels, center)));
            assert_eq!(accepted(kind, &reader.normalized()).incompatibilities(&reader), []);
            let found = reader.incompatibilities(&writer);
            assert!(found.len() == 1 && found[0].kind != "SCHEMA_TOO_COMPLEX", "{open}: {found:?}");
            for format in ["resolved", "serialized", "ignore_extensions"] {
                reader.formatted(format).iter().for_each(|text| _ = accepted(kind, text));
            }

            assert_above_limit(kind, &text(MAX_DEPTH / levels + 1, centers[0]));
            assert_above_limit(kind, &text(20_000, centers[0]));
        }

        let maps =
            |count: usize| format!("option (a) = {}1{};", "{a:".repeat(count), "}".repeat(count));
        let members =
            |count: usize| format!("option (confluent.file_meta){} = 1;", ".b".repeat(count));
        for value in [maps, members] {
            accepted(Protobuf, &value(MAX_DEPTH));
            assert_above_limit(Protobuf, &value(MAX_DEPTH + 1));
        }
    });
}

#[test]
fn a_long_chain_of_names_does_not_overflow_the_stack() {
    on_small_stack(|| {
        let link = |at| {
            record(&format!("R{at}"), &format!(r#"{{"name":"f","type":"R{}"}}"#, (at + 1) % 1000))
        };
        assert_above_limit(Avro, &format!("[{}]", join(1000, link)));

        for link in
            [r#"{"properties":{"f":NEXT}}"#, r#"{"oneOf":[NEXT,true]}"#, r#"{"items":[NEXT]}"#]
        {
            let link = |at| {
                format!(
                    r##""d{at}":{}"##,
                    link.replace(
                        "NEXT",
                        &format!(r##"{{"$ref":"#/$defs/d{}"}}"##, (at + 1) % 2000)
                    )
                )
            };
            let chain = accepted(
                Json,
                &format!(r##"{{"$ref":"#/$defs/d0","$defs":{{{}}}}}"##, join(2000, link)),
            );
            assert_eq!(reasons(&chain, &chain), "SCHEMA_TOO_COMPLEX /");
        }

        let with = |extra: &str| {
            let links: String = (0..1000)
                .map(|at| format!("message M{at} {{ map<int32, M{}> f = 1; }}", at + 1))
                .collect();
            register(Protobuf, "message A { optional M0 f = 1; }", &[("m.proto", &(links + extra))])
                .expect("valid")
        };
        assert_eq!(reasons(&with(""), &with("")), "");
        assert_eq!(reasons(&with(""), &with("message B {}")), "SCHEMA_TOO_COMPLEX /");
    });
}

#[test]
fn cycles_without_content_end() {
    for text in [r##"{"$ref":"#"}"##, r##"{"allOf":[{"$ref":"#"}]}"##, r##"{"not":{"$ref":"#"}}"##]
    {
        assert_eq!(reasons(&accepted(Json, text), &accepted(Json, text)), "");
    }
    on_small_stack(|| {
        assert_above_limit(Avro, &record("R", r#"{"name":"r","type":"R","default":{}}"#))
    });
}

#[test]
fn types_that_double_at_each_level_are_compared_once() {
    let avro = |leaf: &str| {
        let nest = |inner: String, at: usize| {
            record(
                &format!("R{at}"),
                &format!(r#"{{"name":"a","type":{inner}}},{{"name":"b","type":"R{}"}}"#, at - 1),
            )
        };
        accepted(
            Avro,
            &(1..60).fold(record("R0", &format!(r#"{{"name":"x","type":"{leaf}"}}"#)), nest),
        )
    };

    let json = |leaf: &str| {
        let level = |at| {
            format!(
                r##""d{at}":{{"items":[{{"$ref":"#/$defs/d{0}"}},{{"$ref":"#/$defs/d{0}"}}]}}"##,
                at + 1
            )
        };
        accepted(
            Json,
            &format!(
                r##"{{"$ref":"#/$defs/d0","$defs":{{{},"d60":{{"type":"{leaf}"}}}}}}"##,
                join(60, level)
            ),
        )
    };

    for build in [&avro as &dyn Fn(&str) -> Schema, &json] {
        assert_eq!(reasons(&build("null"), &build("null")), "");
        assert_eq!(build("null").incompatibilities(&build("string")).len(), MAX_INCOMPATIBILITIES);
    }
}

#[test]
fn an_exponential_default_is_refused() {
    let nest = |inner: String, at: usize| {
        let fields = format!(
            r#"{{"name":"a","type":{inner},"default":{{}}}},{{"name":"b","type":"R{}","default":{{}}}}"#,
            at - 1
        );
        record(&format!("R{at}"), &fields)
    };
    assert_above_limit(Avro, &(1..60).fold(record("R0", ""), nest));
}

#[test]
fn text_that_expands_is_refused() {
    let long = "n".repeat(100_000);
    let fields = join(1000, |at| format!(r#"{{"name":"f{at}","type":"R"}}"#));
    assert_above_limit(Avro, &record(&format!("{long}.R"), &fields));
    let messages: String = (0..1000).map(|at| format!("message M{at} {{}}")).collect();
    assert_above_limit(Protobuf, &format!("package {long}; {messages}"));
    assert_above_limit(
        Json,
        &format!(
            r#"{{"$id":"{long}/","items":[{}]}}"#,
            join(1000, |_| r#"{"$id":"a"}"#.to_owned())
        ),
    );
    let indented =
        format!("{}{}{}", "message M {".repeat(250), "reserved 1;".repeat(10_000), "}".repeat(250));
    assert_above_limit(Protobuf, &indented);
}

#[test]
fn wide_schemas_are_compared_within_the_limits() {
    let wide = |count: usize| {
        let fields: String = (1..count).map(|at| format!("optional int32 f{at} = {at};")).collect();
        [
            accepted(
                Avro,
                &record(
                    "R",
                    &join(count, |at| format!(r#"{{"name":"f{at}","type":"int","default":0}}"#)),
                ),
            ),
            accepted(
                Json,
                &format!(
                    r#"{{"oneOf":[{}]}}"#,
                    join(count, |at| format!(r#"{{"const":{}}}"#, count - at))
                ),
            ),
            accepted(Protobuf, &format!("message M {{ {fields} }}")),
        ]
    };
    for (new, old) in wide(5001).iter().zip(&wide(5000)) {
        assert_eq!(reasons(new, old), "");
    }
}
