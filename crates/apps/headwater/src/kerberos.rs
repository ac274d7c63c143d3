//! Applies the Java system properties in `KAFKA_OPTS` with which Kafka is set up for Kerberos.

use std::collections::BTreeMap;
use std::os::unix::process::CommandExt as _;
use std::process::Command;

use headwater_base::config::node::SaslMechanism;
use headwater_tools::jaas_file::{JaasFile, kafka_opts, system_property};

use crate::failure::Failure;
use crate::listener_names::{names, sasl_listeners};

type Texts = BTreeMap<String, String>;

/// Makes the Kerberos library read the file of `java.security.krb5.conf`. The library takes that
/// name only from `KRB5_CONFIG`, and safe code cannot change the environment, so the process
/// executes itself again.
pub fn select_krb5_conf() -> Result<(), Failure> {
    let options = kafka_opts();
    let named = system_property(&options, "java.security.krb5.conf");
    let Some(file) = named.filter(|_| std::env::var_os("KRB5_CONFIG").is_none()) else {
        return Ok(());
    };

    let failed = |error| Failure::about("cannot restart with KRB5_CONFIG", error);
    let mut arguments = std::env::args_os();
    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    command.arg0(arguments.next().unwrap_or_default()).args(arguments).env("KRB5_CONFIG", file);
    Err(failed(command.exec()))
}

/// Adds `sasl.jaas.config` from the JAAS file to each listener that uses GSSAPI without it.
pub fn apply_jaas_file(texts: &mut Texts, java_options: &str) -> Result<(), Failure> {
    for listener in sasl_listeners(texts) {
        let setting = format!("listener.name.{listener}.gssapi.sasl.jaas.config");
        if texts.contains_key(&setting) || !uses_gssapi(texts, &listener) {
            continue;
        }

        let Some(file) = JaasFile::read(java_options)? else { break };
        texts.extend(file.for_listener(&listener, SaslMechanism::Gssapi)?.map(|it| (setting, it)));
    }
    Ok(())
}

fn uses_gssapi(texts: &Texts, listener: &str) -> bool {
    let names_in = |setting: &str| names(texts.get(setting).map_or("", String::as_str));
    let is_it = |name: &str| name.eq_ignore_ascii_case(listener);

    let mechanisms = if names_in("listeners").any(is_it) {
        let own = texts.get(&format!("listener.name.{listener}.sasl.enabled.mechanisms"));
        own.or_else(|| texts.get("sasl.enabled.mechanisms"))
    } else if names_in("controller.listener.names").next().is_some_and(is_it) {
        texts.get("sasl.mechanism.controller.protocol")
    } else {
        // A broker connects only to the first controller listener.
        return false;
    };

    // GSSAPI is the default of both settings.
    mechanisms
        .is_none_or(|list| list.split(',').any(|it| it.trim() == SaslMechanism::Gssapi.name()))
}
