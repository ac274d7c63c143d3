//! End-to-end tests of the importer with realistic files.

use headwater_schema::{Frame, Schema, SchemaId, SchemaType};
use headwater_testkit::{Random, seeds};
use serde_json::json;

use super::*;

mod checksums;
mod databases;
mod inference;
mod mistakes;

fn schema(text: &str) -> Option<RegisteredSchema> {
    let codec = Schema::parse(SchemaType::Json, text, &[])
        .and_then(|schema| schema.codec())
        .expect("valid");
    Some(RegisteredSchema::new(SchemaId::Id(1), codec))
}

fn keyed() -> Options {
    Options { key: Some(KeySource::Field("City".to_owned())), ..Options::default() }
}

fn typed() -> Options {
    Options {
        value_schema: schema(r#"{"properties":{"city":{"type":"string"},"n":{"type":"number"}}}"#),
        ..keyed()
    }
}

/// Formats the imported records, with `#` for a schema id, followed by the error or the warnings.
fn drain(importer: &mut Importer) -> Vec<String> {
    let text = |bytes: Option<Vec<u8>>| {
        String::from_utf8_lossy(bytes.as_deref().unwrap_or(b"-")).replace("\0\0\0\0\x01", "#")
    };
    let mut lines = Vec::new();
    loop {
        match importer.next_record() {
            Ok(Some(record)) => lines.push(format!("{} {}", text(record.key), text(record.value))),
            Ok(None) => {
                break lines.extend(
                    importer
                        .take_warnings()
                        .iter()
                        .map(|(line, warning)| format!("{line} {warning:?}")),
                );
            }
            Err(error) => break lines.push(error.to_string()),
        }
    }
    lines
}

fn read(options: Options, file: impl AsRef<[u8]>) -> Vec<String> {
    drain(&mut Importer::of_file(options, file.as_ref()))
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn files_are_read_as_people_save_them() {
    let object = r#"{"city":"Köln","n":"1,5"}"#;
    for file in [
        "city,n\nKöln,\"1,5\"".as_bytes(),
        "\u{feff}\r\ncity; n\r\n\r\nKöln;1,5\r\n\r\n".as_bytes(),
        "sep=;\rcity;n;\rKöln;1,5;\r".as_bytes(),
        "city, n\nKöln, \"1,5\"\n".as_bytes(),
        &utf16("city\tn\r\nKöln\t1,5\r\n"),
        format!("\n{object}\r\n\n").as_bytes(),
        format!("[\n  {object}\n]").as_bytes(),
    ] {
        assert_eq!(
            read(keyed(), file),
            [format!("Köln {object}")],
            "{}",
            String::from_utf8_lossy(file)
        );
        assert_eq!(
            read(Options::default(), file),
            [format!("- {object}")],
            "{}",
            String::from_utf8_lossy(file)
        );
    }
    assert_eq!(
        read(Options::default(), "[12:00] started\n[12:01] a, b"),
        ["- [12:00] started", "- [12:01] a, b"]
    );
}

#[test]
fn a_refusal_names_its_line_and_cause() {
    for (file, cause) in [
        (&b"city,n\nK\xf6ln,1"[..], "line 2: the text is not UTF-8"),
        (b"c\0i\0", "line 1: the input is binary"),
        (b"\n\0c\0i\0", "line 2: the input is binary"),
        (b"sep=\xc2\xa7\ncity", "line 2: the delimiter is not an ASCII character"),
        (b"{\"city\":1}\n{\"city\":", "line 2: this is not JSON"),
        (b"{\"city\":1\n{\"city\":2}", "line 1: this is not JSON"),
        (b"[\n{\"city\":1},\n{\"town\":1}]", "line 3: there is no field City"),
        (b"city,n\na,1\nb,2\nc", "line 4: the row has 1 cells"),
        (b"city,n\na,\"1\nb,2", "line 2: a quote is not closed"),
        (b"city,n,n\na,1,2", "line 1: the header row has the column n twice"),
    ] {
        let outcome = read(keyed(), file);
        assert!(
            outcome.last().is_some_and(|error| error.starts_with(cause)),
            "{cause}: {outcome:?}"
        );
    }
}

#[test]
fn the_delimiter_decides_how_an_ambiguous_number_is_read() {
    let record = |number: &str| format!(r#"a #{{"city":"a","n":{number}}}"#);
    assert_eq!(read(typed(), "city,n\na,2.500"), [record("2.500")]);
    assert_eq!(read(typed(), "city;n\na;2,5"), [record("2.5")]);
    assert_eq!(read(typed(), "city\tn\na\t2.500"), [&record("2.500"), "2 AssumedDecimalPoint"]);
    assert!(read(typed(), "city;n\na;2.500")[0].contains("2500 with a decimal comma"));
    assert!(
        read(typed(), "city\tn\na\t2,5\na\t2.500").concat().contains("2500 with a decimal comma")
    );
    let comma = Options { decimal_separator: Some(DecimalSeparator::Comma), ..typed() };
    assert_eq!(read(comma, "city;n\na;2.500"), [record("2500")]);
}

#[test]
fn a_title_can_be_skipped_and_its_lines_still_count() {
    let options = Options { skipped_lines: 2, ..keyed() };
    let outcome = read(options, "\"Cities\" of May,,\n{draft}\ncity;n\na;1\nb");
    assert!(outcome[0].starts_with(r#"a {"city":"a","n":"1"}"#), "{outcome:?}");
    assert!(outcome[1].starts_with("line 5: the row has 1 cells"), "{outcome:?}");
}

#[test]
fn a_title_is_not_silently_taken_for_the_header_row() {
    for file in
        ["City,,\ncity,n,m\na,1,2", "City\ncity,n\na,1", "City\ncity;n", "City\n\"a\";\"b\""]
    {
        let outcome = read(keyed(), file);
        assert!(outcome[0].starts_with("line 2: the row has more cells than"), "{outcome:?}");
    }
    let unnamed = read(keyed(), "City,May,,\ncity,n,m,k\na,1,2,3");
    assert!(unnamed[0].starts_with("line 2: the row has values in columns without"));
    assert_eq!(read(keyed(), "city\n\"a;b\""), [r#"a;b {"city":"a;b"}"#]);
    assert_eq!(read(keyed(), ",city\n0,a"), [r#"a {"":"0","city":"a"}"#, "2 UnnamedColumn"]);
}

#[test]
fn columns_can_be_skipped_and_keys_encoded() {
    let options = Options {
        skipped_columns: vec!["note".to_owned()],
        key_schema: schema(r#"{"type":"string"}"#),
        ..typed()
    };
    assert_eq!(read(options, "city,Note,n\n7,x"), [r##"#"7" #{"city":"7"}"##, "2 ShortRow"]);
}

#[test]
fn the_cell_of_a_key_is_read_like_that_of_a_field() {
    let import =
        |kind: SchemaType, text: &str, decimal_separator: Option<DecimalSeparator>, cell: &str| {
            let codec =
                Schema::parse(kind, text, &[]).and_then(|schema| schema.codec()).expect("valid");
            let key_schema = Some(RegisteredSchema::new(SchemaId::Id(1), codec.clone()));
            let options = Options { key_schema, decimal_separator, ..keyed() };

            match Importer::of_file(options, format!("city;n\n{cell};1").as_bytes()).next_record() {
                Ok(record) => {
                    let key = record.and_then(|record| record.key).expect("a key");
                    let mut json = String::new();
                    codec.to_json(&key[5..], &mut json).expect("valid");
                    json
                }
                Err(error) => error.to_string(),
            }
        };

    let long = r#""long""#;
    let date = r#"{"type":"int","logicalType":"date"}"#;
    for (text, cell, cause) in [
        (long, "15.000", "15000 with a decimal comma"),
        (long, "1.23457E+15", "rounded"),
        (r#""double""#, "2.500", "2500 with a decimal comma"),
        (date, "45355", "2024-03-04 in a spreadsheet"),
    ] {
        let error = import(SchemaType::Avro, text, None, cell);
        assert!(
            error.starts_with("line 2: in the key") && error.contains(cause),
            "{cell}: {error}"
        );
    }

    assert_eq!(import(SchemaType::Avro, long, Some(DecimalSeparator::Comma), "15.000"), "15000");
    assert_eq!(import(SchemaType::Avro, date, None, "2024-03-04"), r#""2024-03-04""#);
    assert_eq!(import(SchemaType::Avro, r#"["null","string"]"#, None, "null"), r#""null""#);
    assert!(
        import(SchemaType::Json, r#"{"type":"integer"}"#, None, "15.000").contains("decimal comma")
    );
    assert_eq!(import(SchemaType::Json, "{}", None, r#"{"a":1}"#), r#"{"a":1}"#);
}

#[test]
fn a_download_is_sorted_and_the_output_of_consume_is_not() {
    let line = |offset: i64, rest: &str| {
        format!(
            "{{\"partition\":0,\"offset\":{offset},\"timestamp\":1,\"headers\":[],\"key\":null,{rest}}}\n"
        )
    };
    let download = [
        line(2, r#""value":null"#),
        line(1, r#""value":"x","transaction":"aborted""#),
        line(0, r#""value":{"n": 1}"#),
    ];
    assert_eq!(read(Options::default(), download.concat()), [r#"- {"n": 1}"#, "- -", "2 Aborted"]);
    let consumed =
        [line(1, r#""topic":"t","valueBase64":"YQ==""#), line(0, r#""topic":"t","value":{"n":1}"#)]
            .concat();
    assert!(read(Options::default(), &consumed)[1].ends_with("select its schema"));
    let unkeyed = Options { key: None, ..typed() };
    assert!(read(unkeyed.clone(), &consumed)[0].ends_with("to keep its bytes, select no schema"));
    let plain = [line(0, r#""value":{"n":1}"#), line(1, r#""value":null"#)].concat();
    assert_eq!(read(unkeyed.clone(), plain), [r#"- #{"n":1}"#, "- -"]);
    let of_other_schema = line(0, r#""value_base64":"AAAAAAJ7IH0=""#);
    assert_eq!(read(unkeyed, of_other_schema), ["- \0\0\0\0\x02{ }", "1 OtherSchemaId"]);
    // The Base64 value decodes to the schema id prefix followed by `{ }`.
    for (json, value) in [("{}", "- #{ }"), (r#"{"n":2}"#, r#"- #{"n":2}"#)] {
        assert_eq!(
            read(
                Options { key: None, ..typed() },
                line(0, &format!(r#""value":{json},"value_base64":"AAAAAAF7IH0=""#))
            ),
            [value]
        );
    }
}

#[test]
fn texts_survive_any_format_encoding_and_split_of_the_bytes() {
    for seed in seeds(300) {
        let mut random = Random::new(seed);
        let mut text = |_| {
            (0..=random.below(8))
                .map(|_| {
                    *random.pick(&[',', ';', '\t', '"', '\n', '\r', '😀', ' ', '\\', '{', ']'])
                })
                .collect()
        };
        let texts: [String; 3] = std::array::from_fn(&mut text);
        let objects = texts.each_ref().map(|text| json!({"city": text, "n": 1}));

        let delimiter = random.pick(&[',', ';', '\t', '|']);
        let end = *random.pick(&["\n", "\r\n", "\r"]);
        let file = match random.below(4) {
            0 => format!("{:#}", json!(objects)).replace('\n', end),
            1 => objects.each_ref().map(|object| object.to_string()).join(end),
            _ => {
                let rows = texts
                    .each_ref()
                    .map(|text| format!("1{delimiter}\"{}\"", text.replace('"', "\"\"")));
                format!("n{delimiter}city{end}{}", rows.join(end))
            }
        };
        let bytes = if random.one_in(2) { utf16(&file) } else { file.into_bytes() };

        let mut importer = Importer::new(typed());
        let mut found = Vec::new();
        for piece in bytes.chunks(1 + random.below(9)).map(Some).chain([None]) {
            match piece {
                Some(piece) => importer.push(piece),
                None => importer.end(),
            }
            while let Some(record) =
                importer.next_record().unwrap_or_else(|error| panic!("seed {seed}: {error}"))
            {
                found.push(
                    serde_json::from_slice::<serde_json::Value>(
                        &record.value.expect("a value")[5..],
                    )
                    .expect("JSON"),
                );
            }
        }

        assert_eq!(found, objects, "seed {seed}");
    }
}

#[test]
fn an_edit_beside_base64_is_applied_or_refused() {
    const BYTES: &[u8] = b"\0\0\0\0\x01{\"n\":1.0}";
    let import = |json: &str, members: &str, value_schema| {
        let line = format!(
            r#"{{"partition":0,"offset":0,"timestamp":1,"key":null,"headers":[],"value":{json},{members}}}"#
        );
        read(Options { format: Some(Format::Export), value_schema, ..Options::default() }, line)
            .join("|")
    };
    let base64 = r#""valueBase64":"AAAAAAF7Im4iOjEuMH0=""#;
    // Pin the checksum's value: export files contain such checksums, so the algorithm must not
    // change.
    assert_eq!(checksum(r#"{"n":1.0}"#, BYTES), "WDtJyyYZUArC");
    let members = format!(r#"{base64},"valueChecksum":"WDtJyyYZUArC""#);
    assert_eq!(import(r#"{ "\u006e": 1 }"#, &members, None), r#"- #{"n":1.0}"#);
    assert_eq!(import(r#"{"n":2}"#, &members, schema("{}")), r#"- #{"n":2}"#);
    assert_eq!(import(r#""a""#, &members, schema("{}")), r#"- #"a""#);
    for (json, members, schema) in [
        (r#"{"n":10}"#, members.as_str(), None),
        (r#"{"n":"1"}"#, &members, None),
        (r#"{"n":1.00000000000000000001}"#, &members, None),
        ("null", &members, schema("{}")),
        (r#""new""#, r#""valueBase64":"b2xk""#, None),
    ] {
        let error = import(json, members, schema);
        assert!(error.contains("two readings") && error.contains(json), "{error}");
    }
    assert_eq!(import(r#"{"n":2}"#, base64, None), r#"- #{"n":1.0}|1 UncheckedJson"#);
}

fn avro(fields: serde_json::Value) -> Options {
    let field = |(name, kind)| json!({"name": name, "type": kind});
    let fields = Vec::from_iter(fields.as_object().expect("an object").iter().map(field));
    let text = json!({"type": "record", "name": "R", "fields": fields}).to_string();
    let codec = Schema::parse(SchemaType::Avro, &text, &[]).and_then(|it| it.codec());
    let schema = RegisteredSchema::new(SchemaId::Id(1), codec.expect("valid"));
    Options { value_schema: Some(schema), ..Options::default() }
}

/// The imported values as JSON, followed by the error or the warnings.
fn decoded(options: Options, file: &str) -> Vec<String> {
    let codec = options.value_schema.clone().expect("a schema").codec;
    let mut importer = Importer::of_file(options, file.as_bytes());
    let mut lines = Vec::new();

    loop {
        match importer.next_record() {
            Ok(Some(record)) => {
                let mut json = String::new();
                let value = record.value.expect("a value");
                let frame = Frame::read(None, &value).expect("a schema id");
                let (codec, content) = codec.open(&frame).expect("a message");
                codec.to_json(content, &mut json).expect("valid");
                lines.push(json);
            }
            Ok(None) => return [lines, drain(&mut importer)].concat(),
            Err(error) => return [lines, vec![error.to_string()]].concat(),
        }
    }
}

#[test]
fn a_file_writes_its_decimals_in_one_way() {
    let options =
        avro(json!({"d": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}}));
    let lines =
        |values: &[&str]| Vec::from_iter(values.iter().map(|it| format!(r#"{{"d":{it}}}"#)));
    let import = |format, values: &[&str]| {
        decoded(Options { format, ..options.clone() }, &lines(values).join("\n"))
    };

    let as_bytes = [r#""2""#, r#""\u0001©""#, r#""12""#, r##""#'""##];
    assert_eq!(
        import(Some(Format::AvroJson), &as_bytes),
        lines(&["0.50", "4.25", "125.94", "89.99"])
    );
    for values in [&as_bytes[..2], &as_bytes[1..3], &["1", as_bytes[1]]] {
        assert!(import(None, values)[1].contains("avro-json"), "{values:?}");
    }

    assert_eq!(import(None, &[r#""12""#]), [r#"{"d":12.00}"#, "1 AmbiguousDecimal"]);
    assert_eq!(import(None, &[r#""19.99""#, r#""12""#]), lines(&["19.99", "12.00"]));
    assert_eq!(import(None, &as_bytes[1..2]), lines(&["4.25"]));
}

#[test]
fn a_view_that_release_0_4_0_has_printed_keeps_its_values() {
    let decimal = |precision| json!({"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": 2});
    let options = avro(json!({"price": decimal(9), "total": decimal(999)}));

    let printed = [r#"{"price":1.50,"total":"\u0002\u008a"}"#, r#"{"price":2.00,"total":"10"}"#];
    assert_eq!(
        decoded(options, &printed.join("\n")),
        [r#"{"price":1.50,"total":6.50}"#, r#"{"price":2.00,"total":125.92}"#, "2 DigitsAsBytes"]
    );
}

#[test]
fn the_exports_of_databases_are_read_as_they_are() {
    let options = avro(json!({
        "a": ["null", "string"],
        "b": ["null", "boolean"],
        "c": ["null", {"type": "long", "logicalType": "timestamp-millis"}],
        "d": ["null", "bytes"],
    }));
    let expected = [
        r#"{"a":"","b":true,"c":"2024-03-04T09:00:00Z","d":"Aÿ"}"#,
        r#"{"a":null,"b":false,"c":null,"d":null}"#,
        r#"{"a":"\"x\"\t\\\n","b":null,"c":null,"d":null}"#,
    ];

    for (format, null_text, file) in [
        // PostgreSQL's CSV and text.
        (
            None,
            None,
            "a,b,c,d\n\"\",t,2024-03-04 10:00:00+01,\\x41ff\n,f,,\n\"\"\"x\"\"\t\\\n\",,,\n",
        ),
        (
            Some(Format::Escaped),
            None,
            "a\tb\tc\td\n\tt\t2024-03-04 10:00:00+01\t\\\\x41ff\n\\N\tf\t\\N\t\\N\n\
             \"x\"\\t\\\\\\n\t\\N\t\\N\t\\N\n",
        ),
        // `mysql --batch`, and a last row with the escapes of `INTO OUTFILE`.
        (
            Some(Format::Escaped),
            Some("NULL"),
            "a\tb\tc\td\n\t1\t2024-03-04 09:00:00\t0x41FF\nNULL\t0\tNULL\tNULL\n\
             \"x\"\\\t\\\\\\\n\t\\N\t\\N\t\\N",
        ),
    ] {
        let null_text = null_text.map(str::to_owned);
        assert_eq!(
            decoded(Options { format, null_text, ..options.clone() }, file),
            expected,
            "{file}"
        );
    }

    let import = |file| decoded(options.clone(), file);
    let with_a = |a: &str| format!(r#"{{"a":{a},"b":null,"c":null,"d":null}}"#);
    assert_eq!(import("a\tb\nNULL\tNULL"), [&with_a(r#""NULL""#), "2 NullAsText"]);
    assert_eq!(import("a\tb\nx\\ty\t\\N"), [&with_a(r#""x\\ty""#), "2 EscapeAsText"]);
    assert_eq!(import("\"a\",\"b\"\n\"\",\"NULL\""), [with_a("null")]);
    assert!(decoded(avro(json!({"n": "int"})), "n\nNULL")[0].starts_with("line 2"));
}

#[test]
fn an_irregular_file_with_the_name_of_a_table_is_refused() {
    for file in ["a,b,c,d\n1,2,3", "# sales\na,b\n1,2"] {
        let mut importer = Importer::of_named_file(Options::default(), "S.CSV", file.as_bytes());
        assert!(drain(&mut importer)[0].starts_with("line 2: the row has"), "{file}");
    }
}

#[test]
fn a_key_field_with_two_values_is_refused() {
    for object in [r#"{"City":1,"City":2}"#, r#"{"city":1,"CITY":2}"#] {
        assert_eq!(read(keyed(), object), ["line 1: the key field occurs twice, as 1 and as 2"]);
    }
    // Without a schema, the JSON value is stored verbatim, including duplicate fields.
    let object = r#"{"city":1,"City":2,"n":3,"n":4}"#;
    assert_eq!(read(keyed(), object), [format!("2 {object}")]);
}

#[test]
fn a_member_with_two_values_is_not_encoded_but_can_be_read() {
    let value_schema = schema(r#"{"properties":{"a":{"type":"object"}}}"#);
    let json = r#"{"a":{"n":1,"\u006e":2}}"#;
    for file in [json, "a,b\n\"{\"\"n\"\":1,\"\"n\"\":2}\",x"] {
        let lines =
            read(Options { value_schema: value_schema.clone(), ..Options::default() }, file);
        assert!(lines[0].contains("'n' occurs twice, as 1 and as 2"), "{lines:?}");
    }
    assert_eq!(
        value_schema.expect("a schema").codec.to_json(json.as_bytes(), &mut String::new()),
        Ok(())
    );
}

#[test]
fn no_row_or_byte_of_a_database_is_lost_without_a_warning() {
    let escaped = |options| Options { format: Some(Format::Escaped), ..options };
    let plain = Options::default;

    assert_eq!(read(plain(), "a; b\r\n;\r\nx;y\r\n"), [r#"- {"a":"x","b":"y"}"#, "2 BlankRow"]);
    assert_eq!(read(escaped(plain()), "a\n\nx\r\n"), [r#"- {"a":""}"#, r#"- {"a":"x\r"}"#]);
    assert_eq!(read(escaped(plain()), "a\tb\r\n\t\r\n\r\n"), [r#"- {"a":"","b":""}"#]);

    let binary = avro(json!({"d": "bytes"}));
    assert_eq!(decoded(escaped(binary.clone()), "d\né\n0x\n"), [r#"{"d":"Ã©"}"#, r#"{"d":""}"#]);
    assert_eq!(decoded(binary, "d\né\n"), [r#"{"d":"é"}"#, "2 CharacterAsByte"]);

    let by_id = Options {
        key: Some(KeySource::Field("id".to_owned())),
        ..avro(json!({"id": ["null", "int"]}))
    };
    assert_eq!(decoded(escaped(by_id), "id\nNULL\n"), [r#"{"id":null}"#, "2 NullAsKey"]);
}

#[test]
fn an_undecoded_key_with_a_schema_id_gets_a_warning_unless_it_may_be_a_long() {
    let has_warning = |key: &str| {
        let line = json!({
            "topic": "t", "partition": 0, "offset": 0, "timestamp": 0, "key": key, "value": "v",
            "headers": [],
        });
        read(Options::default(), line.to_string()).contains(&"1 UndecodedSchemaId".to_owned())
    };
    assert!(has_warning("\0\0\0\0\x01a"));
    assert!(!has_warning("\0\0\0\0\x01abc"));
}
