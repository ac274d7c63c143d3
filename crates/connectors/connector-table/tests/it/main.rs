//! Checks that cover every built-in connector.

#![allow(clippy::unwrap_used)]

mod example;
mod example_sink;
mod released;
mod settings_page;

#[test]
fn a_build_has_a_class_exactly_if_it_has_its_feature() {
    let enabled = [cfg!(feature = "aws"), cfg!(feature = "mongodb"), cfg!(feature = "iceberg")];
    for ((_, classes), is_enabled) in
        headwater_connect::OPTIONAL_CONNECTORS.into_iter().zip(enabled)
    {
        for class in classes {
            let is_built = headwater_connector_table::CONNECTORS
                .iter()
                .any(|plugin| plugin.connector().class() == *class);
            assert_eq!(is_built, is_enabled, "{class}");
        }
    }
}
