//! Redacts passwords from logs and statuses, and from REST responses if the request asks for
//! redaction.

use std::ops::Range;

use headwater_connect_data::{ConfigDef, Properties, SettingType};

pub(crate) const HIDDEN: &str = "[hidden]";
/// The minimum length of a secret that is redacted from messages. A shorter one would match parts
/// of words.
const MIN_SCRUBBED_BYTES: usize = 3;
/// The maximum length of an alphabetic secret that is treated as an ordinary word, such as
/// `postgres`, which a message may contain by coincidence.
const MAX_WORD_BYTES: usize = 16;
/// Substrings that identify a secret setting by its name. They are for settings without a
/// definition that gives their type, such as client and converter settings.
const SECRET_NAMES: [&str; 8] = [
    "password",
    "secret",
    "jaas.config",
    "user.info",
    "auth.token",
    "keystore.key",
    "private.key",
    "api.key",
];
/// The endings of the names of secret parameters in a URL.
const SECRET_PARAMETERS: [&str; 7] =
    ["password", "pwd", "secret", "token", "key", "sig", "signature"];

/// The secret values in one connector's configuration, such as passwords, which must be redacted.
#[derive(Clone, Default)]
pub(crate) struct Secrets(Vec<Secret>);

#[derive(Clone)]
struct Secret {
    text: String,
    /// Whether a non-secret setting has the same value as this secret, for example a user name that
    /// equals the password.
    is_public_too: bool,
}

impl Secrets {
    /// Collects the secrets in a connector's configuration: the values of secret settings,
    /// credentials inside URLs, and every value resolved from a config provider variable.
    pub(crate) fn of(definition: &ConfigDef, raw: &Properties, resolved: &Properties) -> Self {
        let mut secrets = Vec::new();
        let mut public = Vec::new();
        for (name, value) in resolved {
            let has_variable = raw.get(name).is_some_and(|raw| raw != value && raw.contains("${"));
            if has_variable || is_secret(definition, name, value) {
                secrets.push(value.trim());
            } else {
                public.push(value.trim());
            }
            secrets.extend(
                secrets_in_url(value, is_secret_parameter).into_iter().map(|range| &value[range]),
            );
        }
        secrets.retain(|secret| secret.len() >= MIN_SCRUBBED_BYTES);
        let secret =
            |text: &str| Secret { text: text.to_owned(), is_public_too: public.contains(&text) };
        Self(secrets.into_iter().map(secret).collect())
    }

    pub(crate) fn scrub(&self, message: &str) -> String {
        hide(message, self.0.iter().flat_map(|secret| secret.occurrences(message)).collect())
    }
}

impl Secret {
    fn occurrences(&self, message: &str) -> impl Iterator<Item = Range<usize>> {
        let all = message.match_indices(&self.text).map(|(start, text)| start..start + text.len());
        all.filter(|range| !self.is_coincidence(&message[..range.start], &message[range.end..]))
    }

    /// Whether this occurrence of the secret, between `before` and `after`, is just part of a
    /// well-known name. Redacting it there would reveal the secret, as in `connector.[hidden]ql`.
    fn is_coincidence(&self, before: &str, after: &str) -> bool {
        let is_word = self.text.len() <= MAX_WORD_BYTES
            && self.text.bytes().all(|it| it.is_ascii_alphabetic());
        let continues = after.strip_prefix('.').unwrap_or(after).starts_with(char::is_alphabetic);
        // Check whether the text that matches the secret is only the end of a longer word or dotted
        // name. A preceding letter does not count if it ends an escape such as `%3D` or `\n`.
        let is_continuation =
            before.strip_suffix('.').unwrap_or(before).ends_with(char::is_alphabetic)
                && !before.chars().rev().take(3).any(|it| it == '%' || it == '\\');
        let label = before
            .trim_end_matches([' ', '"', '\'', '=', ':'])
            .rsplit(' ')
            .next()
            .unwrap_or_default();
        let is_credential =
            is_secret_parameter(label) || before.ends_with(':') && after.starts_with('@');
        is_word
            && !is_credential
            && (continues || is_continuation || after.starts_with("://") || self.is_public_too)
    }
}

/// Returns a setting's value with its secrets redacted. A variable reference such as `${file:…}` is
/// left visible.
pub(crate) fn redact(definition: &ConfigDef, name: &str, value: &str) -> String {
    let is_literal = |text: &str| {
        !(text.is_empty() || text.starts_with("${") && text.find('}') == Some(text.len() - 1))
    };
    let is_database_file = name == "connection.url"
        && value.starts_with("jdbc:sqlite:")
        && !value.contains(['?', ';']);
    if is_secret(definition, name, value) && is_literal(value) && !is_database_file {
        return HIDDEN.to_owned();
    }
    // Redact every query parameter of an HTTP URL, because an API can take credentials under any
    // parameter name.
    let mut ranges =
        secrets_in_url(value, |parameter| is_http(value) || is_secret_parameter(parameter));
    ranges.retain(|range| is_literal(&value[range.clone()]));
    hide(value, ranges)
}

/// Redacts a setting for a client of a worker that may not redact. `is_password` is whether the
/// setting's definition has that type.
#[must_use]
pub fn redact_setting(name: &str, value: &str, is_password: bool) -> String {
    // The client may have no definition of the setting, so it also hides those with such names.
    const ENDINGS: [&str; 4] = [".token", "apikey", "passphrase", ".credentials"];
    let is_password = is_password || ENDINGS.iter().any(|it| name.to_lowercase().ends_with(it));

    let password = is_password.then(|| headwater_connect_data::Setting::password(name));
    redact(&password.into_iter().fold(ConfigDef::new(), ConfigDef::define), name, value)
}

