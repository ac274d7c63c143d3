//! The order of a database's texts and enums, and the sort keys that have it (decision 161).

mod mysql;

use icu_collator::options::{AlternateHandling, CaseLevel, CollatorOptions, MaxVariable, Strength};
use icu_collator::{Collator, CollatorBorrowed, CollatorPreferences};
use icu_locale_core::Locale;
use md5::{Digest as _, Md5};
use serde::{Deserialize, Serialize};

/// How the values of a column sort in their database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ColumnOrder {
    Collation(Collation),
    /// The labels of an enum, in their order.
    Labels(Vec<String>),
    /// The name of a type whose values are captured as text, but do not compare as text, such as
    /// `INET`. For an array it is that of the elements.
    Opaque(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Collation {
    /// A locale of the C library such as `en_US.UTF-8` or `C`, or one of ICU, which has no
    /// underscore, such as `en-US` or `und-u-ks-level2`, or a collation of MySQL such as
    /// `mysql:utf8mb4_0900_ai_ci`.
    pub locale: String,
    /// Whether only texts with the same bytes are equal.
    pub is_deterministic: bool,
    /// Whether it is the database's own collation, which yields to any other in an expression.
    pub is_default: bool,
}

impl Collation {
    /// The order of a text whose database is unknown.
    pub(crate) fn bytes() -> Collation {
        Collation { locale: "C".to_owned(), is_deterministic: true, is_default: true }
    }

    /// The collation that PostgreSQL predefines under this name.
    pub(crate) fn named(name: &str) -> Option<Collation> {
        let locale = match name.to_lowercase().as_str() {
            "ucs_basic" => "C",
            "pg_c_utf8" => "C.UTF-8",
            "unicode" => "und",
            _ => name.strip_suffix("-x-icu").unwrap_or(name),
        };
        let collation =
            Collation { locale: locale.to_owned(), is_deterministic: true, is_default: false };

        // A user's own collation can have a name that is also a language, such as `ci`.
        let has_country = |(_, rest): (&str, &str)| {
            rest.split(['.', '@']).next().is_some_and(|it| it.len() == 2 && it == it.to_uppercase())
        };
        let is_posix = name.split_once('_').is_some_and(has_country) && name != name.to_uppercase();
        let is_usable = (locale != name || is_posix) && Keys::new(locale).is_some();
        (collation.is_bytewise() || is_usable).then_some(collation)
    }

    pub(crate) fn is_bytewise(&self) -> bool {
        matches!(self.locale.split('.').next(), Some("C" | "POSIX"))
    }

    /// The name that the collation has in MySQL or MariaDB, if it is one of theirs.
    pub(crate) fn mysql_name(&self) -> Option<&str> {
        self.locale.strip_prefix(mysql::PREFIX)
    }

    /// The name of its rules for letter case, unless they are Unicode's simple mapping. The locale C
    /// as a database's default says nothing about those, because they follow LC_CTYPE.
    pub(crate) fn case_rules(&self) -> Option<&'static str> {
        match self.locale.split(['-', '_', '.']).next()? {
            _ if self.is_bytewise() => {
                (!self.is_default && !self.locale.contains('.')).then_some("ASCII")
            }
            "tr" | "az" => Some("TURKISH"),
            _ if self.locale.contains(['_', ':']) => None,
            _ => Some("ICU"),
        }
    }

    pub(crate) fn sorts_like(&self, other: &Collation) -> bool {
        self.is_bytewise() && other.is_bytewise()
            || (&self.locale, self.is_deterministic) == (&other.locale, other.is_deterministic)
    }
}

/// Texts whose sort keys change with the library's encoding or with its table of weights.
const PROBE: &str = "\t _-,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~$€0123456789 aAáäåæbcçčchdeéfghiıjklłmnñ\
                     oöøprsšßtuüvwxyzžþ αΩ ая אב اب कि กเ 한 あア 中文 😀";

/// Computes the sort keys of one locale.
pub(crate) struct Keys {
    rules: Rules,
    ignores_final_spaces: bool,
}

enum Rules {
    Icu(Box<CollatorBorrowed<'static>>),
    Weights(mysql::Weights),
}

impl Keys {
    /// `None` if the name is no locale of POSIX, ICU or MySQL, or has an unknown option.
    pub fn new(name: &str) -> Option<Keys> {
        let Some(name) = name.strip_prefix(mysql::PREFIX) else {
            return Some(Keys { rules: Keys::of_icu(name)?, ignores_final_spaces: false });
        };

        let (rules, ignores_final_spaces) = mysql::rules(name)?;
        let rules = match rules {
            mysql::Rules::Unicode(locale) => Keys::of_icu(locale)?,
            mysql::Rules::Weights(weights) => Rules::Weights(weights),
        };
        Some(Keys { rules, ignores_final_spaces })
    }

    fn of_icu(name: &str) -> Option<Rules> {
        let locale = Locale::try_from_str(&language_tag(name)?).ok()?;
        let keywords = locale.extensions.unicode.keywords.to_string();

        let mut options = CollatorOptions::default();
        // The C library compares spaces, punctuation and symbols only if all letters are equal.
        if name.contains('_') {
            options.alternate_handling = Some(AlternateHandling::Shifted);
            options.max_variable = Some(MaxVariable::Symbol);
        }

        let mut words = keywords.split('-').filter(|word| !word.is_empty()).peekable();
        while let Some(key) = words.next() {
            // A key has two letters, and without a value it is true.
            match (key, words.next_if(|value| value.len() > 2).unwrap_or("true")) {
                ("ks", "level1") => options.strength = Some(Strength::Primary),
                ("ks", "level2") => options.strength = Some(Strength::Secondary),
                ("ks", "level3") => options.strength = Some(Strength::Tertiary),
                ("ks", "level4") => options.strength = Some(Strength::Quaternary),
                ("ka", "shifted") => options.alternate_handling = Some(AlternateHandling::Shifted),
                ("ka", "noignore") => {
                    options.alternate_handling = Some(AlternateHandling::NonIgnorable);
                }
                ("kc", "true") => options.case_level = Some(CaseLevel::On),
                ("kc", "false") | ("co" | "kf" | "kn" | "kk", _) => {}
                _ => return None,
            }
        }
        let collator = Collator::try_new(CollatorPreferences::from(&locale), options).ok()?;
        Some(Rules::Icu(Box::new(collator)))
    }

