//! SUBSCRIBE over HTTP, with users and tokens. Its table has no source, and so no cuts.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::security::start_secured_broker;
use crate::support::{Client, Fixture, ORDERS, Reply, Server, order};

pub const STAFF: &str = "CREATE TABLE staff (id INT PRIMARY KEY, pay STRING) WITH \
                     (kafka_topic='orders_staff', format='AVRO', partitions=1);
                     INSERT INTO staff VALUES (1, '10'); INSERT INTO staff VALUES (2, 'secret');
                     CREATE MATERIALIZED VIEW pay AS SELECT id, pay FROM staff;";

pub struct Events<'a> {
    reply: Reply<'a>,
    pub last_id: String,
}

impl<'a> Events<'a> {
    #[track_caller]
    pub fn of(reply: Reply<'a>) -> Events<'a> {
        assert!(reply.status == 200, "{}", reply.text());
        Events { reply, last_id: String::new() }
    }

    /// The name and the data of the next event other than progress.
    pub fn next(&mut self) -> String {
        let (began, mut data) = (Instant::now(), String::new());
        while began.elapsed() < Duration::from_secs(90) {
            match self.reply.line().unwrap().split_once(": ") {
                Some(("data", text)) => data = text.replace('"', ""),
                Some(("id", id)) => self.last_id = id.to_owned(),
                Some(("event", name)) if name != "progress" => return format!("{name} {data}"),
                _ => {}
            }
        }
        panic!("there is no event")
    }

    #[track_caller]
    pub fn fails_with(&mut self, part: &str) {
        let event = self.next();
        assert!(event.starts_with("failure") && event.contains(part), "{event}");
    }
}

pub fn post<'a>(client: &Client<'a>, path: &str, body: &Value) -> Reply<'a> {
    client.send("POST", &format!("/sql/subscribe{path}"), body.to_string())
}

#[test]
fn a_position_opens_no_row_that_its_user_could_not_read_and_a_revoked_right_ends_the_stream() {
    let (_broker, options) = start_secured_broker();
    let server = Server::open(&options);
    let [admin, bob] = ["admin", "bob"].map(|name| server.user(name));
    let all = json!({"sql": "SUBSCRIBE pay"});
    let resume =
        |user, id: &str| Events::of(post(&server.user(user).with("last-event-id", id), "", &all));
    admin.run(STAFF);
    assert_eq!(post(&bob, "", &all).status, 403);

    let mut of_admin = Events::of(post(&admin, "", &all));
    assert!(of_admin.next().contains("{id:2,pay:secret}"));
    let before_grant = of_admin.last_id.clone();
    admin.run("INSERT INTO staff VALUES (2, '20'); REFRESH MATERIALIZED VIEW pay;");
    let change = "changes {removed:[{id:2,pay:secret}],added:[{id:2,pay:20}]}";
    assert_eq!([of_admin.next(), resume("admin", &before_grant).next()], [change; 2]);

    admin.run("GRANT SELECT ON pay TO bob;");
    let mut of_bob = resume("bob", &before_grant);
    assert_eq!(of_bob.next(), "expired {}");
    let snapshot = of_bob.next();
    assert!(
        snapshot.starts_with("snapshot")
            && snapshot.contains("pay:20")
            && !snapshot.contains("secret")
    );
    let as_of = json!({"sql": "SUBSCRIBE pay AS OF $1", "parameters": [before_grant]});
    Events::of(post(&bob, "", &as_of)).fails_with("error_code:41000");

    admin.run("REVOKE SELECT ON pay FROM bob;");
    of_bob.fails_with("not authorized");

    // What has come and gone without the right stays unseen.
    admin.run("INSERT INTO staff VALUES (2, 'secret'); REFRESH MATERIALIZED VIEW pay;");
    admin.run("INSERT INTO staff VALUES (2, '21'); REFRESH MATERIALIZED VIEW pay;");
    admin.run("GRANT SELECT ON pay TO bob;");
    let change = "changes {removed:[{id:2,pay:20}],added:[{id:2,pay:21}]}";
    assert_eq!(resume("bob", &of_bob.last_id).next(), change);

    // An ACL on the topic is checked again too.
    let mut by_acl = Events::of(post(&bob, "", &json!({"sql": "SUBSCRIBE staff"})));
    assert!(by_acl.next().starts_with("snapshot"));
    crate::grants::add_acl(&options, headwater_client::admin::AclPermissionType::Deny, "orders_");
    by_acl.fails_with("not authorized");
}

