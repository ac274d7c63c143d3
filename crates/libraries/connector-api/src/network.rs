//! Tells the Internet from private networks.
//!
//! Unless its user has chosen how a connection is protected, a connector requires TLS and a
//! verified certificate from a database at a public address. Servers in containers and private
//! networks seldom have such a certificate, so their protocol's usual default applies.

use std::io;
use std::net::IpAddr;

/// Why a connection has required TLS although no setting asked for it. The caller adds its
/// settings.
pub const PUBLIC_ADDRESS: &str = "a server at a public address needs TLS, with a \
    certificate that a trusted CA has issued for it";

/// Whether the traffic to this address may cross the Internet.
#[must_use]
pub fn is_public(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => {
            // The shared range of RFC 6598, the benchmarking range of RFC 2544 and the reserved
            // class E are not routed either. Container platforms and VPNs use them.
            let is_unrouted = matches!(
                address.octets(),
                [0 | 240.., ..] | [100, 64..128, ..] | [198, 18 | 19, ..]
            );
            !(is_unrouted
                || address.is_loopback()
                || address.is_private()
                || address.is_link_local())
        }
        IpAddr::V6(address) => {
            !(address.is_unspecified()
                || address.is_loopback()
                || address.is_unique_local()
                || address.is_unicast_link_local())
        }
    }
}

/// The addresses of a host name or an IP address.
///
/// # Errors
/// The name cannot be resolved.
pub async fn resolve(host: &str) -> io::Result<Vec<IpAddr>> {
    Ok(tokio::net::lookup_host((host, 0)).await?.map(|address| address.ip()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_outside_the_private_ranges_are_public() {
        let private = "127.0.0.1 10.255.0.1 172.16.0.1 172.31.0.1 192.168.1.1 169.254.1.1 \
                       100.64.0.1 100.127.0.1 198.19.0.1 240.0.0.1 0.0.0.0 ::1 fd00::1 fe80::1 \
                       ::ffff:10.0.0.1";
        let public = "203.0.113.1 172.15.0.1 172.32.0.1 100.63.0.1 100.128.0.1 198.20.0.1 11.0.0.1 \
                      2001:db8::1 64:ff9b::cb00:7101 ::ffff:203.0.113.1";

        for (addresses, expected) in [(private, false), (public, true)] {
            for address in addresses.split(' ') {
                assert_eq!(is_public(address.parse().expect(address)), expected, "{address}");
            }
        }
    }
}
