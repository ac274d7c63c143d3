//! Authentication, encryption and authorization.

use super::{BROKER, DEFAULTS, RELEASE};
use crate::test::suites::{Area, Parts, Suite};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "logins",
        subjects: &[
            "crates/core/login",
            "crates/core/security",
            "crates/shell/tls",
            "crates/shell/oauth",
        ],
        run: "conformance/oracles/logins/run headwater",
        full: &[Area {
            name: "x509-limbo",
            what: "certificate path validation, compared with the x509-limbo vectors and with \
                   Java",
            build: &["cargo test --quiet -p headwater-tls --lib --no-run"],
            parts: Parts::Named { names: &["all"], run: "conformance/oracles/x509-limbo/run" },
        }],
        ..BROKER
    },
    Suite {
        name: "security",
        subjects: &[
            "crates/core/login",
            "crates/core/security",
            "crates/shell/tls",
            "crates/shell/oauth",
        ],
        run: "conformance/scenarios/security/run headwater bearer delegation",
        full: &[
            Area {
                name: "security",
                what: "tokens, every client with every credential, secured directories and \
                       clusters; ours and the reference",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["headwater", "apache"],
                    run: "conformance/scenarios/security/run $part",
                },
            },
            Area {
                name: "securing",
                what: "a plaintext cluster gets TLS, SASL and ACLs by the documented steps, under \
                       load from librdkafka",
                build: &[RELEASE],
                parts: Parts::Named {
                    names: &["start", "server"],
                    run: "conformance/scenarios/rolling/run secure $part",
                },
            },
        ],
        ..BROKER
    },
    Suite {
        name: "kerberos",
        subjects: &["crates/core/login", "crates/core/security", "crates/shell/runtime/src/gssapi"],
        run: "conformance/scenarios/kerberos/run clients tickets",
        full: &[Area {
            name: "kerberos",
            what: "GSSAPI with an MIT KDC, Java, and a cluster mixed with Apache Kafka",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["clients", "tickets", "cluster", "java", "mixed"],
                run: "conformance/scenarios/kerberos/run $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "acls",
        subjects: &["crates/core/security", "crates/core/audit", "crates/shell/broker/src/api"],
        run: "conformance/oracles/acls/run headwater",
        ..BROKER
    },
];
