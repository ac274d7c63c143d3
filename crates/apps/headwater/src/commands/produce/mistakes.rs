//! Warns about `headwater produce` input that is valid but probably not what the user meant. Each
//! kind of mistake is reported once, and the records are produced unchanged.

use headwater_client::Record;

pub struct Mistakes<'a> {
    separator: Option<&'a str>,
    saw_carriage_return: bool,
    saw_missing_separator: bool,
    saw_open_quote: bool,
}

impl<'a> Mistakes<'a> {
    pub fn new(separator: Option<&'a str>) -> Self {
        let separator = separator.filter(|it| !it.is_empty());
        Self {
            separator,
            saw_carriage_return: false,
            saw_missing_separator: false,
            saw_open_quote: false,
        }
    }

    /// The warnings about one input line's record. Each is printed after the prefix "line N".
    pub fn check(&mut self, record: &Record) -> Vec<String> {
        let key = record.key.as_deref();
        let value = record.value.as_deref().unwrap_or_default();
        let mut warnings = Vec::new();

        if is_first(&mut self.saw_carriage_return, || value.contains(&b'\r')) {
            warnings.push(
                r"contains carriage returns, which do not end a record. `tr '\r' '\n'` converts them."
                    .to_owned(),
            );
        }

        let Some(separator) = self.separator else { return warnings };
        if is_first(&mut self.saw_missing_separator, || key.is_none()) {
            let hint =
                if separator == r"\t" { r" For a tab, pass --key-separator $'\t'." } else { "" };
            warnings.push(format!(
                "does not contain the separator `{separator}`; such lines get no key.{hint}"
            ));
        }

        let opens_quote = |key: &[u8]| {
            key.starts_with(b"\"") && key.iter().filter(|it| **it == b'"').count() % 2 == 1
        };
        if is_first(&mut self.saw_open_quote, || key.is_some_and(opens_quote)) {
            warnings.push(
                "is split inside quotes: the key ends at the first separator, and CSV quoting is \
                 not read."
                    .to_owned(),
            );
        }

        warnings
    }
}

/// A warning if the first line shows that the input does not consist of lines to send.
pub fn of_first_line(line: &[u8]) -> Option<&'static str> {
    /// The first bytes of PNG, JPEG, PDF, ZIP and gzip files.
    const SIGNATURES: [&[u8]; 5] =
        [b"\x89PNG", b"\xFF\xD8\xFF", b"%PDF-", b"PK\x03\x04", b"\x1F\x8B\x08"];

    if SIGNATURES.iter().any(|it| line.starts_with(it)) {
        Some(
            "begins a binary file, which is split into lines. --value-file sends it as one record.",
        )
    } else if str::from_utf8(line).is_ok_and(headwater_import::is_export) {
        Some("is an exported record, but is written as text. --input-format export restores it.")
    } else {
        None
    }
}

/// Returns true only the first time that the condition `holds` is met, and records that in `seen`.
fn is_first(seen: &mut bool, holds: impl FnOnce() -> bool) -> bool {
    let is_first = !*seen && holds();
    *seen |= is_first;
    is_first
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_is_reported_once() {
        let cases = [
            (None, Record::new("t", "a\rb"), "carriage returns"),
            (Some(r"\t"), Record::new("t", "a\tb"), r"--key-separator $'\t'"),
            (Some("="), Record::new("t", "a"), "get no key"),
            (Some(","), Record::new("t", " J\",1").with_key("\"Doe"), "inside quotes"),
        ];
        for (separator, record, expected) in cases {
            let mut mistakes = Mistakes::new(separator);
            assert!(
                matches!(&mistakes.check(&record)[..], [only] if only.contains(expected)),
                "{expected}"
            );
            assert!(mistakes.check(&record).is_empty(), "{expected}");
        }
    }

    #[test]
    fn ordinary_input_has_no_warning() {
        assert!(Mistakes::new(None).check(&Record::new("t", "\"a")).is_empty());
        assert!(
            Mistakes::new(Some(",")).check(&Record::new("t", "1").with_key("\"Doe\"")).is_empty()
        );
    }
}
