//! The quota APIs for users, clients and IP addresses. The top-level `quotas.rs` measures the
//! throttling itself.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::alter_client_quotas_request::{
    AlterClientQuotasRequest, EntityData, EntryData, OpData,
};
use headwater_protocol::messages::describe_client_quotas_request::{
    ComponentData, DescribeClientQuotasRequest,
};

use super::state::versions;
use super::target::{Target, body};

/// A client quota entity, as pairs of entity type and name. A name of `None` selects the default
/// entity of that type.
type Entity<'a> = &'a [(&'a str, Option<&'a str>)];
/// Quotas of an entity; `None` removes one.
type Quotas<'a> = &'a [(&'a str, Option<f64>)];
/// A DescribeClientQuotas filter: entity types, match types and names.
type Filter<'a> = &'a [(&'a str, i8, Option<&'a str>)];

const PRODUCE: &str = "producer_byte_rate";
const FETCH: &str = "consumer_byte_rate";
const REQUEST: &str = "request_percentage";
const CONNECTIONS: &str = "connection_creation_rate";

pub fn chapter(target: &mut Target) {
    for version in versions::<AlterClientQuotasRequest>() {
        alter(target, version);
    }
    super::users::await_metadata(target, "after-quotas");
    for version in versions::<DescribeClientQuotasRequest>() {
        describe(target, version);
    }
}

fn alter(target: &mut Target, version: i16) {
    let (alice, bob): (Entity<'_>, Entity<'_>) =
        (&[("user", Some("alice"))], &[("user", Some("bob"))]);
    let one: Quotas<'_> = &[(PRODUCE, Some(1024.0))];
    let both: Entity<'_> = &[("user", Some("alice")), ("client-id", None)];
    let cases: &[(&str, &[(Entity<'_>, Quotas<'_>)])] = &[
        ("nothing", &[]),
        ("a user", &[(alice, one)]),
        ("the same again", &[(alice, one)]),
        ("of nothing", &[(alice, &[])]),
        (
            "several",
            &[
                (alice, &[(FETCH, Some(1e9)), (REQUEST, Some(12.5)), (PRODUCE, Some(7.0))]),
                (bob, one),
            ],
        ),
        ("both", &[(both, &[("controller_mutation_rate", Some(0.5))])]),
        (
            "defaults",
            &[
                (&[("user", None)], &[(REQUEST, Some(1e6))]),
                (&[("client-id", None)], &[(REQUEST, Some(1e6))]),
            ],
        ),
        ("an address", &[(&[("ip", Some("127.0.0.9"))], &[(CONNECTIONS, Some(50.0))])]),
        ("all addresses", &[(&[("ip", None)], &[(CONNECTIONS, Some(1e6))])]),
        ("no address", &[(&[("ip", Some("no address"))], &[(CONNECTIONS, Some(50.0))])]),
        (
            "an address of a user",
            &[(&[("ip", Some("127.0.0.9")), ("user", None)], &[(CONNECTIONS, Some(50.0))])],
        ),
        ("bytes of an address", &[(&[("ip", Some("127.0.0.9"))], one)]),
        ("connections of a user", &[(bob, &[(CONNECTIONS, Some(50.0))])]),
        ("nobody", &[(&[], one)]),
        ("without a name", &[(&[("user", Some(""))], one)]),
        ("an unknown type", &[(&[("group", Some("g"))], one)]),
        ("an unknown key", &[(bob, &[("no.such.quota", Some(1.0))])]),
        ("an unknown key, removed", &[(bob, &[("no.such.quota", None)])]),
        ("zero", &[(bob, &[(PRODUCE, Some(0.0))])]),
        ("below zero", &[(bob, &[(REQUEST, Some(-1.0))])]),
        ("half a byte", &[(bob, &[(PRODUCE, Some(1.5))])]),
        ("nearly whole", &[(bob, &[(PRODUCE, Some(5.000_000_1))])]),
        ("too many bytes", &[(bob, &[(PRODUCE, Some(1e19))])]),
        ("too many connections", &[(&[("ip", None)], &[(CONNECTIONS, Some(3e9))])]),
        (
            "good and bad keys",
            &[(bob, &[(PRODUCE, Some(5.0)), ("x", Some(1.0)), (FETCH, Some(-5.0))])],
        ),
        ("a key twice", &[(bob, &[(FETCH, Some(5.0)), (FETCH, Some(6.0))])]),
        ("an entity twice", &[(bob, &[(FETCH, Some(5.0))]), (bob, &[(FETCH, Some(6.0))])]),
        ("both twice", &[(both, one), (both, one)]),
        ("a type twice", &[(&[("user", Some("a")), ("user", Some("bob"))], &[(FETCH, Some(8.0))])]),
        ("removed", &[(alice, &[(PRODUCE, None), (REQUEST, None)]), (bob, &[(FETCH, None)])]),
        ("removed again", &[(alice, &[(PRODUCE, None)])]),
    ];

    for (what, entries) in cases {
        for validate_only in [true, false] {
            let name = format!("alter {what}, validate {validate_only}");
            let request = AlterClientQuotasRequest {
                entries: entries.iter().map(entry).collect(),
                validate_only,
            };
            target.ask_raw(&name, ApiKey::AlterClientQuotas, version, &body(&request, version));
        }
    }
}

fn entry((entity, quotas): &(Entity<'_>, Quotas<'_>)) -> EntryData {
    let part = |(kind, name): &(&str, Option<&str>)| EntityData {
        entity_type: (*kind).to_owned(),
        entity_name: name.map(str::to_owned),
    };
    let op = |(key, value): &(&str, Option<f64>)| OpData {
        key: (*key).to_owned(),
        value: value.unwrap_or(0.0),
        remove: value.is_none(),
    };
    EntryData { entity: entity.iter().map(part).collect(), ops: quotas.iter().map(op).collect() }
}

fn describe(target: &mut Target, version: i16) {
    let cases: &[(&str, Filter<'_>)] = &[
        ("all", &[]),
        ("a user", &[("user", 0, Some("alice"))]),
        ("the default user", &[("user", 1, None)]),
        ("users", &[("user", 2, None)]),
        ("clients", &[("client-id", 2, None)]),
        ("users with clients", &[("user", 2, None), ("client-id", 2, None)]),
        ("a user with the default client", &[("user", 0, Some("alice")), ("client-id", 1, None)]),
        ("addresses", &[("ip", 2, None)]),
        ("nobody", &[("user", 0, Some("nobody"))]),
        ("no type", &[("", 2, None)]),
        ("a type twice", &[("user", 2, None), ("user", 1, None)]),
        ("an unknown type", &[("group", 2, None)]),
        ("a name that is none", &[("user", 0, None)]),
        ("the default with a name", &[("user", 1, Some("alice"))]),
        ("any with a name", &[("user", 2, Some("alice"))]),
        ("an unknown match", &[("user", 3, None)]),
        ("addresses of users", &[("ip", 2, None), ("user", 2, None)]),
    ];

    for (what, components) in cases {
        for strict in [false, true] {
            let component = |(kind, match_type, name): &(&str, i8, Option<&str>)| ComponentData {
                entity_type: (*kind).to_owned(),
                match_type: *match_type,
                match_: name.map(str::to_owned),
            };
            let components = components.iter().map(component).collect();
            let request = DescribeClientQuotasRequest { components, strict };
            let name = format!("describe {what}, strict {strict}");
            target.ask_raw(&name, ApiKey::DescribeClientQuotas, version, &body(&request, version));
        }
    }
}
