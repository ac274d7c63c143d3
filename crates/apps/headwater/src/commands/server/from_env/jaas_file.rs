//! In a container, the JAAS file that `KAFKA_OPTS` names also configures the built-in mechanisms.

use headwater_base::config::node::SaslMechanism;
use headwater_tools::jaas_file::JaasFile;

use super::Texts;
use crate::failure::Failure;
use crate::listener_names::{names, sasl_listeners};

/// Adds `sasl.jaas.config` for the listeners with SASL. Without such a listener the file is not
/// read.
pub(super) fn apply(texts: &mut Texts, java_options: &str) -> Result<(), Failure> {
    let listeners = sasl_listeners(texts);
    let mut missing = Vec::new();
    for listener in &listeners {
        let setting = |mechanism: SaslMechanism| {
            format!("listener.name.{listener}.{}.sasl.jaas.config", mechanism.name().to_lowercase())
        };
        let wanted = mechanisms(texts, listener)
            .into_iter()
            .map(|mechanism| (listener, mechanism, setting(mechanism)));
        missing.extend(wanted.filter(|(_, _, setting)| !texts.contains_key(setting)));
    }
    if missing.is_empty() {
        return Ok(());
    }

    let Some(file) = JaasFile::read(java_options)? else { return Ok(()) };
    for (listener, mechanism, setting) in missing {
        texts.extend(file.for_listener(listener, mechanism)?.map(|it| (setting, it)));
    }
    Ok(())
}

/// Lists the SASL mechanisms enabled on a listener. For a controller listener, also includes
/// `sasl.mechanism.controller.protocol`.
fn mechanisms(texts: &Texts, listener: &str) -> Vec<SaslMechanism> {
    let own = texts.get(&format!("listener.name.{listener}.sasl.enabled.mechanisms"));
    let enabled = own.or_else(|| texts.get("sasl.enabled.mechanisms"));
    let controllers = texts.get("controller.listener.names");
    let is_controller =
        controllers.is_some_and(|all| names(all).any(|name| name.eq_ignore_ascii_case(listener)));
    let as_client = texts.get("sasl.mechanism.controller.protocol").filter(|_| is_controller);
    let all = enabled.into_iter().chain(as_client).flat_map(|list| list.split(','));
    let known = all.filter_map(|name| SaslMechanism::of(name.trim()));
    // `kerberos.rs` adds the setting of GSSAPI, also outside a container.
    known.filter(|mechanism| *mechanism != SaslMechanism::Gssapi).collect()
}
