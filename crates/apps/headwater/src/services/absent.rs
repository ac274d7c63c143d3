//! Stubs for the API of `hosted.rs`, used when the binary is built without services.

use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_broker::schema_validation::RecordValidator;
use headwater_client::config::Properties;

use super::{DemoFacts, ExactMirrorSteps, Plan, SqlFormat, SqlTarget};
use crate::failure::Failure;
use crate::terminal::OutputFormat;

pub(super) const ARE_BUILT: bool = false;

fn refusal<T>() -> Result<T, Failure> {
    Err(Failure("This build has no services.".to_owned()))
}

pub fn is_setting(key: &str) -> bool {
    key.starts_with("headwater.services.")
}

pub fn has_setting(_: &str, _: &str) -> bool {
    false
}

pub fn url_variables(_: &str) -> Vec<(&'static str, String)> {
    Vec::new()
}

pub fn record_validator(_: &NodeConfig) -> Option<Arc<dyn RecordValidator>> {
    None
}

pub(super) fn check(_: &Plan) -> Result<(), Failure> {
    Ok(())
}

pub enum Supervisor {}

pub enum Bound {}

impl Bound {
    pub fn new(_: &Plan) -> Result<Self, Failure> {
        refusal()
    }

    pub fn url(&self) -> String {
        match *self {}
    }

    pub fn postgresql_address(&self) -> Option<SocketAddr> {
        match *self {}
    }

    pub fn spawn(self, _: fn() -> Command, _: impl Fn(Option<u32>)) -> Result<Supervisor, Failure> {
        match self {}
    }
}

pub fn run(
    _: Plan,
    _: &[String],
    _: impl FnOnce(u16) -> Option<String>,
    _: impl FnOnce(&str),
) -> Result<(), Failure> {
    refusal()
}

pub fn run_connect_worker(_: Properties, _: Option<&[String]>) -> Result<(), Failure> {
    refusal()
}

pub fn read_connector_file(_: &Path) -> Result<String, Failure> {
    refusal()
}

/// Without Connect's rules, any value but a connector's class may be a secret.
pub fn redact_setting(name: &str, value: &str, _: bool) -> String {
    let shown = if name == "connector.class" { value } else { "[hidden]" };
    shown.to_owned()
}

pub async fn run_demo(
    _: String,
    _: String,
    _: impl FnOnce(&DemoFacts) -> Result<(), Failure>,
) -> Result<(), Failure> {
    refusal()
}

pub fn run_mirror(
    _: Properties,
    _: Properties,
    _: Properties,
    _: OutputFormat,
    _: bool,
    _: bool,
    _: bool,
) -> Result<bool, Failure> {
    refusal()
}

pub fn run_exact_mirror(
    _: Properties,
    _: Properties,
    _: Properties,
    _: OutputFormat,
    _: ExactMirrorSteps,
) -> Result<(), Failure> {
    refusal()
}

pub fn finish_mirror(
    _: Properties,
    _: Properties,
    _: Properties,
    _: OutputFormat,
    _: bool,
    _: bool,
) -> Result<(), Failure> {
    refusal()
}

pub fn run_outbox(_: Properties, _: Properties) -> Result<(), Failure> {
    refusal()
}

pub fn outbox_table(_: &Properties) -> Result<String, Failure> {
    refusal()
}

pub fn run_sql(
    SqlTarget { url: _url, client: _client }: SqlTarget,
    _: SqlFormat,
    _: Vec<(String, String)>,
    _: Option<&str>,
) -> Result<ExitCode, Failure> {
    refusal()
}

pub fn run_child() -> Result<(), Failure> {
    refusal()
}

/// A no-op in builds without the services. Any service state left by another build is tagged with
/// its cluster id, so a build with services discards it later.
pub fn delete_state(_: &Path) -> io::Result<()> {
    Ok(())
}

pub fn definitions() -> Vec<serde_json::Value> {
    Vec::new()
}
