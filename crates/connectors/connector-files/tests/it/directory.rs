//! Tests the source connector that reads the files in a directory.

use std::ops::Range;

use headwater_connect_data::Record;
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_api::{
    Context, Fields, Properties, SourceConnector, SourceOffsets, SourceTask,
};
use headwater_connector_files::DirectorySource;

use crate::{TestDirectory, properties};

fn settings(scratch: &TestDirectory, more: &[(&str, &str)]) -> Properties {
    let directory = scratch.path("");
    let common = [
        ("directory", &*directory),
        ("topic", "t"),
        ("poll.interval.ms", "1"),
        ("file.minimum.age.ms", "0"),
    ];
    properties(&[&common, more].concat())
}

/// A source fixture that writes 70 items per file, alternating between UTF-16 CSV with a two-line
/// cell and JSON Lines.
struct Items(TestDirectory);

impl SourceFixture for Items {
    fn properties(&self) -> Properties {
        settings(&self.0, &[("batch.size", "30"), ("key.field", "id")])
    }

    async fn append(&mut self, ids: Range<u64>) {
        for id in ids {
            let header = if id == 1 || id % 70 == 0 { "\u{feff}id;note\r\n" } else { "" };
            match id / 70 {
                file if file % 2 == 1 => {
                    self.0.append(&format!("{file}.jsonl"), format!("{{\"id\":{id}}}\n"))
                }
                file => self
                    .0
                    .append(&format!("{file}.csv"), utf16(&format!("{header}{id};\"a\r\nb\"\r\n"))),
            }
        }
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.key.value.as_str()?.parse().ok()
    }
}

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[tokio::test]
async fn it_passes_the_suite() {
    check_source(&DirectorySource, &mut Items(TestDirectory::new())).await;
}

async fn start(scratch: &TestDirectory, more: &[(&str, &str)]) -> (Box<dyn SourceTask>, Context) {
    let context = scratch.context();
    (
        DirectorySource
            .start(&settings(scratch, more), &SourceOffsets::new(), context.clone())
            .await
            .unwrap(),
        context,
    )
}

/// Polls the task until two polls were empty, which guarantees a directory scan. Returns the record
/// values, followed by the error message if a poll failed.
async fn drain(task: &mut Box<dyn SourceTask>) -> Vec<String> {
    let mut values = Vec::new();
    let mut idle_polls = 0;
    while idle_polls < 2 {
        match task.poll().await {
            Ok(batch) if batch.offsets.is_empty() => idle_polls += 1,
            Ok(batch) => {
                values.extend(batch.records.iter().map(|record| record.value.value.to_string()))
            }
            Err(error) => return [values, vec![error.to_string()]].concat(),
        }
    }
    values
}

async fn read(name: &str, bytes: &[u8], more: &[(&str, &str)]) -> Vec<String> {
    let scratch = TestDirectory::new();
    scratch.append(name, bytes);
    drain(&mut start(&scratch, more).await.0).await
}

#[tokio::test]
async fn a_batch_spans_files_and_ends_before_a_bad_row() {
    let scratch = TestDirectory::new();
    let row = |id| format!("{{\"id\":{id}}}\n");
    (10..60).for_each(|file| scratch.append(&format!("{file}.jsonl"), row(file).repeat(2)));
    scratch.append("60.jsonl", row(60) + "{\n");
    let (mut task, _) = start(&scratch, &[("batch.size", "25"), ("key.field", "id")]).await;

    let (mut values, mut sizes) = (Vec::new(), Vec::new());
    let error = loop {
        match task.poll().await {
            Ok(batch) => {
                sizes.push(batch.records.len());
                values.extend(batch.records.iter().map(|record| record.key.value.to_string()));
            }
            Err(error) => break error.to_string(),
        }
    };
    assert_eq!(values, Vec::from_iter((20..=120).map(|row| (row / 2).to_string())), "{error}");
    assert!(sizes.iter().max().is_some_and(|size| (3..=25).contains(size)), "{sizes:?}");
    assert!(error.contains("60.jsonl") && error.contains("line 2"), "{error}");
}

