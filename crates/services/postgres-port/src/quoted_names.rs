//! Finds the result columns whose names keep their upper case, because a query gives them in quotes.
//!
//! The engine folds names to upper case, so it cannot tell `total` from `"TOTAL"`.

use crate::tokens::{Token, Tokens};

/// The keywords that end the list of a SELECT.
const LIST_ENDS: [&str; 12] = [
    "from",
    "where",
    "group",
    "having",
    "window",
    "order",
    "limit",
    "offset",
    "fetch",
    "union",
    "intersect",
    "except",
];

#[derive(Debug)]
enum Item {
    Star,
    /// An expression that ends with a name in quotes, which is its alias or a column.
    Quoted(String),
    Other,
}

#[derive(Debug, Default)]
pub(crate) struct QuotedNames {
    /// The list of the SELECT that names the result's columns.
    items: Vec<Item>,
    /// The names that the query introduces in quotes, at any level.
    aliases: Vec<String>,
}

/// Whether `before` can be the last token of an expression or AS, so that a name after it is an alias.
fn precedes_alias(before: &Token<'_>) -> bool {
    const OPERATORS: &str = "select distinct all and or not then else when case from join by on \
                             where having like ilike between in";
    match before {
        Token::Word(word) => !OPERATORS.split(' ').any(|it| it == word),
        Token::Symbol(symbol) => [")", "]"].contains(symbol),
        _ => true,
    }
}

impl QuotedNames {
    pub(crate) fn of(tokens: &Tokens<'_>) -> QuotedNames {
        let tokens = Vec::from_iter(tokens.all.iter().map(|(token, _)| token));
        let aliases = tokens.windows(2).filter_map(|pair| match pair {
            [before, Token::Quoted(name)] if precedes_alias(before) => Some(name.clone()),
            _ => None,
        });
        let mut aliases = Vec::from_iter(aliases);
        aliases.sort();

        // Only the tokens outside of parentheses count, with the closing one in their place.
        let mut depth = 0_usize;
        let outer = tokens.into_iter().filter(|token| {
            match token {
                Token::Symbol("(" | "[") => depth += 1,
                Token::Symbol(")" | "]") => depth = depth.saturating_sub(1),
                _ => {}
            }
            depth == 0
        });
        let is_word = |token: &Token<'_>, words: &[&str]| matches!(token, Token::Word(word) if words.contains(&word.as_str()));
        let list = outer.skip_while(|token| !is_word(token, &["select"])).skip(1);
        let list =
            Vec::from_iter(list.take_while(|it| !is_word(it, &LIST_ENDS) && **it != Token::End));

        let item = |tokens: &[&Token<'_>]| match tokens.last() {
            Some(Token::Symbol("*")) | None => Item::Star,
            Some(Token::Quoted(name)) => Item::Quoted(name.clone()),
            Some(_) => Item::Other,
        };
        let items = list.split(|token| **token == Token::Symbol(",")).map(item).collect();
        QuotedNames { items, aliases }
    }

    /// Whether the column at `index` of `count` has got its `name` in quotes.
    pub(crate) fn keeps_case(&self, name: &str, index: usize, count: usize) -> bool {
        let is_listed = |item: &&Item| !matches!(item, Item::Star);
        let leading = self.items.iter().take_while(is_listed).nth(index);
        let trailing = || self.items.iter().rev().take_while(is_listed).nth(count - 1 - index);
        let is_alias = self.aliases.binary_search_by(|it| it.as_str().cmp(name)).is_ok();

        match leading.or_else(trailing) {
            Some(Item::Quoted(quoted)) => quoted == name && is_alias,
            Some(_) => false,
            // A star takes its names from a subquery, unless the list itself gives the alias.
            None => {
                is_alias
                    && !self.items.iter().any(|it| matches!(it, Item::Quoted(own) if own == name))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_column_with_the_quoted_name_keeps_its_case() {
        for (text, names, expected) in [
            (r#"SELECT id, n AS "ID" FROM t"#, "ID ID", "id ID"),
            (r#"SELECT sum(n) "TOTAL", n + 1 "N", n FROM t"#, "TOTAL N N", "TOTAL N n"),
            (r#"SELECT *, n AS "ID" FROM t"#, "ID N ID", "id n ID"),
            (r#"SELECT * FROM (SELECT n AS "ID", n FROM t) s"#, "ID N", "ID n"),
            (r#"WITH s AS (SELECT 1 AS "A", 2 AS "B") SELECT "A", 3 AS b FROM s"#, "A B", "A b"),
            (r#"SELECT "N", f(1, n) AS n FROM t"#, "N N", "n n"),
        ] {
            let quoted = QuotedNames::of(&Tokens::new(text).unwrap());
            let names = Vec::from_iter(names.split(' '));
            let shown = names.iter().enumerate().map(|(index, name)| {
                let keeps_case = quoted.keeps_case(name, index, names.len());
                if keeps_case { (*name).to_owned() } else { name.to_lowercase() }
            });
            assert_eq!(Vec::from_iter(shown).join(" "), expected, "{text}");
        }
    }
}
