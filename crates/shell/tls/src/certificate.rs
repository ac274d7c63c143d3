//! Parses certificates, including X.509 v1, which rustls does not read.
//!
//! Names are formatted as in Java (`X500Principal.getName`, RFC 2253), because Kafka's principals
//! are derived from them. As in Java 17, every string type is read as UTF-8.

use std::fmt::Write as _;

use crate::der::{BIT_STRING, Element, INTEGER, OBJECT_IDENTIFIER, SEQUENCE, SET};

/// The OIDs of distinguished name attributes that are printed as a keyword, such as `CN`. Other
/// attributes are printed as OIDs.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.25", "DC"),
    ("0.9.2342.19200300.100.1.1", "UID"),
];

const VERSION: u8 = 0xa0;
/// The DER tags of UTF8String, PrintableString, T61String, IA5String, GeneralString and BMPString.
const TEXTS: [u8; 6] = [0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e];

/// The DER-encoded fields of an X.509 certificate: subject, issuer, public key, signed data and
/// signature.
pub(crate) struct Certificate<'a> {
    /// The certificate's subject: the DER content of its X.509 `Name`.
    pub(crate) subject: &'a [u8],
    /// The issuer's distinguished name: the DER content of the X.509 `Name`.
    pub(crate) issuer: &'a [u8],
    /// The public key, as a whole `SubjectPublicKeyInfo`.
    pub(crate) public_key: &'a [u8],
    /// The `TBSCertificate`, which the signature covers.
    pub(crate) signed: &'a [u8],
    /// The signature algorithm, as the content of an `AlgorithmIdentifier`.
    pub(crate) algorithm: &'a [u8],
    /// The issuer's signature.
    pub(crate) signature: &'a [u8],
}

impl<'a> Certificate<'a> {
    /// Parses a DER certificate; `None` if it is malformed.
    pub(crate) fn read(mut der: &'a [u8]) -> Option<Self> {
        let mut whole = Element::read(&mut der, SEQUENCE)?.content;
        let signed = Element::read(&mut whole, SEQUENCE)?;
        let algorithm = Element::read(&mut whole, SEQUENCE)?.content;
        // The first byte of the BIT STRING is the number of unused bits, which must be 0.
        let signature = Element::read(&mut whole, BIT_STRING)?.content.strip_prefix(&[0])?;
        let (mut parts, signed) = (signed.content, signed.whole);
        if parts.first() == Some(&VERSION) {
            Element::read_any(&mut parts)?;
        }
        Element::read(&mut parts, INTEGER)?;
        Element::read(&mut parts, SEQUENCE)?;
        let issuer = Element::read(&mut parts, SEQUENCE)?.content;
        let _validity = Element::read(&mut parts, SEQUENCE)?;
        let subject = Element::read(&mut parts, SEQUENCE)?.content;
        let public_key = Element::read(&mut parts, SEQUENCE)?.whole;
        Some(Self { subject, issuer, public_key, signed, algorithm, signature })
    }

    /// The subject's distinguished name.
    pub(crate) fn name(&self) -> Option<String> {
        written(self.subject)
    }
}

/// Formats the content of a `Name` (RFC 5280, 4.1.2.4), last RDN first. `None` if it is malformed.
fn written(mut name: &[u8]) -> Option<String> {
    let mut parts = Vec::new();
    while !name.is_empty() {
        let part = Element::read(&mut name, SET)?;
        let mut content = part.content;
        let mut attributes = Vec::new();
        while !content.is_empty() {
            attributes.push(attribute(Element::read(&mut content, SEQUENCE)?.content)?);
        }
        parts.push(attributes.join("+"));
    }
    parts.reverse();
    Some(parts.join(","))
}

fn attribute(mut content: &[u8]) -> Option<String> {
    let number = dotted(Element::read(&mut content, OBJECT_IDENTIFIER)?.content)?;
    let value = Element::read_any(&mut content)?;
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == number);
    match keyword {
        Some((_, keyword)) if TEXTS.contains(&value.tag) => {
            Some(format!("{keyword}={}", escaped(&String::from_utf8_lossy(value.content))))
        }
        _ => {
            let mut text = format!("{}=#", keyword.map_or(&*number, |(_, keyword)| keyword));
            value.whole.iter().for_each(|byte| _ = write!(text, "{byte:02x}"));
            Some(text)
        }
    }
}