#[tokio::test]
async fn csv_is_read_as_people_save_it() {
    let plain = "id,name\n007,\"Zoë, 5€\"\n8,\n";
    let files: [&[u8]; 11] = [
        plain.as_bytes(),
        "id, name\n007, \"Zoë, 5€\"\n8, \n".as_bytes(),
        "\"id\n\";\"\nname\"\n007;Zoë, 5€\n8;\n".as_bytes(),
        &utf16(&format!("\u{feff}{plain}")),
        "id,name\r\n007,\"Zoë, 5€\"\r\n8,".as_bytes(),
        "\u{feff}id;name\r007;Zoë, 5€\r8;\r".as_bytes(),
        "id\tname\n007\tZoë, 5€\n8\t\n".as_bytes(),
        "sep=:\nid:name\n007:Zoë, 5€\n8:\n".as_bytes(),
        "\n;;\n id ; name ;\n\n007;Zoë, 5€;\n;;\n8;;\n  \n".as_bytes(),
        "\"id\"|\"name\"\n\"007\"|\"Zoë, 5€\"\n\"8\"|\"\"\n".as_bytes(),
        "id,name\n007,\"Zoë, 5€\"\n8,,,\n".as_bytes(),
    ];
    for bytes in files {
        assert_eq!(
            read("A.CSV", bytes, &[]).await,
            ["Struct{id=007,name=Zoë, 5€}", "Struct{id=8}"],
            "{}",
            String::from_utf8_lossy(bytes)
        );
    }
    assert_eq!(
        read("a.csv", b"Report\n\n,a\n0,5\" disk\n", &[("skip.lines", "1")]).await,
        ["Struct{column1=0,a=5\" disk}"]
    );
}

#[tokio::test]
async fn a_bad_row_is_named_after_the_rows_before_it() {
    let cases: [(&str, &[u8], usize, &str); 18] = [
        (
            "a.csv",
            b"a,b\n\"1\n\",2\n3\n",
            1,
            "a.csv line 4: the row has 1 cells, but the header row in line 1 has 2",
        ),
        (
            "a.csv",
            b"Report,May\na,b,c\n1,2,3\n",
            0,
            "a.csv line 2: the row has 3 cells, but the header row in line 1 has 2; set skip.lines",
        ),
        ("a.csv", b"# May\n# Shop\na,b\n", 0, "a.csv line 1: the header row has one column"),
        ("a.csv", b"May;\nShop;\na;b\n", 0, "a.csv line 1: the header row has one column"),
        ("a.csv", b"a,b\n1,2\n3,\"4\n5,6\n", 1, "a.csv line 3: a quote is not closed"),
        ("a.csv", b"a,a\n1,2\n", 0, "a.csv line 1: the header row has the column a twice"),
        (
            "a.csv",
            b"a,b\n1,\"2\n3,\"4\n",
            0,
            "a.csv line 2: the row, which ends in line 3, has text",
        ),
        (
            "a.csv",
            b"Report\nof May\na;b\n",
            0,
            "a.csv line 1: the header row has one column, but line 3",
        ),
        ("a.csv", b"Report\n\"a\";\"b\"\n", 0, "a.csv line 1: the header row has one column"),
        ("a.csv", b"sep=\xc2\xa7\na\n", 0, "Cannot read a.csv: its separator is not an ASCII"),
        (
            "a.csv",
            b"a\nb\nK\xf6ln\n",
            1,
            "Cannot read a.csv: line 3: the text is not UTF-8; save it",
        ),
        (
            "a.csv",
            b"\xff\xfea\0\n\0\0\xd8\n\0",
            0,
            "Cannot read a.csv: line 2: the text is not UTF-16LE",
        ),
        (
            "a.csv",
            b"a\0,\0b\0",
            0,
            "Cannot read a.csv: line 1: the input is binary, UTF-32, or UTF-16",
        ),
        ("a.csv", b"PK\x03\x04", 0, "Cannot read a.csv: it is a workbook"),
        ("a.jsonl", b"{}\n\n{\"a\":\n", 1, "a.jsonl line 3: Invalid JSON"),
        ("a.JSONL", b"[\n{\"a\":1}\n]\n", 0, "a.JSONL line 1: Invalid JSON"),
        ("a.csv", b"[{\"a\":1},{\"a\":2}]", 0, "a.csv line 1: it is not an object"),
        ("a.json", b"[{\"a\":1}]", 0, "a.json line 1: it is not an object"),
    ];
    for (name, bytes, good, message) in cases {
        let found = read(name, bytes, &[]).await;
        assert!(found.len() == good + 1 && found[good].starts_with(message), "{found:?}");
    }
}

