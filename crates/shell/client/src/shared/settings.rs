//! Options common to all client builders.

use super::ClientThread;
use crate::config::{Role, Settings, properties};
use crate::error::Result;

/// The settings and the optional client thread that every client builder collects.
#[derive(Clone, Debug)]
pub(super) struct Options {
    pub(super) settings: Settings,
    pub(super) thread: Option<ClientThread>,
}

impl Options {
    pub(super) fn new(bootstrap_servers: &str) -> Options {
        Options {
            settings: Settings::new(properties([("bootstrap.servers", bootstrap_servers)])),
            thread: None,
        }
    }

    /// A copy of these options without the properties that apply only to other client types.
    pub(super) fn for_role(&self, role: Role) -> Options {
        Options { settings: self.settings.for_role(role), thread: self.thread.clone() }
    }

    pub(super) fn thread_or_common(&self) -> Result<ClientThread> {
        self.thread.clone().map_or_else(ClientThread::common, Ok)
    }
}

/// Generates the builder methods for the settings that every client has. The builder must have a
/// field named `options`.
macro_rules! common_settings {
    ($builder:ident) => {
        impl $builder {
            /// Sets any Kafka setting by name, including those that have a method here.
            pub fn set(mut self, key: &str, value: impl std::fmt::Display) -> $builder {
                self.options.settings.set(key, value.to_string());
                self
            }

            /// Sets several settings at once, such as those of a properties file.
            pub fn set_all(self, properties: &$crate::config::Properties) -> $builder {
                properties.iter().fold(self, |builder, (key, value)| builder.set(key, value))
            }

            /// The name that brokers log for this client (`client.id`).
            pub fn client_id(self, name: &str) -> $builder {
                self.set("client.id", name)
            }

            /// How long a broker may take to respond to one request (`request.timeout.ms`).
            pub fn request_timeout(self, timeout: std::time::Duration) -> $builder {
                self.set("request.timeout.ms", timeout.as_millis())
            }

            /// Authenticates with these credentials in place of `sasl.jaas.config`.
            /// `security.protocol` must be `SASL_SSL` or `SASL_PLAINTEXT`.
            pub fn login(mut self, credentials: $crate::config::Credentials) -> $builder {
                self.options.settings.set_credentials(credentials);
                self
            }

            /// Sets the background thread that runs this client. By default, all clients in the
            /// process share one thread.
            pub fn thread(mut self, thread: &$crate::shared::ClientThread) -> $builder {
                self.options.thread = Some(thread.clone());
                self
            }
        }
    };
}

pub(super) use common_settings;

/// Logs the warnings about a configuration.
pub(super) fn warn(warnings: Vec<String>) {
    for warning in warnings {
        tracing::warn!("{warning}");
    }
}
