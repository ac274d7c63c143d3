//! Keeps the passwords of databases out of messages and histories. A mistyped statement has no
//! syntax tree, so these functions work on text, and err on the side of hiding.

use crate::error::Error;

/// Whether SQL text may have the URL of a database with a password, or a variable for one.
pub fn may_have_password(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    let has_any = |words: &[&str]| words.iter().any(|word| text.contains(word));
    let has_user_info = text.split_once(':').is_some_and(|(_, rest)| rest.contains('@'));

    has_any(&["source", "sink", "postgres", "mysql", "mariadb"])
        && (has_user_info || has_any(&["password="]))
        || has_any(&["'iceberg"]) && has_any(&["key=", "token=", "credential="])
        || has_any(&["define"]) && has_any(&["pass", "pw", "secret"])
}

/// A statement for a response. If it may have a password, only its first words remain.
pub fn without_password(text: &str) -> String {
    match text.find(['\'', '"', '`', ':', '=']).filter(|_| may_have_password(text)) {
        Some(end) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// Removes the token that a syntax error quotes, if that can be part of a password.
pub(super) fn without_token(error: Error, text: &str) -> Error {
    let quotes = [", found ", " after "].map(|words| error.message.find(words));
    match quotes.into_iter().flatten().min().filter(|_| may_have_password(text)) {
        Some(end) => Error { message: format!("{}.", &error.message[..end]), ..error },
        None => error,
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;
    use crate::{Catalog, parse};

    const STATEMENTS: [&str; 4] = [
        "CREATE SINK s FROM SOURCE a EXCEPT (b) INTO 'iceberg:s3://u:hunter2@b' SCHEMA c WITH HISTORY",
        "CREATE SOURCE s FROM 'postgresql://u:hunter2@db/d' FOR TABLES (a.b AS c, `D`)",
        "CREATE SINK IF NOT EXISTS s FROM v INTO 'mysql://u@db/d?password=hunter2' TABLE a.b",
        "ALTER SINK s SET URL 'mysql://u:hunter2@db/d'",
    ];

    #[test]
    fn a_mistyped_statement_reveals_no_password() {
        for seed in seeds(2_000) {
            let random = &mut Random::new(seed);
            let statement = *random.pick(&STATEMENTS);
            assert!(parse(statement, &Catalog::default()).is_ok());

            let mut words = Vec::from_iter(statement.split(' '));
            let (at, other) = (random.below(words.len()), random.below(words.len()));
            match random.below(3) {
                0 => words[at] = "",
                1 => words.swap(at, other),
                _ => words.insert(at, *random.pick(&["(", ",", ".", "'", "AS", "TABLE"])),
            }
            let quote = *random.pick(&["'", "'", "\"", ""]);
            let text = words.join(" ").replace('\'', quote);

            let error = parse(&text, &Catalog::default()).err();
            let shown = format!("{error:?} {}", without_password(&text));
            assert!(!shown.to_lowercase().contains("hunter2"), "seed {seed}: {shown}");
        }
    }
}
