//! Keeps system-specific code in the runtime's `os` module. A path below `/proc` compiles for
//! macOS, and fails only when it is used.

use super::Finding;
use super::source::Source;

/// Test tools run only on Linux.
const EXEMPT: &[&str] = &["crates/shell/runtime/src/os/", "crates/testing/", "xtask/"];
const TOKENS: &[&str] = &["\"/proc/", "\"/sys/", "target_os", "os::linux"];

pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    if EXEMPT.iter().any(|path| source.path.starts_with(path)) {
        return;
    }
    // `product` has no string contents, so it only selects the lines.
    for (index, (line, product)) in source.text.lines().zip(source.product.lines()).enumerate() {
        if !product.trim().is_empty()
            && let Some(token) = TOKENS.iter().find(|token| line.contains(**token))
        {
            let what = format!("`{token}`: add a function to headwater_runtime::os");
            findings.push(Finding {
                path: source.path.clone(),
                line: index + 1,
                rule: "portability",
                what,
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_product_code_outside_of_the_os_module_is_reported() {
        let text = "// target_os\nfn f() { read(\"/proc/1\"); }\n#[cfg(test)]\nmod tests { fn g() \
                    { read(\"/proc/1\"); } }\n";
        let mut findings = Vec::new();
        for path in ["crates/apps/tools/src/a.rs", "crates/shell/runtime/src/os/a.rs"] {
            check(&Source::new(path.to_owned(), text.to_owned()), &mut findings);
        }
        assert_eq!(Vec::from_iter(findings.iter().map(|it| it.line)), [2]);
    }
}
