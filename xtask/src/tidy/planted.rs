//! Product code names a planted bug only in `planted!`. Deleting those statements leaves the
//! product, and installs do not contain them.

use super::Finding;
use super::source::Source;

const PREFIX: &str = "PlantedBug::";
/// The simulation chooses the bugs, and is no part of the product.
const SIMULATION: &str = "crates/testing/sim/";

/// Checks each place where product code names a bug.
pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    if source.path.starts_with(SIMULATION) {
        return;
    }
    let code = &source.product;
    for (at, _) in code.match_indices(PREFIX) {
        let rest = &code[at + PREFIX.len()..];
        let bug =
            rest.split(|character: char| !character.is_alphanumeric()).next().unwrap_or_default();
        if !matches!(bug, "" | "Nothing") {
            findings.push(Finding {
                path: source.path.clone(),
                line: code[..at].matches('\n').count() + 1,
                rule: "planted",
                what: format!("{bug} must be in a `planted!` statement"),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_accepted(body: &str) -> bool {
        let source =
            Source::new("crates/core/x/src/lib.rs".to_owned(), format!("fn rule() {{\n{body}\n}}"));
        let mut findings = Vec::new();
        check(&source, &mut findings);
        findings.is_empty()
    }

    #[test]
    fn a_statement_that_can_be_deleted_is_accepted() {
        for body in
            ["planted!(selected, A, return 1); 2", "Config { planted: PlantedBug::Nothing }"]
        {
            assert!(is_accepted(body), "{body}");
        }
    }

    #[test]
    fn a_bug_inside_the_true_rule_is_refused() {
        for body in [
            "if planted == PlantedBug::A { return 1; } 2",
            "if planted != PlantedBug::A { commit(); }",
            "if !self.has(PlantedBug::A) { commit(); }",
            "if ready && planted == PlantedBug::A { commit(); }",
            "if planted == PlantedBug::A || ready { commit(); }",
            "if planted == PlantedBug::A { 1 } else { 2 }",
            "if ready { commit(); } else if planted == PlantedBug::A { commit(); }",
            "let waits = planted == PlantedBug::A; if waits { commit(); }",
            "match planted { PlantedBug::A => 1, _ => 2 }",
        ] {
            assert!(!is_accepted(body), "{body}");
        }
    }
}
