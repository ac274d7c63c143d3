//! Compares certificate verification with the x509-limbo test vectors.
//!
//! `conformance/oracles/x509-limbo/run` writes the cases, with Java's verdicts, and runs this test.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::Error;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier as _;

use crate::client::ServerVerifier;
use crate::trust::{Authorities, ClientVerifier};

const DIFFERENCES: &str = include_str!("../../../testdata/limbo-differences.txt");

struct Case<'a> {
    id: &'a str,
    is_valid: bool,
    is_client: bool,
    time: UnixTime,
    server_name: Option<&'a str>,
    trusted: Vec<CertificateDer<'static>>,
    chain: Vec<CertificateDer<'static>>,
    java_verdict: &'a str,
}

impl<'a> Case<'a> {
    fn parse(line: &'a str) -> Self {
        let columns: Vec<&str> = line.split('\t').collect();
        let [id, expected, role, seconds, name, trusted, chain, java_verdict] =
            columns.try_into().expect("eight columns");
        let certificates = |column: &str| {
            column
                .split_whitespace()
                .map(|it| STANDARD.decode(it).expect("Base64").into())
                .collect()
        };

        Self {
            id,
            is_valid: expected == "SUCCESS",
            is_client: role == "CLIENT",
            time: UnixTime::since_unix_epoch(Duration::from_secs(seconds.parse().expect("a time"))),
            server_name: (!name.is_empty()).then_some(name),
            trusted: certificates(trusted),
            chain: certificates(chain),
            java_verdict,
        }
    }

    fn verify(&self) -> Result<(), Error> {
        let authorities = Authorities::of(self.trusted.clone());
        let (peer, intermediates) = self.chain.split_first().expect("a certificate");
        if self.is_client {
            let verifier = ClientVerifier::new(&authorities, true);
            return verifier.verify_client_cert(peer, intermediates, self.time).map(drop);
        }

        let name = ServerName::try_from(self.server_name.unwrap_or("localhost"))
            .map_err(|_| Error::UnsupportedNameType)?;
        let verifier = ServerVerifier { authorities, checks_names: self.server_name.is_some() };
        verifier.verify_server_cert(peer, intermediates, &name, &[], self.time).map(drop)
    }

    /// The section of the list of differences in which the case belongs, if any.
    fn section(&self, is_accepted: bool) -> Option<&'static str> {
        let section = match (is_accepted, self.java_verdict == "SUCCESS") {
            (true, true) => "[accepted, as in Java]",
            (true, false) => "[accepted, unlike in Java]",
            (false, false) => "[rejected, as in Java]",
            (false, true) => "[rejected, unlike in Java]",
        };
        (is_accepted != self.is_valid).then_some(section)
    }
}

/// The section of each listed case.
fn listed_differences() -> BTreeMap<&'static str, &'static str> {
    let mut listed = BTreeMap::new();
    let mut section = "";
    for line in DIFFERENCES.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with('[') {
            section = line;
        } else {
            assert_eq!(listed.insert(line, section), None, "{line} is listed twice");
        }
    }
    listed
}

#[test]
#[ignore = "needs the x509-limbo vectors"]
fn verdicts_differ_from_x509_limbo_only_as_listed() {
    let path = std::env::var("HEADWATER_LIMBO_CASES").expect("HEADWATER_LIMBO_CASES is set");
    let cases = std::fs::read_to_string(path).expect("the file of cases");
    let mut listed = listed_differences();

    let mut wrong = Vec::new();
    for case in cases.lines().map(Case::parse) {
        let verdict = case.verify();
        let section = case.section(verdict.is_ok());
        if section != listed.remove(case.id) {
            let section = section.unwrap_or("no section");
            wrong.push(format!(
                "{} belongs in {section}: {verdict:?}; Java: {}",
                case.id, case.java_verdict
            ));
        }
    }

    wrong.extend(listed.keys().map(|id| format!("{id} is listed, but is not among the cases")));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
