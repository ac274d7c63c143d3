//! Compares the authorizer with a simple model and with Kafka's `StandardAuthorizer`, on random
//! ACLs.

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use headwater_base::config::node::AuthorizerConfig;
use headwater_base::{LeaderEpoch, Offset, Principal, Resource, Uuid};
use headwater_metadata::{Delta, Image, Provenance};

use super::{Client, ProtectedResources, Rule, StandardAuthorizer};

/// A splitmix64 sequence.
struct Seeded(u64);

impl Seeded {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        ((z ^ (z >> 31)) % end as u64) as usize
    }

    fn one<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }
}

const NAMES: [&str; 12] =
    ["*", "a", "ab", "abc", "abd", "b", "*a", "!", "é", "éa", "è", "hardcode"];
const USERS: [&str; 3] = ["ann", "bob", "*"];
const HOSTS: [&str; 3] = ["*", "10.0.0.1", "10.0.0.2"];

fn acl(random: &mut Seeded) -> AclBinding {
    AclBinding {
        pattern: ResourcePattern {
            resource_type: random.one(&[AclResourceType::Topic, AclResourceType::Group]),
            name: random.one(&NAMES).to_owned(),
            pattern_type: random.one(&[PatternType::Literal, PatternType::Prefixed]),
        },
        entry: AccessControlEntry {
            principal: format!("User:{}", random.one(&USERS)),
            host: random.one(&HOSTS).to_owned(),
            operation: random.one(&AclOperation::ALL[2..]),
            permission_type: random.one(&[
                AclPermissionType::Deny,
                AclPermissionType::Allow,
                AclPermissionType::Allow,
            ]),
        },
    }
}

fn image(acls: &[AclBinding]) -> Image {
    let mut delta = Delta::new(&Image::default());
    for (id, acl) in acls.iter().enumerate() {
        let id = Uuid((id as u128).wrapping_mul(0x9E37_79B9_7F4A_7C15));
        delta.replay(&headwater_metadata::acls::record(id, acl).into()).expect("a valid record");
    }
    delta.apply(Provenance { offset: Offset(0), epoch: LeaderEpoch(0), last_timestamp_ms: 0 }).0
}

/// A test case: some ACLs and a request to authorize.
struct Case {
    acls: Vec<AclBinding>,
    authorizer: StandardAuthorizer,
    user: &'static str,
    host: &'static str,
    operation: AclOperation,
    kind: AclResourceType,
    name: &'static str,
}

impl Case {
    fn of(seed: u64) -> Self {
        let mut random = Seeded(seed);
        let mut acls: Vec<AclBinding> = (0..random.below(9)).map(|_| acl(&mut random)).collect();
        acls.sort_unstable();
        acls.dedup();
        let authorizer = StandardAuthorizer(AuthorizerConfig {
            super_users: [Principal::user("root".to_owned())].into(),
            allow_everyone_if_no_acl_found: random.below(3) == 0,
        });
        Self {
            acls,
            authorizer,
            user: random.one(&["ann", "ann", "bob", "root"]),
            host: random.one(&HOSTS[1..]),
            operation: random.one(&AclOperation::ALL[2..]),
            kind: random.one(&[AclResourceType::Topic, AclResourceType::Group]),
            name: random.one(&NAMES),
        }
    }

    fn resource(&self) -> Resource<'static> {
        match self.kind {
            AclResourceType::Topic => Resource::Topic(self.name),
            _ => Resource::Group(self.name),
        }
    }

    /// The authorizer's decisions for this resource and for any topic.
    fn outcome(&self) -> (bool, bool) {
        let image = image(&self.acls);
        let principal = Principal::user(self.user.to_owned());
        let client = Client { principal: &principal, host: self.host };
        let rule = self.authorizer.authorize(&image.acls, client, self.operation, self.resource());
        if let Rule::Acl(acl) = rule {
            assert!(self.acls.contains(acl));
        }
        let some = self.authorizer.allows_with_some_topic(&image.acls, client, self.operation);
        (rule.allows(), some)
    }

    /// The expected decision for the resource, from a scan of all ACLs.
    fn model(&self) -> bool {
        use AclOperation::{
            All, Alter, AlterConfigs, Delete, Describe, DescribeConfigs, Read, Write,
        };
        let of_resource = |acl: &&AclBinding| {
            let name = &acl.pattern.name;
            acl.pattern.resource_type == self.kind
                && match acl.pattern.pattern_type {
                    PatternType::Prefixed => self.name.starts_with(name.as_str()),
                    _ => name == self.name || name == "*",
                }
        };
        let about = |acl: &&AclBinding, operations: &[AclOperation]| {
            let entry = &acl.entry;
            let user =
                entry.principal == format!("User:{}", self.user) || entry.principal == "User:*";
            user && (entry.host == "*" || entry.host == self.host)
                && operations.contains(&entry.operation)
        };

        let of_resource: Vec<&AclBinding> = self.acls.iter().filter(of_resource).collect();
        let (allow, deny): (Vec<&AclBinding>, Vec<&AclBinding>) = of_resource
            .iter()
            .partition(|acl| acl.entry.permission_type == AclPermissionType::Allow);
        let sufficient: &[AclOperation] = match self.operation {
            Describe => &[All, Describe, Read, Write, Delete, Alter],
            DescribeConfigs => &[All, DescribeConfigs, AlterConfigs],
            other => &[All, other],
        };

        self.user == "root"
            || (of_resource.is_empty() && self.authorizer.0.allow_everyone_if_no_acl_found)
            || (!deny.iter().any(|acl| about(acl, &[All, self.operation]))
                && allow.iter().any(|acl| about(acl, sufficient)))
    }
}