#[tokio::test]
async fn tolerated_rows_are_skipped_and_counted() {
    let scratch = TestDirectory::new();
    scratch.append("a.jsonl", "{\"a\":1}\nbad\n{\"a\":3}\n");
    let (mut task, context) = start(&scratch, &[("errors.tolerance", "all")]).await;
    assert_eq!(drain(&mut task).await, ["{a=1}", "{a=3}"]);
    assert_eq!(context.report().gauges["skipped_rows"], 1);
    assert!(context.report().warnings[0].starts_with("a.jsonl line 2 is skipped"));
}

#[tokio::test]
async fn a_row_that_is_being_written_waits() {
    let scratch = TestDirectory::new();
    let (mut task, _) = start(&scratch, &[("file.minimum.age.ms", "3600000")]).await;
    for (piece, expected) in [
        ("a,", None),
        ("b\n1,2", None),
        ("3\n4,\"x\n", Some("Struct{a=1,b=23}")),
        ("y\"\n", Some("Struct{a=4,b=x\ny}")),
    ] {
        scratch.append("a.csv", piece);
        assert_eq!(drain(&mut task).await, Vec::from_iter(expected));
    }
}

#[tokio::test]
async fn a_replaced_file_is_read_from_its_start() {
    let scratch = TestDirectory::new();
    let (mut task, _) = start(&scratch, &[]).await;
    for rows in [&["1"][..], &["2", "3"], &["4"]] {
        std::fs::write(scratch.path("a.csv"), format!("a\n{}\n", rows.join("\n"))).unwrap();
        assert_eq!(
            drain(&mut task).await,
            Vec::from_iter(rows.iter().map(|row| format!("Struct{{a={row}}}")))
        );
    }
}

#[tokio::test]
async fn hidden_files_and_links_out_of_the_allowed_directory_are_skipped() {
    let scratch = TestDirectory::new();
    for name in ["../private.csv", ".hidden.csv", "~$lock.csv", "a.csv.part", "b.csv"] {
        scratch.append(name, format!("name\n{name}\n"));
    }
    std::os::unix::fs::symlink("../private.csv", scratch.path("a.csv")).unwrap();
    let (mut task, context) = start(&scratch, &[]).await;
    assert_eq!(drain(&mut task).await, ["Struct{name=b.csv}"]);
    assert!(context.report().warnings[0].starts_with("a.csv is skipped"));
}

#[tokio::test]
async fn a_last_row_that_grows_is_written_again_with_a_warning() {
    let scratch = TestDirectory::new();
    let (mut task, context) = start(&scratch, &[]).await;
    for (piece, expected) in [
        ("a,b\n2,12", "Struct{a=2,b=12}"),
        ("500", "Struct{a=2,b=12500}"),
        ("\n3,4\n", "Struct{a=3,b=4}"),
    ] {
        scratch.append("a.csv", piece);
        assert_eq!(drain(&mut task).await, [expected]);
    }
    assert!(
        matches!(&context.report().warnings[..], [it] if it.starts_with("a.csv line 2 has grown"))
    );
}

#[tokio::test]
async fn a_change_in_the_middle_of_a_file_is_found_and_an_equal_copy_is_not_read_again() {
    let scratch = TestDirectory::new();
    let (mut task, _) = start(&scratch, &[]).await;
    let rows = "1.00\n".repeat(2000);
    for (price, count) in [("10.00", 4001), ("10.00", 0), ("99.00", 4001)] {
        scratch.append(".new", format!("price\n{rows}{price}\n{rows}"));
        std::fs::rename(scratch.path(".new"), scratch.path("a.csv")).unwrap();
        assert_eq!(drain(&mut task).await.len(), count, "{price}");
    }
}

#[tokio::test]
async fn offsets_with_and_without_a_digest_stay_valid() {
    let scratch = TestDirectory::new();
    scratch.append("a.csv", "a\n1\n2\n");
    let released =
        Fields::new().with("position", 4).with("line", 2).with("checksum", 1_044_080_957_u32);
    let current =
        released.clone().with("digest", 4_238_587_817_u32).with("inode", 1).with("modified_us", 1);
    for offset in [released, current] {
        let mut offsets = SourceOffsets::new();
        offsets.set(
            Fields::new().with("directory", scratch.path("")).with("filename", "a.csv"),
            offset,
        );
        let mut task = DirectorySource
            .start(&settings(&scratch, &[]), &offsets, scratch.context())
            .await
            .unwrap();
        assert_eq!(drain(&mut task).await, ["Struct{a=2}"]);
    }
}

