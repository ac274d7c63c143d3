//! Certificate policies (RFC 5280, 6.1.3 d to f, 6.1.4 a, b and h to j, 6.1.5).
//!
//! No specific policy is requested, so the only check is that some policy is valid for the whole
//! path if a CA requires an explicit policy. This needs only the deepest level of the RFC's policy
//! tree: the set of policies expected of the next certificate.

use std::collections::BTreeSet;

use rustls::Error;
use x509_parser::extensions::{ParsedExtension, PolicyMapping};

use super::path::Parsed;

/// `anyPolicy`, 2.5.29.32.0.
const ANY_POLICY: &[u8] = &[0x55, 0x1d, 0x20, 0x00];

type Policies<'a> = BTreeSet<&'a [u8]>;

/// The policy counters of RFC 5280: how many more certificates may follow before an explicit policy
/// is required, or policy mapping or `anyPolicy` is inhibited.
struct Countdowns {
    explicit_policy: u32,
    policy_mapping: u32,
    any_policy: u32,
}

/// Checks the certificate policies of a chain. `path` starts with the peer's certificate.
pub(super) fn check_policies(path: &[&Parsed<'_>]) -> Result<(), Error> {
    let mut expected = Policies::from([ANY_POLICY]);
    let mut left =
        Countdowns { explicit_policy: u32::MAX, policy_mapping: u32::MAX, any_policy: u32::MAX };
    for (index, certificate) in path.iter().enumerate().rev() {
        let is_counted = index == 0 || !certificate.is_self_issued();
        expected = valid(&expected, certificate, left.any_policy > 0 || !is_counted);
        if index > 0 {
            for extension in certificate.extensions() {
                if let ParsedExtension::PolicyMappings(mappings) = extension {
                    expected = mapped(&expected, &mappings.mappings, left.policy_mapping > 0)
                        .ok_or_else(|| {
                            certificate.rejected("maps anyPolicy in its policyMappings")
                        })?;
                }
            }
        }
        left.advance(certificate, is_counted);
    }
    // One check at the end covers the whole chain: once the set of valid policies is empty or
    // `explicit_policy` (RFC 5280) reaches zero, it stays that way.
    if left.explicit_policy == 0 && expected.is_empty() {
        return Err(path[0].rejected(
            "has none of the certificatePolicies that the policyConstraints of its CA require",
        ));
    }
    Ok(())
}

/// The policies that are valid down to and including `certificate`.
fn valid<'a>(
    expected: &Policies<'a>,
    certificate: &'a Parsed<'_>,
    any_counts: bool,
) -> Policies<'a> {
    let mut valid = Policies::new();
    for extension in certificate.extensions() {
        let ParsedExtension::CertificatePolicies(policies) = extension else { continue };
        for policy in policies.iter().map(|policy| policy.policy_id.as_bytes()) {
            if policy == ANY_POLICY {
                valid.extend(expected.iter().filter(|_| any_counts));
            } else if expected.contains(policy) || expected.contains(ANY_POLICY) {
                valid.insert(policy);
            }
        }
    }
    valid
}

/// Applies a certificate's policy mappings to the `valid` policies, and returns those expected of
/// the next certificate in the chain. Returns `None` if a mapping uses `anyPolicy`, which is
/// illegal.
fn mapped<'a>(
    valid: &Policies<'a>,
    mappings: &'a [PolicyMapping<'_>],
    is_allowed: bool,
) -> Option<Policies<'a>> {
    let mut kept = valid.clone();
    let mut added = Policies::new();
    for mapping in mappings {
        let from = mapping.issuer_domain_policy.as_bytes();
        let to = mapping.subject_domain_policy.as_bytes();
        if from == ANY_POLICY || to == ANY_POLICY {
            return None;
        }
        kept.remove(from);
        if is_allowed && (valid.contains(from) || valid.contains(ANY_POLICY)) {
            added.insert(to);
        }
    }
    kept.extend(added);
    Some(kept)
}

impl Countdowns {
    fn advance(&mut self, certificate: &Parsed<'_>, is_counted: bool) {
        for left in [&mut self.explicit_policy, &mut self.policy_mapping, &mut self.any_policy] {
            *left = left.saturating_sub(u32::from(is_counted));
        }
        let lower =
            |left: &mut u32, most: Option<u32>| *left = most.map_or(*left, |most| most.min(*left));
        for extension in certificate.extensions() {
            match extension {
                ParsedExtension::PolicyConstraints(constraints) => {
                    lower(&mut self.explicit_policy, constraints.require_explicit_policy);
                    lower(&mut self.policy_mapping, constraints.inhibit_policy_mapping);
                }
                ParsedExtension::InhibitAnyPolicy(inhibit) => {
                    lower(&mut self.any_policy, Some(inhibit.skip_certs))
                }
                _ => {}
            }
        }
    }
}