/// Escapes like `AVA.toRFC2253String`: spaces only if they are leading or trailing.
fn escaped(text: &str) -> String {
    let is_space = |c: char| c == ' ' || c == '\r';
    let begins = text.len() - text.trim_start_matches(is_space).len();
    let ends = text.trim_end_matches(is_space).len();
    let mut escaped = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        match c {
            '\0' => escaped.push_str("\\00"),
            _ => {
                if ",=+<>#;\"\\".contains(c) || at < begins || at >= ends {
                    escaped.push('\\');
                }
                escaped.push(c);
            }
        }
    }
    escaped
}

/// Formats an OID in dotted notation.
pub(crate) fn dotted(bytes: &[u8]) -> Option<String> {
    let mut text = String::new();
    let mut number = 0_u128;
    for byte in bytes {
        number = number.checked_mul(128)? + u128::from(byte & 0x7f);
        if byte & 0x80 != 0 {
            continue;
        }
        if text.is_empty() {
            // DER encodes the first two components of an object identifier as one number,
            // `40 * first + second`, so split it.
            let first = (number / 40).min(2);
            write!(text, "{first}.{}", number - first * 40).ok()?;
        } else {
            write!(text, ".{number}").ok()?;
        }
        number = 0;
    }
    Some(text).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Encoded names, and the result of Java 17's `new X500Principal(bytes).getName()`.
    const SAID: [(&str, &str); 11] = [
        (
            "310b3009060355040613024445310f300d06035504080c0642617965726e3111300f06035504070c084dc3bc6e6368656e31163014060355040a0c0d4578616d706c652c20496e632e310e300c060355040b0c05612b623d63310e300c06035504030c05616c696365",
            r"CN=alice,OU=a\+b\=c,O=Example\, Inc.,L=München,ST=Bayern,C=DE",
        ),
        (
            "311b301906035504030c1220236c65616420616e6420747261696c2020",
            r"CN=\ \#lead and trail\ \ ",
        ),
        (
            "311d301b06035504030c146122625c633c643e653b66236700680d692a405f",
            "CN=a\\\"b\\\\c\\<d\\>e\\;f\\#g\\00h\ri*@_",
        ),
        (
            "311e300a06035504030c03626f623010060a0992268993f22c6401010c02343231133011060a0992268993f22c6401191603636f6d",
            "DC=com,CN=bob+UID=42",
        ),
        (
            "3114301206092a864886f70d01090116056140622e63310d300b06035504030c046d61696c",
            "CN=mail,1.2.840.113549.1.9.1=#16056140622e63",
        ),
        (
            "310b3009060355040c0c024472310a30080603550405130137310e300c06035504090c055761792031",
            "STREET=Way 1,2.5.4.5=#130137,2.5.4.12=#0c024472",
        ),
        (
            "310f300d06035504031e0600410042263a310b3009060355040314024de4310b3009060355040313024de43111300f06035504031c08000000410001f600",
            "CN=#1c08000000410001f600,CN=M\u{fffd},CN=M\u{fffd},CN=\\00A\\00B&:",
        ),
        (
            "310a3008060355040302012a31143012060d6983f4d5e0a7c1b2d3e4f581010c0175",
            "2.25.591086736753527634083969=#0c0175,CN=#02012a",
        ),
        (
            "3109300706035504030c00310b300906035504030c022020310c300a06035504030c0341ff42",
            "CN=A\u{fffd}B,CN=\\ \\ ,CN=",
        ),
        (
            "310a300806038837030c01763110300e06092b06010401823702010c0177",
            "1.3.6.1.4.1.311.2.1=#0c0177,2.999.3=#0c0176",
        ),
        ("", ""),
    ];

    fn bytes(hex: &str) -> Vec<u8> {
        let digit = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hex");
        (0..hex.len()).step_by(2).map(digit).collect()
    }

    #[test]
    fn names_are_those_of_java() {
        for (hex, name) in SAID {
            assert_eq!(written(&bytes(hex)).as_deref(), Some(name), "{hex}");
        }
        // Also check a distinguished name long enough to need a multi-byte DER length.
        let long = [&bytes("31818d30818a06035504030c8182")[..], &[b'x'; 130]].concat();
        assert_eq!(written(&long), Some(format!("CN={}", "x".repeat(130))));
    }

    #[test]
    fn truncated_names_are_rejected() {
        for (hex, _) in SAID {
            let whole = bytes(hex);
            let part = whole.get(1).map_or(0, |length| usize::from(*length) + 2);
            (1..part).for_each(|end| assert_eq!(written(&whole[..end]), None, "{hex} {end}"));
        }
        for hex in ["3180", "318400000001", "30020600", "31043002060013", "3107300506010c0c00ff"] {
            assert_eq!(written(&bytes(hex)), None, "{hex}");
        }
    }
}
