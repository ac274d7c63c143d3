//! The listening sockets. A node binds them for its child process, so they stay open while the
//! child restarts.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpListener};

use headwater_base::config::host_port::HostPort;

use crate::config::Config;
use crate::error::StartError;

/// The bound sockets of a host.
#[derive(Debug)]
pub struct Listeners {
    /// The listening sockets: the main listener first, then the services' conventional ports in the
    /// order of [`usual_ports`], then the ports for other protocols than HTTP.
    pub(crate) sockets: Vec<TcpListener>,
    main: SocketAddr,
}

impl Listeners {
    /// Binds the configured addresses. If the default port is taken, a free port replaces it.
    ///
    /// # Errors
    /// A configured address, or a usual port that was asked for, cannot be bound.
    pub fn bind(config: &Config) -> Result<Self, StartError> {
        let host = &config.listener.host;
        let is_default = config.host.text("listener").is_none_or(str::is_empty);
        let main = match bind(host, config.listener.port) {
            Err(error) if is_default => {
                tracing::info!(
                    %error, "cannot bind the services' default port; using a free port"
                );
                bind(host, 0)
            }
            outcome => outcome,
        };
        let usual = usual_ports(config).map(|(index, port)| match bind(host, port) {
            Err(error) if config.services[index].0.is_usual_port_optional => {
                tracing::warn!(%error, "cannot bind a service's usual port; using a free port");
                bind(host, 0)
            }
            outcome => outcome,
        });
        let ports = config.ports.iter().map(|port| {
            let HostPort { host, port: number } = &port.address;
            bind(host, *number).or_else(|error| match port.is_automatic {
                true => bind(host, 0),
                false => Err(error),
            })
        });
        let sockets = std::iter::once(main).chain(usual).chain(ports).collect::<Result<_, _>>()?;
        Self::of(sockets).map_err(|error| StartError::io(&config.listener, error))
    }

    pub(crate) fn of(sockets: Vec<TcpListener>) -> io::Result<Self> {
        let main = sockets.first().ok_or(io::ErrorKind::NotFound)?.local_addr()?;
        Ok(Self { sockets, main })
    }

    /// The address that is bound for a service's setting, such as
    /// `headwater.sql.postgresql.listener`.
    #[must_use]
    pub fn address_of(&self, config: &Config, key: &str) -> Option<SocketAddr> {
        let mut ports = config.ports.iter().rev().zip(self.sockets.iter().rev());
        ports.find(|(port, _)| port.key == key)?.1.local_addr().ok()
    }

    /// Removes the sockets for other protocols than HTTP, and returns them by their settings.
    pub(crate) fn take_ports(&mut self, config: &Config) -> BTreeMap<String, TcpListener> {
        let sockets = self.sockets.split_off(self.sockets.len().saturating_sub(config.ports.len()));
        config.ports.iter().map(|port| port.key.clone()).zip(sockets).collect()
    }

    /// The port of the main listener.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.main.port()
    }

    /// The URL for clients on this machine, without a slash at the end.
    #[must_use]
    pub fn url(&self, config: &Config) -> String {
        match self.main.ip().is_unspecified() {
            true => format!("{}://localhost:{}", config.scheme(), self.main.port()),
            false => format!("{}://{}", config.scheme(), self.main),
        }
    }

    /// Returns the address at which other instances can reach this process's HTTP services.
    pub(crate) fn advertised(&self, config: &Config) -> HostPort {
        let host = match &config.advertised {
            Some(advertised) if advertised.port != 0 => return advertised.clone(),
            Some(advertised) => advertised.host.clone(),
            None if self.main.ip().is_unspecified() => headwater_runtime::host_name(),
            None => config.listener.host.clone(),
        };
        HostPort { host, port: self.main.port() }
    }
}

/// The services' conventional ports, on which the host also listens if `usual.ports` is set, each
/// with the index of its service.
pub(crate) fn usual_ports(config: &Config) -> impl Iterator<Item = (usize, u16)> {
    let is_asked = config.host.boolean("usual.ports") && config.alone.is_none();
    let ports =
        config.services.iter().map(move |(service, _)| service.usual_port.filter(|_| is_asked));
    ports.enumerate().filter_map(|(index, port)| Some((index, port?)))
}

fn bind(host: &str, port: u16) -> Result<TcpListener, StartError> {
    TcpListener::bind((if host.is_empty() { "0.0.0.0" } else { host }, port)).map_err(|error| {
        let address = HostPort { host: host.to_owned(), port };
        StartError::io(format_args!("The services cannot listen on {address}"), error)
    })
}
