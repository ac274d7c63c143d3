//! The JAAS file that `KAFKA_OPTS` names with `-Djava.security.auth.login.config=FILE`. Its sections
//! become values of `sasl.jaas.config` (Kafka's `JaasContext`).

use std::collections::BTreeMap;

use headwater_base::config::ConfigError;
use headwater_base::config::jaas::{self, LoginModule};
use headwater_base::config::kerberos::SERVICE_NAME;
use headwater_base::config::node::SaslMechanism;
use headwater_client::config::Properties;

const SERVER: &str = "KafkaServer";
const CLIENT: &str = "KafkaClient";

/// The sections of a JAAS file by name, each with the text of its login module entries.
type Sections = BTreeMap<String, Vec<String>>;

/// The options that Kafka's scripts pass to Java.
pub fn kafka_opts() -> String {
    std::env::var("KAFKA_OPTS").unwrap_or_default()
}

/// The value of the last `-DNAME=VALUE`.
pub fn system_property<'a>(java_options: &'a str, name: &str) -> Option<&'a str> {
    let prefix = format!("-D{name}=");
    java_options.split_whitespace().rev().find_map(|option| option.strip_prefix(&prefix))
}

/// Whether a client's properties select GSSAPI, which is the default SASL mechanism.
pub fn uses_gssapi(properties: &Properties) -> bool {
    let text = |key: &str| properties.get(key).map(|it| it.trim().to_ascii_uppercase());
    text("security.protocol").is_some_and(|it| it.starts_with("SASL"))
        && text("sasl.mechanism").is_none_or(|it| it == SaslMechanism::Gssapi.name())
}

/// Adds the section `KafkaClient` to properties that select GSSAPI without `sasl.jaas.config`.
pub fn complete_client(mut properties: Properties) -> Result<Properties, ConfigError> {
    const KEY: &str = "sasl.jaas.config";
    if !uses_gssapi(&properties) || properties.contains_key(KEY) {
        return Ok(properties);
    }

    // GSSAPI may be only the default, which the command line or a prefixed setting replaces. Such a
    // client does not need the file.
    let is_explicit =
        properties.contains_key("sasl.mechanism") || properties.contains_key(SERVICE_NAME);
    let module = JaasFile::read(&kafka_opts())
        .and_then(|file| file.map_or(Ok(None), |file| file.module(CLIENT, SaslMechanism::Gssapi)));
    let module = if is_explicit { module? } else { module.unwrap_or_default() };

    properties.extend(module.map(|it| (KEY.to_owned(), it)));
    Ok(properties)
}

/// A JAAS file. It contains passwords, so it has no `Debug`.
pub struct JaasFile {
    path: String,
    java_options: String,
    sections: Sections,
}

impl JaasFile {
    /// Reads the file that the options name, if any.
    pub fn read(java_options: &str) -> Result<Option<Self>, ConfigError> {
        let Some(path) = system_property(java_options, "java.security.auth.login.config") else {
            return Ok(None);
        };
        // With a second `=`, Java ignores all other JAAS files.
        let path = path.trim_start_matches('=');

        let bytes = std::fs::read(path).map_err(|error| unusable(path, &error))?;
        let text = headwater_text::decode(&bytes).map_err(|error| unusable(path, &error))?;
        let sections = sections(&text).map_err(|error| unusable(path, &error))?;
        Ok(Some(Self { path: path.to_owned(), java_options: java_options.to_owned(), sections }))
    }

    /// The mechanism's login module in the section `LISTENER.KafkaServer`, or else `KafkaServer`.
    pub fn for_listener(
        &self,
        listener: &str,
        mechanism: SaslMechanism,
    ) -> Result<Option<String>, ConfigError> {
        let own = format!("{listener}.{SERVER}");
        self.module(if self.sections.contains_key(&own) { &own } else { SERVER }, mechanism)
    }

    fn module(
        &self,
        section: &str,
        mechanism: SaslMechanism,
    ) -> Result<Option<String>, ConfigError> {
        let entries = self.sections.get(section).into_iter().flatten();
        let modules: Result<Vec<_>, _> = entries.map(|entry| jaas::parse(entry)).collect();
        let mut modules = modules.map_err(|error| unusable(&self.path, &error))?;

        // Other mechanisms' values stay literal, because a password may contain `${`.
        if mechanism == SaslMechanism::Gssapi {
            for value in modules.iter_mut().flat_map(|module| module.options.values_mut()) {
                *value = expand_properties(value, &self.java_options);
            }
        }
        Ok(merged(&modules, mechanism.login_module()))
    }
}

/// Replaces each `${NAME}` with that Java system property. An unknown name stays, so that the error
/// about the keytab or principal shows it.
fn expand_properties(text: &str, java_options: &str) -> String {
    let property = |name: &str| match (system_property(java_options, name), name) {
        (Some(value), _) => Some(value.to_owned()),
        (None, "/" | "file.separator") => Some("/".to_owned()),
        (None, "user.home") => std::env::var("HOME").ok(),
        (None, "user.name") => std::env::var("USER").ok(),
        (None, "user.dir") => std::env::current_dir().ok().map(|it| it.display().to_string()),
        (None, _) => None,
    };

    let mut pieces = text.split("${");
    let mut expanded = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once('}').and_then(|(name, rest)| Some((property(name)?, rest))) {
            Some((value, rest)) => expanded.extend([value.as_str(), rest]),
            None => expanded.extend(["${", piece]),
        }
    }
    expanded
}

