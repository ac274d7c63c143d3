//! Binds the listener sockets. This happens before connections are accepted, because the quorum and
//! the broker registration need the bound ports.
//!
//! An empty host and `0.0.0.0` mean both address families, as in Java. IPv4 is bound first and has
//! to succeed; IPv6 gets a second socket with the same port where the machine has it.

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;

use arc_swap::ArcSwap;
use headwater_base::config::node::NodeConfig;
use headwater_runtime::{ListenOptions, Listener, Runtime};
use headwater_storage::data::DataDirectories;

use super::{StartOptions, controller_port};
use crate::api::Scope;
use crate::node::{Bound, NodeError};
use crate::tls;

pub(super) async fn bind(
    runtime: &Runtime,
    config: &NodeConfig,
    data: &DataDirectories,
    start: &StartOptions,
) -> Result<Vec<(Bound, Vec<Listener>)>, NodeError> {
    let mut listeners = Vec::new();
    for wanted in &config.listeners.bound {
        let host = if wanted.address.host.is_empty() { "0.0.0.0" } else { &wanted.address.host };
        let failed = |source| NodeError::Listen(wanted.to_string(), source);
        let addresses = runtime.resolve(host, wanted.address.port).await.map_err(failed)?;
        let address = addresses.first().copied().ok_or_else(|| {
            failed(std::io::Error::new(std::io::ErrorKind::NotFound, "the name has no address"))
        })?;

        let options = ListenOptions {
            send_buffer: config
                .network
                .socket_send_buffer_bytes
                .and_then(|bytes| u32::try_from(bytes).ok()),
            receive_buffer: config
                .network
                .socket_receive_buffer_bytes
                .and_then(|bytes| u32::try_from(bytes).ok()),
            backlog: u32::try_from(config.network.socket_listen_backlog_size).unwrap_or(50),
            only_ipv6: false,
        };
        let scope = if config.listeners.is_controller(&wanted.name) {
            Scope::Controller
        } else {
            Scope::Broker
        };
        let listener = match (scope, address.port()) {
            (Scope::Controller, 0) => {
                controller_port::listen(
                    runtime,
                    &*data.metadata.disk,
                    &wanted.name,
                    address,
                    options,
                )
                .await
            }
            _ => runtime.listen(address, options).await,
        };
        let listener = listener.map_err(failed)?;

        let tls = tls::of_listener(runtime, config, &wanted.name)?;
        let tls = tls.map(|tls| Arc::new(ArcSwap::from_pointee(tls)));
        let address = listener.local_addr();
        let bound = Bound { name: wanted.name.as_str().into(), scope, address, tls };

        let ipv6 = bind_ipv6(runtime, &bound, start, options).await;
        listeners.push((bound, [listener].into_iter().chain(ipv6).collect()));
    }

    Ok(listeners)
}

/// Binds an additional IPv6 socket for an IPv4 listener; `None` if the listener needs none or
/// binding fails.
async fn bind_ipv6(
    runtime: &Runtime,
    bound: &Bound,
    start: &StartOptions,
    options: ListenOptions,
) -> Option<Listener> {
    let ip = match bound.address.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Ipv6Addr::UNSPECIFIED,
        IpAddr::V4(Ipv4Addr::LOCALHOST) if start.ipv6_loopback && bound.scope == Scope::Broker => {
            Ipv6Addr::LOCALHOST
        }
        _ => return None,
    };

    let address = SocketAddr::new(ip.into(), bound.address.port());
    let listener = runtime.listen(address, ListenOptions { only_ipv6: true, ..options }).await;

    match &listener {
        Ok(_) => {}
        Err(error)
            if matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::PermissionDenied) =>
        {
            tracing::warn!(
                listener = %bound.name,
                %error,
                "listening on IPv4 only; clients that use IPv6 do not reach this node"
            );
        }
        // Log at debug level only: on a machine without IPv6, no client can connect over IPv6
        // anyway.
        Err(error) => tracing::debug!(listener = %bound.name, %error, "this machine has no IPv6"),
    }
    listener.ok()
}

/// A listener's port: the configured one, or the bound port if 0 was configured.
pub(super) fn actual_port(bound: &[Bound], name: &str, configured: u16) -> u16 {
    let found = bound.iter().find(|bound| &*bound.name == name);
    if configured == 0 { found.map_or(0, |bound| bound.address.port()) } else { configured }
}
