//! Protobuf tests that the recorded Confluent responses do not cover: references, descriptors,
//! options and messages.

use headwater_schema::{Schema, SchemaType};

use crate::{reasons, register, testdata};

fn protobuf(text: &str) -> Schema {
    register(SchemaType::Protobuf, text, &[]).expect(text)
}

fn proto3(declarations: &str) -> String {
    format!("syntax = \"proto3\"; {declarations}")
}

#[test]
fn the_serialized_format_is_confluents() {
    let imported = proto3("package b; message C { int32 x = 1; }");
    let parse =
        |text: &str| register(SchemaType::Protobuf, text, &[("b/c.proto", &imported)]).expect(text);
    let schema = parse(&proto3("import \"b/c.proto\"; message M { b.C c = 1; }"));
    let recorded = "CgdkZWZhdWx0GgliL2MucHJvdG8iEQoBTRIMCgFjGAEoCzIDYi5DYgZwcm90bzM=";
    assert_eq!(schema.formatted("serialized").as_deref(), Some(recorded));
    assert_eq!(parse(recorded).canonical(), schema.canonical());
}

#[test]
fn text_and_descriptors_have_one_normal_form() {
    let text = protobuf(&testdata("order.proto"));
    let from_protoc = protobuf(&testdata("order.base64"));
    let ours = protobuf(&text.formatted("serialized").expect("it applies to Protobuf"));
    assert!(
        from_protoc
            .canonical()
            .contains("repeated .shop.v1.Order.LinesBySkuEntry lines_by_sku = 2;")
    );
    for schema in [from_protoc, ours] {
        assert_eq!(schema.normalized(), text.normalized());
        assert_eq!(
            (reasons(&schema, &text), reasons(&text, &schema)),
            (String::new(), String::new())
        );
    }
}

#[test]
fn empty_lines_in_nested_messages_are_indented() {
    let schema = protobuf(&proto3("message A { message B { int32 x = 1; enum E {} } }"));
    let expected = "syntax = \"proto3\";\n\nmessage A {\n  message B {\n    int32 x = 1;\n  \n    \
                    enum E {}\n  }\n}\n";
    assert_eq!(schema.canonical(), expected);
}

#[test]
fn custom_options_are_kept_merged_or_ignored() {
    let schema = protobuf(&proto3(
        "package p; extend google.protobuf.FileOptions { M o = 5000; } message M {}
         option (o).b = 0x10; option (o).a.c = 'x' 'y'; option (o) = { b: 1.50 b: 16 };",
    ));
    assert!(
        schema.canonical().contains(
            "option (o).a.c = \"xy\";\noption (o) = {\n  b: [\n    1.50,\n    16\n  ]\n};"
        )
    );
    let merged =
        "option (p.o) = {\n  a: {\n    c: \"xy\"\n  },\n  b: [\n    16,\n    1.5,\n    16\n  ]\n};";
    assert!(schema.normalized().contains(merged), "{}", schema.normalized());
    let plain = "syntax = \"proto3\";\npackage p;\n\nmessage M {}\n";
    assert_eq!(schema.formatted("ignore_extensions").as_deref(), Some(plain));
}

#[test]
fn a_change_in_a_referenced_message_is_found() {
    let with = |field_type: &str| {
        let imported =
            proto3(&format!("package b; message C {{ {field_type} x = 1; C next = 2; }}"));
        register(
            SchemaType::Protobuf,
            &proto3("message M { b.C c = 7; }"),
            &[("c.proto", &imported)],
        )
        .expect("valid")
    };
    assert_eq!(reasons(&with("int64"), &with("int32")), "");
    assert_eq!(
        reasons(&with("string"), &with("int32")),
        "FIELD_SCALAR_KIND_CHANGED #/C/1; FIELD_NAMED_TYPE_CHANGED #/M/7"
    );
    assert_eq!(
        with("string").incompatibilities(&with("int32"))[0].message("new", "old"),
        "{errorType:'FIELD_SCALAR_KIND_CHANGED', description:'The field 'x' (number 1) of 'b.C' \
         has the type 'string' in the new schema and 'int32' in the old schema, and they are \
         encoded differently (at path '#/C/1')', additionalInfo:'Keep the type, or use a new field \
         number and reserve this one'}"
    );
}

#[test]
fn an_undefined_type_is_readable_but_cannot_be_registered() {
    let schema = Schema::parse(SchemaType::Protobuf, &proto3("message M { Gone a = 1; }"), &[])
        .expect("lenient");
    assert_eq!(schema.normalized(), schema.canonical());
    assert_eq!(
        schema.validate().expect_err("undefined").to_string(),
        "The type 'Gone' in 'M' is not defined: define it in the schema or add a reference to its \
         file"
    );
}

#[test]
fn schemas_of_different_types_are_incompatible() {
    let avro = register(SchemaType::Avro, "\"int\"", &[]).expect("valid");
    assert_eq!(reasons(&protobuf(&proto3("")), &avro), "SCHEMA_TYPE_CHANGED /");
}

#[test]
fn a_schema_whose_stored_text_would_be_empty_is_refused() {
    let error = Schema::parse(SchemaType::Protobuf, "// only a comment", &[])
        .expect_err("it could not be read back");
    assert_eq!(error.to_string(), "The schema declares nothing");
}

#[test]
fn the_descriptor_of_only_an_unknown_import_is_refused_as_empty() {
    let descriptor = protobuf("import \"goto\";").formatted("serialized").expect("served");
    let error = Schema::parse(SchemaType::Protobuf, &descriptor, &[]).expect_err("empty");
    assert_eq!(error.to_string(), "The schema declares nothing");
}

#[test]
fn options_with_a_path_through_the_same_field_are_merged() {
    let normalized = |options: &str| {
        let text = format!(
            "import 'google/protobuf/descriptor.proto'; message Text {{ optional int32 min = 1; optional int32 max = 2; }}
            message Rules {{ optional Text text = 1; }} extend google.protobuf.FieldOptions {{ optional Rules rules = 1159; }}
            message M {{ optional string s = 1 [{options}]; }}"
        );
        protobuf(&text).normalized().to_string()
    };
    assert_eq!(
        normalized("(rules).text.min = 1, (rules).text.max = 2"),
        normalized("(rules) = { text: { min: 1, max: 2 } }")
    );
}
