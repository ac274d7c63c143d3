//! The areas for authentication and encryption.

use super::{Area, Parts, RELEASE};

pub(super) const STRANGERS: Area = Area {
    name: "strangers",
    what: "clients that never log in, at listeners with SASL and TLS, until the node has \
           closed them all",
    build: &[RELEASE],
    parts: Parts::Counted {
        total: 200_000,
        count: 20_000,
        run: "conformance/scenarios/hostile/strangers $count 6000 70 $((from + 1))",
    },
};

pub(super) const SECURITY: Area = Area {
    name: "security",
    what: "tokens, every client with every credential, secured directories and clusters; ours \
           and the reference",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["headwater", "apache"],
        run: "conformance/scenarios/security/run $part",
    },
};

pub(super) const KERBEROS: Area = Area {
    name: "kerberos",
    what: "GSSAPI with an MIT KDC, Java, and a cluster mixed with Apache Kafka",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["clients", "tickets", "cluster", "java", "mixed"],
        run: "conformance/scenarios/kerberos/run $part",
    },
};

pub(super) const SIGN_ON: Area = Area {
    name: "sign-on",
    what: "single sign-on to the console with Keycloak, in Chromium",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["keycloak", "base-path"],
        run: "conformance/lib/install kafka && conformance/services/console/run headwater $part",
    },
};

pub(super) const SECURING: Area = Area {
    name: "securing",
    what: "a plaintext cluster gets TLS, SASL and ACLs by the documented steps, under load \
           from librdkafka",
    build: &[RELEASE],
    parts: Parts::Named {
        names: &["start", "server"],
        run: "conformance/scenarios/rolling/run secure $part",
    },
};

pub(super) const X509_LIMBO: Area = Area {
    name: "x509-limbo",
    what: "certificate path validation, compared with the x509-limbo vectors and with Java",
    build: &["cargo test --quiet -p headwater-tls --lib --no-run"],
    parts: Parts::Named { names: &["all"], run: "conformance/oracles/x509-limbo/run" },
};
