//! Input and options that are accepted, but probably do not give the records that the user meant.

use super::*;

fn with_format(format: Format) -> Options {
    Options { format: Some(format), ..Options::default() }
}

#[test]
fn text_after_a_closing_quote_is_refused() {
    let import = |file| read(with_format(Format::Csv), file);

    for (file, last_line) in [("a\tb\n1\t\"Big\" deal", 2), ("a,b\n1,\"x\n2,y\n3,\"z\n", 4)] {
        let cause = format!("line 2: the row, which ends in line {last_line}, has text after a");
        assert!(matches!(&import(file)[..], [error] if error.starts_with(&cause)), "{file}");
    }

    for file in ["a,b\n\"x\" ,5\"\n", "a,b\n\"x\n\"\"y\"\"\",\"z\"\r\n", "\"a\nb\";c\n1;2"] {
        assert_eq!(import(file).len(), 1, "{file}");
    }
}

#[test]
fn the_header_row_of_a_concatenated_file_gets_a_warning() {
    for file in ["a,b\nx,y\na,b\nz,w\n", "\u{feff}a,b\r\nx,y\r\n\u{feff}a,b\r\nz,w\r\n"] {
        assert_eq!(read(Options::default(), file)[3..], ["3 RepeatedHeader"]);
    }
}

#[test]
fn a_record_without_a_key_does_not_get_one_silently() {
    let codec = Schema::parse(SchemaType::Avro, r#""string""#, &[]).and_then(|it| it.codec());
    let key_schema = RegisteredSchema::new(SchemaId::Id(1), codec.expect("valid"));
    let import = |format, line| {
        let options = Options {
            key: Some(KeySource::Separator("=".to_owned())),
            key_schema: Some(key_schema.clone()),
            ..with_format(format)
        };
        read(options, line)
    };

    assert_eq!(import(Format::AvroJson, "null=1"), ["- 1"]);
    assert_eq!(import(Format::AvroJson, "\"null\"=1"), ["#\x08null 1"]);
    assert_eq!(import(Format::Json, "null=1"), ["#\x08null 1", "1 NullAsSeparatedKey"]);
    assert_eq!(import(Format::Json, "=1"), ["#\0 1", "1 NullAsSeparatedKey"]);
    assert_eq!(import(Format::Json, "1"), ["- 1", "1 MissingSeparator"]);
}

#[test]
fn options_that_do_not_fit_the_input_get_a_warning() {
    let export = r#"{"partition":0,"offset":0,"timestamp":1,"key":"k","value":"v","headers":[]}"#;
    let skipping =
        |format| Options { skipped_columns: vec!["a".to_owned()], ..with_format(format) };

    for (options, file, warning) in [
        (with_format(Format::Json), export, "1 ExportAsValue"),
        (keyed(), export, "1 UnusedKeyField"),
        (skipping(Format::Export), export, "1 UnusedSkippedColumns"),
        (skipping(Format::Json), r#"{"a":1}"#, "1 UnusedSkippedColumns"),
    ] {
        assert_eq!(read(options, file)[1..], [warning]);
    }
}

#[test]
fn the_extension_tsv_decides_between_tabs_and_commas() {
    let mut importer = Importer::of_named_file(Options::default(), "a.tsv", b"a\tb,c,d\n1\tx,y,z");
    assert_eq!(drain(&mut importer), [r#"- {"a":"1","b,c,d":"x,y,z"}"#]);
}
