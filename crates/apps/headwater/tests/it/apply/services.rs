//! Subjects and connectors.

use super::{MATCHES, Site, resource, topic};

pub(super) fn subject(name: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: headwater/v1\nkind: Subject\nmetadata: {{name: {name}}}\nspec: {{{spec}}}\n"
    )
}

fn record(name: &str, fields: &str) -> String {
    format!("{{\n  \"type\": \"record\", \"name\": \"{name}\",\n  \"fields\": [{fields}]\n}}\n")
}

#[test]
fn the_example_is_checked_without_a_write_and_applied_at_a_first_start() {
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../examples/platform");
    let site = Site::start("--services");
    let before = site.ok("topics list --format json");
    site.expect(
        &format!("apply {example}/platform --check --test-cluster"),
        3,
        &["create view REVENUE"],
    );
    assert_eq!(site.ok("topics list --format json"), before);

    let binary = std::path::Path::new(env!("CARGO_BIN_EXE_headwater"));
    let path = format!("{}:{}", binary.parent().unwrap().display(), std::env::var("PATH").unwrap());
    let mut check = std::process::Command::new(format!("{example}/check"));
    let output =
        check.env("PATH", path).env("HEADWATER_RUN_DIR", site.0.path("other")).output().unwrap();
    assert!(
        output.status.success() && String::from_utf8_lossy(&output.stdout).contains(MATCHES),
        "{output:?}"
    );
}

#[test]
fn the_registry_decides_what_a_schema_changes() {
    let site = Site::start("--services");
    let subjects = |level: &str| {
        subject("a-value", "schemaFile: a.avsc, references: [{name: Part, subject: part}]")
            + &subject("part", &format!("schemaFile: part.avsc, compatibility: {level}"))
    };
    let first = record("Part", r#"{"name": "id", "type": "int"}"#);
    site.write("p/s.yaml", subjects("BACKWARD"));
    site.write("p/a.avsc", record("A", r#"{"name": "part", "type": "Part"}"#));
    site.write("p/part.avsc", &first);
    site.expect(
        "apply p",
        0,
        &["first version of subject a-value (unchecked)", "Applied 3 changes."],
    );

    site.write("p/part.avsc", first.replace(' ', "\t"));
    site.expect("apply p", 0, &[MATCHES]);
    site.write("p/part.avsc", "{");
    site.expect("apply p", 1, &["p/s.yaml:7: error: The schema of part is invalid"]);
    site.write("p/part.avsc", first.replace("int", "string"));
    site.expect("apply p", 1, &["The schema is incompatible with those of part"]);

    // The level changes first, and the subject that refers to the schema follows it.
    site.write(
        "p/s.yaml",
        subjects("NONE").replace("schemaFile: a.avsc", "compatibility: NONE, schemaFile: a.avsc"),
    );
    site.expect("apply p", 0, &["a new version of subject a-value", "Applied 4 changes."]);
    site.export("export");

    site.write("p/s.yaml", subjects("NONE"));
    site.expect("apply p --prune", 0, &["change subject a-value: remove compatibility=NONE"]);
    site.write("p/part.avsc", &first);
    site.expect("apply p", 1, &["The schema is version 1 of part, which has a later one."]);
}

#[test]
fn a_connectors_secret_is_compared_but_neither_printed_nor_exported() {
    let site = Site::start("--services");
    let connector = |state: &str, more: &str| {
        let config =
            format!("{{topics: t, file: out.txt, consumer.override.ssl.key.password: {more}}}");
        resource(
            "KafkaConnector",
            "c",
            &format!("{{class: FileStreamSink, state: {state}, config: {config}}}"),
        )
    };
    site.write("p/t.yaml", topic("t", "{}"));
    site.write("p/c.yaml", connector("paused", "s3cret-1, flush: x"));
    let mut output = site.expect("apply p", 0, &["create connector c"]);
    site.await_output("connectors status c", "PAUSED");

    site.write("p/c.yaml", connector("running", "s3cret-2"));
    let changes = ["set consumer.override.ssl.key.password, remove flush", "state to running"];
    output += &site.expect("apply p --prune", 0, &changes);
    output += &site.export("export");
    assert!(!(output + &site.read("export/connectors.yaml")).contains("s3cret"));
    assert!(site.read("export/connectors.yaml").contains("[hidden]"));

    site.write(
        "p/connectors/d.properties",
        "name=d\nconnector.class=FileStreamSink\ntopics=t\ntasks.max=many\n",
    );
    site.expect("apply p", 1, &["p/connectors/d.properties:4: error:", "Nothing was changed."]);
}
