//! Login modules as `sasl.jaas.config` has them (`org.apache.kafka.common.security.JaasConfig`).
//!
//! ```text
//! org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="alice-secret";
//! ```
//!
//! Words, quoted strings and comments are tokenized as by Java's `StreamTokenizer`.

use std::collections::BTreeMap;
use std::fmt;
use std::iter::Peekable;
use std::str::Chars;

use super::value::ConfigError;

const HIDDEN: &str = "[hidden]";

/// One login module and its options, which hold secrets.
#[derive(Clone, PartialEq, Eq)]
pub struct LoginModule {
    /// Name of the Java class.
    pub class: String,
    /// The login module's options, by name.
    pub options: BTreeMap<String, String>,
}

impl LoginModule {
    /// Formats the module as a value of `sasl.jaas.config`, including its secrets.
    #[must_use]
    pub fn to_setting(&self) -> String {
        let quoted = |text: &str| {
            text.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n").replace('\r', r"\r")
        };

        let mut words = vec![format!("{} required", self.class)];
        for (name, value) in &self.options {
            words.push(format!("\"{}\"=\"{}\"", quoted(name), quoted(value)));
        }
        words.join(" ") + ";"
    }
}

impl fmt::Debug for LoginModule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} [hidden]", self.class)
    }
}

/// Parses a `sasl.jaas.config` value, which must have exactly one login module.
///
/// # Errors
/// Kafka's error message, without option values or any token that could be part of one.
pub fn parse(text: &str) -> Result<LoginModule, ConfigError> {
    let mut tokens = Tokens(text.chars().peekable());
    let mut modules = Vec::new();
    while let Some(token) = tokens.next() {
        modules.push(module(token, &mut tokens).map_err(|error| ConfigError(error.to_string()))?);
    }
    match modules.len() {
        0 => Err(ConfigError("Login module not specified in JAAS config".to_owned())),
        1 => Ok(modules.remove(0)),
        many => Err(ConfigError(format!(
            "JAAS config property contains {many} login modules, should be 1 module"
        ))),
    }
}

/// Why a login module cannot be parsed. A field that could be part of a secret holds [`HIDDEN`]
/// instead.
#[derive(Debug, thiserror::Error)]
enum SyntaxError {
    #[error("Login module control flag not specified in JAAS config")]
    MissingFlag,
    #[error("Login module control flag is not available in the JAAS config")]
    FlagNotText,
    #[error("Invalid login module control flag '{flag}' in JAAS config")]
    UnknownFlag { flag: String },
    #[error("JAAS config entry not terminated by semi-colon")]
    Unterminated,
    #[error("Value not specified for key '{key}' in JAAS config")]
    MissingValue { key: String },
}

fn module(class: Token, tokens: &mut Tokens<'_>) -> Result<LoginModule, SyntaxError> {
    let class = class.text().unwrap_or_default();
    let flag = tokens.next().ok_or(SyntaxError::MissingFlag)?;
    let flag = flag.text().ok_or(SyntaxError::FlagNotText)?;
    if !["required", "requisite", "sufficient", "optional"]
        .iter()
        .any(|it| it.eq_ignore_ascii_case(&flag))
    {
        let flag = if class.ends_with("LoginModule") { &flag } else { HIDDEN };
        return Err(SyntaxError::UnknownFlag { flag: flag.to_owned() });
    }
    let mut options = BTreeMap::new();
    loop {
        let key = match tokens.next() {
            None => return Err(SyntaxError::Unterminated),
            Some(Token::Letter(';')) => break,
            Some(key) => key.text().unwrap_or_else(|| "null".to_owned()),
        };
        let is_assigned = tokens.next() == Some(Token::Letter('='));
        let value = if is_assigned { tokens.next().and_then(Token::text) } else { None };
        let value =
            value.ok_or_else(|| SyntaxError::MissingValue { key: shown(&key).to_owned() })?;
        options.insert(key, value);
    }
    Ok(LoginModule { class, options })
}

/// Hides an unknown JAAS option name in error messages, because part of a password that contains a
/// space or a quote can be parsed as an option name.
fn shown(key: &str) -> &str {
    let known = [
        "username",
        "password",
        "tokenauth",
        "clientId",
        "clientSecret",
        "scope",
        "keyTab",
        "principal",
        "ticketCache",
        "null",
    ];
    let families = ["user_", "unsecuredLogin", "unsecuredValidator", "extension_", "ssl."];
    if known.contains(&key) || families.iter().any(|it| key.starts_with(it)) { key } else { HIDDEN }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Token {
    Text(String),
    /// An unquoted number. It is not a valid option value; numbers must be quoted.
    Number,
    Letter(char),
}

impl Token {
    fn text(self) -> Option<String> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }
}

