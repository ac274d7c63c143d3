//! Sends a request to every HTTP route of the services, as users with different ACLs. The table is
//! `routes.txt`, and a route without a row in it fails.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader, Read as _};
use std::sync::Mutex;

use headwater_host::axum::Router;
use headwater_host::{Context, Host, Options, Service};
use headwater_testkit::wait_until;
use serde_json::json;

use super::{Platform, create_file_sink, create_stream, register};

/// The users, with the least privileged first, before an allowed request changes the resource.
const USERS: [&str; 4] = ["stranger", "denied", "prefix", "wildcard"];
/// A text in the only record of `team-orders`.
const SECRET: &str = "t0p-secret";
const METHODS: [&str; 5] = ["get", "delete", "patch", "post", "put"];

static SERVICES: [&Service; 5] = [
    &headwater_console::CONSOLE,
    &headwater_registry::REGISTRY,
    &headwater_connect::CONNECT,
    &headwater_query::SQL,
    &headwater_rest_proxy::REST_PROXY,
];

struct Row {
    /// The users who are not refused.
    allowed: &'static [&'static str],
    request: &'static str,
    /// A text that only the allowed users' responses have.
    text: &'static str,
}

fn rows() -> Vec<Row> {
    let lines = include_str!("routes.txt").lines();
    let row = |line: &'static str| {
        let (who, rest) = line.split_once(' ').unwrap();
        let (request, text) = rest.trim().split_once(" => ").unwrap_or((rest.trim(), ""));
        let allowed: &[&str] = match who {
            "all" => &USERS,
            "team" => &["prefix", "wildcard"],
            "wild" => &["denied", "wildcard"],
            "star" => &["wildcard"],
            "none" => &[],
            _ => panic!("{line}"),
        };
        Row { allowed, request, text }
    };
    lines.filter(|line| !line.is_empty() && !line.starts_with('#')).map(row).collect()
}

/// The method and the path pattern of each route of a router. A route for any method has `*`.
/// axum lists its routes only in its debug output.
fn routes_of(router: &Router, prefix: &str) -> Vec<(String, String)> {
    let text = format!("{router:?}");
    let (endpoints, paths) =
        text.split_once("fallback_router").unwrap().0.split_once("node: Node").unwrap();
    let by_id = |text: &str| -> BTreeMap<String, String> {
        let entries = text.split("RouteId(").filter_map(|entry| entry.split_once("): "));
        entries.map(|(id, value)| (id.to_owned(), value.to_owned())).collect()
    };

    let endpoints = by_id(endpoints);
    let mut routes = Vec::new();
    for (id, path) in by_id(paths) {
        let path = format!("{prefix}{}", path.split('"').nth(1).unwrap());
        let has = |method: &&str| !endpoints[&id].contains(&format!(" {method}: None"));
        let methods = Vec::from_iter(METHODS.into_iter().filter(has));
        let methods = if methods.is_empty() { vec!["*"] } else { methods };
        routes.extend(methods.iter().map(|method| (method.to_uppercase(), path.clone())));
    }
    routes
}

/// Builds the services' routers in this process, and returns their routes.
fn all_routes(bootstrap_servers: &str) -> BTreeSet<(String, String)> {
    static ROUTES: Mutex<BTreeSet<(String, String)>> = Mutex::new(BTreeSet::new());

    fn observed<const INDEX: usize>() -> &'static Service {
        let start = |context: Context| {
            let router = (SERVICES[INDEX].start)(context);
            ROUTES.lock().unwrap().extend(routes_of(&router, SERVICES[INDEX].prefix));
            router
        };
        Box::leak(Box::new(Service { start, ..*SERVICES[INDEX] }))
    }

    let table =
        [observed::<0>(), observed::<1>(), observed::<2>(), observed::<3>(), observed::<4>()];
    let options = Options::new(bootstrap_servers).set("headwater.services.listener", "127.0.0.1:0");
    drop(Host::open(&table, &options).unwrap());

    // The registry and others register one handler under several spellings of a path.
    let routes = ROUTES.lock().unwrap().clone().into_iter();
    let canonical = |path: &str| {
        path.replace("/registry/contexts/{context}/", "/registry/").trim_end_matches('/').to_owned()
    };
    routes.map(|(method, path)| (method, canonical(&path))).collect()
}

