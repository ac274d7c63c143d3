//! Generated resources are read back as they were written, and damaged ones never cause a panic.

use headwater_base::acl::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, CLUSTER_NAME,
    PatternType, ResourcePattern,
};
use headwater_base::config::node::SaslMechanism;
use headwater_definition::{
    Authentication, Connector, ConnectorState, Definition, Group, Place, Reference, SchemaSource,
    Settings, Subject, Topic, User, render,
};
use headwater_testkit::{Random, seeds};

use crate::read;

const PIECES: [&str; 30] = [
    "a", "No", "null", "~", "true", "010", "1", "-", ".", "_", " ", ": ", " #", "\"", "'", "\\",
    "\n", "\r", "\t", "\0", "é", "\u{85}", "\u{2028}", "\u{feff}", "😀", "*", "&", "CN=", "${a}",
    "---",
];

fn text(random: &mut Random) -> String {
    (0..=random.below(3)).map(|_| *random.pick(&PIECES)).collect()
}

fn settings(random: &mut Random) -> Settings {
    (0..random.below(4)).map(|_| (text(random), text(random).into())).collect()
}

fn values(settings: &Settings) -> Vec<(&String, &String)> {
    settings.iter().map(|(name, setting)| (name, &setting.value)).collect()
}

fn user(random: &mut Random, principal: &str) -> User {
    let acl = |random: &mut Random| {
        let resource_type = *random.pick(&AclResourceType::ALL[2..]);
        let is_cluster = resource_type == AclResourceType::Cluster;
        let pattern = ResourcePattern {
            resource_type,
            name: if is_cluster { CLUSTER_NAME.to_owned() } else { text(random) },
            pattern_type: *random.pick(&[PatternType::Literal, PatternType::Prefixed]),
        };
        let entry = AccessControlEntry {
            principal: principal.to_owned(),
            host: text(random),
            operation: *random.pick(&AclOperation::ALL[2..]),
            permission_type: *random.pick(&AclPermissionType::ALL[2..]),
        };
        (AclBinding { pattern, entry }, 0)
    };

    let mut user =
        User { acls: (0..random.below(5)).map(|_| acl(random)).collect(), ..User::default() };
    if !principal.starts_with("User:") || random.one_in(4) {
        user.authentication = Authentication::Unmanaged;
    } else if random.one_in(2) {
        let both = [SaslMechanism::ScramSha256, SaslMechanism::ScramSha512];
        let mechanisms = [*random.pick(&both), *random.pick(&both)].into();
        user.authentication = Authentication::Scram { secret: None, mechanisms };
    }
    if principal.starts_with("User:") && random.one_in(2) {
        user.quotas
            .insert("request_percentage".to_owned(), (1 + random.below(1 << 40)) as f64 / 8.0);
    }
    user
}

/// Renders one resource of each kind, checks that it is read back, and returns the text.
fn round_trip(random: &mut Random) -> String {
    let (name, place) = (text(random), Place::default());
    let principal = format!("{}:{name}", random.pick(&["User", "User", "Group"]));

    let user = user(random, &principal);
    let topic = Topic { partitions: Some(3), settings: settings(random), ..Topic::default() };
    let group = Group { place: place.clone(), settings: settings(random) };
    let subject = Subject {
        place: place.clone(),
        compatibility: Some("FULL".to_owned()),
        schema_type: "JSON".to_owned(),
        schema: Some(SchemaSource::Text(text(random))),
        references: vec![Reference { name: text(random), subject: text(random), version: Some(2) }],
    };
    let state = random.pick(&ConnectorState::ALL).1;
    let mut connector = Connector { place, settings: settings(random), state, keeps_state: true };
    for (key, value) in
        [("name", name.clone()), ("connector.class", text(random)), ("tasks.max", text(random))]
    {
        connector.settings.insert(key.to_owned(), value.into());
    }

    let yaml = render::topic(&name, &topic)
        + &render::user(&principal, &user)
        + &render::group(&name, &group)
        + &render::subject(&name, &subject)
        + &render::connector(&name, &connector);
    let found = read(&yaml);

    assert_eq!(values(&found.topics[&name].settings), values(&topic.settings), "{yaml}");
    assert_eq!(values(&found.groups[&name].settings), values(&group.settings), "{yaml}");
    assert_eq!(values(&found.connectors[&name].settings), values(&connector.settings), "{yaml}");
    assert_eq!(found.connectors[&name].state, state);
    assert_eq!(Subject { place: Place::default(), ..found.subjects[&name].clone() }, subject);

    let found = &found.users[&principal];
    assert!(found.acls.keys().eq(user.acls.keys()), "{yaml}");
    assert_eq!((&found.authentication, &found.quotas), (&user.authentication, &user.quotas));
    yaml
}

#[test]
fn an_export_is_read_back_and_its_damage_causes_no_panic() {
    for seed in seeds(500) {
        let random = &mut Random::new(seed);
        let mut characters = Vec::from_iter(round_trip(random).chars());

        for _ in 0..=random.below(3) {
            let at = random.below(characters.len());
            let end = (at + random.below(3)).min(characters.len());
            characters.splice(at..end, random.pick(&PIECES).chars());
        }
        let damaged = String::from_iter(characters);
        let problems = Definition::default().add_yaml("a.yaml", &damaged);
        assert!(problems.iter().all(|it| it.place.line > 0), "seed {seed}: {problems:?}");
    }
}

#[test]
fn similar_names_get_different_portable_names() {
    let names =
        ["a-b", "a_b", "A_b", "a__b", "_", "..", &"a".repeat(249)].map(render::portable_name);

    assert_eq!(names[0], "a-b");
    assert_eq!(std::collections::BTreeSet::from_iter(&names).len(), names.len());
    assert!(names.iter().all(|name| render::portable_name(name) == *name), "{names:?}");
}
