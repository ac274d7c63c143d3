//! One parsed configuration for many clients.

use super::settings::{Options, warn};
use super::{
    AdminBuilder, ClientThread, ConsumerBuilder, EventStoreBuilder, GroupMemberBuilder,
    ProducerBuilder, TopicLogBuilder,
};
use crate::config::{ClientConfig, Credentials, Properties, Role, Settings, TokenProvider};
use crate::consumer::ConsumerConfig;
use crate::error::Result;
use crate::producer::{ProducerConfig, TransactionalProducer};
use crate::{Admin, Consumer, Producer, Runtime};

/// The settings that the clients of one cluster have in common. Files (trust store, key store,
/// those of `config.providers`) are read once, so a builder made from it does no IO. Clients that
/// authenticate with the properties' credentials share OAuth tokens.
///
/// ```no_run
/// use headwater_client::config::{Credentials, Properties};
/// use headwater_client::shared::BaseConfig;
///
/// # async fn f(properties: Properties) -> headwater_client::Result<()> {
/// let base = BaseConfig::from_properties(&properties)?;
/// let service = base.producer().build()?;
/// let user = base.admin().login(Credentials::password("alice", "alice-secret")).build()?;
/// # Ok(()) }
/// ```
#[derive(Clone, Debug)]
pub struct BaseConfig {
    options: Options,
}

impl BaseConfig {
    /// Parses the properties of admin clients, producers and consumers; each kind of client gets
    /// those that it knows. With a SASL protocol the properties may omit credentials, and each
    /// client then needs [`Credentials`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid common setting or a file that cannot be read.
    pub fn from_properties(properties: &Properties) -> Result<BaseConfig> {
        let mut settings = Settings::new(properties.clone());
        warn(settings.prepare()?);
        Ok(BaseConfig { options: Options { settings, thread: None } })
    }

    /// The same configuration with these credentials instead of those in the properties.
    #[must_use]
    pub fn login(mut self, credentials: Credentials) -> BaseConfig {
        self.options.settings.set_credentials(credentials);
        self
    }

    /// Enables OAUTHBEARER authentication with tokens from `provider`. This takes effect only if
    /// `security.protocol` uses SASL, and is overridden if a client builder sets credentials or a
    /// `sasl.*` property.
    #[must_use]
    pub fn token_provider(mut self, provider: impl TokenProvider) -> BaseConfig {
        self.options.settings.set_token_provider(Box::new(provider));
        self
    }

    /// Makes the clients that are built from this configuration run on `thread`.
    #[must_use]
    pub fn thread(mut self, thread: &ClientThread) -> BaseConfig {
        self.options.thread = Some(thread.clone());
        self
    }

    /// A builder of an admin client.
    pub fn admin(&self) -> AdminBuilder {
        AdminBuilder { options: self.options.for_role(Role::Admin) }
    }

    /// A builder of a client for conditional appends and reads by key.
    pub fn event_store(&self) -> EventStoreBuilder {
        EventStoreBuilder { options: self.options.for_role(Role::Admin) }
    }

    /// Returns a producer builder that starts from this shared configuration.
    pub fn producer(&self) -> ProducerBuilder {
        ProducerBuilder { options: self.options.for_role(Role::Producer) }
    }

    /// A builder of a member of a group with this protocol type.
    pub fn group_member(&self, group: &str, protocol_type: &str) -> GroupMemberBuilder {
        GroupMemberBuilder::new(self.options.for_role(Role::Admin), group, protocol_type)
    }

    /// A builder for a key-value log that is stored in this topic.
    pub fn topic_log(&self, topic: &str) -> TopicLogBuilder {
        TopicLogBuilder::new(self.options.clone(), topic)
    }

    /// A builder of a consumer.
    pub fn consumer(&self) -> ConsumerBuilder {
        ConsumerBuilder { options: self.options.for_role(Role::Consumer) }
    }
}

/// Constructors for single-threaded clients on the caller's runtime. `overrides` take precedence
/// over the common properties.
impl BaseConfig {
    fn settings(&self, role: Role, overrides: &Properties) -> Settings {
        let mut settings = self.options.settings.for_role(role);
        overrides.iter().for_each(|(key, value)| settings.set(key, value.clone()));
        settings
    }

    /// Creates an [`Admin`] client with this configuration.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn local_admin(&self, runtime: &Runtime, overrides: &Properties) -> Result<Admin> {
        let loaded = self.settings(Role::Admin, overrides).load(Role::Admin)?;
        let config = ClientConfig::from_loaded(&loaded)?;
        warn(loaded.warnings);
        Ok(Admin::new(runtime, config))
    }

    /// Creates a [`Consumer`] with this configuration.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn local_consumer(&self, runtime: &Runtime, overrides: &Properties) -> Result<Consumer> {
        let (config, warnings) = ConsumerConfig::read(&self.settings(Role::Consumer, overrides))?;
        warn(warnings);
        Ok(Consumer::new(runtime, config))
    }

    /// Creates a [`Producer`] with this configuration.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Config`] for an invalid setting.
    pub fn local_producer(&self, runtime: &Runtime, overrides: &Properties) -> Result<Producer> {
        let (config, warnings) =
            ProducerConfig::read(&self.settings(Role::Producer, overrides), false)?;
        warn(warnings);
        Ok(Producer::new(runtime, config))
    }

    /// Creates a [`TransactionalProducer`]. `overrides` must contain `transactional.id`.
    ///
    /// # Errors
    /// As [`TransactionalProducer::from_properties`].
    pub async fn local_transactional_producer(
        &self,
        runtime: &Runtime,
        overrides: &Properties,
    ) -> Result<TransactionalProducer> {
        TransactionalProducer::from_settings(runtime, self.settings(Role::Producer, overrides))
            .await
    }
}