fn matches_route(request: &str, (method, pattern): &(String, String)) -> bool {
    let Some((own_method, target)) = request.split_once(" /") else { return false };
    let mut segments = target.split([' ', '?']).next().unwrap().trim_end_matches('/').split('/');
    let has_path = pattern.split('/').skip(1).all(|wanted| match wanted {
        _ if wanted.starts_with("{*") => segments.by_ref().count() > 0,
        _ => segments.next().is_some_and(|it| it == wanted || wanted.starts_with('{')),
    });
    has_path && segments.next().is_none() && [own_method, "*"].contains(&method.as_str())
}

fn start_with_objects() -> Platform {
    let platform =
        Platform::start("--topic team-orders --topic team-old --topic team-older --topic other");
    let everything = "--operation All --topic * --group * --transactional-id *";
    let of_team = "--operation All --topic team- --group team- --resource-pattern-type prefixed";
    platform.add_user("stranger", &[]);
    platform.add_user("prefix", &[of_team]);
    platform.add_user("wildcard", &[everything]);
    platform.add_user("denied", &[everything]);
    platform.deny("denied", of_team);

    platform.ok_with("produce team-orders", &format!("{}\n", json!({"n": 1, "note": SECRET})));
    platform.ok("consume team-orders --group team-readers");
    platform.expect(200, "admin", &register("team-orders-value", "\"int\""));
    platform.expect(201, "admin", &create_file_sink("team-orders"));
    let counts = "CREATE TABLE counts WITH (kafka_topic='team-counts') AS \
                  SELECT n, COUNT(*) AS total FROM orders GROUP BY n;";
    platform.expect(200, "admin", &(create_stream("orders", "team-orders") + counts));
    platform
}

/// Sends a request, and returns the response from its status on. Of an endless response, it returns
/// only the first line.
fn send(platform: &Platform, header: &str, request: &str) -> String {
    let mut stream = BufReader::new(platform.open(header, request));
    let mut response = Vec::new();
    stream.read_until(b'\n', &mut response).unwrap();
    let is_subscribed = request.contains("/subscribe ") && response.starts_with(b"HTTP/1.1 200");
    if !request.contains("/tail") && !is_subscribed {
        // The server may close the connection without a TLS alert.
        let _ = stream.read_to_end(&mut response);
    }
    String::from_utf8_lossy(&response).trim_start_matches("HTTP/1.1 ").replace("\r\n", " ")
}

#[test]
fn every_route_has_a_row_and_each_row_holds_for_each_user() {
    let platform = start_with_objects();
    let rows = rows();
    let routes = all_routes(&platform.broker);
    assert!(routes.len() > 150, "the routes were not found in axum's debug output: {routes:?}");
    let mut mismatches = Vec::new();
    for route in routes.iter().filter(|it| !rows.iter().any(|row| matches_route(row.request, it))) {
        mismatches.push(format!("routes.txt has no row for {} {}", route.0, route.1));
    }

    let index = platform.expect(200, "admin", "GET /services");
    assert_eq!(index.matches(r#""path":"#).count(), SERVICES.len(), "{index}");
    let member = |request: &str, name: &str| {
        let response = platform.expect(200, "admin", request);
        response
            .split(&format!(r#""{name}":""#))
            .nth(1)
            .unwrap()
            .split('"')
            .next()
            .unwrap()
            .to_owned()
    };
    let cluster = member("GET /rest/v3/clusters", "cluster_id");
    let guid = member("GET /registry/schemas/ids/1", "guid");
    wait_until("the query is reported", || {
        platform.request("prefix", "GET /platform").contains("COUNTS")
    });

    for Row { allowed, request, text } in rows {
        let request = request.replace("CLUSTER_ID", &cluster).replace("GUID", &guid);
        let is_open = request.contains(" /api/session") || request == "GET /health";
        let response = send(&platform, "Accept: */*", &request);
        if !is_open && !response.starts_with("401") {
            mismatches.push(format!("without credentials: {request}: {response:.300}"));
        }

        for user in USERS {
            let request = request.replace("CALLER", user);
            let response = send(&platform, &platform.authorization(user), &request);
            let is_refused = response.starts_with("403") || response.contains("ot authorized");
            let is_allowed = !is_refused && response.contains(text);
            let has_leaked = response.contains(SECRET) && !["prefix", "wildcard"].contains(&user);
            if is_allowed != allowed.contains(&user) || has_leaked || response.starts_with('5') {
                let body = response.split_once("  ").map_or("", |(_, body)| body);
                mismatches.push(format!("{user}: {request}: {response:.3} {body:.300}"));
            }
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}