struct Tokens<'a>(Peekable<Chars<'a>>);

fn is_word(letter: char) -> bool {
    letter.is_ascii_alphabetic() || matches!(letter, '-' | '_' | '$') || letter >= '\u{A0}'
}

fn is_digit(letter: char) -> bool {
    letter.is_ascii_digit() || letter == '.'
}

impl Iterator for Tokens<'_> {
    type Item = Token;

    fn next(&mut self) -> Option<Token> {
        loop {
            match self.0.next()? {
                letter if letter <= ' ' => {}
                '/' => self.comment(),
                quote @ ('"' | '\'') => return Some(Token::Text(self.quoted(quote))),
                letter if is_digit(letter) => {
                    while self.0.next_if(|next| is_digit(*next)).is_some() {}
                    return Some(Token::Number);
                }
                letter if is_word(letter) => {
                    let mut word = String::from(letter);
                    while let Some(next) = self.0.next_if(|next| is_word(*next) || is_digit(*next))
                    {
                        word.push(next);
                    }
                    return Some(Token::Text(word));
                }
                letter => return Some(Token::Letter(letter)),
            }
        }
    }
}

impl Tokens<'_> {
    /// Skips a comment whose first slash was already consumed.
    fn comment(&mut self) {
        if self.0.next_if_eq(&'*').is_some() {
            let mut last = ' ';
            for letter in self.0.by_ref() {
                if (last, letter) == ('*', '/') {
                    return;
                }
                last = letter;
            }
            return;
        }
        while self.0.next_if(|letter| !matches!(letter, '\n' | '\r')).is_some() {}
    }

    /// Reads a quoted string up to its closing quote or the end of the line.
    fn quoted(&mut self, quote: char) -> String {
        let mut text = String::new();
        while let Some(letter) = self.0.next_if(|letter| !matches!(letter, '\n' | '\r')) {
            match letter {
                letter if letter == quote => break,
                '\\' => text.extend(self.escaped()),
                letter => text.push(letter),
            }
        }
        text
    }

    fn escaped(&mut self) -> Option<char> {
        let letter = self.0.next()?;
        Some(match letter {
            'a' => '\u{7}',
            'b' => '\u{8}',
            'f' => '\u{C}',
            'n' => '\n',
            'r' => '\r',
            't' => '\t',
            'v' => '\u{B}',
            '0'..='7' => {
                let mut code = letter.to_digit(8)?;
                let most = if letter <= '3' { 2 } else { 1 };
                for _ in 0..most {
                    let Some(digit) = self.0.next_if(|next| next.is_digit(8)) else { break };
                    code = code * 8 + digit.to_digit(8)?;
                }
                char::from_u32(code)?
            }
            other => other,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modules_of_kafkas_documentation_are_read() {
        let text = "org.apache.kafka.common.security.plain.PlainLoginModule required \\\n  \
                    username=\"admin\" /* of the broker */ password='ad\"min' // itself\n \
                    user_admin=\"a\\\"d\\\\\\101\" user_o-k=word;"
            .replace("\\\n", "\n");
        let module = parse(&text).expect("a module");
        assert_eq!(module.class, "org.apache.kafka.common.security.plain.PlainLoginModule");
        let options: Vec<_> =
            module.options.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let expected = [
            ("password", "ad\"min"),
            ("user_admin", "a\"d\\A"),
            ("user_o-k", "word"),
            ("username", "admin"),
        ];
        assert_eq!(options, expected);
        assert!(!format!("{module:?}").contains("min"), "secrets are not shown");
    }

    #[test]
    fn invalid_modules_are_rejected_with_kafkas_messages() {
        for (text, message) in [
            ("", "Login module not specified in JAAS config"),
            ("a.B", "Login module control flag not specified in JAAS config"),
            ("a.LoginModule needed;", "Invalid login module control flag 'needed' in JAAS config"),
            ("alice s3cret", "Invalid login module control flag '[hidden]' in JAAS config"),
            (
                "a.B required password=my s3cret;",
                "Value not specified for key '[hidden]' in JAAS config",
            ),
            ("a.B required", "JAAS config entry not terminated by semi-colon"),
            ("a.B required password=123;", "Value not specified for key 'password' in JAAS config"),
            ("a.B required password;", "Value not specified for key 'password' in JAAS config"),
            (
                "a.B required; c.D required;",
                "JAAS config property contains 2 login modules, should be 1 module",
            ),
        ] {
            assert_eq!(parse(text), Err(ConfigError(message.to_owned())), "{text}");
        }
    }
}
