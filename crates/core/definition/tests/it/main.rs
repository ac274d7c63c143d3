//! Tests how definitions are read, written and compared.
#![allow(clippy::unwrap_used)]

mod plans;
mod reading;
mod round_trips;

use headwater_definition::Definition;

/// A resource of Strimzi. Its `spec` is in flow style, on line 4.
fn resource(kind: &str, name: &str, spec: &str) -> String {
    format!(
        "apiVersion: kafka.strimzi.io/v1\nkind: {kind}\nmetadata: {{name: {name}}}\nspec: {spec}\n"
    )
}

#[track_caller]
fn read(text: &str) -> Definition {
    let mut definition = Definition::default();
    assert_eq!(definition.add_yaml("a.yaml", text), [], "{text}");
    definition
}
