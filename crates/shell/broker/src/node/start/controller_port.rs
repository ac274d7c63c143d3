//! Persists the ports of controller listeners that are configured with port 0. The OS chooses each
//! port once, and it is stored with the metadata log, because other voters use it to reach this
//! node.
//!
//! If another program has taken the stored port, a new one is chosen. Like any address change it is
//! registered with the quorum at startup, which requires only that this node can reach the leader.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;

use headwater_base::properties;
use headwater_log::disk::{Disk, read_whole, replace_whole};
use headwater_runtime::{ListenOptions, Listener, Runtime};

/// The file with the controller listeners' ports, one per line: `CONTROLLER=41234`. If it is
/// missing or damaged, the next start chooses new ports.
pub const FILE: &str = ".headwater_controller_port";
/// The maximum number of bytes to read from a file; larger than any valid file.
const MAX_BYTES: u64 = 64 << 10;

fn read(disk: &dyn Disk) -> BTreeMap<String, String> {
    let bytes = read_whole(disk, FILE, MAX_BYTES).ok().flatten();
    bytes.and_then(|bytes| properties::read(&bytes).ok()).unwrap_or_default()
}

/// Binds the controller listener `name`, which is configured with port 0, preferring the port
/// stored by an earlier start. A killed earlier process has already released that port, because
/// this process holds the log directory's lock.
pub(super) async fn listen(
    runtime: &Runtime,
    disk: &dyn Disk,
    name: &str,
    address: SocketAddr,
    options: ListenOptions,
) -> io::Result<Listener> {
    let mut ports = read(disk);
    let kept: Option<u16> =
        ports.get(name).and_then(|port| port.parse().ok()).filter(|port| *port > 0);
    let mut refused = None;
    if let Some(port) = kept {
        match runtime.listen(SocketAddr::new(address.ip(), port), options).await {
            Ok(listener) => return Ok(listener),
            Err(error) => refused = Some((port, error)),
        }
    }

    let listener = runtime.listen(address, options).await?;
    let port = listener.local_addr().port();
    if let Some((before, why)) = refused {
        tracing::warn!(
            listener = name,
            before,
            port,
            %why,
            "the controller's saved port is not available; another one is used from now on"
        );
    }

    ports.insert(name.to_owned(), port.to_string());
    let text = properties::write(ports.iter().map(|(name, port)| (name.as_str(), port.as_str())));
    if let Err(error) = replace_whole(disk, FILE, text.as_bytes()) {
        tracing::warn!(
            %error,
            port,
            "cannot save the controller's port; the next start will choose another one"
        );
    }

    Ok(listener)
}
