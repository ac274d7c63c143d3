//! Lists the optional connectors, which are compiled in only if their Cargo feature is enabled.

/// Each cargo feature of the binary with its connector classes.
pub const OPTIONAL_CONNECTORS: [(&str, &[&str]); 3] = [
    (
        "aws",
        &[
            "io.confluent.connect.s3.S3SinkConnector",
            "io.confluent.connect.s3.source.S3SourceConnector",
            "io.confluent.connect.aws.lambda.AwsLambdaSinkConnector",
        ],
    ),
    (
        "mongodb",
        &[
            "io.debezium.connector.mongodb.MongoDbConnector",
            "com.mongodb.kafka.connect.MongoSourceConnector",
            "com.mongodb.kafka.connect.MongoSinkConnector",
        ],
    ),
    ("iceberg", &["org.apache.iceberg.connect.IcebergSinkConnector"]),
];

/// Maps the name of a connector class that its vendor has renamed to the name of the built-in
/// class.
pub(crate) fn built_in_name(name: &str) -> &str {
    const OPENSEARCH: &str = "io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector";
    match name == OPENSEARCH || is_alias(name, OPENSEARCH) {
        true => "io.aiven.kafka.connect.opensearch.OpensearchSinkConnector",
        false => name,
    }
}

/// Whether `name` is the simple name of `class`, with or without `Connector`.
pub(crate) fn is_alias(name: &str, class: &str) -> bool {
    let simple = class.rsplit('.').next().unwrap_or_default();
    simple == name || simple.strip_suffix("Connector") == Some(name)
}

/// The error message for a connector class whose cargo feature is not in this build; `None` if no
/// feature provides the class.
pub(crate) fn missing_feature(name: &str) -> Option<String> {
    OPTIONAL_CONNECTORS.iter().find_map(|(feature, classes)| {
        let class = classes.iter().find(|class| **class == name || is_alias(name, class))?;
        Some(format!(
            "The connector {class} is not in this build of Headwater, which lacks the cargo \
             feature {feature}. Install a package, or build with: cargo install --locked --path \
             crates/apps/headwater --features {feature}"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_class_and_its_aliases_name_the_feature() {
        for (name, feature) in [
            ("io.confluent.connect.s3.S3SinkConnector", "aws"),
            ("AwsLambdaSink", "aws"),
            ("MongoDbConnector", "mongodb"),
        ] {
            let message = missing_feature(name).unwrap_or_default();
            assert!(message.ends_with(&format!("--features {feature}")), "{name}: {message}");
        }
        assert_eq!(missing_feature("com.example.S3SinkConnector"), None);
    }
}
