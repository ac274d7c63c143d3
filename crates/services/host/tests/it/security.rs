//! Tests the service host's security: credentials verified by the broker, ACL checks, and TLS.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use headwater_client::config::properties;
use headwater_client::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use headwater_client::{Admin, Error, Target};
use headwater_host::{Host, Options};
use headwater_test_broker::TestBroker;

use crate::support::{ECHO, echo, get_from, options, send};

const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                     username=\"admin\" password=\"root\"";
const UNSECURED_TOKENS: &str = "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
const CERTIFICATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../shell/broker/testdata/tls");

/// Starts a SASL broker on which the user alice may write to topics that begin with `orders`. Also
/// returns the options for a service host that connects to it.
fn start_secured_broker() -> (TestBroker, Options) {
    let bearer = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;";
    let broker = TestBroker::builder()
        .set("listeners", "SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
        .set("listener.security.protocol.map", "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("inter.broker.listener.name", "SASL_PLAINTEXT")
        .set("sasl.mechanism.inter.broker.protocol", "PLAIN")
        .set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,OAUTHBEARER")
        .set(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            &format!("{PLAIN} user_admin=\"root\" user_alice=\"a:b\";"),
        )
        .set("listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config", bearer)
        .set(
            "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class",
            UNSECURED_TOKENS,
        )
        .set("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .set("super.users", "User:admin;User:ANONYMOUS")
        .start()
        .unwrap();

    let mut options = options(broker.bootstrap_servers());
    let login = format!("{PLAIN};");
    options.client.extend(properties([
        ("security.protocol", "SASL_PLAINTEXT"),
        ("sasl.mechanism", "PLAIN"),
        ("sasl.jaas.config", &login),
    ]));

    let acl = AclCreation {
        resource_type: 2,
        resource_name: "orders".to_owned(),
        resource_pattern_type: 4,
        principal: "User:alice".to_owned(),
        host: "*".to_owned(),
        operation: headwater_host::AclOperation::Write.code(),
        permission_type: 3,
    };
    headwater_client::run(async |runtime| {
        let admin = Admin::from_properties(&runtime, &options.client)?;
        let response =
            admin.call(&Target::Any, &CreateAclsRequest { creations: vec![acl] }).await?;
        assert_eq!(response.results[0].error_code, 0);
        Ok::<_, Error>(())
    })
    .unwrap();

    (broker, options)
}

fn basic(credentials: &str) -> String {
    format!("Authorization: Basic {}", STANDARD.encode(credentials))
}

fn bearer(expiry_s: u64) -> String {
    let claims = format!(r#"{{"sub":"alice","iat":1700000000,"exp":{expiry_s}}}"#);
    format!(
        "Authorization: Bearer {}.{}.",
        URL_SAFE_NO_PAD.encode(r#"{"alg":"none"}"#),
        URL_SAFE_NO_PAD.encode(claims)
    )
}

#[test]
fn the_broker_checks_credentials_and_its_acls_decide() {
    let (_broker, options) = start_secured_broker();
    let host = Host::open(&[&ECHO], &options).unwrap();
    let get = |path: &str, header: &str| send(host.url(), &format!("GET {path}"), &[header], "");

    for path in ["/", "/metrics", "/echo/me", "/subjects/a", "/missing"] {
        let reply = get_from(&host, path);
        reply.assert(401, "Authentication is required");
        assert!(reply.head.contains("www-authenticate: Basic"), "{reply:?}");
    }
    get_from(&host, "/health").assert(200, "healthy");

    let (alice, admin) = (basic("alice:a:b"), basic("admin:root"));
    for header in [&alice, &bearer(4_102_444_800)] {
        assert_eq!(get("/echo/me", header).body, "alice");
        get("/echo/write/orders-eu", header).assert(200, "");
        get("/echo/write/bills", header)
            .assert(403, "User:alice is not authorized for WRITE on topic bills.");
        get("/echo/alter", header).assert(403, "ALTER on the cluster");
    }
    get("/echo/write/bills", &admin).assert(200, "");
    get("/echo/alter", &admin).assert(200, "");

    for wrong in [
        basic("alice:root"),
        basic("admin:"),
        basic("admin"),
        bearer(1_700_000_001),
        "Authorization: Bearer !".to_owned(),
    ] {
        get("/echo/me", &wrong).assert(401, r#"{"echo":"#);
    }
}

#[test]
fn without_a_broker_only_cached_credentials_pass() {
    let (broker, options) = start_secured_broker();
    let cached = Host::open(
        &[&ECHO],
        &options.clone().set("headwater.services.authentication.cache.ms", "600000"),
    )
    .unwrap();
    let hasty =
        Host::open(&[&ECHO], &options.set("headwater.services.request.timeout.ms", "300")).unwrap();
    let me = |host: &Host| send(host.url(), "GET /echo/me", &[&basic("admin:root")], "");
    me(&cached).assert(200, "admin");
    drop(broker);
    me(&cached).assert(200, "admin");
    me(&hasty).assert(503, "No broker");
}

#[test]
fn instances_reach_each_other_by_https_and_a_new_certificate_needs_no_restart() {
    let parent = headwater_testkit::TempDir::new("host");
    let store = parent.join("node.pem");
    let install = |name: &str, modified_s| {
        std::fs::copy(format!("{CERTIFICATES}/{name}"), &store).unwrap();
        let modified = std::time::UNIX_EPOCH + std::time::Duration::from_secs(modified_s);
        std::fs::File::open(&store).unwrap().set_modified(modified).unwrap();
    };
    install("expired.pem", 1);
    let server =
        echo(&[("ssl.keystore.type", "PEM"), ("ssl.keystore.location", store.to_str().unwrap())]);
    let ca = format!("{CERTIFICATES}/authority.pem");
    let trusting = echo(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.location", &ca)]);
    let url = server.url().replace("127.0.0.1", "localhost");
    let forward =
        |from: &Host| send(from.url(), "GET /echo/forward", &[&format!("To: {url}/echo/url")], "");
    forward(&trusting).assert(502, "certificate");
    install("node.pem", 2);
    forward(&trusting).assert(200, "https://127.0.0.1:");
    forward(&echo(&[])).assert(502, "certificate");
    get_from(&server, "/health").assert(400, "This port uses HTTPS.");
}
