//! `testdata/principal_rules.txt` has Kafka's results for the rules and names that
//! `testdata/PrincipalRules.java` generates.

use super::*;

const SAID: &str = include_str!("../../testdata/principal_rules.txt");

#[test]
fn mapped_users_match_the_reference() {
    let notation = Notation::new().expect("valid");
    let mut checked = 0;
    for line in SAID.lines() {
        let parts: Vec<&str> = line.split('\t').collect();
        let [rules, name, expected] = parts[..] else { panic!("{line}") };
        let said = match notation.parse(rules) {
            // Skip rules that refer to a missing capture group: Kafka detects that only when it
            // applies the rule, which never happens in these test cases.
            Err(InvalidRule::Replacement {
                cause:
                    InvalidReplacement::UnknownGroup { .. }
                    | InvalidReplacement::UnknownGroupName { .. },
                ..
            }) => continue,
            Err(_) => "invalid".to_owned(),
            Ok(rules) => {
                rules.user(name).map_or_else(|| "no rule".to_owned(), |user| format!("={user}"))
            }
        };
        assert_eq!(said, expected, "{rules} of {name}");
        checked += 1;
    }
    assert!(checked >= 500, "{checked}");
}

#[test]
fn invalid_rules_are_rejected_with_a_reason() {
    for (rules, why) in [
        ("RULE:^CN=(.*)$/$1", "unmatched substring"),
        ("DEFAULT, nonsense", "Invalid rule: `nonsense`"),
        ("RULE:a(?=b)/x/", "look-around"),
        ("RULE:a/$1/", "No group 1"),
        ("RULE:(a)/${user}/", "No group with name {user}"),
    ] {
        let refused = PrincipalRules::parse(rules).expect_err(rules);
        assert!(refused.to_string().contains(why), "{refused}");
    }
}

/// Neither parsing arbitrary text nor applying the parsed rules panics.
#[test]
fn any_text_is_read_or_refused() {
    const PARTS: [&str; 16] = [
        "RULE:", "DEFAULT", "/", "\\", "$1", "$", "(", ")", ".*", ",", " ", "L", "U", "ü", "CN=",
        "{",
    ];
    let rounds: u64 = headwater_testkit::seed_count(2_000);
    let notation = Notation::new().expect("valid");
    let mut read = 0;
    for seed in 0..rounds {
        let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
        let mut rules = String::new();
        for before in if seed % 2 == 0 { &["RULE:", "/", "/"][..] } else { &[""] } {
            rules.push_str(before);
            for _ in 0..seed / 2 % 6 {
                state ^= state << 13;
                state ^= state >> 7;
                state ^= state << 17;
                rules.push_str(PARTS[(state >> 32) as usize % PARTS.len()]);
            }
        }
        if let Ok(parsed) = notation.parse(&rules) {
            let _user = parsed.user("CN=ü,O=Example");
            read += 1;
        }
    }
    assert!(read > rounds / 50 || rounds < 1_000, "{read} of {rounds}");
}
