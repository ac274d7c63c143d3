//! A planted bug is an `if` statement of its own, without `else`. Deleting those statements leaves the product, so a reader never has
//! to subtract a bug from a safety rule.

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
        let bug = rest.split(|character: char| !character.is_alphanumeric()).next().unwrap_or_default();
        if bug != "Nothing" && !is_statement(code, at) {
            findings.push(Finding {
                path: source.path.clone(),
                line: code[..at].matches('\n').count() + 1,
                rule: "planted",
                what: format!("{bug} must be the first condition of an `if` statement of its own, without `else` or `||`"),
            });
        }
    }
}

/// Whether the bug at `at` is the first condition of a standalone `if` without `else`.
fn is_statement(code: &str, at: usize) -> bool {
    let begin = code[..at].rfind([';', '{', '}']).map_or(0, |before| before + 1);
    let Some(open) = code[at..].find('{').map(|found| at + found) else { return false };
    let before = code[begin..at].trim_start();
    let is_negated = before.starts_with("if !") || before.contains("!=");
    before.starts_with("if ")
        && !is_negated
        && !before.contains("&&")
        && !code[begin..open].contains("||")
        && after_block(&code[open..]).is_some_and(|rest| !rest.trim_start().starts_with("else"))
}

/// The text after the block that starts `code`.
fn after_block(code: &str) -> Option<&str> {
    let mut depth = 0_usize;
    let end = code.find(|character| {
        match character {
            '{' => depth += 1,
            '}' => depth -= 1,
            _ => {}
        }
        depth == 0
    })?;
    Some(&code[end + 1..])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_accepted(body: &str) -> bool {
        let source = Source::new("crates/core/x/src/lib.rs".to_owned(), format!("fn rule() {{\n{body}\n}}"));
        let mut findings = Vec::new();
        check(&source, &mut findings);
        findings.is_empty()
    }

    #[test]
    fn a_statement_that_can_be_deleted_is_accepted() {
        for body in [
            "if planted == PlantedBug::A { return 1; } 2",
            "prepare(); if self.has(PlantedBug::A) && !ready { if late { return; } } commit()",
            "if matches!(planted, PlantedBug::A | PlantedBug::B) { return; }",
            "Config { planted: PlantedBug::Nothing }",
        ] {
            assert!(is_accepted(body), "{body}");
        }
    }

    #[test]
    fn a_bug_inside_the_true_rule_is_refused() {
        for body in [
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
