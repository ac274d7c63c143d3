//! The console: its sources, and its pages in a browser.

use super::{DEFAULTS, RELEASE};
use crate::test::suites::{Area, Crates, Load, Parts, Suite};

pub(super) const ROWS: &[Suite] = &[
    Suite {
        name: "web",
        after: &["install"],
        crates: Crates::Programs(&["crates/services/console"]),
        run: "web/run check",
        ..DEFAULTS
    },
    Suite {
        name: "web-assets",
        after: &["web"],
        crates: Crates::Programs(&["crates/services/console"]),
        run: "web/run compare",
        ..DEFAULTS
    },
    Suite {
        name: "console-pages",
        load: Load::Heavy,
        run: "conformance/services/console/run headwater pages sql",
        full: &[Area {
            name: "console",
            what: "the console in Chromium: a million records and 10,000 topics, the pipeline \
                   under a base path, the tour's failures, and its pages in front of Apache Kafka",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["large", "pipeline", "failures", "clients", "apache"],
                run: "conformance/services/console/run $([ $part = apache ] && echo apache \
                      messages pages || echo headwater $part)",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "console-messages",
        load: Load::Heavy,
        subjects: &["crates/services/console", "crates/core/filter", "crates/core/import"],
        run: "conformance/services/console/run headwater messages",
        ..DEFAULTS
    },
    Suite {
        name: "console-connectors",
        subjects: &["crates/services/console"],
        run: "conformance/services/console/run headwater connectors forms",
        ..DEFAULTS
    },
    Suite {
        name: "console-views",
        subjects: &["crates/services/console"],
        run: "conformance/services/console/run headwater views adoption",
        ..DEFAULTS
    },
    Suite {
        name: "console-sign-on",
        subjects: &["crates/services/console", "crates/services/host"],
        run: "conformance/services/console/run headwater sign-on recipes",
        full: &[Area {
            name: "sign-on",
            what: "single sign-on to the console with Keycloak, in Chromium",
            build: &[RELEASE],
            parts: Parts::Named {
                names: &["keycloak", "base-path"],
                run: "conformance/lib/install kafka && conformance/services/console/run headwater \
                      $part",
            },
        }],
        ..DEFAULTS
    },
    Suite {
        name: "console-clusters",
        subjects: &["crates/services/console"],
        run: "conformance/services/console/run headwater secured outage quorum",
        ..DEFAULTS
    },
];
