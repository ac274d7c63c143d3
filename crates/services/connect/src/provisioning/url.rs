//! Takes the password out of a database's URL, whose variables are not resolved yet.
//!
//! In a setting of its own, a password is always redacted, and a provider's value need not be
//! percent-encoded.

use std::ops::Range;

use headwater_connect_data::{ConnectError, Result};
use percent_encoding::percent_decode_str;

pub(super) fn scheme(url: &str) -> String {
    let url = url.trim().trim_start_matches("jdbc:");
    url.split(':').next().unwrap_or_default().to_ascii_lowercase()
}

/// Returns the URL without its password, and that password.
pub(super) fn split_password(url: &str) -> Result<(String, Option<String>)> {
    let masked = mask_variables(url);
    let Some(authority) = authority(&masked) else { return Ok((url.to_owned(), None)) };

    let rest = &masked[authority.end..];
    let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
    let names = query.split('&').filter_map(|pair| pair.split('=').next());
    if !url.starts_with("sqlite") && names.chain([path]).any(|part| part.contains('@')) {
        return Err(ConnectError::config("In the URL's password, write / as %2F and ? as %3F."));
    }

    // The parameter takes precedence, as it does for the drivers.
    let mut url = url.to_owned();
    let mut password = None;
    if let Some(pair) = password_parameter(&masked) {
        let text = &url[pair.start + "password=".len()..pair.end];
        password =
            Some(if url.starts_with("jdbc:") { text.replace('+', " ") } else { text.to_owned() });
        let is_last = pair.end == url.len();
        url.replace_range(
            if is_last { pair.start - 1..pair.end } else { pair.start..pair.end + 1 },
            "",
        );
    }
    if let Some((credentials, _)) = masked[authority.clone()].rsplit_once('@')
        && let Some(colon) = credentials.find(':')
    {
        let removed: String =
            url.drain(authority.start + colon..authority.start + credentials.len()).collect();
        password = password.or(Some(removed[1..].to_owned()));
    }

    let decode = |text: String| match text.contains("${") {
        true => text,
        false => percent_decode_str(&text).decode_utf8_lossy().into_owned(),
    };
    Ok((url, password.map(decode)))
}

/// The URL without its user and its parameters. Azure's has a container in the place of a user.
pub(super) fn without_credentials(url: &str) -> String {
    let masked = mask_variables(url);
    let mut shown = url[..masked.find('?').unwrap_or(url.len())].to_owned();
    let is_azure = ["abfs", "wasb"]
        .iter()
        .any(|it| url.get("iceberg:".len()..).is_some_and(|rest| rest.starts_with(it)));
    if let Some(authority) = authority(&masked[..shown.len()])
        && let Some(at) = masked[authority.clone()].rfind('@')
    {
        let user = &masked[authority.start..][..at];
        let removed = if is_azure { user.find(':').unwrap_or(at)..at } else { 0..at + 1 };
        shown.replace_range(authority.start + removed.start..authority.start + removed.end, "");
    }
    shown
}

/// Replaces each byte of a variable, which can contain the delimiters of a URL.
fn mask_variables(url: &str) -> String {
    let mut masked = url.to_owned();
    while let Some(start) = masked.find("${")
        && let Some(length) = masked[start..].find('}')
    {
        masked.replace_range(start..=start + length, &"x".repeat(length + 1));
    }
    masked
}

fn authority(url: &str) -> Option<Range<usize>> {
    let start = url.find("://")? + "://".len();
    Some(start..url[start..].find(['/', '?']).map_or(url.len(), |length| start + length))
}

fn password_parameter(url: &str) -> Option<Range<usize>> {
    let mut start = authority(url).and_then(|it| Some(it.end + url[it.end..].find('?')?))? + 1;
    for pair in url[start..].split('&') {
        if pair.to_ascii_lowercase().starts_with("password=") {
            return Some(start..start + pair.len());
        }
        start += pair.len() + 1;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_password_leaves_the_url() {
        let cases = [
            ("postgresql://u:a;b@c%2F@db/shop", "postgresql://u@db/shop", Some("a;b@c/")),
            (
                "mysql://u:${file:/a/b:key}@db:1/x?a=b",
                "mysql://u@db:1/x?a=b",
                Some("${file:/a/b:key}"),
            ),
            ("mysql://${env:USER}@db:1/x", "mysql://${env:USER}@db:1/x", None),
            ("jdbc:mysql://db/x?password=a+b@&user=u", "jdbc:mysql://db/x?user=u", Some("a b@")),
            ("mysql://u:first@db/x?PASSWORD=second", "mysql://u@db/x", Some("second")),
            ("${file:/a://b:url}", "${file:/a://b:url}", None),
            ("sqlite:///a@b.db", "sqlite:///a@b.db", None),
        ];
        for (url, rest, password) in cases {
            assert_eq!(
                split_password(url).unwrap(),
                (rest.to_owned(), password.map(str::to_owned))
            );
        }

        assert!(split_password("mysql://u:a/b@db/x").is_err());
        assert!(split_password("mysql://u:a?b@db/x").is_err());
        assert_eq!(without_credentials("mysql://u@db:1/x?sslpassword=a"), "mysql://db:1/x");
        for url in ["iceberg:abfss://files:key@host/x", "iceberg:abfss://files@host/x?a=b"] {
            assert_eq!(without_credentials(url), "iceberg:abfss://files@host/x");
        }
    }

    #[test]
    fn an_encoded_password_is_found_and_no_text_panics() {
        const PARTS: [&str; 13] =
            ["://", ":", "@", "/", "?", "&", "=", "password=", "${", "}", "%", "ä", "a"];
        for seed in headwater_testkit::seeds(2000) {
            let mut random = headwater_testkit::Random::new(seed);
            let text = String::from_iter((0..12).map(|_| *random.pick(&PARTS)));
            let _ = (split_password(&text), without_credentials(&text));

            let url = format!("mysql://u:{}@db/x", headwater_service_client::percent_encode(&text));
            assert_eq!(split_password(&url).unwrap(), ("mysql://u@db/x".to_owned(), Some(text)));
        }
    }
}
