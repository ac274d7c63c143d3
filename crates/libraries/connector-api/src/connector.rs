//! The interface that both source and sink connectors implement: class names, setting definitions
//! and validation.

use std::time::Duration;

use async_trait::async_trait;
use headwater_connect_data::{ConfigDef, Properties, Result};

use crate::context::Context;
use crate::problem::Problem;
use crate::provisioning::Provisioner;

/// A class of connectors. It has no state: every method gets the settings, with variables such as
/// `${file:…}` resolved.
#[async_trait]
pub trait Connector: Send + Sync {
    /// The Java class name for `connector.class`. Its last part, with or without `Connector`, is
    /// accepted too.
    fn class(&self) -> &'static str;

    /// The Java connector's `task.class`, so that Java workers can run the stored task
    /// configurations.
    fn task_class(&self) -> &'static str;

    /// The connector's own settings. The worker adds the common ones, and checks types and ranges
    /// before `validate`.
    fn config_def(&self) -> ConfigDef;

    /// Whether the connector uses this setting although `config_def` does not define it, for
    /// example by passing it to a client library. The worker warns about all other undefined
    /// settings.
    fn passes_on(&self, _setting: &str) -> bool {
        false
    }

    /// The default class for the key, value and header converters, which overrides the worker's.
    /// Intended for connectors whose records are already serialized.
    fn default_converter(&self) -> Option<&'static str> {
        None
    }

    /// Derives values for current settings from obsolete ones in the configuration. Before
    /// validation, the worker adds those that the user has not set.
    fn implied_settings(&self, _properties: &Properties) -> Properties {
        Properties::new()
    }

    /// Validates the connector's configuration without connecting to anything. Reports conflicting
    /// or rejected settings, and paths that are not allowed.
    fn validate(&self, _properties: &Properties, _context: &Context) -> Vec<Problem> {
        Vec::new()
    }

    /// Connects to the external system and finds what would keep the connector from working. It
    /// changes nothing there. The worker calls it only if `validate` found no error, and with a
    /// time limit.
    async fn check(&self, _properties: &Properties, _context: &Context) -> Vec<Problem> {
        Vec::new()
    }

    /// The settings of at most `max_tasks` tasks. A task gets the connector's settings overlaid
    /// with these, so they need only what differs. By default there is one task.
    async fn task_configs(
        &self,
        _properties: &Properties,
        _max_tasks: usize,
        _context: &Context,
    ) -> Result<Vec<Properties>> {
        Ok(vec![Properties::new()])
    }

    /// Lets the worker configure the connector from a database's URL. `None` if it cannot.
    fn provisioner(&self) -> Option<&dyn Provisioner> {
        None
    }

    /// How often the worker calls `task_configs` again, for example to find new tables. Tasks
    /// restart if the result changes.
    fn reconfigure_interval(&self, _properties: &Properties) -> Option<Duration> {
        None
    }
}
