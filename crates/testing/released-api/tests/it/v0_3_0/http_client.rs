//! The public API of release 0.3.0. Written by `api_codegen.py`; do not edit.

use super::*;

// headwater_http_client::Proxy
fn Proxy_config_def(prefix: &str, user: &str) -> ConfigDef { <Proxy>::config_def(prefix, user) }
fn Proxy_from_config(config: &Config, prefix: &str, user: &str) -> headwater_connect_data::Result<Option<Proxy>> { <Proxy>::from_config(config, prefix, user) }

// headwater_http_client::Tls
fn Tls_config_def(prefix: &str) -> ConfigDef { <Tls>::config_def(prefix) }
fn Tls_from_config(config: &Config, prefix: &str, context: &Context) -> headwater_connect_data::Result<Tls> { <Tls>::from_config(config, prefix, context) }
