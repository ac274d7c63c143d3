//! Access to the fields of a struct value.

use headwater_connect_data::{Schema, SchemaBuilder, SchemaType, Struct, Value};

#[test]
fn get_or_default_replaces_only_null_with_the_default_of_the_field() {
    let text = Schema::optional(SchemaType::String);
    let schema = SchemaBuilder::structure()
        .field("note", text.clone())
        .field("currency", text.to_builder().default_value("EUR").build())
        .build();
    let mut order = Struct::new(schema);

    assert_eq!(order.get("currency"), Some(&Value::Null));
    assert_eq!(order.get_or_default("currency"), Some(&Value::from("EUR")));
    assert_eq!(order.get_or_default("note"), Some(&Value::Null));
    assert_eq!(order.get_or_default("unknown"), None);

    order.put("currency", "CHF").unwrap();
    assert_eq!(order.get_or_default("currency"), Some(&Value::from("CHF")));
}
