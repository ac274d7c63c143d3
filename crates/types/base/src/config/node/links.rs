//! The security of connections to other nodes, which follows the protocol and settings of the
//! target listener (`ChannelBuilders.clientChannelBuilder`, `JaasContext.loadServerContext`).

use std::collections::BTreeMap;

use super::encryption::{self, LinkEncryption};
use super::listeners::{self, Listeners};
use super::logins::{self, SaslMechanism};
use super::{Quorum, Roles, Values};
use crate::config::login::Login;
use crate::config::value::ConfigError;

/// The security settings for connections to one listener of other nodes.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeLink {
    /// The TLS configuration, if the listener is encrypted.
    pub encryption: Option<LinkEncryption>,
    /// This node's SASL credentials, if the listener requires them.
    pub login: Option<Login>,
}

/// The security settings of a node's outgoing connections.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeLinks {
    /// The security settings for connections to other brokers.
    pub brokers: NodeLink,
    /// The security settings for connections to controllers.
    pub controllers: NodeLink,
}

/// Reads the TLS and SASL settings for connections to other nodes. A controller with no other
/// controller configured may be a single node, so it needs no credentials.
pub(super) fn read(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
    roles: Roles,
    quorum: &Quorum,
) -> Result<NodeLinks, ConfigError> {
    let of = |name: &str, mechanism_key: &str| {
        let protocol = listeners::protocol(values, listeners, name)?;
        let (is_encrypted, has_logins) =
            protocol.map_or((false, false), |it| (it.is_encrypted(), it.has_logins()));
        let encryption = is_encrypted.then(|| encryption::of_link(values, texts, name)).transpose();
        let login = has_logins.then(|| login(values, texts, name, mechanism_key)).transpose();
        let refused =
            |error: ConfigError| ConfigError(format!("listener {name} of other nodes: {error}"));
        Ok(NodeLink { encryption: encryption.map_err(refused)?, login: login.map_err(refused)? })
    };
    let brokers = of(&listeners.inter_broker, "sasl.mechanism.inter.broker.protocol");
    let controllers = listeners.controller_names.first().map(String::as_str).unwrap_or_default();
    let controllers = of(controllers, "sasl.mechanism.controller.protocol");
    let may_be_alone =
        roles.controller && quorum.voters.len().max(quorum.bootstrap_servers.len()) <= 1;
    Ok(NodeLinks {
        controllers: if may_be_alone { controllers.unwrap_or_default() } else { controllers? },
        brokers: if may_be_alone || !roles.broker { brokers.unwrap_or_default() } else { brokers? },
    })
}

fn login(
    values: &Values,
    texts: &BTreeMap<String, String>,
    name: &str,
    mechanism_key: &str,
) -> Result<Login, ConfigError> {
    let by = values.text(mechanism_key);
    let mechanism = SaslMechanism::of(&by).ok_or_else(|| {
        ConfigError(format!(
            "{mechanism_key} is {by}, which this build does not support: set it to PLAIN, \
             SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI"
        ))
    })?;

    let login = Login::read(mechanism, &logins::settings(values, texts, name, mechanism)?);
    login.map_err(|error| match mechanism {
        // GSSAPI is the default, so the operator may have meant another mechanism.
        SaslMechanism::Gssapi => ConfigError(format!("{mechanism_key} is {by}: {error}")),
        _ => error,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::node::{NodeConfig, SaslMechanism};
    use crate::config::stores::Store;
    use crate::properties;

    /// A broker in a cluster that uses SASL_SSL between nodes.
    fn broker(more: &str) -> Result<(NodeConfig, Vec<String>), ConfigError> {
        let texts = properties::parse(&format!(
            "process.roles=broker\nnode.id=5\ncontroller.quorum.voters=1@a:9093\n\
             controller.listener.names=CONTROLLER\n\
             listeners=INTERNAL://:9092\ninter.broker.listener.name=INTERNAL\n\
             listener.security.protocol.map=INTERNAL:SASL_SSL,CONTROLLER:SASL_SSL\n\
             sasl.enabled.mechanisms=SCRAM-SHA-512\n\
             sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n\
             ssl.keystore.type=PEM\nssl.keystore.location=/node.pem\n{more}"
        ));
        NodeConfig::parse(&texts.expect("well formed"))
    }

    const OF_BROKERS: &str = "listener.name.internal.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule \
        required username=\"broker\" password=\"broker-secret\";\n";
    const OF_CONTROLLERS: &str = "sasl.mechanism.controller.protocol=PLAIN\n\
        listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
        required username=\"node\" password=\"node-secret\";\n";

    #[test]
    fn a_broker_connects_with_the_target_listeners_settings() {
        let more = format!(
            "{OF_BROKERS}{OF_CONTROLLERS}listener.name.controller.ssl.truststore.location=/controllers.jks\n\
             listener.name.controller.ssl.endpoint.identification.algorithm="
        );
        let (node, warnings) = broker(&more).expect("valid");
        assert_eq!(warnings, Vec::<String>::new());

        let NodeLinks { brokers, controllers } = &node.links;
        let login = |link: &NodeLink| match link.login.clone() {
            Some(Login::Password(login)) => login,
            other => panic!("{other:?}"),
        };
        assert_eq!(
            (login(brokers).user, login(brokers).mechanism),
            ("broker".into(), SaslMechanism::ScramSha512)
        );
        assert_eq!(
            (login(controllers).user, login(controllers).mechanism),
            ("node".into(), SaslMechanism::Plain)
        );

        let encryption = |link: &NodeLink| link.encryption.clone().expect("encrypted");
        assert!(encryption(brokers).checks_names && !encryption(controllers).checks_names);
        assert_eq!(encryption(brokers).trust_store, None);
        let path = "/controllers.jks".to_owned();
        let store = Store::Java { path, password: None, key_password: None };
        assert_eq!(encryption(controllers).trust_store, Some(store));

        let shown = format!("{node:?}");
        assert!(
            !shown.contains("broker-secret") && !shown.contains("node-secret"),
            "secrets are not shown"
        );
    }

    #[test]
    fn missing_sasl_settings_are_named() {
        for (more, why) in [
            (OF_CONTROLLERS.to_owned(), "internal.scram-sha-512.sasl.jaas.config is not set"),
            (
                OF_BROKERS.to_owned(),
                "CONTROLLER of other nodes: sasl.mechanism.controller.protocol is GSSAPI",
            ),
            (
                format!("{OF_BROKERS}{OF_CONTROLLERS}").replace("username=\"node\"", ""),
                "has no username",
            ),
            (
                format!("{OF_BROKERS}{OF_CONTROLLERS}ssl.endpoint.identification.algorithm=x"),
                "only https",
            ),
        ] {
            let error = broker(&more).expect_err(why);
            assert!(error.0.contains(why) && !error.0.contains("-secret"), "{error}");
        }
    }
}
