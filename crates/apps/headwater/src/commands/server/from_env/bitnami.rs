//! Supports the environment variables and file paths of the `bitnami/kafka` container image.

use super::{Texts, has_node_variable};
use crate::failure::Failure;

pub(super) const PREFIX: &str = "KAFKA_CFG_";
pub(super) const MOUNTED: &str = "/bitnami/kafka/config/server.properties";
const DATA: &str = "/bitnami/kafka/data";

/// The name prefixes of unsupported environment variables from which Bitnami's image generates
/// settings, each with what to use instead.
const UNSUPPORTED: &[(&str, &str)] = &[
    ("KAFKA_CLIENT_USER", JAAS),
    ("KAFKA_CLIENT_PASSWORD", JAAS),
    ("KAFKA_INTER_BROKER_PASSWORD", JAAS),
    ("KAFKA_CONTROLLER_PASSWORD", JAAS),
    ("KAFKA_CERTIFICATE_PASSWORD", STORES),
    ("KAFKA_TLS_", STORES),
    ("KAFKA_INITIAL_CONTROLLERS", "KAFKA_CFG_CONTROLLER_QUORUM_VOTERS"),
];
const JAAS: &str = "KAFKA_CFG_LISTENER_NAME_<LISTENER>_PLAIN_SASL_JAAS_CONFIG";
const STORES: &str = "KAFKA_CFG_SSL_KEYSTORE_LOCATION and the other KAFKA_CFG_SSL_ variables";

/// Translates the environment variables of Bitnami's Kafka image to those of the `apache/kafka`
/// image. If the other variables show that the configuration was written for a different image,
/// Bitnami's variables are ignored, as that image would ignore them.
pub(super) fn translate(variables: &mut Texts, file: &Texts) -> Result<(), Failure> {
    let is_other_image = match variables.contains_key("KAFKA_PROCESS_ROLES") {
        true => !variables.contains_key("KAFKA_CFG_PROCESS_ROLES"),
        false => {
            has_node_variable(variables, super::PREFIX) && !has_node_variable(variables, PREFIX)
        }
    };
    let own: Texts = variables.extract_if(.., |name, _| name.starts_with(PREFIX)).collect();
    if own.is_empty() || is_other_image {
        return own.keys().try_for_each(|name| ignore(name, variables));
    }

    for name in variables.keys() {
        if let Some((_, replacement)) =
            UNSUPPORTED.iter().find(|(start, _)| name.starts_with(start))
        {
            return Err(Failure(format!("{name} is not supported. Set {replacement} instead.")));
        }
    }

    for (name, value) in own {
        // Double the underscore in `SASL_SSL` and `SASL_PLAINTEXT`, so that it does not become a
        // dot in the setting name.
        let name = name[PREFIX.len()..]
            .replace("SASL_SSL", "SASL__SSL")
            .replace("SASL_PLAINTEXT", "SASL__PLAINTEXT");
        variables.insert(format!("KAFKA_{name}"), value);
    }

    for name in ["KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"] {
        if let Some(id) = variables.remove(name) {
            variables.insert("CLUSTER_ID".to_owned(), id);
        }
    }
    variables.remove("KAFKA_ENABLE_KRAFT");

    // Unlike Kafka, Bitnami's image requires client certificates on SSL listeners by default.
    for (setting, default) in [("log.dirs", DATA), ("ssl.client.auth", "required")] {
        if !file.contains_key(setting) {
            variables.entry(super::variable(setting)).or_insert_with(|| default.to_owned());
        }
    }
    Ok(())
}

fn ignore(name: &str, variables: &Texts) -> Result<(), Failure> {
    let effective = name.replacen(PREFIX, super::PREFIX, 1);
    let message = format!(
        "{name} has no effect, because the node's other variables are not Bitnami's. Use \
         {effective}."
    );
    if ["AUTH", "ACL", "SASL", "SSL", "SECURITY"].iter().any(|word| name.contains(word))
        && !variables.contains_key(&effective)
    {
        return Err(Failure(message));
    }
    tracing::warn!("{message}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(text: &str) -> Result<Texts, Failure> {
        let mut variables =
            headwater_base::properties::parse(&text.replace(' ', "\n")).expect("variables");
        translate(&mut variables, &Texts::new()).map(|()| variables)
    }

    #[test]
    fn bitnamis_variables_apply_with_its_volume() {
        let text = "KAFKA_CFG_NODE_ID=3 KAFKA_BROKER_ID=3 KAFKA_KRAFT_CLUSTER_ID=c \
                    KAFKA_CFG_LISTENER_NAME_SASL_SSL_X=y";
        let found = translated(text).expect("valid");
        let names =
            ["KAFKA_NODE_ID", "CLUSTER_ID", "KAFKA_LISTENER_NAME_SASL__SSL_X", "KAFKA_LOG_DIRS"];
        assert_eq!(names.map(|name| found[name].as_str()), ["3", "c", "y", DATA]);
        assert!(
            translated("KAFKA_CFG_NODE_ID=3 KAFKA_CLIENT_USERS=a")
                .expect_err("no users")
                .0
                .contains("KAFKA_CLIENT_USERS")
        );
    }

    #[test]
    fn a_stray_variable_is_ignored_unless_it_asks_for_protection() {
        let found = translated("KAFKA_PROCESS_ROLES=broker KAFKA_CFG_NODE_ID=3").expect("valid");
        assert_eq!(Vec::from_iter(found.keys()), ["KAFKA_PROCESS_ROLES"]);
        assert!(translated("KAFKA_NODE_ID=1 KAFKA_CFG_AUTHORIZER_CLASS_NAME=x").is_err());
    }
}