#[tokio::test]
async fn a_named_charset_is_used_for_files_without_a_mark() {
    let marked = "\u{feff}Größe\n5€\n";
    for (charset, bytes) in [
        ("windows-1252", &b"Gr\xf6\xdfe\n5\x80\n"[..]),
        ("windows-1252", marked.as_bytes()),
        ("UTF-16LE", &utf16("Größe\r\n5€\r\n")),
    ] {
        assert_eq!(read("a.csv", bytes, &[("charset", charset)]).await, ["Struct{Größe=5€}"]);
    }
    let one_column = read("a.csv", b"tags\na;b\n", &[("csv.separator", ",")]).await;
    assert_eq!(one_column, ["Struct{tags=a;b}"]);
}

#[tokio::test]
async fn offsets_into_files_that_are_not_utf8_stay_valid() {
    let scratch = TestDirectory::new();
    scratch.append("a.csv", b"\xe4\n\xf6\n");
    let mut offsets = SourceOffsets::new();
    let partition = Fields::new().with("directory", scratch.path("")).with("filename", "a.csv");
    offsets.set(partition, Fields::new().with("position", 4).with("line", 2));
    let resume = async |more: &[(&str, &str)]| {
        let properties = settings(&scratch, more);
        let task = DirectorySource.start(&properties, &offsets, scratch.context()).await;
        drain(&mut task.unwrap()).await
    };

    assert_eq!(resume(&[]).await, [""; 0], "a finished file needs no charset");
    scratch.append("a.csv", b"\xfc\n");
    let refused = resume(&[]).await;
    assert!(matches!(&refused[..], [it] if it.contains("or set charset")), "{refused:?}");
    assert_eq!(resume(&[("charset", "windows-1252")]).await, ["Struct{ä=ü}"]);
}

#[tokio::test]
async fn an_upload_may_stall_inside_a_character() {
    let scratch = TestDirectory::new();
    let (mut task, _) = start(&scratch, &[("file.upload.timeout.ms", "3600000")]).await;
    scratch.append("a.csv", b"a\nK\xc3");
    assert_eq!(drain(&mut task).await, [""; 0]);
    scratch.append("a.csv", b"\xb6ln\n");
    assert_eq!(drain(&mut task).await, ["Struct{a=Köln}"]);
}

#[tokio::test]
async fn a_number_that_would_be_rounded_is_a_bad_row() {
    let found = read("a.jsonl", b"{\"id\":18446744073709551615}\n", &[]).await;
    assert!(found[0].starts_with("a.jsonl line 1: the number 18446744073709551615"), "{found:?}");
}

#[tokio::test]
async fn a_tolerated_bad_file_does_not_stop_the_directory() {
    let scratch = TestDirectory::new();
    for (name, text) in [("a.csv", "a,a\n1,2\n"), ("b.csv", "PK\x03\x04"), ("c.csv", "a\n3\n")] {
        scratch.append(name, text);
    }
    let (mut task, context) = start(&scratch, &[("errors.tolerance", "all")]).await;
    assert_eq!(drain(&mut task).await, ["Struct{a=3}"]);
    assert_eq!(context.report().gauges["skipped_files"], 2);
}

#[tokio::test]
async fn an_open_quote_or_another_dialect_does_not_affect_the_next_file() {
    let scratch = TestDirectory::new();
    let files = ["a,b\n1,\"2\n", "a,b\n3, 4\n", "a;b\n5;6,7\n", "a, b\n8, \"9,0\"\n"];
    for (number, text) in files.into_iter().enumerate() {
        scratch.append(&format!("{number}.csv"), text);
    }
    let (mut task, _) = start(&scratch, &[("errors.tolerance", "all")]).await;
    let rows = ["Struct{a=3,b= 4}", "Struct{a=5,b=6,7}", "Struct{a=8,b=9,0}"];
    assert_eq!(drain(&mut task).await, rows);
}

#[tokio::test]
async fn a_stalled_upload_gives_no_incomplete_row() {
    for (name, head, rest, expected) in [
        ("a.csv", "a,b\n2,12", "500\n", "Struct{a=2,b=12500}"),
        ("a.csv", "a,a", "b\n1,2\n", "Struct{a=1,ab=2}"),
        ("a.csv", "a\n\"x\n", "y\"\n", "Struct{a=x\ny}"),
        ("a.jsonl", "{\"a\":12", "500}", "{a=12500}"),
    ] {
        let scratch = TestDirectory::new();
        let (mut task, context) = start(&scratch, &[("file.upload.timeout.ms", "3600000")]).await;
        scratch.append(name, head);
        assert_eq!(drain(&mut task).await, [""; 0]);
        assert!(context.report().progress.unwrap().description.contains(name));
        scratch.append(name, rest);
        assert_eq!(drain(&mut task).await, [expected]);
        assert_eq!(context.report().progress, None);
    }
}

