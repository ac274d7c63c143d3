//! SQL functions for URLs. They follow Java's `URI`, which accepts relative references and does not
//! normalize, unlike the usual URL libraries.

use data_encoding::HEXUPPER_PERMISSIVE;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::{check_size, text};
use crate::builtins::Body::Plain;
use crate::builtins::Function;
use crate::error::ValueError;
use crate::value::{Outcome, Value};

const OF_URL: &[&str] = &["(url STRING) STRING"];

#[rustfmt::skip]
pub(super) const ROWS: &[Function] = &[
    Function::new("URL_DECODE_PARAM", &["(text STRING) STRING"], "Decodes a parameter of a form or a query.",
        ("URL_DECODE_PARAM('a+b%C3%A9')", "a bé"), Plain(|args| decoded(Some(&text(args, 0).replace('+', " "))))),
    Function::new("URL_ENCODE_PARAM", &["(text STRING) STRING"], "Encodes a parameter of a form or a query.", ("URL_ENCODE_PARAM('a b&é')", "a+b%26%C3%A9"), Plain(encode)),
    Function::new("URL_EXTRACT_FRAGMENT", OF_URL, "The decoded part after #, or NULL.", ("URL_EXTRACT_FRAGMENT('/a#top')", "top"), Plain(|args| decoded(parse(args)?.fragment))),
    Function::new("URL_EXTRACT_HOST", OF_URL, "The host, or NULL.",
        ("URL_EXTRACT_HOST('https://ann@example.com:8443/a')", "example.com"), Plain(|args| Ok(parse(args)?.server.map(|(host, _)| host).into()))),
    Function::new("URL_EXTRACT_PARAMETER", &["(url STRING, name STRING) STRING"], "The first value of a parameter of the query, or NULL.",
        ("URL_EXTRACT_PARAMETER('/a?x=1&y=b%20c', 'y')", "b c"), Plain(parameter)),
    Function::new("URL_EXTRACT_PATH", OF_URL, "The decoded path.", ("URL_EXTRACT_PATH('https://example.com/a%20b?x')", "/a b"), Plain(|args| decoded(parse(args)?.path))),
    Function::new("URL_EXTRACT_PORT", &["(url STRING) INT"], "The port, or NULL if the URL does not name one.",
        ("URL_EXTRACT_PORT('http://[::1]:8080')", "8080"), Plain(|args| Ok(parse(args)?.server.and_then(|(_, port)| port).into()))),
    Function::new("URL_EXTRACT_PROTOCOL", OF_URL, "The scheme, or NULL.", ("URL_EXTRACT_PROTOCOL('mailto:ann@example.com')", "mailto"), Plain(|args| Ok(parse(args)?.scheme.into()))),
    Function::new("URL_EXTRACT_QUERY", OF_URL, "The decoded part after ?, or NULL.", ("URL_EXTRACT_QUERY('/a?x=1&y=2#top')", "x=1&y=2"), Plain(|args| decoded(parse(args)?.query))),
];

#[derive(Default)]
struct Url<'a> {
    scheme: Option<&'a str>,
    server: Option<(&'a str, Option<i32>)>,
    path: Option<&'a str>,
    query: Option<&'a str>,
    fragment: Option<&'a str>,
}

fn cut(text: &str, mark: char) -> (&str, Option<&str>) {
    text.split_once(mark).map_or((text, None), |(before, after)| (before, Some(after)))
}

fn parse(args: &[Value]) -> Result<Url<'_>, ValueError> {
    let whole = text(args, 0);
    let invalid = || ValueError::malformed(format!("'{whole}' is not a valid URL."));
    if whole
        .contains(|it: char| it.is_whitespace() || it.is_control() || "\"<>\\^`{|}".contains(it))
        || whole.matches('#').count() > 1
    {
        return Err(invalid());
    }
    decoded(Some(whole))?;

    let (rest, fragment) = cut(whole, '#');
    let (scheme, rest) = match rest
        .split_once(':')
        .filter(|(scheme, _)| !scheme.contains(['/', '?']))
    {
        None => (None, rest),
        Some((scheme, rest)) => {
            let is_name = scheme.starts_with(|it: char| it.is_ascii_alphabetic())
                && scheme.chars().all(|it| it.is_ascii_alphanumeric() || "+-.".contains(it));
            (Some(Some(scheme).filter(|_| is_name && !rest.is_empty()).ok_or_else(invalid)?), rest)
        }
    };
    if scheme.is_some() && !rest.starts_with('/') {
        return Ok(Url { scheme, fragment, ..Url::default() });
    }

    let (rest, query) = cut(rest, '?');
    let (authority, path) = rest
        .strip_prefix("//")
        .map_or(("", rest), |it| it.split_at(it.find('/').unwrap_or(it.len())));
    Ok(Url { scheme, server: server(authority), path: Some(path), query, fragment })
}

/// Splits a URL's authority into the host and the optional port; `None` if it has another form.
fn server(authority: &str) -> Option<(&str, Option<i32>)> {
    let address = authority.rsplit('@').next()?;
    let (host, port) =
        address.rsplit_once(':').filter(|(_, port)| !port.contains(']')).unwrap_or((address, ""));
    let is_name =
        !host.is_empty() && host.chars().all(|it| it.is_ascii_alphanumeric() || "-.".contains(it));
    let is_valid = (is_name || host.starts_with('[') && host.ends_with(']'))
        && port.bytes().all(|it| it.is_ascii_digit());
    is_valid.then(|| (host, port.parse().ok()))
}

fn decoded(text: Option<&str>) -> Outcome {
    let Some(text) = text else { return Ok(Value::Null) };
    let mut pieces = text.as_bytes().split(|byte| *byte == b'%');
    let mut bytes = pieces.next().unwrap_or_default().to_vec();
    for piece in pieces {
        bytes.push(
            piece.get(..2).and_then(|it| HEXUPPER_PERMISSIVE.decode(it).ok()?.pop()).ok_or_else(
                || ValueError::malformed("A % needs two hexadecimal digits after it."),
            )?,
        );
        bytes.extend_from_slice(&piece[2..]);
    }
    Ok(String::from_utf8_lossy(&bytes).as_ref().into())
}

fn encode(args: &[Value]) -> Outcome {
    const ESCAPED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'*').remove(b' ');
    let encoded = utf8_percent_encode(text(args, 0), ESCAPED).to_string().replace(' ', "+");
    check_size(encoded.len()).map(|()| encoded.into())
}

fn parameter(args: &[Value]) -> Outcome {
    for pair in parse(args)?.query.into_iter().flat_map(|query| query.split('&')) {
        let (name, value) = cut(pair, '=');
        if decoded(Some(name))? == args[1] {
            return decoded(value.or(Some("")));
        }
    }
    Ok(Value::Null)
}
