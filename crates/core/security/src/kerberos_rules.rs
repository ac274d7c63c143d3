//! Maps a Kerberos principal to a user by `sasl.kerberos.principal.to.local.rules`
//! (`org.apache.kafka.common.security.kerberos.KerberosShortNamer`).
//!
//! `DEFAULT` maps a principal of the default realm to its first component.
//! `RULE:[COUNT:FORMAT](FILTER)s/PATTERN/REPLACEMENT/g/L` formats a principal that has `COUNT`
//! components, and applies if the result matches the filter. All parts after `]` are optional.
//!
//! Kafka finds a reference to a missing component or group when a client authenticates. Here such a
//! rule does not parse.

use regex::Regex;

use crate::principal_rules::{
    Case, InvalidRule, ReplacementPart, compile_regex, parse_replacement, replace,
};

const RULE: &str = concat!(
    r"^(?:DEFAULT|RULE:\[(?<count>[0-9]*):(?<format>[^\]]*)\](?:\((?<filter>[^)]*)\))?",
    r"(?:s/(?<pattern>[^/]*)/(?<replacement>[^/]*)/(?<global>g)?)?/?(?<case>L|U)?)",
);

#[derive(Clone, Debug)]
pub struct KerberosRules {
    default_realm: Option<String>,
    rules: Vec<Rule>,
}

/// Why a principal has no user.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnmappedPrincipal {
    #[error("the name does not have the form NAME@REALM or NAME/HOST@REALM")]
    Malformed,
    #[error("no rule of sasl.kerberos.principal.to.local.rules applies")]
    NoRule,
    #[error("sasl.kerberos.principal.to.local.rules gives {user:?}, which contains / or @")]
    NotSimple { user: String },
}

#[derive(Clone, Debug)]
enum Rule {
    Default,
    Mapping(Mapping),
}

#[derive(Clone, Debug)]
struct Mapping {
    components: usize,
    /// Group 0 is the realm, and the other groups are the components.
    format: Vec<ReplacementPart>,
    filter: Option<Regex>,
    substitution: Option<Substitution>,
    case: Case,
}

#[derive(Clone, Debug)]
struct Substitution {
    pattern: Regex,
    replacement: Vec<ReplacementPart>,
    max_matches: usize,
}

impl KerberosRules {
    /// # Errors
    /// Names the invalid rule and the reason.
    pub fn parse(rules: &[String], default_realm: Option<String>) -> Result<Self, InvalidRule> {
        let syntax = Regex::new(RULE).expect("the pattern is valid");
        let rules = rules.iter().map(|rule| Rule::parse(&syntax, rule));
        Ok(Self { default_realm, rules: rules.collect::<Result<_, _>>()? })
    }

    /// Whether any principal can have a user. `DEFAULT` needs a default realm.
    #[must_use]
    pub fn can_apply(&self) -> bool {
        self.rules.iter().any(|it| matches!(it, Rule::Mapping(_)) || self.default_realm.is_some())
    }

    /// Applies the first matching rule.
    ///
    /// # Errors
    /// The reason to reject the client.
    pub fn user(&self, principal: &str) -> Result<String, UnmappedPrincipal> {
        let (name, realm) = principal.split_once('@').ok_or(UnmappedPrincipal::Malformed)?;
        let parts: Vec<&str> = std::iter::once(realm).chain(name.split('/')).collect();
        if parts.len() > 3 || realm.contains(['/', '@']) {
            return Err(UnmappedPrincipal::Malformed);
        }

        let is_local = self.default_realm.as_deref() == Some(realm);
        let user = self.rules.iter().find_map(|rule| match rule {
            Rule::Default => is_local.then(|| parts[1].to_owned()),
            Rule::Mapping(mapping) => mapping.apply(&parts),
        });

        match user {
            Some(user) if user.contains(['/', '@']) => Err(UnmappedPrincipal::NotSimple { user }),
            user => user.ok_or(UnmappedPrincipal::NoRule),
        }
    }
}

