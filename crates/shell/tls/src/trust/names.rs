//! Names in certificates: how they are compared, whether a CA may issue them (RFC 5280, 4.2.1.10),
//! and whether they are a server's.

use std::mem::discriminant;
use std::net::IpAddr;

use rustls::pki_types::ServerName;
use rustls::{CertificateError, Error};
use unicode_normalization::UnicodeNormalization as _;
use x509_parser::asn1_rs::Tag;
use x509_parser::extensions::{GeneralName, GeneralSubtree, ParsedExtension};
use x509_parser::x509::{AttributeTypeAndValue, X509Name};

use super::Role;
use super::path::Parsed;

/// A distinguished name normalized for comparison (RFC 5280, 7.1), so that differences in string
/// type, Unicode form, case and repeated spaces are ignored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CanonicalName(Vec<Vec<Attribute>>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Attribute {
    kind: Vec<u8>,
    /// The normalized text, or the raw bytes of a value that is not text.
    value: Result<String, Vec<u8>>,
}

impl CanonicalName {
    pub(super) fn of(name: &X509Name<'_>) -> Self {
        Self::decoded(name, text)
    }

    /// Decodes a distinguished name as for a Kafka principal, where every string type is read as
    /// UTF-8 (`certificate.rs`).
    fn of_principal(name: &X509Name<'_>) -> Self {
        Self::decoded(name, |it| Some(String::from_utf8_lossy(it.as_slice()).into_owned()))
    }

