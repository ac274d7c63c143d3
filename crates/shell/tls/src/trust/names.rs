//! Names in certificates: how they are compared, whether a CA may issue them (RFC 5280, 4.2.1.10), and whether they are a server's.

use std::mem::discriminant;
use std::net::IpAddr;

use rustls::pki_types::ServerName;
use rustls::{CertificateError, Error};
use x509_parser::extensions::{GeneralName, GeneralSubtree, ParsedExtension};
use x509_parser::x509::{AttributeTypeAndValue, X509Name};

use super::path::Parsed;

/// A distinguished name in the form in which Java compares it: text without regard to its encoding, case and repeated spaces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CanonicalName(Vec<Vec<Attribute>>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Attribute {
    kind: Vec<u8>,
    /// The bytes where it is not text.
    value: Result<String, Vec<u8>>,
}

impl CanonicalName {
    pub(super) fn of(name: &X509Name<'_>) -> Self {
        let attribute = |it: &AttributeTypeAndValue<'_>| {
            let words = it.as_str().map(|text| text.split_whitespace().collect::<Vec<_>>().join(" "));
            let value = words.map(|text| text.to_lowercase()).map_err(|_| it.as_slice().to_vec());
            Attribute { kind: it.attr_type().as_bytes().to_vec(), value }
        };
        let parts = name.iter().map(|part| {
            let mut attributes: Vec<Attribute> = part.iter().map(attribute).collect();
            attributes.sort();
            attributes
        });
        Self(parts.collect())
    }
}

impl<'a> Parsed<'a> {
    pub(super) fn alternative_names(&self) -> impl Iterator<Item = &GeneralName<'a>> {
        self.extensions().flat_map(|extension| match extension {
            ParsedExtension::SubjectAlternativeName(names) => names.general_names.as_slice(),
            _ => &[],
        })
    }

    /// The CN counts as a host name where the subjectAltName has none.
    fn common_name_as_host(&self) -> Option<&str> {
        let has_host = self.alternative_names().any(|name| matches!(name, GeneralName::DNSName(_)));
        self.x509.subject().iter_common_name().last().filter(|_| !has_host)?.as_str().ok()
    }
}

/// Checks the names of a certificate against the name constraints of a CA above it. `with_common_name` treats the CN as a host name.
pub(super) fn check_constraints(
    ca: &Parsed<'_>,
    certificate: &Parsed<'_>,
    with_common_name: bool,
) -> Result<(), Error> {
    let constraints =
        ca.x509.name_constraints().map_err(|_| ca.rejected("has nameConstraints that cannot be read"))?;
    let Some(constraints) = constraints.map(|extension| extension.value) else { return Ok(()) };
    let subject = certificate.x509.subject();
    let mut names: Vec<GeneralName<'_>> = certificate.alternative_names().cloned().collect();
    names.extend(subject.iter().next().map(|_| GeneralName::DirectoryName(subject.clone())));
    names.extend(subject.iter_email().filter_map(|it| it.as_str().ok()).map(GeneralName::RFC822Name));
    // A CN such as "Alice Smith" cannot match a host name, so it is not constrained as one.
    let is_host =
        |name: &&str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._*".contains(&byte));
    names.extend(
        certificate
            .common_name_as_host()
            .filter(|_| with_common_name)
            .filter(is_host)
            .map(GeneralName::DNSName),
    );
    for name in &names {
        let same_type = |subtrees: &Option<Vec<GeneralSubtree<'_>>>, test: Test| -> Vec<Option<bool>> {
            let bases = subtrees.iter().flatten().map(|subtree| &subtree.base);
            bases
                .filter(|base| discriminant(*base) == discriminant(name))
                .map(|base| test(name, base))
                .collect()
        };
        let permitted = same_type(&constraints.permitted_subtrees, is_within);
        let excluded = same_type(&constraints.excluded_subtrees, overlaps);
        let is_permitted = permitted.is_empty() || permitted.contains(&Some(true));
        if !is_permitted || excluded.iter().any(|verdict| *verdict != Some(false)) {
            let name = shown(name);
            return Err(certificate.rejected(format_args!(
                "has the name {name:?}, which the nameConstraints of its CA do not allow"
            )));
        }
    }
    Ok(())
}

/// Compares a name with the base of a subtree of the same type. `None` if that is not possible, which rejects the name.
type Test = fn(&GeneralName<'_>, &GeneralName<'_>) -> Option<bool>;