#[test]
fn s1_the_rules_are_those_of_the_model() {
    let rounds = headwater_testkit::seed_count(5_000);
    let mut allowed = 0;
    for seed in 0..rounds {
        let case = Case::of(seed);
        let (outcome, _) = case.outcome();
        assert_eq!(outcome, case.model(), "seed {seed}: {:?}", case.acls);
        allowed += u64::from(outcome);
    }
    assert!(
        allowed > rounds / 10 && allowed < rounds - rounds / 10,
        "{allowed} of {rounds} allowed"
    );
}

/// `testdata/acls.txt` has the decisions of Kafka's authorizer for the same cases
/// (`conformance/oracles/acls/Rules.java`).
#[test]
fn s1_the_rules_are_those_of_the_reference() {
    const ANSWERS: &str = include_str!("../../testdata/acls.txt");
    let mut wrong = Vec::new();
    for (seed, line) in ANSWERS.lines().enumerate() {
        let case = Case::of(seed as u64);
        let (question, answer) = line.rsplit_once('\t').expect("question and answer");
        assert_eq!(question, case.text(), "seed {seed}: write the questions anew");
        let (one, some) = case.outcome();
        // Allow a different decision if the resource name starts with `*`, where Kafka misses the
        // wildcard ACL. The comparison with the model covers these cases.
        let is_for_all = |acl: &AclBinding| {
            acl.pattern.name == "*" && acl.pattern.pattern_type == PatternType::Literal
        };
        let differs = case.name == "*a" && case.acls.iter().any(is_for_all);
        if answer != format!("{one} {some}") && !(differs && answer.ends_with(&format!(" {some}")))
        {
            wrong.push(format!("seed {seed}: {question}: {answer}, not {one} {some}"));
        }
    }
    assert!(ANSWERS.lines().count() >= 1_000 && wrong.is_empty(), "{}", wrong.join("\n"));
}

impl Case {
    fn text(&self) -> String {
        let acl = |acl: &AclBinding| {
            let (pattern, entry) = (&acl.pattern, &acl.entry);
            let kind = pattern.resource_type.code();
            let how = pattern.pattern_type.code();
            let operation = entry.operation.code();
            let permission = entry.permission_type.code();
            format!(
                "{kind} {} {how} {} {} {operation} {permission}",
                pattern.name, entry.principal, entry.host
            )
        };
        format!(
            "{}\t{} {} {} {} {}\t{}",
            self.authorizer.0.allow_everyone_if_no_acl_found,
            self.user,
            self.host,
            self.operation.code(),
            self.kind.code(),
            self.name,
            self.acls.iter().map(acl).collect::<Vec<_>>().join(",")
        )
    }
}

/// Writes the input cases for `conformance/oracles/acls/Rules.java`.
#[test]
#[ignore = "writes what the reference is asked"]
fn questions() {
    let lines: Vec<String> = (0..1_000).map(|seed| Case::of(seed).text()).collect();
    let path = std::env::var("HEADWATER_QUESTIONS").expect("HEADWATER_QUESTIONS names the file");
    std::fs::write(path, lines.join("\n") + "\n").expect("the file can be written");
}