#[tokio::test]
async fn a_last_row_waits_for_its_line_break_unless_a_timeout_is_set() {
    // A modification time in the future counts as an age. One in the past would mark the upload as
    // finished, because it is before the time of the last status change.
    let scratch = TestDirectory::new();
    let stall_after = |text: &str| {
        scratch.append("a.csv", text);
        let file = std::fs::File::options().write(true).open(scratch.path("a.csv")).unwrap();
        let a_day = std::time::Duration::from_secs(86_400);
        file.set_modified(std::time::SystemTime::now() + a_day).unwrap();
    };
    let directory = scratch.path("");
    let start = async |more: &[(&str, &str)]| {
        let common = [("directory", &*directory), ("topic", "t"), ("poll.interval.ms", "1")];
        let (given, context) = (properties(&[&common, more].concat()), scratch.context());
        let task = DirectorySource.start(&given, &SourceOffsets::new(), context.clone()).await;
        (task.unwrap(), context)
    };

    stall_after("amount\n7\n12");
    let (mut task, context) = start(&[]).await;
    assert_eq!(drain(&mut task).await, ["Struct{amount=7}"]);
    let warnings = context.report().warnings;
    assert!(matches!(&warnings[..], [it] if it.contains("file.upload.timeout.ms")), "{warnings:?}");

    let (mut timed, _) = start(&[("file.upload.timeout.ms", "60000")]).await;
    assert_eq!(drain(&mut timed).await, ["Struct{amount=7}", "Struct{amount=12}"]);

    stall_after("50\n");
    assert_eq!(drain(&mut task).await, ["Struct{amount=1250}"]);
}

#[tokio::test]
async fn a_renamed_file_does_not_wait_for_the_upload_timeout() {
    use std::os::unix::fs::MetadataExt as _;

    let scratch = TestDirectory::new();
    scratch.append("a.csv", "a\n1");
    headwater_testkit::wait_until("a rename after the clock tick of the write", || {
        std::fs::rename(scratch.path("a.csv"), scratch.path(".a")).unwrap();
        std::fs::rename(scratch.path(".a"), scratch.path("a.csv")).unwrap();
        let file = std::fs::metadata(scratch.path("a.csv")).unwrap();
        (file.ctime(), file.ctime_nsec()) != (file.mtime(), file.mtime_nsec())
    });
    let (mut task, _) = start(&scratch, &[("file.upload.timeout.ms", "3600000")]).await;
    assert_eq!(drain(&mut task).await, ["Struct{a=1}"]);
}

#[tokio::test]
async fn an_edit_inside_a_large_growing_file_is_found() {
    use std::os::unix::fs::FileExt as _;

    // An offset without a digest lets the task start at the end, without parsing 16 MiB.
    let scratch = TestDirectory::new();
    let rows = format!("id\n{}", format!("{}\n", "x".repeat(1023)).repeat(16 << 10));
    scratch.append("a.csv", &rows);
    let mut offsets = SourceOffsets::new();
    let partition = Fields::new().with("directory", scratch.path("")).with("filename", "a.csv");
    offsets.set(partition, Fields::new().with("position", rows.len()));
    let context = scratch.context();
    let properties = settings(&scratch, &[("batch.size", "1")]);
    let mut task = DirectorySource.start(&properties, &offsets, context.clone()).await.unwrap();
    assert!(drain(&mut task).await.is_empty());

    // The comparison after this append postpones the next one.
    scratch.append("a.csv", "1\n");
    assert_eq!(drain(&mut task).await, ["Struct{id=1}"]);
    let file = std::fs::OpenOptions::new().write(true).open(scratch.path("a.csv")).unwrap();
    file.write_all_at(b"edited", 8 << 20).unwrap();
    scratch.append("a.csv", "2\n");

    let found = async {
        while context.report().warnings.is_empty() {
            task.poll().await.unwrap();
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(300), found).await.unwrap();
    assert_eq!(context.report().warnings, ["a.csv was replaced, and is read from its start."]);
}