#[test]
fn a_token_opens_one_query_on_any_server_until_it_expires_or_its_grant_is_revoked() {
    let (_broker, options) = start_secured_broker();
    let (server, other) = (Server::open(&options), Server::open(&options));
    let [admin, bob] = ["admin", "bob"].map(|name| server.user(name));
    let browser = other.client();
    let open =
        |query: &str| browser.send("GET", &format!("/sql/subscribe/events?{query}"), String::new());
    let request = |id: i32, lifetime_ms: i64| {
        let sql = "SUBSCRIBE (SELECT pay::int AS n, current_user FROM staff WHERE id = $1)";
        post(&bob, "/tokens", &json!({"sql": sql, "parameters": [id], "lifetimeMs": lifetime_ms}))
    };
    let token = |id, lifetime_ms| {
        format!("token={}", request(id, lifetime_ms).json()["token"].as_str().unwrap())
    };

    admin.run(STAFF);
    assert_eq!([open("").status, open("token=unknown").status], [401, 403]);
    assert!(request(1, 600_000).text().contains("needs a GRANT SELECT"));
    admin.run("GRANT SELECT ON staff TO bob;");
    assert_eq!(request(1, 3_600_001).status, 400);

    let own = token(1, 600_000);
    let mut events = Events::of(open(&own));
    assert_eq!(events.next(), "snapshot {removed:[],added:[{n:10,current_user:bob}]}");
    let position = events.last_id.clone();
    admin.run("INSERT INTO staff VALUES (3, '30'); INSERT INTO staff VALUES (1, '11');");
    let change = "changes {removed:[{n:10,current_user:bob}],added:[{n:11,current_user:bob}]}";
    let renewed = format!("{}&position={position}", token(1, 600_000));
    assert_eq!([events.next(), Events::of(open(&renewed)).next()], [change; 2]);

    let changed = own.replacen(&own[20..24], "AAAA", 1);
    assert_eq!(open(&changed).status, 403);
    assert_eq!(post(&browser, "/tokens", &json!({"sql": "SUBSCRIBE staff"})).status, 401);
    let failure = Events::of(open(&token(2, 600_000))).next();
    assert!(failure.contains("query has failed") && !failure.contains("secret"), "{failure}");

    let brief = token(1, 2_000);
    assert!(open(&brief).text().contains("has expired"));
    assert_eq!(open(&brief).status, 403);

    admin.run("REVOKE SELECT ON staff FROM bob;");
    events.fails_with("error_code:40300");
    assert_eq!(open(&own).status, 403);
}

#[test]
fn a_partitioned_stream_is_followed_through_a_view_with_one_partition() {
    let it = Fixture::start(&[("orders", 4)]);
    it.produce([order("tea", 1), order("jam", 2)]);
    it.run(&format!(
        "{ORDERS} CREATE MATERIALIZED VIEW sold WITH (PARTITIONS = 1) AS
         SELECT item, sum(count) AS n FROM orders GROUP BY item; REFRESH MATERIALIZED VIEW sold;"
    ));

    let sql = "SUBSCRIBE (SELECT n, n FROM sold WHERE item = $1)";
    let mut events =
        Events::of(post(&it.server.client(), "", &json!({"sql": sql, "parameters": ["tea"]})));
    assert_eq!(events.next(), "snapshot {removed:[],added:[{n:1,n_1:1}]}");
    let refusal = post(&it.server.client(), "", &json!({"sql": sql})).text();
    assert!(refusal.contains("has 0 parameters; the statement has 1"), "{refusal}");
    it.produce([order("jam", 3), order("tea", 4)]);
    assert_eq!(events.next(), "changes {removed:[{n:1,n_1:1}],added:[{n:5,n_1:5}]}");
}

#[test]
fn a_script_shows_a_subscription_as_a_live_table_that_terminate_ends() {
    let it = Fixture::start(&[("wide", 201)]);
    let client = it.server.client();
    it.run(STAFF);
    it.run("CREATE TABLE wide (k STRING PRIMARY KEY, v INT) WITH (kafka_topic='wide', value_format='JSON');");
    let refusal = client.post("/sql/script", "SUBSCRIBE wide;").text();
    assert!(refusal.contains("more than 200 partitions"), "{refusal}");

    let mut reply = client
        .post("/sql/script", "DEFINE n = '1'; subscribe (SELECT pay FROM pay WHERE id = ${n});");
    let header = std::iter::from_fn(|| reply.line()).find(|it| it.contains("mz_diff")).unwrap();
    assert!(header.contains(r#""live":true"#), "{header}");
    assert!(reply.line().unwrap().ends_with(r#"0",1,"10"]"#));

    let queries = it.run("SHOW QUERIES;")[0]["queries"].clone();
    let is_own = |it: &&Value| it["queryString"].as_str().unwrap().starts_with("SUBSCRIBE");
    let id = &queries.as_array().unwrap().iter().find(is_own).unwrap()["id"];
    it.run(&format!("TERMINATE {};", id.as_str().unwrap()));
    assert!(reply.text().contains("terminated"));
}