#[test]
fn a_protected_resource_needs_an_acl_that_names_it() {
    use AclPermissionType::{Allow, Deny};
    use PatternType::{Literal, Prefixed};

    let protected =
        ProtectedResources::read(|name| name.ends_with(".topics").then_some("_schemas, _sql-*"));
    let rules = StandardAuthorizer(AuthorizerConfig {
        allow_everyone_if_no_acl_found: true,
        ..Default::default()
    });
    let ann = Principal::user("ann".to_owned());

    let acl = |permission_type, pattern_type, name: &str| AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: name.into(),
            pattern_type,
        },
        entry: AccessControlEntry {
            principal: ann.to_string(),
            host: "*".to_owned(),
            operation: AclOperation::All,
            permission_type,
        },
    };

    let resources = ["_schemas", "_sql-catalog", "_schemas2"].map(Resource::Topic);
    for (acls, expected) in [
        (vec![], [false, false, true]),
        (vec![acl(Allow, Literal, "*")], [false, false, true]),
        (vec![acl(Allow, Literal, "_schemas")], [true, false, true]),
        (vec![acl(Allow, Prefixed, "_s")], [true, true, true]),
        (vec![acl(Allow, Prefixed, "_s"), acl(Deny, Literal, "*")], [false, false, false]),
    ] {
        let image = image(&acls);
        let client = Client { principal: &ann, host: "10.0.0.1" };
        let allows = |resource| {
            rules
                .authorize_protecting(
                    (&protected).into(),
                    &image.acls,
                    client,
                    AclOperation::Read,
                    resource,
                )
                .allows()
        };
        assert_eq!(resources.map(allows), expected, "{acls:?}");
        assert!(allows(Resource::Group("_schemas")));
    }
}

#[test]
fn a_wildcard_covers_the_state_of_the_services_only_for_their_principal() {
    use AclOperation::{All, Read, Write};

    let ann = Principal::user("ann".to_owned());
    let acl = |resource_type, operation| AclBinding {
        pattern: ResourcePattern {
            resource_type,
            name: "*".into(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: ann.to_string(),
            host: "*".to_owned(),
            operation,
            permission_type: AclPermissionType::Allow,
        },
    };

    for (principals, registrations, operation, is_allowed) in [
        ("", "", Read, false),
        ("", "", Write, false),
        ("", "", All, true),
        ("", "User:services", All, true),
        ("", "User:services,complete", All, false),
        ("", "User:services,complete,User:ann", All, true),
        ("", "User:ann,complete", Read, false),
        ("User:services", "User:ann,complete", All, false),
        ("User:services; User:ann", "User:services,complete", All, true),
        ("User:*", "complete", Read, true),
    ] {
        let protected =
            ProtectedResources::read(|name| match name.strip_prefix("headwater.acl.")? {
                "services.topics" | "services.groups" => Some("_sql-*"),
                "services.principals" => Some(principals),
                "services.registrations" => Some(registrations),
                "protected.topics" => Some("_sql-secret"),
                _ => None,
            });
        let image =
            image(&[acl(AclResourceType::Topic, operation), acl(AclResourceType::Group, All)]);
        let client = Client { principal: &ann, host: "10.0.0.1" };
        let allows = |resource| {
            StandardAuthorizer::default()
                .authorize_protecting(
                    (&protected).into(),
                    &image.acls,
                    client,
                    AclOperation::Describe,
                    resource,
                )
                .allows()
        };

        let state = [Resource::Topic("_sql-catalog"), Resource::Group("_sql-query")];
        assert_eq!(state.map(allows), [is_allowed; 2], "{principals} {registrations} {operation}");
        assert!(allows(Resource::Topic("orders")) && !allows(Resource::Topic("_sql-secret")));
    }
}

#[test]
fn a_default_dead_letter_topic_has_the_readers_of_its_source() {
    use AclOperation::{Delete, Describe, Read};
    use AclPermissionType::{Allow, Deny};

    const LETTERS: &str = "headwater-dlq.jobs";
    let ann = Principal::user("ann".to_owned());
    let acl = |(permission_type, name): &(_, &str)| AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name: (*name).into(),
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: ann.to_string(),
            host: "*".to_owned(),
            operation: AclOperation::All,
            permission_type: *permission_type,
        },
    };
    let protected =
        ProtectedResources::read(|name| name.ends_with("protected.topics").then_some("secret"));

    for (acls, topic, expected) in [
        (&[(Allow, "jobs")][..], LETTERS, [true, true, false]),
        (&[(Allow, LETTERS)], LETTERS, [false, true, true]),
        (&[(Allow, "*"), (Deny, "jobs")], LETTERS, [false, true, true]),
        (&[(Allow, "jobs"), (Deny, LETTERS)], LETTERS, [false; 3]),
        (&[(Allow, "jobs")], "headwater-dlq.other", [false; 3]),
        (&[(Allow, "*")], "headwater-dlq.secret", [false, true, true]),
        (&[(Allow, "*")], "headwater-dlq-id.AAAAAAAAAAAAAAAAAAAAAg", [false, true, true]),
    ] {
        let image = image(&Vec::from_iter(acls.iter().map(acl)));
        let client = Client { principal: &ann, host: "10.0.0.1" };
        let allows = |operation| {
            let topic = Resource::Topic(topic);
            StandardAuthorizer::default()
                .authorize_protecting((&protected).into(), &image.acls, client, operation, topic)
                .allows()
        };
        assert_eq!([Read, Describe, Delete].map(allows), expected, "{acls:?} {topic}");
    }
}
