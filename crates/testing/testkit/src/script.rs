//! Scripts: text files of commands and their expected output. `UPDATE=1` rewrites the output;
//! review the diff before committing it.
//!
//! Empty lines and lines that begin with `#` are comments.

use std::path::Path;

/// How a script separates output from commands.
#[derive(Clone, Copy, Debug)]
pub enum Format {
    /// In the test script, each command is followed by its expected output, indented by this many
    /// spaces.
    Indented(usize),
    /// Each script entry is a command of one or more lines, a `----` line, and the expected output
    /// up to the next empty line.
    Dashes,
    /// Commands begin with `> `; other lines are output.
    Prompt,
}

/// Runs a script's commands and compares their output with the script's, or rewrites it.
#[track_caller]
pub fn check(path: &Path, format: Format, run: impl FnMut(&str) -> Vec<String>) {
    compare(path, &play(&read(path), format, run));
}

/// Compares the commands' output with a script recorded from another program. Unlike [`check`], it
/// never rewrites the script.
#[track_caller]
pub fn check_recording(path: &Path, format: Format, run: impl FnMut(&str) -> Vec<String>) {
    let text = read(path);
    assert_same(path, &text, &play(&text, format, run), "it is a recording");
}

/// Asserts that a file's content equals `found`. If the environment variable `UPDATE` is set,
/// writes `found` to the file instead.
#[track_caller]
pub fn compare(path: &Path, found: &str) {
    if std::env::var_os("UPDATE").is_some() {
        return std::fs::write(path, found).expect("a writable file");
    }
    assert_same(path, &read(path), found, "UPDATE=1 rewrites it");
}

#[track_caller]
fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Runs a script's commands, and returns the script with their actual output.
fn play(text: &str, format: Format, mut run: impl FnMut(&str) -> Vec<String>) -> String {
    let indent = " ".repeat(if let Format::Indented(spaces) = format { spaces } else { 0 });
    let mut played = String::new();
    let mut pending = Vec::new();
    let mut lines = text.lines().peekable();

    while let Some(line) = lines.next() {
        let command = match format {
            Format::Indented(_) if line.starts_with(&indent) => continue,
            _ if line.is_empty() || line.starts_with('#') => None,
            Format::Indented(_) => Some(line.to_owned()),
            Format::Prompt if !line.starts_with("> ") => continue,
            Format::Prompt => Some(line[2..].to_owned()),
            Format::Dashes if line == "----" => {
                while lines.next_if(|next| !next.is_empty()).is_some() {}
                Some(std::mem::take(&mut pending).join("\n"))
            }
            Format::Dashes => {
                pending.push(line);
                None
            }
        };
        played += &format!("{line}\n");
        played.extend(
            command
                .iter()
                .flat_map(|command| run(command))
                .map(|output| format!("{indent}{output}\n")),
        );
    }

    assert!(pending.is_empty(), "the last command has no `----`");
    played
}

#[track_caller]
fn assert_same(path: &Path, expected: &str, found: &str, advice: &str) {
    let same = expected
        .lines()
        .zip(found.lines())
        .take_while(|(expected, found)| expected == found)
        .count();
    let shown = |mark, text: &str| {
        text.lines().skip(same).take(12).map(|line| format!("{mark} {line}\n")).collect::<String>()
    };
    assert!(
        expected == found,
        "{}:{} differs ({advice}):\n{}{}",
        path.display(),
        same + 1,
        shown('-', expected),
        shown('+', found)
    );
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_output_is_replaced_in_every_format() {
        let cases = [
            (Format::Indented(2), "# c\na\n  old\n\nb\n", "# c\na\n  A\n\nb\n  B\n"),
            (
                Format::Dashes,
                "a\nb\n----\nold\n# old\n\nc\n----\n",
                "a\nb\n----\nA\nB\n\nc\n----\nC\n",
            ),
            (Format::Prompt, "> a\nold\n# c\n> b\n", "> a\nA\n# c\n> b\nB\n"),
        ];
        for (format, before, after) in cases {
            assert_eq!(
                play(before, format, |command| command.lines().map(str::to_uppercase).collect()),
                after
            );
        }
    }

    #[test]
    #[should_panic(expected = "script.txt:2 differs")]
    fn a_difference_names_its_line() {
        assert_same(Path::new("script.txt"), "a\nb\n", "a\n", "");
    }
}
