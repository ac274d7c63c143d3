//! Limits the length of files and functions. Generated code is exempt.
//!
//! Only lines of code count, so that no limit is a reason to remove a blank line or a comment.

use super::Finding;
use super::source::{Source, item_end};

/// Longest file, in lines of code.
const FILE_LINES: usize = 650;
/// Longest function, in lines of code.
const FUNCTION_LINES: usize = 90;

/// Measures a file and its functions.
pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    if source.generated {
        return;
    }
    let mut find =
        |line, rule, what| findings.push(Finding { path: source.path.clone(), line, rule, what });
    let lines = code_lines(&source.code);
    if lines > FILE_LINES {
        find(0, "file-size", format!("{lines} lines of code; move an operation to its own file"));
    }
    for (line, name, length) in functions(&source.product) {
        if length > FUNCTION_LINES {
            find(line, "function-size", format!("{name} has {length} lines of code"));
        }
    }
}

/// Counts the lines that are not empty in code whose comments are blanked.
fn code_lines(code: &str) -> usize {
    code.lines().filter(|line| !line.trim().is_empty()).count()
}

/// First line, name and length of each function.
fn functions(code: &str) -> Vec<(usize, String, usize)> {
    let mut functions = Vec::new();
    let mut from = 0;
    while let Some(found) = code[from..].find("fn ") {
        let start = from + found;
        from = start + 3;
        let before = code[..start].chars().next_back();
        let name: String =
            code[from..].chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
        // `fn (` is a type, `_fn ` the end of another word.
        if name.is_empty() || before.is_some_and(|c| c.is_alphanumeric() || c == '_') {
            continue;
        }
        let end = item_end(code.as_bytes(), start);
        let first = code[..start].matches('\n').count() + 1;
        functions.push((first, name, code_lines(&code[start..end])));
    }
    functions
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: String) -> Vec<(usize, &'static str)> {
        let mut findings = Vec::new();
        check(&Source::new("crates/core/x/src/a.rs".to_owned(), text), &mut findings);
        findings.iter().map(|it| (it.line, it.rule)).collect()
    }

    #[test]
    fn a_function_is_measured_without_its_comments_and_blank_lines() {
        let file = |statements| {
            let body = "    // The reason.\n    let x = 1;\n\n".repeat(statements);
            format!("fn short() {{}}\n\nfn long(f: fn (u8) -> u8) -> [u8; 2] {{\n{body}}}\n")
        };

        assert_eq!(found(file(FUNCTION_LINES - 2)), []);
        assert_eq!(found(file(FUNCTION_LINES - 1)), [(3, "function-size")]);
    }

    #[test]
    fn a_long_file_is_found_unless_generated() {
        let file = |items| "/// The purpose.\nmod a;\n\n".repeat(items);

        assert_eq!(found(file(FILE_LINES)), []);
        assert_eq!(found(file(FILE_LINES + 1)), [(0, "file-size")]);
        assert_eq!(found(format!("// by xtask codegen\n{}", file(FILE_LINES + 1))), []);
    }
}
