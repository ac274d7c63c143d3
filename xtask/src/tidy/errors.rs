//! Refuses `String` as the error type of product code: a caller could neither branch on its kind
//! nor find its cause.

use super::Finding;
use super::source::Source;

/// Path prefixes of programs that only print their errors.
const EXEMPT: &[&str] = &["crates/testing/", "xtask/"];

pub fn check(source: &Source, findings: &mut Vec<Finding>) {
    if EXEMPT.iter().any(|prefix| source.path.starts_with(prefix)) {
        return;
    }
    let code = &source.product;
    for (start, opening) in
        ["Result<", "Ok::<"].into_iter().flat_map(|opening| code.match_indices(opening))
    {
        if second_argument(&code[start + opening.len()..]) == Some("String") {
            let line = code[..=start].lines().count();
            let what = "use an error type with kinds instead of String".to_owned();
            findings.push(Finding { path: source.path.clone(), line, rule: "error", what });
        }
    }
}

/// The second generic argument of a type, given the text after its `<`.
fn second_argument(text: &str) -> Option<&str> {
    let mut depth = 0_usize;
    for (index, character) in text.char_indices() {
        match character {
            '>' if text[..index].ends_with('-') => {}
            '<' | '(' => depth += 1,
            '>' | ')' => depth = depth.checked_sub(1)?,
            ',' if depth == 0 => return text[index + 1..].split([',', '>']).next().map(str::trim),
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn string_is_reported_only_as_the_error_type_of_product_code() {
        for (text, lines) in [
            ("\nfn f() -> Result<(), String>", vec![2]),
            ("Result<\n    (u8, Vec<fn() -> u8>),\n    String,\n>", vec![1]),
            ("Ok::<_, String>(1)", vec![1]),
            ("Result<BTreeMap<String, String>, Error>", vec![]),
            ("(Result<(u8, String)>, String, u8)", vec![]),
            ("#[cfg(test)]\nmod tests { fn f() -> Result<(), String> {} }", vec![]),
        ] {
            let mut findings = Vec::new();
            check(
                &Source::new("crates/core/a/src/a.rs".to_owned(), text.to_owned()),
                &mut findings,
            );
            assert_eq!(
                Vec::from_iter(findings.iter().map(|finding| finding.line)),
                lines,
                "{text}"
            );
        }
    }
}