fn is_within(name: &GeneralName<'_>, base: &GeneralName<'_>) -> Option<bool> {
    use GeneralName::{DNSName, DirectoryName, IPAddress, RFC822Name, URI};
    match (name, base) {
        (DirectoryName(name), DirectoryName(base)) => {
            Some(CanonicalName::of(name).0.starts_with(&CanonicalName::of(base).0))
        }
        (DNSName(name), DNSName(base)) => {
            Some(base.is_empty() || is_host_within(name, base) || is_host_within(name, &format!(".{base}")))
        }
        (IPAddress(address), IPAddress(base)) => Some(
            base.len() == 2 * address.len() && {
                let (network, mask) = base.split_at(address.len());
                address
                    .iter()
                    .zip(network)
                    .zip(mask)
                    .all(|((byte, network), mask)| byte & mask == network & mask)
            },
        ),
        (RFC822Name(name), RFC822Name(base)) if base.contains('@') => Some(name.eq_ignore_ascii_case(base)),
        (RFC822Name(name), RFC822Name(base)) => Some(is_host_within(name.rsplit_once('@')?.1, base)),
        (URI(uri), URI(base)) => {
            let authority = uri.split_once("://")?.1.split(['/', '?', '#']).next()?;
            Some(is_host_within(authority.rsplit('@').next()?.split(':').next()?, base))
        }
        _ => None,
    }
}

/// As [`is_within`], but a wildcard also overlaps each name that it matches.
fn overlaps(name: &GeneralName<'_>, base: &GeneralName<'_>) -> Option<bool> {
    match (name, base) {
        (GeneralName::DNSName(pattern), GeneralName::DNSName(host)) if matches_host(pattern, host) => {
            Some(true)
        }
        _ => is_within(name, base),
    }
}

/// A base with a leading dot stands for its subdomains, any other for one host.
fn is_host_within(host: &str, base: &str) -> bool {
    let (host, base) = (host.trim_end_matches('.').to_ascii_lowercase(), base.to_ascii_lowercase());
    if base.starts_with('.') { host.ends_with(&base) } else { host == base }
}

/// Whether a name in a certificate, whose first label may be `*`, matches a host.
fn matches_host(pattern: &str, host: &str) -> bool {
    let host = host.strip_suffix('.').unwrap_or(host);
    match (pattern.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, of_host))) => domain.contains('.') && domain.eq_ignore_ascii_case(of_host),
        _ => pattern.eq_ignore_ascii_case(host),
    }
}

fn ip_address(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
}

fn shown(name: &GeneralName<'_>) -> String {
    match name {
        GeneralName::DNSName(text) | GeneralName::RFC822Name(text) | GeneralName::URI(text) => {
            (*text).to_owned()
        }
        GeneralName::DirectoryName(name) => name.to_string(),
        GeneralName::IPAddress(bytes) => {
            ip_address(bytes).map_or_else(|| name.to_string(), |it| it.to_string())
        }
        _ => name.to_string(),
    }
}

/// Whether a server's certificate has the name by which the client addressed it (`sun.security.util.HostnameChecker`).
pub(super) fn check_server_name(certificate: &Parsed<'_>, expected: &ServerName<'_>) -> Result<(), Error> {
    let common_name = certificate.common_name_as_host().map(GeneralName::DNSName);
    let is_of_host =
        |name: &&GeneralName<'_>| matches!(name, GeneralName::DNSName(_) | GeneralName::IPAddress(_));
    let mut names: Vec<GeneralName<'_>> =
        certificate.alternative_names().filter(is_of_host).cloned().collect();
    names.extend(common_name);
    let matches = |name: &GeneralName<'_>| match (name, expected) {
        (GeneralName::DNSName(pattern), ServerName::DnsName(host)) => matches_host(pattern, host.as_ref()),
        (GeneralName::IPAddress(bytes), ServerName::IpAddress(address)) => {
            ip_address(bytes) == Some(IpAddr::from(*address))
        }
        _ => false,
    };
    if names.iter().any(matches) {
        return Ok(());
    }
    let presented = names.iter().map(|name| format!("{:?}", shown(name))).collect();
    Err(CertificateError::NotValidForNameContext { expected: expected.to_owned(), presented }.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_matches_one_label_under_a_domain_of_at_least_two() {
        for (pattern, host, matches) in [
            ("kafka.example.com", "KAFKA.example.com.", true),
            ("*.example.com", "kafka.example.com", true),
            ("*.example.com", "a.kafka.example.com", false),
            ("*.example.com", "example.com", false),
            ("*.com", "example.com", false),
            ("*", "localhost", false),
            ("k*.example.com", "kafka.example.com", false),
        ] {
            assert_eq!(matches_host(pattern, host), matches, "{pattern} {host}");
        }
    }
}
