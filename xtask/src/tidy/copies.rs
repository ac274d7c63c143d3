//! Refuses private copies of the shared mechanisms in `docs/development/code-map.md`, each
//! recognized by text that it must contain.

use super::Finding;
use super::source::Source;

struct Mechanism {
    is_in: fn(&Line<'_>) -> bool,
    /// Path prefixes of the shared implementation, and of code that cannot use it.
    homes: &'static [&'static str],
    advice: &'static str,
}

/// One line of the fields of [`Source`] with the same names.
struct Line<'a> {
    text: &'a str,
    code: &'a str,
    product: &'a str,
}

const MECHANISMS: &[Mechanism] = &[
    Mechanism {
        // The days of 400 Gregorian years.
        is_in: |line| line.code.contains("146_097") || line.code.contains("146097"),
        homes: &["crates/types/java/"],
        advice: "use the calendar of headwater_java, or jiff",
    },
    Mechanism {
        is_in: |line| line.code.contains("http1::handshake"),
        homes: &["crates/libraries/service-client/"],
        advice: "use the HTTP client of headwater_service_client",
    },
    Mechanism {
        is_in: |line| {
            !line.text.trim_start().starts_with("//") && formats_percent_escape(line.text)
        },
        // Hive leaves non-ASCII characters unescaped, which that crate cannot do. Two tests have
        // the notations of their Java oracles, and the console's tests encode independently of the
        // code that they test.
        homes: &[
            "crates/connectors/connector-s3/src/key.rs",
            "crates/core/connect-data/tests/it/recorded.rs",
            "crates/core/topology/tests/it/script.rs",
            "crates/services/console/tests/it/support.rs",
        ],
        advice: "use the crate percent-encoding",
    },
    Mechanism {
        is_in: |line| line.code.contains("temp_dir()") && !line.product.contains("temp_dir()"),
        // This test checks the cleanup of the system's temporary directory itself.
        homes: &["crates/apps/test-broker/src/folder.rs"],
        advice: "use headwater_testkit::TempDir in tests",
    },
    Mechanism {
        is_in: |line| implements_error(line.product),
        // A derived `source` would return the `Arc` around the cause.
        homes: &["crates/shell/client/src/error.rs", "crates/core/connect-data/src/error.rs"],
        advice: "derive thiserror::Error",
    },
];

/// Whether a format string has a percent sign followed by an argument of two hexadecimal digits.
fn formats_percent_escape(text: &str) -> bool {
    let mut arguments = text.split("%{").skip(1).filter_map(|rest| rest.split_once('}'));
    arguments.any(|(argument, _)| argument.ends_with(":02X") || argument.ends_with(":02x"))
}

fn implements_error(code: &str) -> bool {
    code.trim_start().starts_with("impl")
        && ["error::Error for ", " Error for ", " StdError for "]
            .iter()
            .any(|name| code.contains(name))
}

pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    let mut product = source.product.lines();
    for (index, (text, code)) in source.text.lines().zip(source.code.lines()).enumerate() {
        let line = Line { text, code, product: product.next().unwrap_or_default() };
        for Mechanism { is_in, homes, advice } in MECHANISMS {
            if is_in(&line) && !homes.iter().any(|home| source.path.starts_with(home)) {
                let what = (*advice).to_owned();
                findings.push(Finding {
                    path: source.path.clone(),
                    line: index + 1,
                    rule: "copy",
                    what,
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mechanism_is_reported_outside_of_its_home() {
        let product = "crates/core/a/src/a.rs";
        let test = "crates/core/a/tests/it/a.rs";
        for (path, text, count) in [
            (product, "let era = days / 146_097;", 1),
            (product, "// 146_097 days", 0),
            ("crates/types/java/src/calendar.rs", "let era = days / 146_097;", 0),
            ("crates/libraries/http-client/src/lib.rs", "http1::handshake(io)", 1),
            ("crates/libraries/service-client/src/lib.rs", "http1::handshake(io)", 0),
            (product, concat!("format!(\"%", "{byte:02X}\")"), 1),
            (test, concat!("format!(\"%", "{:02x}\", byte)"), 1),
            (product, "format!(\"%{name} {byte:02x}\")", 0),
            (test, "std::env::temp_dir()", 1),
            (product, "#[cfg(test)]\nmod tests { fn f() { temp_dir(); } }", 1),
            (product, "std::env::temp_dir()", 0),
            (product, "impl std::error::Error for A {}", 1),
            (product, "impl<T> Error for A<T> {}", 1),
            (product, "impl serde::de::Error for A {}", 0),
            (product, "impl From<Error> for A {}", 0),
        ] {
            let mut findings = Vec::new();
            check(&Source::new(path.to_owned(), text.to_owned()), &mut findings);
            assert_eq!(findings.len(), count, "{path}: {text}");
        }
    }
}
