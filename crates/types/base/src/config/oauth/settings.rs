//! The settings and the JAAS login module of one SASL mechanism (`ConfigurationUtils`,
//! `JaasOptionsUtils`).

use std::str::FromStr;

use super::PACKAGE;
use crate::config::jaas::{self, LoginModule};
use crate::config::node::SaslMechanism;
use crate::config::value::{ConfigError, Value};

/// Returns a setting's value, or its default.
type Values<'a> = Box<dyn Fn(&str) -> Result<Value, ConfigError> + 'a>;

/// The settings of one SASL mechanism.
pub struct Settings<'a> {
    prefix: String,
    values: Values<'a>,
    pub(in crate::config) module: Option<LoginModule>,
}

impl<'a> Settings<'a> {
    /// Reads settings through `values`. Error messages prepend `prefix` to setting names.
    ///
    /// # Errors
    /// A login module that cannot be read, or is not that of the mechanism.
    pub fn new(
        mechanism: SaslMechanism,
        prefix: String,
        values: impl Fn(&str) -> Result<Value, ConfigError> + 'a,
    ) -> Result<Self, ConfigError> {
        let mut settings = Self { prefix, values: Box::new(values), module: None };
        let Some(text) = settings.text("sasl.jaas.config")? else { return Ok(settings) };
        let module = jaas::parse(&text).map_err(|error| settings.wrong_module(&error.0))?;
        let class = mechanism.login_module();
        let by = mechanism.name();
        if module.class != class {
            let why =
                format!("{} cannot be loaded in this build for {by}, only {class}", module.class);
            return Err(settings.wrong_module(&why));
        }
        settings.module = Some(module);
        Ok(settings)
    }

    /// A setting's full name, including the prefix.
    pub(in crate::config) fn name(&self, key: &str) -> String {
        format!("{}{key}", self.prefix)
    }

    pub(super) fn wrong_module(&self, why: &str) -> ConfigError {
        ConfigError(format!("{}: {why}", self.name("sasl.jaas.config")))
    }

    pub(in crate::config) fn value(&self, key: &str) -> Result<Value, ConfigError> {
        (self.values)(key)
    }

    pub(in crate::config) fn text(&self, key: &str) -> Result<Option<String>, ConfigError> {
        let Value::Text(text) = self.value(key)? else { return Ok(None) };
        Ok(Some(text).filter(|text| !text.is_empty()))
    }

    pub(super) fn required(&self, key: &str) -> Result<String, ConfigError> {
        self.text(key)?.ok_or_else(|| ConfigError(format!("{} is not set", self.name(key))))
    }

    /// A numeric setting; 0 if it is unset or negative.
    pub(in crate::config) fn unsigned(&self, key: &str) -> Result<u64, ConfigError> {
        let Value::Integer(number) = self.value(key)? else { return Ok(0) };
        Ok(u64::try_from(number).unwrap_or(0))
    }

    /// The built-in Kafka class that a setting names, if it is set.
    pub(in crate::config) fn class(
        &self,
        key: &str,
        known: &[&'static str],
    ) -> Result<Option<&'static str>, ConfigError> {
        let Some(class) = self.text(key)? else { return Ok(None) };
        let found = known.iter().find(|it| class.strip_prefix(PACKAGE) == Some(it));
        found.copied().map(Some).ok_or_else(|| {
            let instead =
                known.first().map(|it| format!("; {PACKAGE}{it} can")).unwrap_or_default();
            ConfigError(format!(
                "{}: {class} cannot be loaded in this build{instead}",
                self.name(key)
            ))
        })
    }

    /// Returns an option of the JAAS login module, trimmed of whitespace; `None` if it is missing
    /// or empty.
    pub(in crate::config) fn option(&self, name: &str) -> Option<String> {
        let value = self.module.as_ref()?.options.get(name)?.trim();
        (!value.is_empty()).then(|| value.to_owned())
    }

    pub(super) fn number_option<N: FromStr>(&self, name: &str) -> Result<Option<N>, ConfigError> {
        let number = self.option(name).map(|text| text.parse()).transpose();
        number.map_err(|_| self.wrong_module(&format!("{name} is no number that it can be")))
    }

    /// The login module's options that start with `prefix`, with the prefix removed.
    pub(in crate::config) fn options(
        &self,
        prefix: &str,
    ) -> impl Iterator<Item = (String, String)> {
        let all = self.module.iter().flat_map(|module| &module.options);
        all.filter_map(move |(name, value)| {
            Some((name.strip_prefix(prefix)?.to_owned(), value.clone()))
        })
    }
}
