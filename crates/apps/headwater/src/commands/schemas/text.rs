//! Formats schemas and compatibility results for a terminal.

use std::time::{Duration, Instant};

use headwater_serdes::SchemaType;
use similar::{Algorithm, ChangeTag, capture_diff_slices_deadline};

/// The time limit for computing a schema diff. After it, each remaining changed region is shown as
/// replaced entirely.
const DIFF_TIME: Duration = Duration::from_secs(2);
const CONTEXT_LINES: usize = 3;

/// Pretty-prints a stored schema. The order of members and the digits of numbers are preserved.
pub fn pretty(format: SchemaType, stored: &str) -> String {
    if format == SchemaType::Protobuf {
        return stored.trim_end().to_owned() + "\n";
    }

    let mut out = String::new();
    let mut depth = 0_usize;
    let mut chars = stored.chars().peekable();
    let new_line = |out: &mut String, depth| out.extend(["\n", &"  ".repeat(depth)]);

    while let Some(c) = chars.next() {
        if matches!(c, '}' | ']') {
            depth = depth.saturating_sub(1);
            new_line(&mut out, depth);
        }
        out.extend(Some(c).filter(|c| !c.is_whitespace()));
        match c {
            '"' => {
                while let Some(c) = chars.next() {
                    out.push(c);
                    match c {
                        '\\' => out.extend(chars.next()),
                        '"' => break,
                        _ => {}
                    }
                }
            }
            '{' | '[' if matches!(chars.peek(), Some('}' | ']')) => out.extend(chars.next()),
            '{' | '[' => {
                depth += 1;
                new_line(&mut out, depth);
            }
            ',' => new_line(&mut out, depth),
            ':' => out.push(' '),
            _ => {}
        }
    }

    out + "\n"
}

/// Returns a diff of two texts: removed lines start with `-` and added lines with `+`, with a few
/// lines of context. Empty if the texts are equal.
pub fn diff(old: &str, new: &str) -> String {
    let lines = marked_lines(&old.lines().collect::<Vec<_>>(), &new.lines().collect::<Vec<_>>());
    let mut out = String::new();
    let mut has_gap = false;
    for (index, (mark, line)) in lines.iter().enumerate() {
        let near =
            &lines[index.saturating_sub(CONTEXT_LINES)..lines.len().min(index + CONTEXT_LINES + 1)];
        if near.iter().all(|(mark, _)| *mark == ' ') {
            has_gap = true;
        } else {
            out += &format!(
                "{}{mark}{line}\n",
                if std::mem::take(&mut has_gap) { "@@\n" } else { "" }
            );
        }
    }
    out
}

/// Marks each line as unchanged, removed or added.
fn marked_lines<'a>(old: &[&'a str], new: &[&'a str]) -> Vec<(char, &'a str)> {
    let operations =
        capture_diff_slices_deadline(Algorithm::Myers, old, new, Some(Instant::now() + DIFF_TIME));
    let mark = |tag| match tag {
        ChangeTag::Equal => ' ',
        ChangeTag::Delete => '-',
        ChangeTag::Insert => '+',
    };
    operations
        .iter()
        .flat_map(|it| it.iter_changes(old, new))
        .map(|change| (mark(change.tag()), change.value()))
        .collect()
}

/// Formats a schema registry's incompatibility `messages` as readable lines, omitting the old
/// schema's text. The messages resemble JSON, but are not valid JSON. Their format is that of
/// Confluent's registry, which has no structured form of them.
pub fn reasons(messages: &[String]) -> String {
    let line = |message: &String| {
        if let Some(version) = message.strip_prefix("{oldSchemaVersion: ") {
            return Some(format!("The old schema is version {}.\n", version.trim_end_matches('}')));
        }
        let Some((_, rest)) = message.split_once(", description:") else {
            return (!message.starts_with("{oldSchema:")
                && !message.starts_with("{validateFields:"))
            .then(|| format!("- {message}\n"));
        };
        let (problem, remedy) = rest.rsplit_once(", additionalInfo:").unwrap_or((rest, ""));
        let sentence = |text: &str| {
            let text = text.strip_suffix('}').unwrap_or(text);
            text.get(1..text.len().saturating_sub(1))
                .filter(|it| !it.is_empty())
                .map(|it| format!(" {it}."))
        };
        Some(format!(
            "-{}\n",
            [problem, remedy].into_iter().filter_map(sentence).collect::<String>()
        ))
    };
    messages.iter().filter_map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_and_numbers_are_printed_as_stored() {
        let printed = pretty(SchemaType::Json, r#"{"b":"{\", [","a":[1.50,{}]}"#);
        assert_eq!(printed, "{\n  \"b\": \"{\\\", [\",\n  \"a\": [\n    1.50,\n    {}\n  ]\n}\n");
    }

    #[test]
    fn a_diff_has_the_changes_and_their_context() {
        let lines = |text: &str| text.chars().map(|c| format!("{c}\n")).collect::<String>();
        assert_eq!(
            diff(&lines("abcdefgh"), &lines("abcdeXgYh")),
            "@@\n c\n d\n e\n-f\n+X\n g\n+Y\n h\n"
        );
        assert_eq!(diff("a\n", "a\n"), "");
    }
}