    fn decoded(
        name: &X509Name<'_>,
        decode: fn(&AttributeTypeAndValue<'_>) -> Option<String>,
    ) -> Self {
        let attribute = |it: &AttributeTypeAndValue<'_>| {
            let value =
                decode(it).map(|text| normalized(&text)).ok_or_else(|| it.as_slice().to_vec());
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

/// Decodes the value of a distinguished name attribute as text; `None` if it is not a valid ASN.1
/// string.
fn text(attribute: &AttributeTypeAndValue<'_>) -> Option<String> {
    let bytes = attribute.as_slice();
    let code_points = |width: usize| -> Option<String> {
        let units = bytes.chunks(width).map(|unit| {
            char::from_u32(unit.iter().fold(0, |code, byte| code << 8 | u32::from(*byte)))
                .filter(|_| unit.len() == width)
        });
        units.collect()
    };
    match attribute.attr_value().tag() {
        // Decode Teletex, General and Visible strings as Latin-1, as OpenSSL does.
        Tag::TeletexString | Tag::GeneralString | Tag::VisibleString => code_points(1),
        Tag::BmpString => code_points(2),
        Tag::UniversalString => code_points(4),
        _ => attribute.as_str().ok().map(str::to_owned),
    }
}

fn normalized(text: &str) -> String {
    let folded: String =
        text.nfkd().flat_map(char::to_uppercase).flat_map(char::to_lowercase).nfkd().collect();
    folded.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Whether DNS name constraints apply to a CN. For a server they apply if [`check_server_name`]
/// could match the CN. For a client, as in Java, they apply only if the CN is a valid host name,
/// which `svc_orders` and `Alice Smith` are not.
fn is_host_name(name: &str, role: Role) -> bool {
    let has_only = |others: &[u8]| {
        name.bytes().all(|byte| byte.is_ascii_alphanumeric() || others.contains(&byte))
    };
    match role {
        Role::Server => has_only(b"-._*"),
        Role::Client => {
            has_only(b"-.")
                && name.split('.').all(|label| !label.is_empty() && !label.starts_with('-'))
        }
    }
}

impl<'a> Parsed<'a> {
    pub(super) fn alternative_names(&self) -> impl Iterator<Item = &GeneralName<'a>> {
        self.extensions().flat_map(|extension| match extension {
            ParsedExtension::SubjectAlternativeName(names) => names.general_names.as_slice(),
            _ => &[],
        })
    }

    /// The certificate's CN, for use as a host name; `None` if its subjectAltName has a DNS name.
    fn common_name_as_host(&self) -> Option<&str> {
        let has_host = self.alternative_names().any(|name| matches!(name, GeneralName::DNSName(_)));
        self.x509.subject().iter_common_name().last().filter(|_| !has_host)?.as_str().ok()
    }
}

/// Checks a certificate's names against the name constraints of a CA in its chain. If `peer` gives
/// the certificate's role, its CN is also checked as a DNS name if it could be a host name.
pub(super) fn check_constraints(
    ca: &Parsed<'_>,
    certificate: &Parsed<'_>,
    peer: Option<Role>,
) -> Result<(), Error> {
    let constraints = ca
        .x509
        .name_constraints()
        .map_err(|_| ca.rejected("has nameConstraints that cannot be read"))?;
    let Some(constraints) = constraints.map(|extension| extension.value) else { return Ok(()) };

    let subject = certificate.x509.subject();
    let mut names: Vec<GeneralName<'_>> = certificate.alternative_names().cloned().collect();
    names.extend(subject.iter().next().map(|_| GeneralName::DirectoryName(subject.clone())));
    names.extend(
        subject.iter_email().filter_map(|it| it.as_str().ok()).map(GeneralName::RFC822Name),
    );
    let host = certificate
        .common_name_as_host()
        .filter(|name| peer.is_some_and(|role| is_host_name(name, role)));
    names.extend(host.map(GeneralName::DNSName));

    for name in &names {
        let same_type =
            |subtrees: &Option<Vec<GeneralSubtree<'_>>>, test: Test| -> Vec<Option<bool>> {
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

/// A function that matches a certificate name against a name constraint of the same type. `None`
/// means that they cannot be compared, which rejects the name.
type Test = fn(&GeneralName<'_>, &GeneralName<'_>) -> Option<bool>;

fn is_within(name: &GeneralName<'_>, base: &GeneralName<'_>) -> Option<bool> {
    use GeneralName::{DNSName, DirectoryName, IPAddress, RFC822Name, URI};

    match (name, base) {
        (DirectoryName(name), DirectoryName(base)) => {
            Some(CanonicalName::of(name).0.starts_with(&CanonicalName::of(base).0))
        }
        (DNSName(name), DNSName(base)) => Some(
            base.is_empty()
                || is_host_within(name, base)
                || is_host_within(name, &format!(".{base}")),
        ),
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
        (RFC822Name(name), RFC822Name(base)) if base.contains('@') => {
            Some(name.eq_ignore_ascii_case(base))
        }
        (RFC822Name(name), RFC822Name(base)) => {
            Some(is_host_within(name.rsplit_once('@')?.1, base))
        }
        (URI(uri), URI(base)) => {
            let authority = uri.split_once("://")?.1.split(['/', '?', '#']).next()?;
            Some(is_host_within(authority.rsplit('@').next()?.split(':').next()?, base))
        }
        _ => None,
    }
}

/// Whether a certificate name overlaps the name constraint `base`. Beyond the matches of
/// [`is_within`], a wildcard name overlaps each host that it matches, and a distinguished name is
/// also compared in the decoded form that becomes the Kafka principal.
fn overlaps(name: &GeneralName<'_>, base: &GeneralName<'_>) -> Option<bool> {
    match (name, base) {
        (GeneralName::DNSName(pattern), GeneralName::DNSName(host))
            if matches_host(pattern, host) =>
        {
            Some(true)
        }
        (GeneralName::DirectoryName(name), GeneralName::DirectoryName(base))
            if CanonicalName::of_principal(name).0.starts_with(&CanonicalName::of(base).0) =>
        {
            Some(true)
        }
        _ => is_within(name, base),
    }
}

/// Whether `host` matches the name constraint `base`. A constraint with a leading dot matches its
/// subdomains; any other matches one host.
fn is_host_within(host: &str, base: &str) -> bool {
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    let base = base.to_ascii_lowercase();
    if base.starts_with('.') { host.ends_with(&base) } else { host == base }
}

/// Whether a name in a certificate, whose first label may be `*`, matches a host.
fn matches_host(pattern: &str, host: &str) -> bool {
    let host = host.strip_suffix('.').unwrap_or(host);
    match (pattern.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, of_host))) => {
            domain.contains('.') && domain.eq_ignore_ascii_case(of_host)
        }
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

/// Whether a server's certificate has the name by which the client addressed it
/// (`sun.security.util.HostnameChecker`).
pub(super) fn check_server_name(
    certificate: &Parsed<'_>,
    expected: &ServerName<'_>,
) -> Result<(), Error> {
    let common_name = certificate.common_name_as_host().map(GeneralName::DNSName);
    let is_of_host = |name: &&GeneralName<'_>| {
        matches!(name, GeneralName::DNSName(_) | GeneralName::IPAddress(_))
    };
    let mut names: Vec<GeneralName<'_>> =
        certificate.alternative_names().filter(is_of_host).cloned().collect();
    names.extend(common_name);
    let matches = |name: &GeneralName<'_>| match (name, expected) {
        (GeneralName::DNSName(pattern), ServerName::DnsName(host)) => {
            matches_host(pattern, host.as_ref())
        }
        (GeneralName::IPAddress(bytes), ServerName::IpAddress(address)) => {
            ip_address(bytes) == Some(IpAddr::from(*address))
        }
        _ => false,
    };
    if names.iter().any(matches) {
        return Ok(());
    }
    let presented = names.iter().map(|name| format!("{:?}", shown(name))).collect();
    Err(CertificateError::NotValidForNameContext { expected: expected.to_owned(), presented }
        .into())
}

#[cfg(test)]
mod tests {
    use x509_parser::prelude::FromDer as _;

    use super::*;
    use crate::der::{OBJECT_IDENTIFIER, SEQUENCE, SET, element};

    #[test]
    fn an_excluded_name_matches_in_every_string_type_that_gives_the_same_principal() {
        fn name(der: &[u8]) -> GeneralName<'_> {
            GeneralName::DirectoryName(X509Name::from_der(der).expect("a name").1)
        }
        let unit = |tag: u8, value: &str| {
            let attribute = element(
                SEQUENCE,
                &[
                    &element(OBJECT_IDENTIFIER, &[&[0x55, 4, 11]]),
                    &element(tag, &[value.as_bytes()]),
                ],
            );
            element(SEQUENCE, &[&element(SET, &[&attribute])])
        };
        for tag in [0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e] {
            for (value, excluded) in
                [("admins", "admins"), ("büros", "büros"), ("guests", "admins")]
            {
                let verdict = overlaps(&name(&unit(tag, value)), &name(&unit(0x0c, excluded)));
                assert_eq!(verdict, Some(value == excluded), "{tag} {value}");
            }
        }
    }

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
