//! Tests that the ACLs of a topic protect all its subjects, on every route that leads to them.

use serde_json::json;

use super::{Platform, register};

/// The field of the protected schema, which no refusal may contain.
const FIELD: &str = "bonus";
const SALARY: &str =
    r#"{"type":"record","name":"Salary","fields":[{"name":"bonus","type":"int"}]}"#;
const RECORD_SUBJECT: &str = "hr-com.acme.Salary";

/// Starts a node on which the subjects of `hr` have the schema with id 1. The user `denied` has ALL
/// on every topic, and a DENY on `hr`.
fn start(subjects: &[&str]) -> Platform {
    let platform = Platform::start("--topic hr --topic orders");
    platform.add_user("denied", &["--operation All --topic * --group *"]);
    platform.deny("denied", "--operation All --topic hr");
    for subject in subjects {
        platform.expect(200, "admin", &register(subject, SALARY));
    }
    platform
}

fn referencing(subject: &str) -> String {
    let references = json!([{"name": subject, "subject": subject, "version": 1}]);
    json!({"schema": "[\"Salary\"]", "references": references}).to_string()
}

/// The requests of all registry routes that name a subject or its schema id.
fn requests(base: &str, subject: &str) -> Vec<String> {
    let schema = json!({"schema": SALARY});
    let path = format!("{base}/subjects/{subject}");

    let mut requests = vec![
        format!("POST {path} {schema}"),
        format!("POST {path}/versions {schema}"),
        format!("POST {path}/versions/1/tags {{}}"),
        format!("POST {base}/compatibility/subjects/{subject}/versions {schema}"),
        format!("POST {base}/compatibility/subjects/{subject}/versions/1 {schema}"),
        format!("POST {base}/subjects/orders-key/versions {}", referencing(subject)),
        format!("PUT {base}/config/orders-key {}", json!({"alias": subject})),
    ];
    for route in
        ["metadata", "versions", "versions/1", "versions/1/schema", "versions/1/referencedby"]
    {
        requests.push(format!("GET {path}/{route}"));
    }
    for route in ["", "/schema", "/subjects", "/versions"] {
        requests.push(format!("GET {base}/schemas/ids/1{route}?subject={subject}"));
    }
    for (route, body) in
        [("config", json!({"compatibility": "NONE"})), ("mode", json!({"mode": "READONLY"}))]
    {
        requests.push(format!("GET {base}/{route}/{subject}"));
        requests.push(format!("PUT {base}/{route}/{subject} {body}"));
        requests.push(format!("DELETE {base}/{route}/{subject}"));
    }
    for route in ["/versions/1", "", "?permanent=true"] {
        requests.push(format!("DELETE {path}{route}"));
    }
    requests
}

