//! CIDR ranges as the host of an ACL (KIP-1276), with the syntax and messages of Kafka's
//! `CidrUtils`.
//!
//! Every range that Kafka stores must parse here, or a DENY ACL would be ignored. So IPv4 octets
//! may have leading zeros, and an IPv6 address may have brackets and a zone.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::str::FromStr;

/// A range of IPv4 or IPv6 addresses. The address bits after the prefix are ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cidr {
    address: IpAddr,
    prefix_length: u32,
}

/// Why a text is not a CIDR range.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CidrError {
    /// The text, or its address, has the wrong syntax.
    #[error("Could not parse [{0}]")]
    Malformed(String),
    /// An IPv4 octet or prefix length is too large.
    #[error("Value [{value}] not in range [0,{max}]")]
    OutOfRange { value: u32, max: u32 },
    /// The prefix length of an IPv6 range is not a number.
    #[error("Could not parse [{0}] - invalid prefix length")]
    MalformedPrefix(String),
    /// The prefix length of an IPv6 range is not between 0 and 128.
    #[error("Could not parse [{0}] - prefix length must be between 0 and 128")]
    PrefixOutOfRange(String),
    /// An IPv4-mapped address, which no client has: such clients are matched by their IPv4 address.
    #[error("Could not parse [{0}] - not an IPv6 address")]
    Ipv4Mapped(String),
}

impl FromStr for Cidr {
    type Err = CidrError;

    fn from_str(text: &str) -> Result<Self, CidrError> {
        let malformed = || CidrError::Malformed(text.to_owned());
        let (address, prefix) = text.split_once('/').ok_or_else(malformed)?;
        if text.contains(':') {
            let length: i32 =
                prefix.parse().map_err(|_| CidrError::MalformedPrefix(text.to_owned()))?;
            if !(0..=128).contains(&length) {
                return Err(CidrError::PrefixOutOfRange(text.to_owned()));
            }
            let parsed = ipv6(address).ok_or_else(|| CidrError::Malformed(address.to_owned()))?;
            if parsed.to_ipv4_mapped().is_some() {
                return Err(CidrError::Ipv4Mapped(address.to_owned()));
            }
            return Ok(Self { address: parsed.into(), prefix_length: length.cast_unsigned() });
        }
        let (octets, length) = octets(address).zip(decimal(prefix, 2)).ok_or_else(malformed)?;
        let bits = octets
            .into_iter()
            .try_fold(0, |bits, octet| at_most(octet, 255).map(|it| (bits << 8) | it))?;
        Ok(Self { address: Ipv4Addr::from_bits(bits).into(), prefix_length: at_most(length, 32)? })
    }
}

impl Cidr {
    /// Whether the range has the address `host`. An IPv6 range has no IPv4 address, and the
    /// reverse.
    #[must_use]
    pub fn contains(&self, host: &str) -> bool {
        let equal_bits = match self.address {
            IpAddr::V4(range) => host
                .parse()
                .ok()
                .map(|it: Ipv4Addr| (it.to_bits() ^ range.to_bits()).leading_zeros()),
            IpAddr::V6(range) => {
                ipv6(host).map(|it| (it.to_bits() ^ range.to_bits()).leading_zeros())
            }
        };
        equal_bits.is_some_and(|bits| bits >= self.prefix_length)
    }
}

/// Whether the host of an ACL is a CIDR range that has the address `host`.
pub(crate) fn is_in_range(host: &str, pattern: &str) -> bool {
    pattern.contains('/') && pattern.parse().is_ok_and(|range: Cidr| range.contains(host))
}

fn ipv6(text: &str) -> Option<Ipv6Addr> {
    let text = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text);
    text.split_once('%').map_or(text, |(address, _zone)| address).parse().ok()
}

fn octets(text: &str) -> Option<[u32; 4]> {
    let mut parts = text.splitn(4, '.');
    let mut next = || decimal(parts.next()?, 3);
    Some([next()?, next()?, next()?, next()?])
}

fn decimal(text: &str, max_digits: usize) -> Option<u32> {
    text.parse().ok().filter(|_| text.len() <= max_digits && !text.starts_with('+'))
}

fn at_most(value: u32, max: u32) -> Result<u32, CidrError> {
    if value <= max { Ok(value) } else { Err(CidrError::OutOfRange { value, max }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_matched_as_in_kafka() {
        for (host, pattern, expected) in [
            ("10.0.0.0", "10.0.0.0/24", true),
            ("10.0.0.255", "010.000.0.7/24", true),
            ("10.0.1.0", "10.0.0.0/24", false),
            ("10.0.0.1", "::/0", false),
            ("0:0:0:0:0:0:0:1", "0.0.0.0/0", false),
            ("fe80:0:0:0:0:0:0:1%2", "[FE80::%1]/10", true),
            ("10.0.0.1", "10.0.0.1/33", false),
            ("10.0.0.1", "10.0.0.1.1/8", false),
        ] {
            assert_eq!(is_in_range(host, pattern), expected, "{host} in {pattern}");
        }
    }

    #[test]
    fn only_the_bits_of_the_prefix_are_compared() {
        let bits = 0x2001_0db8_85a3_1f70_99de_8a2e_c370_7334_u128;
        let text = |bits: u128, width| match width {
            32 => Ipv4Addr::from_bits(bits as u32).to_string(),
            _ => Ipv6Addr::from_bits(bits).to_string(),
        };
        for width in [32, 128] {
            for length in 0..=width {
                let pattern = format!("{}/{length}", text(bits, width));
                for flipped in 0..width {
                    let host = text(bits ^ (1 << (width - 1 - flipped)), width);
                    assert_eq!(
                        is_in_range(&host, &pattern),
                        flipped >= length,
                        "{host} in {pattern}"
                    );
                }
            }
        }
    }
}
