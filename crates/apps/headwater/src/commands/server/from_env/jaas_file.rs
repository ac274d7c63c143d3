//! The JAAS file that `KAFKA_OPTS` names with `-Djava.security.auth.login.config=FILE`.
//!
//! A listener uses the section `NAME.KafkaServer`, or else `KafkaServer`, for each mechanism that
//! has no `sasl.jaas.config` of its own (`JaasContext.loadServerContext`). The file becomes those
//! settings. Other sections, such as `KafkaClient`, are not for a node.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use headwater_base::config::jaas::{self, LoginModule};
use headwater_base::config::node::SaslMechanism;

use super::{Texts, names};
use crate::failure::Failure;

const PROPERTY: &str = "-Djava.security.auth.login.config=";
const SERVER: &str = "KafkaServer";

/// The sections of a JAAS file by name, each with the text of its login module entries.
type Sections = BTreeMap<String, Vec<String>>;

/// Adds `sasl.jaas.config` for the listeners with SASL. Without such a listener the file is not
/// read.
pub(super) fn apply(texts: &mut Texts, java_options: &str) -> Result<(), Failure> {
    let listeners = sasl_listeners(texts);
    let named = java_options
        .split_whitespace()
        .filter_map(|option| option.strip_prefix(PROPERTY))
        .next_back();
    // Accept the form `java.security.auth.login.config==FILE`, with which Java ignores all other
    // JAAS files.
    let Some(path) =
        named.map(|path| path.trim_start_matches('=')).filter(|_| !listeners.is_empty())
    else {
        return Ok(());
    };
    let failed = |why: &dyn std::fmt::Display| {
        Failure(format!("KAFKA_OPTS names the JAAS file {path}: {why}"))
    };

    let mut missing = Vec::new();
    for listener in &listeners {
        let setting = |mechanism: SaslMechanism| {
            format!("listener.name.{listener}.{}.sasl.jaas.config", mechanism.name().to_lowercase())
        };
        let wanted = mechanisms(texts, listener)
            .into_iter()
            .map(|mechanism| (listener, mechanism, setting(mechanism)));
        missing.extend(wanted.filter(|(_, _, setting)| !texts.contains_key(setting)));
    }
    if missing.is_empty() {
        return Ok(());
    }

    let bytes = std::fs::read(path).map_err(|error| failed(&error))?;
    let text = headwater_base::text::decode(&bytes).map_err(|error| failed(&error))?;
    let sections = sections(&text).map_err(|why| failed(&why))?;

    for (listener, mechanism, setting) in missing {
        let section =
            sections.get(&format!("{listener}.{SERVER}")).or_else(|| sections.get(SERVER));
        let modules: Result<Vec<LoginModule>, _> =
            section.into_iter().flatten().map(|it| jaas::parse(it)).collect();
        let modules = modules.map_err(|error| failed(&error))?;
        texts.extend(merged(&modules, mechanism.login_module()).map(|module| (setting, module)));
    }
    Ok(())
}

/// The lower-case names of the SASL listeners, including controller listeners that the node
/// connects to but does not bind.
fn sasl_listeners(texts: &Texts) -> Vec<String> {
    let list = |setting: &str| texts.get(setting).map_or("", String::as_str);
    let protocol_of = |name: &str| {
        let mut entries = list("listener.security.protocol.map")
            .split(',')
            .filter_map(|it| it.trim().split_once(':'));
        entries
            .find(|(listener, _)| listener.eq_ignore_ascii_case(name))
            .map_or(name, |(_, it)| it.trim())
            .to_lowercase()
    };
    let all = names(list("listeners")).chain(names(list("controller.listener.names")));
    all.filter(|name| protocol_of(name).starts_with("sasl_")).map(str::to_lowercase).collect()
}

/// Lists the SASL mechanisms enabled on a listener. For a controller listener, also includes
/// `sasl.mechanism.controller.protocol`.
fn mechanisms(texts: &Texts, listener: &str) -> Vec<SaslMechanism> {
    let own = texts.get(&format!("listener.name.{listener}.sasl.enabled.mechanisms"));
    let enabled = own.or_else(|| texts.get("sasl.enabled.mechanisms"));
    let controllers = texts.get("controller.listener.names");
    let is_controller =
        controllers.is_some_and(|all| names(all).any(|name| name.eq_ignore_ascii_case(listener)));
    let as_client = texts.get("sasl.mechanism.controller.protocol").filter(|_| is_controller);
    let all = enabled.into_iter().chain(as_client).flat_map(|list| list.split(','));
    all.filter_map(|name| SaslMechanism::of(name.trim())).collect()
}

/// Merges the login modules of one class, because `sasl.jaas.config` holds only one. The first
/// value of a repeated option is used.
fn merged(modules: &[LoginModule], class: &str) -> Option<String> {
    let mut of_class = modules.iter().rev().filter(|module| module.class == class).peekable();
    of_class.peek()?;
    let options: BTreeMap<&String, &String> = of_class.flat_map(|module| &module.options).collect();
    let quoted = |text: &str| {
        text.replace('\\', r"\\").replace('"', "\\\"").replace('\n', r"\n").replace('\r', r"\r")
    };
    let mut text = format!("{class} required");
    for (name, value) in options {
        write!(text, " \"{}\"=\"{}\"", quoted(name), quoted(value))
            .expect("a string takes any text");
    }
    Some(text + ";")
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