/// Replaces the given ranges of the text, which may overlap, with `[hidden]`.
fn hide(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);
    let mut shown = String::new();
    let mut position = 0;
    for range in ranges {
        if range.start >= position {
            shown.extend([&text[position..range.start], HIDDEN]);
        }
        position = position.max(range.end);
    }
    shown + &text[position..]
}

fn is_secret(definition: &ConfigDef, name: &str, value: &str) -> bool {
    let is_password =
        definition.setting(name).is_some_and(|it| it.setting_type == SettingType::Password);
    let name = name.to_ascii_lowercase();
    // Treat settings with HTTP headers or parameters as secrets, because they can contain
    // credentials. A value without `:` or `=` only lists record header names and is not secret.
    let is_of_request =
        ["headers", "request.params", "request.parameters"].iter().any(|it| name.ends_with(it));
    is_password
        || is_of_request && value.contains([':', '='])
        || SECRET_NAMES.iter().any(|it| name.contains(it))
}

fn is_secret_parameter(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    SECRET_PARAMETERS.iter().any(|ending| name.ends_with(ending))
}

fn is_http(url: &str) -> bool {
    url.trim_start().get(..4).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http"))
}

/// The byte ranges of the secrets in `scheme://user:SECRET@host?parameter=SECRET`, for the
/// parameters that `is_chosen` accepts.
fn secrets_in_url(value: &str, is_chosen: impl Fn(&str) -> bool) -> Vec<Range<usize>> {
    let Some(mut position) = value.find("://").map(|index| index + 3) else { return Vec::new() };
    let mut ranges = Vec::new();
    let before_query = value[position..].split(['?', ';']).next().unwrap_or_default();
    if let Some(at) = before_query.rfind('@') {
        // In an HTTP URL, treat a user name without a password as a secret, because it may be an
        // API token.
        let start =
            before_query[..at].find(':').map(|colon| colon + 1).or(is_http(value).then_some(0));
        ranges.extend(start.map(|start| position + start..position + at));
        position += at;
    }
    while let Some(index) = value[position..].find('=') {
        let is_secret = is_chosen(&value[position..position + index]);
        position += index + 1;
        if is_secret {
            let start = position;
            position = value[start..].find(['&', ';']).map_or(value.len(), |length| start + length);
            ranges.push(start..position);
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use headwater_client::config::properties;
    use headwater_connect_data::Setting;

    use super::*;

    #[test]
    fn passwords_are_hidden_in_values_and_in_messages() {
        let definition = ConfigDef::new().define(Setting::password("pin"));
        for (name, value, shown) in [
            ("pin", "1234", HIDDEN),
            ("producer.override.sasl.jaas.config", "x", HIDDEN),
            ("database.password", "${file:a:b}", "${file:a:b}"),
            (
                "url",
                "jdbc:postgresql://h:1/d?user=a@b&Password=p1&x=y",
                "jdbc:postgresql://h:1/d?user=a@b&Password=[hidden]&x=y",
            ),
            (
                "url",
                "mysql://ann:p@s/s@h/d?sslpassword=é",
                "mysql://ann:[hidden]@h/d?sslpassword=[hidden]",
            ),
            ("url", "https://h/a?code=k1&id=${key}", "https://h/a?code=[hidden]&id=${key}"),
            ("url", "https://t0ken@h/a", "https://[hidden]@h/a"),
            ("url", "jdbc:x://h;PWD=a=b;ssl=true", "jdbc:x://h;PWD=[hidden];ssl=true"),
            ("headers", "Authorization:Bearer t0ken", HIDDEN),
            ("http.request.parameters", "api_key=k1", HIDDEN),
            ("transforms.drop.headers", "a,b", "a,b"),
            ("topic", "orders", "orders"),
        ] {
            assert_eq!(redact(&definition, name, value), shown);
        }

        let raw = properties([("pin", "1234"), ("url", "a://u:swordfish@h"), ("user", "${env:U}")]);
        let resolved = properties([("pin", "1234"), ("url", "a://u:swordfish@h"), ("user", "ann")]);
        let scrubbed =
            Secrets::of(&definition, &raw, &resolved).scrub("ann, 1234 or swordfish at h");
        assert_eq!(scrubbed, "[hidden], [hidden] or [hidden] at h");
    }

    #[test]
    fn a_known_name_that_contains_the_password_does_not_reveal_it() {
        for (user, password, message, expected) in [
            (
                "ann",
                "postgres",
                "connector.postgresql.Source: postgres.",
                "connector.postgresql.Source: [hidden].",
            ),
            (
                "ann",
                "mysql",
                "connector.mysql.X mysql://ann:mysql@h",
                "connector.mysql.X mysql://ann:[hidden]@h",
            ),
            ("root", "root", "user 'root', password: 'root'", "user 'root', password: '[hidden]'"),
            ("ann", "swordfish", "x%3Dswordfish", "x%3D[hidden]"),
            ("ann", "s3cret", "as3cretb", "a[hidden]b"),
        ] {
            let config = properties([("user", user), ("password", password)]);
            assert_eq!(Secrets::of(&ConfigDef::new(), &config, &config).scrub(message), expected);
        }
    }
}
