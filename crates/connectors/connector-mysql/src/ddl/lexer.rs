//! Splits a MySQL DDL statement into tokens, according to the session's `sql_mode`.

/// The flags of `sql_mode` that change how a statement is read or what it does.
#[derive(Clone, Copy, Debug, Default)]
pub struct SqlMode(pub u64);

impl SqlMode {
    fn has_ansi_quotes(self) -> bool {
        self.0 & 1 << 2 != 0
    }

    /// Whether STRICT_TRANS_TABLES or STRICT_ALL_TABLES is set.
    pub fn is_strict(self) -> bool {
        self.0 & (1 << 21 | 1 << 22) != 0
    }

    fn has_backslash_escapes(self) -> bool {
        self.0 & 1 << 20 == 0
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Token<'a> {
    /// A keyword, a number or a name without quotes.
    Word(&'a str),
    QuotedName(String),
    Text(String),
    Symbol(char),
}

/// A tokenizer for MySQL DDL. It treats the content of versioned comments (`/*! … */`) as SQL. This
/// is safe because, in the binlog, the server removes the `!` from those that it did not execute.
pub struct Lexer<'a> {
    rest: &'a str,
    mode: SqlMode,
    is_in_versioned_comment: bool,
}

impl<'a> Lexer<'a> {
    pub fn new(sql: &'a str, mode: SqlMode) -> Self {
        Self { rest: sql, mode, is_in_versioned_comment: false }
    }

    fn skip_comments(&mut self) {
        loop {
            let rest = self.rest.trim_ascii_start();
            let is_line_comment = rest.starts_with('#')
                || rest.strip_prefix("--").is_some_and(|rest| !rest.starts_with(|c| c > ' '));
            self.rest = if let Some(code) = rest.strip_prefix("/*!").or(rest.strip_prefix("/*M!")) {
                self.is_in_versioned_comment = true;
                code.trim_start_matches(|c: char| c.is_ascii_digit())
            } else if let Some(comment) = rest.strip_prefix("/*") {
                comment.split_once("*/").map_or("", |(_, after)| after)
            } else if let Some(after) =
                rest.strip_prefix("*/").filter(|_| self.is_in_versioned_comment)
            {
                self.is_in_versioned_comment = false;
                after
            } else if is_line_comment {
                rest.split_once('\n').map_or("", |(_, after)| after)
            } else {
                self.rest = rest;
                return;
            };
        }
    }

    fn quoted(&mut self, quote: char, has_escapes: bool) -> String {
        let mut text = String::new();
        let mut characters = self.rest[1..].chars();
        while let Some(c) = characters.next() {
            if c == quote && !characters.as_str().starts_with(quote) {
                break;
            } else if c == quote {
                text.extend(characters.next());
            } else if c == '\\' && has_escapes {
                match characters.next() {
                    Some('0') => text.push('\0'),
                    Some('b') => text.push('\u{8}'),
                    Some('n') => text.push('\n'),
                    Some('r') => text.push('\r'),
                    Some('t') => text.push('\t'),
                    Some('Z') => text.push('\u{1a}'),
                    Some(wildcard @ ('%' | '_')) => text.extend(['\\', wildcard]),
                    other => text.extend(other),
                }
            } else {
                text.push(c);
            }
        }
        self.rest = characters.as_str();
        text
    }

    /// Consumes a keyword, an unquoted name or a number. A number includes its decimal point and
    /// the sign of its exponent.
    fn word(&mut self) -> &'a str {
        let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
        let ends_word = |&(index, c): &(usize, char)| {
            let before = &self.rest[..index];
            match c {
                '.' => !is_number(before) || before.contains('.'),
                '+' | '-' => !before
                    .strip_suffix(['e', 'E'])
                    .is_some_and(|it| !it.is_empty() && is_number(it)),
                _ => !is_word_character(c),
            }
        };
        let end =
            self.rest.char_indices().find(ends_word).map_or(self.rest.len(), |(index, _)| index);
        let (word, rest) = self.rest.split_at(end);
        self.rest = rest;
        word
    }
}

fn is_word_character(c: char) -> bool {
    c.is_ascii_alphanumeric() || matches!(c, '_' | '$') || !c.is_ascii()
}

impl<'a> Iterator for Lexer<'a> {
    type Item = Token<'a>;

    fn next(&mut self) -> Option<Token<'a>> {
        self.skip_comments();
        Some(match self.rest.chars().next()? {
            '`' => Token::QuotedName(self.quoted('`', false)),
            '"' if self.mode.has_ansi_quotes() => Token::QuotedName(self.quoted('"', false)),
            quote @ ('\'' | '"') => {
                Token::Text(self.quoted(quote, self.mode.has_backslash_escapes()))
            }
            c if is_word_character(c) => Token::Word(self.word()),
            symbol => {
                self.rest = &self.rest[1..];
                Token::Symbol(symbol)
            }
        })
    }
}
