//! Files as editors and spreadsheets save them, at each command that reads one.

use std::fs::File;

use super::Cluster;
use crate::membership::ended;

impl Cluster {
    /// Saves a file, and runs a command with it as standard input and in the place of `FILE`.
    fn with_file(&self, name: &str, bytes: &[u8], command: &str) -> (bool, String) {
        let path = self.0.folder.path().join(name);
        std::fs::write(&path, bytes).unwrap();
        let mut command = self.0.command(&command.replace("FILE", path.to_str().unwrap()));
        ended(command.stdin(File::open(path).unwrap()).spawn().unwrap())
    }
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn produce_reads_the_charset_of_a_mark_or_of_its_option() {
    let cluster = Cluster::start();
    let lines = "Köln\n5€\n";
    let object = "{\"city\":\"Köln\",\"price\":\"5€\"}\n";
    let cases: [(&str, &[u8], &str); 6] = [
        ("", "\u{feff}Köln\r\n5€".as_bytes(), lines),
        ("", &utf16("Köln\r\n5€\r\n"), lines),
        ("--charset windows-1252", b"K\xf6ln\r\n5\x80", lines),
        ("--charset windows-1252", "\u{feff}Köln\n5€".as_bytes(), lines),
        ("--input-format csv --charset latin1", b"city;price\r\nK\xf6ln;5\x80\r\n", object),
        ("--infer-types --skip-lines 1", &utf16("May, June\n\ncity\tprice\nKöln\t5€"), object),
    ];

    for (number, (options, bytes, expected)) in cases.into_iter().enumerate() {
        let command = format!("produce t{number} {options}");
        let (is_ok, output) = cluster.with_file("input", bytes, command.trim_end());
        assert!(is_ok && !output.contains("Warning"), "{command}: {output}");
        assert_eq!(cluster.0.ok(&format!("consume t{number}")), expected, "{command}");
    }
}

#[test]
fn no_line_of_a_title_becomes_a_record() {
    let cluster = Cluster::start();
    cluster.create("t");
    let file = b"# Exported: 2024-03-26\n# Source: shop\ncity,n\nRome,1\n";

    let (is_ok, output) = cluster.with_file("a.csv", file, "produce t --input-format csv");
    assert!(!is_ok && output.contains("line 3: ") && output.contains("--skip-lines"), "{output}");
    cluster.with_file("a.csv", file, "produce t --input-format csv --skip-lines 2");
    assert_eq!(cluster.0.ok("consume t"), "{\"city\":\"Rome\",\"n\":\"1\"}\n");
}

#[test]
fn text_in_an_unnamed_charset_is_refused_with_its_file_and_line() {
    let cluster = Cluster::start();
    let cases: [(&str, &[u8], &str); 6] = [
        ("a.sql", b"-- \xc3\xbc\n-- K\xf6ln\nSHOW TOPICS;", "sql --file FILE"),
        ("b.sql", b"\n-- K\xf6ln\n", "apply FILE"),
        ("a.yaml", b"\n# K\xf6ln\n", "apply FILE"),
        ("a.avsc", b"{\"type\":\"int\",\n\"doc\":\"K\xf6ln\"}", "produce t --schema FILE"),
        ("a.json", b"{\"config\":{},\n\"name\":\"K\xf6ln\"}", "connectors apply FILE"),
        ("standard input", b"city\nK\xf6ln\n", "produce t --input-format csv"),
    ];

    for (name, bytes, command) in cases {
        let (is_ok, output) = cluster.with_file(name, bytes, command);
        let has_cause = output.contains("line 2: the text is not UTF-8; save it as UTF-8");
        let remedy = if command.contains("FILE") { name } else { "--charset" };
        assert!(!is_ok && has_cause && output.contains(remedy), "{command}: {output}");
    }
}
