//! The tokens of subscriptions end with their issuer, and leave room for each other.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use headwater_client::Admin;
use headwater_client::admin::ScramAlteration;
use headwater_client::shared::SaslMechanism::ScramSha256;
use serde_json::json;

use crate::security::{start_secured_broker, start_secured_broker_with};
use crate::subscribe_events::{Events, STAFF, post};
use crate::support::{Client, Reply, Server, eventually};

const OAUTH: &str = "org.apache.kafka.common.security.oauthbearer";
const PAY: &str = "SUBSCRIBE (SELECT pay FROM staff WHERE id = $1)";

#[track_caller]
fn token(issuer: &Client<'_>, id: i32) -> String {
    let issued = post(issuer, "/tokens", &json!({"sql": PAY, "parameters": [id]})).json();
    issued["token"].as_str().unwrap_or_else(|| panic!("{issued}")).to_owned()
}

fn open<'a>(server: &'a Server, token: &str) -> Reply<'a> {
    server.client().send("GET", &format!("/sql/subscribe/events?token={token}"), String::new())
}

/// `None` if the stream is refused for the number of subscriptions.
#[track_caller]
fn try_follow<'a>(server: &'a Server, token: &str) -> Option<Events<'a>> {
    let mut events = Events::of(open(server, token));
    let first = events.next();
    assert!(first.starts_with("snapshot") || first.contains("error_code:42900"), "{first}");
    first.starts_with("snapshot").then_some(events)
}

#[test]
fn a_token_ends_with_its_user_and_with_the_credentials_that_have_obtained_it() {
    let login = format!("{OAUTH}.OAuthBearerLoginModule required;");
    let validator =
        format!("{OAUTH}.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
    let (_broker, options) = start_secured_broker_with(&[
        ("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER"),
        ("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", &login),
        ("listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class", &validator),
    ]);
    let options = options.set("headwater.services.basic.mechanisms", "PLAIN,SCRAM-SHA-256");
    let alter = |alteration: ScramAlteration| {
        let altered = headwater_client::run(async |runtime| {
            let admin = Admin::from_properties(&runtime, &options.client)?;
            admin.alter_user_scram_credentials(vec![alteration]).await
        });
        altered.unwrap().remove(0).1.unwrap();
    };
    alter(ScramAlteration::upsert("sam", ScramSha256, "sam"));
    let server = Server::open(&options);
    let admin = server.user("admin");
    admin.run(&format!("{STAFF} GRANT SELECT ON staff TO sam, bob, tina;"));

    let tokens = ["sam", "bob"].map(|user| token(&server.user(user), 1));
    let [mut of_sam, mut of_bob] = tokens.each_ref().map(|it| try_follow(&server, it).unwrap());
    alter(ScramAlteration::delete("sam", ScramSha256));
    of_sam.fails_with("error_code:40300");
    assert_eq!(open(&server, &tokens[0]).status, 403);
    admin.run("INSERT INTO staff VALUES (1, '11');");
    assert_eq!(of_bob.next(), "changes {removed:[{pay:10}],added:[{pay:11}]}");

    let expiry_s = jiff::Timestamp::now().as_second() + 300;
    let [header, claims] = [json!({"alg": "none"}), json!({"sub": "tina", "exp": expiry_s})]
        .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()));
    let tina = server.client().with("authorization", &format!("Bearer {header}.{claims}."));
    let issued = post(&tina, "/tokens", &json!({"sql": "SUBSCRIBE staff"})).json();
    assert_eq!(issued["expiresAtMs"], expiry_s * 1_000, "{issued}");
}

#[test]
fn neither_one_token_nor_the_tokens_of_one_query_lock_out_others() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options.set("headwater.sql.max.subscriptions", "40"));
    let [admin, bob] = ["admin", "bob"].map(|name| server.user(name));
    admin.run(&format!("{STAFF} GRANT SELECT ON staff TO bob;"));

    let first = token(&bob, 1);
    let mut of_token = Vec::from_iter(std::iter::from_fn(|| try_follow(&server, &first)));
    assert_eq!(of_token.len(), 16);
    of_token.pop();
    eventually(|| try_follow(&server, &first).map(|it| of_token.push(it)).is_some(), true);

    // Each query gets half of what the earlier ones have left.
    let fill = |id| Vec::from_iter(std::iter::from_fn(|| try_follow(&server, &token(&bob, id))));
    let of_queries = [1, 2, 3, 4, 5, 6, 7].map(fill);
    assert_eq!(of_queries.each_ref().map(Vec::len), [4, 10, 5, 2, 1, 1, 1]);

    // They all count for their issuer, who therefore leaves the reserve to other users.
    assert!(try_follow(&server, &token(&bob, 8)).is_none());
    let all = json!({"sql": "SUBSCRIBE staff"});
    assert_eq!(post(&bob, "", &all).status, 429);
    assert!(Events::of(post(&admin, "", &all)).next().starts_with("snapshot"));
    let queries = bob.run("SHOW QUERIES;").to_string();
    assert_eq!(queries.matches("SUBSCRIBE (SELECT pay").count(), 40);
}

#[test]
fn a_grant_on_a_plain_view_neither_opens_nor_closes_its_subscription() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, bob] = ["admin", "bob"].map(|name| server.user(name));
    admin.run(STAFF);
    admin.run("CREATE VIEW first AS SELECT pay FROM pay WHERE id = 1;");
    admin.run("GRANT SELECT ON first TO PUBLIC;");

    let first = json!({"sql": "SUBSCRIBE first"});
    let mut events = Events::of(post(&admin, "", &first));
    assert_eq!(events.next(), "snapshot {removed:[],added:[{pay:10}]}");
    assert_eq!(post(&bob, "", &first).status, 403);
}