impl Rule {
    fn parse(syntax: &Regex, rule: &str) -> Result<Self, InvalidRule> {
        let invalid = || InvalidRule::Syntax { rule: rule.to_owned() };
        let found = syntax.captures(rule).ok_or_else(invalid)?;
        let rest = &rule[found[0].len()..];
        if !rest.is_empty() {
            return Err(InvalidRule::TrailingText { rule: rule.to_owned(), rest: rest.to_owned() });
        }

        let part = |name| found.name(name).map(|it| it.as_str());
        let Some(count) = part("count") else { return Ok(Self::Default) };
        let components = count.parse().map_err(|_| invalid())?;

        let filter = part("filter").map(|filter| compile_regex(&format!(r"\A(?:{filter})\z")));
        let substitution = part("pattern").map(|pattern| {
            let pattern = compile_regex(pattern)?;
            let text: Vec<char> = found["replacement"].chars().collect();
            let replacement = parse_replacement(&text, &pattern)
                .map_err(|cause| InvalidRule::Replacement { rule: rule.to_owned(), cause })?;
            let max_matches = if part("global").is_some() { usize::MAX } else { 1 };
            Ok::<_, InvalidRule>(Substitution { pattern, replacement, max_matches })
        });

        Ok(Self::Mapping(Mapping {
            components,
            format: parse_format(&found["format"], components).ok_or_else(invalid)?,
            filter: filter.transpose()?,
            substitution: substitution.transpose()?,
            case: Case::of(part("case")),
        }))
    }
}

fn parse_format(format: &str, components: usize) -> Option<Vec<ReplacementPart>> {
    let mut pieces = format.split('$');
    let mut parts: Vec<_> = pieces.next()?.chars().map(ReplacementPart::Text).collect();

    for piece in pieces {
        let (digits, text) = piece.split_at(piece.bytes().take_while(u8::is_ascii_digit).count());
        parts.push(ReplacementPart::Group(digits.parse().ok().filter(|it| *it <= components)?));
        parts.extend(text.chars().map(ReplacementPart::Text));
    }
    Some(parts)
}

impl Mapping {
    /// `parts` are the realm and the components.
    fn apply(&self, parts: &[&str]) -> Option<String> {
        if parts.len() - 1 != self.components {
            return None;
        }

        let mut name = String::new();
        for part in &self.format {
            match part {
                ReplacementPart::Text(letter) => name.push(*letter),
                ReplacementPart::Group(index) => name.push_str(parts[*index]),
            }
        }
        if self.filter.as_ref().is_some_and(|filter| !filter.is_match(&name)) {
            return None;
        }

        if let Some(Substitution { pattern, replacement, max_matches }) = &self.substitution {
            name = replace(&name, pattern, replacement, *max_matches);
        }
        Some(self.case.apply(name))
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    /// Kafka's results for the cases that `testdata/KerberosRules.java` generates.
    const REFERENCE: &str = include_str!("../testdata/kerberos_rules.txt");

    fn parse(syntax: &Regex, list: &str) -> Result<KerberosRules, InvalidRule> {
        let rules: Result<_, _> = list.split(',').map(|rule| Rule::parse(syntax, rule)).collect();
        Ok(KerberosRules { default_realm: Some("EXAMPLE.COM".to_owned()), rules: rules? })
    }

    #[test]
    fn mapped_users_match_the_reference() {
        let syntax = Regex::new(RULE).expect("valid");
        assert_eq!(REFERENCE.lines().count(), 400);

        for line in REFERENCE.lines() {
            let [rules, principal, expected] = Vec::from_iter(line.split('\t'))[..] else {
                panic!("{line}")
            };
            let result = match parse(&syntax, rules).map(|rules| rules.user(principal)) {
                Ok(Ok(user)) => format!("={user}"),
                Ok(Err(_)) => "rejected".to_owned(),
                Err(_) => "invalid".to_owned(),
            };
            assert_eq!(result, expected, "{rules} for {principal}");
        }
    }

    #[test]
    fn references_to_missing_components_and_groups_do_not_parse() {
        for rule in ["RULE:[1:$2]", "RULE:[1:$]", "RULE:[:$1]", "RULE:[1:$1]s/(a)/$2/"] {
            assert!(KerberosRules::parse(&[rule.to_owned()], None).is_err(), "{rule}");
        }
    }

    #[test]
    fn no_rule_panics_or_gives_a_user_with_a_separator() {
        const PARTS: [&str; 12] =
            ["$0", "$1", "$2", "$", "@", "/", "\\", ".*", "(.)", "ü", "{", ""];
        let syntax = Regex::new(RULE).expect("valid");

        for seed in seeds(1_000) {
            let mut random = Random::new(seed);
            let mut text = || [*random.pick(&PARTS), *random.pick(&PARTS)].concat();
            let rule = format!("RULE:[{}:{}]s/{}/{}/g", seed % 3, text(), text(), text());
            let Ok(rules) = parse(&syntax, &rule) else { continue };

            for principal in ["ü@R", "a/b@R", &text()] {
                let user = rules.user(principal).unwrap_or_default();
                assert!(!user.contains(['/', '@']), "seed {seed}");
            }
        }
    }
}
