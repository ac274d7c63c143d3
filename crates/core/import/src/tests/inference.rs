//! Inferred column types, JSON arrays and the output of kcat.

use super::*;

fn stream(options: Options, file: &[u8]) -> Importer {
    let mut importer = Importer::new(options);
    file.chunks(7).for_each(|chunk| importer.push(chunk));
    importer.end();
    importer
}

fn of_format(format: Format) -> Options {
    Options { format: Some(format), ..Options::default() }
}

/// The values, followed by the warnings; or the error.
fn inferred(file: impl AsRef<[u8]>) -> String {
    let pass = |cell_types| stream(Options { cell_types, ..of_format(Format::Csv) }, file.as_ref());
    let mut first = pass(CellTypes::Infer { text_columns: Vec::new() });

    match first.next_record().and_then(|_| first.column_types()) {
        Ok(types) => {
            let lines = drain(&mut pass(CellTypes::Inferred(types.clone())));
            String::from_iter(
                lines.iter().chain(&types.warnings).map(|it| it.trim_start_matches("- ")),
            )
        }
        Err(error) => error.to_string(),
    }
}

#[test]
fn a_table_has_the_same_types_however_it_is_saved() {
    let expected = r#"{"id":"12","n":1234.0,"ok":true}{"id":"007","n":-0.50,"ok":null}"#;
    for file in [
        "id,n,ok\n12,1234,true\n007,-0.50,".as_bytes(),
        b"id;n;ok\r\n12;1.234;TRUE\r\n;;\r\n007;-0,50;NA\r\n",
        b"id,n,ok\n12,\"1,234\",True\nid,n,ok\n007, -.50 ,NULL\n",
        b"\"id\",\"n\",\"ok\"\n\"12\",\"1234\",\"true\"\n\"007\",\"-0.50\",\"\"\n",
        &utf16("id\tn\tok\n12\t1\u{a0}234\ttrue\n007\t−0,50\t\n"),
    ] {
        assert_eq!(inferred(file), expected, "{}", file.escape_ascii());
    }
}

#[test]
fn a_code_makes_its_column_text() {
    for code in ["007", "+4930123", "4111111111111111", "12E3", "192.168.100.200x", "1.", "\"5\""] {
        let text = code.trim_matches('"');
        let expected = format!(r#"{{"a":"1","b":1}}{{"a":"{text}","b":2}}"#);
        assert_eq!(inferred(format!("a,b\n1,1\n{code},2\n")), expected);
    }
}

#[test]
fn a_doubtful_table_names_the_cause() {
    for (file, cause) in [
        ("a;b\n2.500;x\n", "line 2: 2.500 is one number"),
        ("a,b\n\"2,500\",x\n", "line 2: 2,500 is one number"),
        ("Sales\n\na;b\n1;2\n", "delete any title"),
        ("Sales,\na,b\n1,2\n", "delete any title"),
        ("a,b\n1,x\n2,x\n?,x\n", "stays text, because line 4 has \"?\""),
    ] {
        assert!(inferred(file).contains(cause), "{file}: {}", inferred(file));
    }
}

#[test]
fn any_cell_keeps_its_text_or_its_value() {
    for seed in seeds(2_000) {
        let mut random = Random::new(seed);
        let cell = String::from_iter(
            (0..=random.below(6)).map(|_| *random.pick(&['0', '1', '9', '.', '-', '+', 'e'])),
        );

        let line = inferred(format!("a,b\n{cell},x\n"));
        let row = serde_json::Deserializer::from_str(&line).into_iter::<serde_json::Value>().next();
        match &row.expect("a row").expect(&line)["a"] {
            serde_json::Value::String(text) => assert_eq!(*text, cell),
            number => assert_eq!(number.as_f64(), Some(cell.parse().expect(&cell)), "{cell}"),
        }
    }
}

#[test]
fn an_array_has_a_record_for_each_element_in_any_layout() {
    let file = b"[\n  {\"a\": \"x \\\" y\\\\\",\n   \"b\": 1.50},\n  2\n]";
    assert_eq!(
        drain(&mut stream(of_format(Format::JsonArray), file)),
        [r#"- {"a":"x \" y\\","b":1.50}"#, "- 2"]
    );
    assert_eq!(drain(&mut stream(of_format(Format::Json), file))[1..], ["1 ArrayAsRecord"]);
}

#[test]
fn the_output_of_kcat_restores_any_bytes() {
    for seed in seeds(200) {
        let mut random = Random::new(seed);
        let bytes = Vec::from_iter((0..random.below(40)).map(|_| random.below(256) as u8));
        let escaped = Vec::from_iter(bytes.iter().flat_map(|&byte| match byte {
            ..b' ' | b'"' | b'\\' => format!("\\u{byte:04X}").into_bytes(),
            _ => vec![byte],
        }));

        let parts = [
            r#"{"partition":2,"ts":5,"headers":["n",null,"h",""#,
            r#""],"key":""#,
            r#"","payload":null}"#,
        ];
        let line = parts.map(str::as_bytes).join(&escaped[..]);
        let expected = Record {
            line: 1,
            key: Some(bytes.clone()),
            headers: vec![("n".to_owned(), None), ("h".to_owned(), Some(bytes))],
            partition: Some(2),
            timestamp: Some(5),
            ..Record::default()
        };
        assert_eq!(stream(of_format(Format::Kcat), &line).next_record(), Ok(Some(expected)));
    }

    let without_payload = br#"{"partition":0,"key":"k"}"#;
    assert!(stream(of_format(Format::Kcat), without_payload).next_record().is_err());
}