fn unusable(path: &str, why: &dyn std::fmt::Display) -> ConfigError {
    ConfigError(format!("KAFKA_OPTS names the JAAS file {path}: {why}"))
}

/// Merges the login modules of one class, because `sasl.jaas.config` holds only one. The first
/// value of a repeated option is used.
fn merged(modules: &[LoginModule], class: &str) -> Option<String> {
    let mut of_class = modules.iter().rev().filter(|module| module.class == class).peekable();
    of_class.peek()?;
    let options = of_class.flat_map(|module| module.options.clone()).collect();
    Some(LoginModule { class: class.to_owned(), options }.to_setting())
}

/// Why a JAAS file cannot be parsed. No error quotes the file, which contains passwords.
#[derive(Debug, thiserror::Error)]
enum SyntaxError {
    #[error("a quote is not closed")]
    UnclosedQuote,
    #[error("a comment is not closed")]
    UnclosedComment,
    #[error("its last section is not closed")]
    UnclosedSection,
    #[error("a login module does not end with a semicolon")]
    MissingSemicolon,
    #[error("it does not consist of sections such as KafkaServer {{ … }};")]
    NotASection,
}

/// Splits a file of the form `NAME { MODULE …; MODULE …; };` (`sun.security.provider.ConfigFile`).
fn sections(text: &str) -> Result<Sections, SyntaxError> {
    let mut sections = Sections::new();
    let mut open = None;
    let mut piece = String::new();
    let mut rest = text;

    while let Some(letter) = rest.chars().next() {
        let mut length = letter.len_utf8();
        match (letter, &open) {
            ('"' | '\'', _) => {
                length = quoted_length(rest, letter).ok_or(SyntaxError::UnclosedQuote)?;
                piece.push_str(&rest[..length]);
            }
            ('/', _) => {
                length = match rest.strip_prefix("/*") {
                    Some(comment) => {
                        comment.find("*/").ok_or(SyntaxError::UnclosedComment)? + "/**/".len()
                    }
                    None => rest.find(['\n', '\r']).unwrap_or(rest.len()),
                };
                piece.push(' ');
            }
            ('{', None) => {
                open = Some(std::mem::take(&mut piece).trim().trim_matches('"').to_owned())
            }
            (';', Some(name)) => {
                sections.entry(name.clone()).or_default().push(std::mem::take(&mut piece) + ";")
            }
            ('}', Some(_)) if piece.trim().is_empty() => open = None,
            ('}', Some(_)) => return Err(SyntaxError::MissingSemicolon),
            (';', None) if piece.trim().is_empty() => {}
            ('{' | '}' | ';', _) => return Err(SyntaxError::NotASection),
            _ => piece.push(letter),
        }
        rest = &rest[length..];
    }

    if open.is_some() || !piece.trim().is_empty() {
        Err(SyntaxError::UnclosedSection)
    } else {
        Ok(sections)
    }
}

/// The length in bytes of the leading quoted string, including both quotes. It must end on the same
/// line.
fn quoted_length(text: &str, quote: char) -> Option<usize> {
    let mut is_escaped = false;
    let (at, last) = text.char_indices().skip(1).find(|(_, letter)| {
        let ends = matches!(letter, '\n' | '\r') || (*letter == quote && !is_escaped);
        is_escaped = !is_escaped && *letter == '\\';
        ends
    })?;
    (last == quote).then_some(at + 1)
}

#[cfg(test)]
mod tests {
    use headwater_base::config::node::SaslMechanism;
    use headwater_runtime::Random;

    use super::*;

    #[test]
    fn any_password_survives_the_file_and_a_cut_file_does_not_panic() {
        let letters = ['a', ' ', '"', '\'', '\\', ';', '{', '}', '/', '*', '\n', 'é', '='];
        let class = SaslMechanism::Plain.login_module();
        for seed in 0..500 {
            let mut random = Random::new(seed);
            let password: String =
                (0..8).map(|_| letters[random.next_u64() as usize % letters.len()]).collect();
            let module = LoginModule {
                class: class.to_owned(),
                options: [("user_a".to_owned(), password)].into(),
            };
            let written = merged(std::slice::from_ref(&module), class).expect("of that class");
            let file = format!("// }};\r\nKafkaServer /* {{ */ {{\n{written}\n}};\n");
            let read = jaas::parse(&sections(&file).expect("a file")[SERVER][0]).expect("a module");
            assert!(read == module, "seed {seed}");
            let end = file.rfind('}').expect("it is there");
            for (at, _) in file[..end].char_indices().filter(|(at, _)| *at > "// };\r\nK".len()) {
                assert!(sections(&file[..at]).is_err(), "seed {seed}, cut at {at}");
            }
        }
    }
}