#[test]
fn a_deny_on_a_topic_protects_its_subjects_on_every_route() {
    let subjects = [
        RECORD_SUBJECT,
        "hr-Salary",
        "hr-salary",
        "hr-salary-changed",
        "hr-Salary-Changed",
        "hr-Salary.v1.0",
        "hr-key",
        "hr-value",
    ];
    let platform = start(&subjects);
    platform.allow("denied", &format!("--operation All --topic {RECORD_SUBJECT} --cluster"));

    for subject in subjects {
        platform.expect(200, "admin", &register(&format!(":.eu:{subject}"), SALARY));
    }

    for base in ["/registry", "/registry/contexts/.eu", "/api/registry"] {
        for request in subjects.iter().flat_map(|subject| requests(base, subject)) {
            platform.expect(403, "denied", &request);
        }
        for listing in ["subjects", "schemas", "subjects?subjectPrefix=:*:&deleted=true"] {
            let request = format!("GET {base}/{listing}");
            assert!(platform.expect(200, "admin", &request).contains("hr-"), "{request}");
            assert!(!platform.expect(200, "denied", &request).contains("hr-"), "{request}");
        }
    }

    let schema = platform.expect(200, "admin", "GET /registry/schemas/ids/1");
    let guid = &schema.split_once(r#""guid":""#).unwrap().1[..36];
    for route in ["", "/ids"] {
        platform.expect(403, "denied", &format!("GET /registry/schemas/guids/{guid}{route}"));
    }

    // The DENY does not reach the subjects of another topic whose name begins alike.
    platform.ok("topics create hr-public");
    platform.expect(200, "denied", &register("hr-public-Notice", r#""int""#));
}

#[test]
fn a_reference_does_not_reveal_a_denied_schema() {
    let platform = start(&[RECORD_SUBJECT]);
    platform.add_user("producer", &["--operation Write --topic orders"]);
    let versions = "/registry/subjects/orders-value/versions";
    platform.expect(200, "admin", &format!("POST {versions} {}", referencing(RECORD_SUBJECT)));

    let incompatible = json!({"schema": SALARY.replace("int", "string")});
    for (status, request) in [
        (200, "GET /registry/schemas/ids/1".to_owned()),
        (200, format!("GET /registry/subjects/{RECORD_SUBJECT}/versions/1")),
        (200, format!("GET {versions}/1?format=resolved")),
        (
            200,
            format!("POST /registry/compatibility/subjects/orders-value/versions {incompatible}"),
        ),
        (409, format!("POST {versions} {incompatible}")),
        (
            200,
            format!("POST /registry/subjects/orders-key/versions {}", referencing("orders-value")),
        ),
    ] {
        platform.expect(403, "denied", &request);
        platform.expect(status, "producer", &request);
    }
    platform.expect(200, "denied", &format!("GET {versions}/1"));
}

#[test]
fn the_console_the_rest_proxy_and_sql_read_schemas_as_their_caller() {
    let platform = start(&[RECORD_SUBJECT]);
    platform.ok_with("produce orders", "\0\0\0\0\x01\x02");

    let cluster = platform.expect(200, "admin", "GET /rest/v3/clusters");
    let cluster = &cluster.split_once(r#""cluster_id":""#).unwrap().1[..22];
    let record = json!({"value": {"subject": RECORD_SUBJECT, "schema_id": 1, "data": {}}});

    for request in [
        "GET /api/schemas/1",
        "GET /api/topics/orders/records/0/0",
        &format!("POST /rest/v3/clusters/{cluster}/topics/orders/records {record}"),
        "CREATE STREAM pay WITH (kafka_topic='orders', value_format='AVRO', value_schema_id=1); \
         DESCRIBE pay;",
    ] {
        // The second refusal shows that no cache passes the schema from one user to another.
        for user in ["denied", "admin", "denied"] {
            let response = platform.request(user, request).to_lowercase();
            assert_eq!(response.contains(FIELD), user == "admin", "{user}: {request}: {response}");
        }
    }
}

#[test]
fn a_prefix_does_not_reach_the_subjects_of_another_topic() {
    let platform = start(&[RECORD_SUBJECT]);
    platform.add_user(
        "team",
        &["--operation All --resource-pattern-type prefixed --topic hr- --topic new-"],
    );

    for request in requests("/registry", RECORD_SUBJECT) {
        platform.expect(403, "team", &request);
    }
    assert!(!platform.expect(200, "team", "GET /registry/subjects").contains("hr-"));

    for (status, subject) in [
        (403, "hr-salary"),
        (200, "hr-eu-com.acme.Salary"),
        (200, "hr-money.avsc"),
        (200, "new-com.acme.Salary"),
        (200, "new-types"),
    ] {
        platform.expect(status, "team", &register(subject, SALARY));
    }

    // A literal ACL grants only its own operation, although the prefix has all.
    platform.allow("team", &format!("--operation Read --topic {RECORD_SUBJECT}"));
    platform.expect(200, "team", &format!("GET /registry/subjects/{RECORD_SUBJECT}/versions"));
    platform.expect(403, "team", &format!("DELETE /registry/subjects/{RECORD_SUBJECT}"));
}

#[test]
fn a_deny_on_a_subject_or_of_one_operation_overrides_the_topics_allow() {
    let platform = start(&[RECORD_SUBJECT, "hr-value"]);
    platform.ok("kafka-configs --alter --entity-type brokers --entity-default --add-config \
                 headwater.acl.strict.subjects=false");
    platform.add_user("ann", &["--operation Write --topic hr"]);
    platform.deny("ann", &format!("--operation All --topic {RECORD_SUBJECT}"));
    platform.deny("ann", "--operation Delete --topic hr");

    platform.expect(403, "ann", &format!("GET /registry/subjects/{RECORD_SUBJECT}/versions"));
    platform.expect(200, "ann", r#"PUT /registry/config/hr-value {"compatibility":"NONE"}"#);
    platform.expect(403, "ann", "DELETE /registry/subjects/hr-value");
}
