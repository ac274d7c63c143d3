//! A JSON parser for test files. It accepts comments, and keeps numbers as text so that no digits
//! are lost.

use std::fmt;

use bigdecimal::BigDecimal;
use headwater_sql::Type;

#[derive(Clone, Debug, PartialEq)]
pub enum Json {
    Null,
    /// A number or a boolean.
    Word(String),
    Text(String),
    Array(Vec<Json>),
    Object(Vec<(String, Json)>),
}

fn skip(rest: &mut &str) {
    loop {
        *rest = rest.trim_start_matches(|it: char| it.is_whitespace() || it == ',' || it == ':');
        let Some((_, end)) =
            [("//", "\n"), ("/*", "*/")].into_iter().find(|(start, _)| rest.starts_with(start))
        else {
            return;
        };
        *rest = rest.split_once(end).map_or("", |(_, after)| after);
    }
}

/// Parses the next JSON value; `None` at a closing bracket.
fn next(rest: &mut &str) -> Option<Json> {
    skip(rest);
    let first = rest.chars().next()?;

    let mut is_escaped = false;
    let length = match first {
        '[' | '{' | ']' | '}' => 1,
        '"' => {
            let is_end = |it: char| {
                let was_escaped = is_escaped;
                is_escaped = !was_escaped && it == '\\';
                !was_escaped && it == '"'
            };
            rest[1..].find(is_end)? + 2
        }
        _ => rest.find(|it: char| it.is_whitespace() || ",]}".contains(it)).unwrap_or(rest.len()),
    };

    let token;
    (token, *rest) = rest.split_at(length);
    Some(match first {
        ']' | '}' => return None,
        '[' => Json::Array(std::iter::from_fn(|| next(rest)).collect()),
        '{' => {
            Json::Object(std::iter::from_fn(|| Some((next(rest)?.plain(), next(rest)?))).collect())
        }
        '"' => {
            Json::Text(serde_json::from_str(&token.replace('\n', "\\n").replace('\t', "\\t")).ok()?)
        }
        _ if token == "null" => Json::Null,
        _ => Json::Word(token.to_owned()),
    })
}

impl Json {
    pub fn parse(mut text: &str) -> Json {
        next(&mut text).unwrap_or(Json::Null)
    }

    pub fn members(&self) -> &[(String, Json)] {
        if let Json::Object(members) = self { members } else { &[] }
    }

    pub fn items(&self) -> &[Json] {
        if let Json::Array(items) = self { items } else { &[] }
    }

    pub fn get(&self, name: &str) -> &Json {
        self.members()
            .iter()
            .rfind(|(known, _)| known == name)
            .map_or(&Json::Null, |(_, value)| value)
    }

    /// Formats the value as text, without quotes if it is a string.
    pub fn plain(&self) -> String {
        if let Json::Text(text) = self { text.clone() } else { self.to_string() }
    }

    pub fn optional(&self, name: &str) -> Option<String> {
        Some(self.get(name)).filter(|value| **value != Json::Null).map(Json::plain)
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.optional(name)?.parse().ok()
    }

    /// Whether `actual` matches this expected value. Doubles may differ by a millionth, and
    /// decimals must have the same scale. An absent field counts as null, and field names are
    /// case-insensitive.
    pub fn matches(&self, actual: &Json, ty: &Type) -> bool {
        let member = |json: &Json, name: &str| {
            let found = json.members().iter().find(|(known, _)| known == name);
            let similar = json.members().iter().find(|(known, _)| {
                !matches!(ty, Type::Map(..)) && known.eq_ignore_ascii_case(name)
            });
            found.or(similar).map_or(Json::Null, |(_, value)| value.clone())
        };

        match (self, actual, ty) {
            (Json::Object(expected), Json::Object(found), _) => {
                expected.iter().chain(found).all(|(name, _)| {
                    let ty = match ty {
                        Type::Struct(fields) => fields
                            .iter()
                            .find(|field| field.name.eq_ignore_ascii_case(name))
                            .map_or(&Type::Null, |it| &it.ty),
                        Type::Map(_, value) => value,
                        _ => ty,
                    };
                    member(self, name).matches(&member(actual, name), ty)
                })
            }
            (Json::Array(expected), Json::Array(found), _) => {
                let item = if let Type::Array(item) = ty { item } else { ty };
                expected.len() == found.len()
                    && expected
                        .iter()
                        .zip(found)
                        .all(|(expected, found)| expected.matches(found, item))
            }
            (Json::Word(a) | Json::Text(a), Json::Word(b) | Json::Text(b), _) if a == b => true,
            (Json::Word(a) | Json::Text(a), Json::Word(b), Type::Double) => a
                .parse::<f64>()
                .ok()
                .zip(b.parse::<f64>().ok())
                .is_some_and(|(a, b)| (a - b).abs() <= 1e-6 * a.abs().max(1.0)),
            (Json::Word(a) | Json::Text(a), Json::Word(b), _) => {
                a.parse::<BigDecimal>().ok().zip(b.parse::<BigDecimal>().ok()).is_some_and(
                    |(a, b)| {
                        a == b
                            && (!matches!(ty, Type::Decimal { .. })
                                || a.fractional_digit_count() == b.fractional_digit_count())
                    },
                )
            }
            _ => self == actual,
        }
    }
}

impl fmt::Display for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |text: &str| serde_json::Value::from(text);
        match self {
            Json::Null => f.write_str("null"),
            Json::Word(word) => f.write_str(word),
            Json::Text(text) => write!(f, "{}", quoted(text)),
            Json::Array(items) => {
                write!(f, "[{}]", items.iter().map(Json::to_string).collect::<Vec<_>>().join(","))
            }
            Json::Object(members) => {
                write!(
                    f,
                    "{{{}}}",
                    members
                        .iter()
                        .map(|(name, value)| format!("{}:{value}", quoted(name)))
                        .collect::<Vec<_>>()
                        .join(",")
                )
            }
        }
    }
}