    /// Bytes that sort as the text does, and that have no zero.
    pub fn of(&self, text: &str) -> Vec<u8> {
        let text = if self.ignores_final_spaces { text.trim_end_matches(' ') } else { text };
        self.of_whole(text)
    }

    /// The key of one character, which for a space is not empty.
    pub fn of_character(&self, letter: char) -> Vec<u8> {
        self.of_whole(letter.encode_utf8(&mut [0; 4]))
    }

    fn of_whole(&self, text: &str) -> Vec<u8> {
        match &self.rules {
            Rules::Weights(weights) => weights.key(text),
            Rules::Icu(collator) => {
                let mut key = Vec::with_capacity(3 * text.len() + 4);
                let Ok(()) = collator.write_sort_key_to(text, &mut key);
                key
            }
        }
    }

    /// Identifies the keys of this build. A plan has it, because stored keys cannot be mixed with
    /// those of another version of the library.
    pub fn fingerprint(&self) -> String {
        format!("{:08x}", u128::from_be_bytes(Md5::digest(self.of(PROBE)).into()) as u32)
    }
}

/// Converts `de_DE.UTF-8@euro` and ICU's older `und@colStrength=secondary` to a language tag.
fn language_tag(name: &str) -> Option<String> {
    let (base, modifiers) = name.split_once('@').unwrap_or((name, ""));
    let mut tag = match base.split('.').next()? {
        "" | "root" => "und".to_owned(),
        language => language.replace('_', "-"),
    };

    let mut separator = "-u-";
    for modifier in modifiers.split(';').filter(|it| !["", "euro"].contains(it)) {
        let keyword = match modifier.to_lowercase().as_str() {
            "colstrength=primary" => "ks-level1",
            "colstrength=secondary" => "ks-level2",
            "colstrength=tertiary" => "ks-level3",
            "colalternate=shifted" => "ka-shifted",
            "colcaselevel=yes" => "kc",
            "colcasefirst=upper" => "kf-upper",
            "colnumeric=yes" => "kn",
            "collation=phonebook" => "co-phonebk",
            _ => return None,
        };
        tag.extend([std::mem::replace(&mut separator, "-"), keyword]);
    }
    Some(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(locale: &str) -> Keys {
        Keys::new(locale).expect(locale)
    }

    #[test]
    fn the_keys_are_those_that_stored_views_have() {
        // If this fails after an update of ICU4X, keep the earlier version for these plans.
        let fingerprints = ["en_US.UTF-8", "sv-SE", "und-u-ks-level2"].map(keys);
        assert_eq!(fingerprints.map(|it| it.fingerprint()), ["215d1ab1", "43b82110", "d141fcd5"]);
    }

    #[test]
    fn a_collation_of_mysql_has_its_equality_and_order() {
        for (name, equal, [first, second]) in [
            ("utf8mb4_0900_ai_ci", ["Straße", "STRASSE"], ["a", "a "]),
            ("utf8mb4_0900_as_ci", ["é", "É"], ["E", "é"]),
            ("utf8mb4_uca1400_ai_ci", ["é ", "E"], ["_", "a"]),
            ("utf8mb4_general_ci", ["Straße ", "strase"], ["z", "_"]),
            ("utf8mb3_general_ci", ["ё", "Е"], ["o", "ø"]),
            ("latin1_swedish_ci", ["ü", "Y"], ["z", "å"]),
            ("utf8mb4_bin", ["a", "a "], ["B", "a"]),
        ] {
            let keys = keys(&format!("mysql:{name}"));
            assert_eq!(keys.of(equal[0]), keys.of(equal[1]), "{name}");
            assert!(keys.of(first) < keys.of(second) && !keys.of("a\0").contains(&0), "{name}");
        }
        assert!(Keys::new("mysql:utf8mb4_tr_0900_ai_ci").is_none());
    }

    #[test]
    fn a_locale_has_the_order_of_its_language_and_options() {
        for (locale, sorted) in [
            ("en_US.UTF-8", ["alice", "Bob", "Émile", "Zoe"]),
            ("en_US.UTF-8", ["Olsen", "O'Neil", "Vance", "van Dyke"]),
            ("en-US", ["O'Neil", "Olsen", "van Dyke", "Vance"]),
            ("sv_SE.utf8", ["alice", "Zoe", "Åke", "Örjan"]),
            ("de-u-co-phonebk", ["Mud", "Müller", "Muf", "Muller"]),
            ("en@colNumeric=yes", ["a1", "a2", "a10", "b"]),
        ] {
            assert!(sorted.map(|text| keys(locale).of(text)).is_sorted(), "{locale}");
        }

        for locale in ["und-u-ks-level2", "@colStrength=secondary"] {
            assert_eq!(keys(locale).of("Ann"), keys(locale).of("aNN"));
        }
        for unknown in ["English_United States.1252", "en-u-kr-latn-digit", "sr_RS@latin"] {
            assert!(Keys::new(unknown).is_none(), "{unknown}");
        }
        assert!(!keys("und").of(PROBE).contains(&0) && !keys("und").of("a\0b").contains(&0));
    }
}
