//! Tests of `FileStreamSourceConnector` and `FileStreamSinkConnector`.

use std::ops::Range;

use headwater_connect_data::{Record, SchemaAndValue};
use headwater_connector_api::suite::{SinkFixture, SourceFixture, check_sink, check_source};
use headwater_connector_api::{
    Connector, Context, Fields, FileAccess, Properties, SinkConnector, SourceConnector,
    SourceOffsets, SourceTask,
};
use headwater_connector_files::{FileStreamSink, FileStreamSource};

use crate::{TestDirectory, properties};

struct Numbers(TestDirectory);

impl SourceFixture for Numbers {
    fn properties(&self) -> Properties {
        properties(&[("file", &self.0.path("numbers")), ("topic", "t"), ("batch.size", "30")])
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.0.append("numbers", ids.map(|id| format!("{id} é\r\n")).collect::<String>());
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.value.value.as_str()?.strip_suffix(" é")?.parse().ok()
    }
}

impl SinkFixture for Numbers {
    fn properties(&self) -> Properties {
        properties(&[("file", &self.0.path("numbers"))])
    }

    fn record(&self, id: u64) -> Record {
        Record::new("t", SchemaAndValue::NULL, SchemaAndValue::schemaless(id.cast_signed()))
    }

    async fn stored(&mut self) -> Vec<u64> {
        std::fs::read_to_string(self.0.path("numbers"))
            .unwrap()
            .lines()
            .filter(|line| *line != "torn")
            .map(|line| line.parse().unwrap())
            .collect()
    }
}

#[tokio::test]
async fn the_source_passes_the_suite() {
    check_source(&FileStreamSource, &mut Numbers(TestDirectory::new())).await;
}

#[tokio::test]
async fn the_sink_passes_the_suite_after_a_torn_line() {
    let scratch = TestDirectory::new();
    scratch.append("numbers", "torn");
    check_sink(&FileStreamSink, &mut Numbers(scratch)).await;
}

/// Polls the source task once, and formats the returned lines and source offsets as one string for
/// assertions.
async fn poll(task: &mut Box<dyn SourceTask>) -> String {
    let batch = task.poll().await.unwrap();
    let lines: Vec<_> = batch.records.iter().map(|record| record.value.value.to_string()).collect();
    let offsets: String = batch
        .offsets
        .iter()
        .map(|(partition, offset)| {
            format!(
                " {partition} {}",
                offset.unwrap().without(FileStreamSource.hidden_offset_fields())
            )
        })
        .collect();
    format!("{lines:?}{offsets}")
}

#[tokio::test]
async fn the_source_has_kafkas_offsets_and_waits_for_the_end_of_a_line() {
    let scratch = TestDirectory::new();
    let mut offsets = SourceOffsets::new();
    offsets.set(Fields::new().with("filename", "log"), Fields::new().with("position", 4));
    let context = scratch.context();
    let mut task = FileStreamSource
        .start(&properties(&[("file", "log"), ("topic", "t")]), &offsets, context.clone())
        .await
        .unwrap();
    assert_eq!(poll(&mut task).await, "[]");
    scratch.append("log", "old\none\n\ntw");
    assert_eq!(poll(&mut task).await, r#"["one", ""] {"filename":"log"} {"position":9}"#);
    scratch.append("log", "o\n");
    assert_eq!(poll(&mut task).await, r#"["two"] {"filename":"log"} {"position":13}"#);
    std::fs::write(scratch.path("log"), "new\n").unwrap();
    assert_eq!(poll(&mut task).await, r#"["new"] {"filename":"log"} {"position":4}"#);
    assert_eq!(context.report().warnings.len(), 1);
}

#[tokio::test]
async fn only_allowed_files_are_used() {
    let scratch = TestDirectory::new();
    scratch.append("../private", "private\n");
    std::os::unix::fs::symlink("../private", scratch.path("link")).unwrap();
    for file in ["../private", "link", ""] {
        let settings = properties(&[("file", file), ("topic", "t")]);
        let context = scratch.context();
        assert_eq!(FileStreamSource.validate(&settings, &context).len(), 1, "{file}");
        assert_eq!(FileStreamSink.validate(&settings, &context).len(), 1, "{file}");
        assert!(
            FileStreamSource
                .start(&settings, &SourceOffsets::new(), context.clone())
                .await
                .is_err(),
            "{file}"
        );
        assert!(FileStreamSink.start(&settings, context).await.is_err(), "{file}");
    }
    let settings = properties(&[("file", "later"), ("topic", "t")]);
    let mut task =
        FileStreamSource.start(&settings, &SourceOffsets::new(), scratch.context()).await.unwrap();
    std::os::unix::fs::symlink("../private", scratch.path("later")).unwrap();
    assert!(task.poll().await.unwrap_err().message().contains("is not allowed"));
}

#[tokio::test]
async fn a_rotation_loses_neither_the_end_of_the_old_file_nor_the_start_of_a_longer_one() {
    let scratch = TestDirectory::new();
    let settings = properties(&[("file", "log"), ("topic", "t")]);
    let mut task =
        FileStreamSource.start(&settings, &SourceOffsets::new(), scratch.context()).await.unwrap();
    scratch.append("log", "a\n");
    assert!(poll(&mut task).await.starts_with(r#"["a"]"#));
    scratch.append("log", "b\n");
    std::fs::rename(scratch.path("log"), scratch.path("log.1")).unwrap();
    scratch.append("log", "c\nd\ne\n");
    assert!(poll(&mut task).await.starts_with(r#"["b"]"#));
    assert!(poll(&mut task).await.starts_with(r#"["c", "d", "e"]"#));
    std::fs::write(scratch.path("log"), "in place\n").unwrap();
    assert!(poll(&mut task).await.starts_with(r#"["in place"]"#));
    scratch.append("edited", "in place\nmore\n");
    std::fs::rename(scratch.path("edited"), scratch.path("log")).unwrap();
    assert!(poll(&mut task).await.starts_with(r#"["more"]"#));
}

#[tokio::test]
async fn a_rotated_file_is_followed_while_the_new_one_is_empty() {
    let scratch = TestDirectory::new();
    let settings = properties(&[("file", "log"), ("topic", "t")]);
    let mut task =
        FileStreamSource.start(&settings, &SourceOffsets::new(), scratch.context()).await.unwrap();
    scratch.append("log", "a\nla");
    assert!(poll(&mut task).await.starts_with(r#"["a"]"#));
    std::fs::rename(scratch.path("log"), scratch.path("log.1")).unwrap();
    scratch.append("log", "");
    assert_eq!(poll(&mut task).await, "[]");
    scratch.append("log.1", "te\n");
    scratch.append("log", "b\n");
    assert!(poll(&mut task).await.starts_with(r#"["late"]"#));
    assert!(poll(&mut task).await.starts_with(r#"["b"]"#));
}

#[tokio::test]
async fn a_rotation_before_the_first_line_was_read_loses_no_line() {
    let scratch = TestDirectory::new();
    let settings = properties(&[("file", "log"), ("topic", "t")]);
    let mut task =
        FileStreamSource.start(&settings, &SourceOffsets::new(), scratch.context()).await.unwrap();
    scratch.append("log", "");
    assert_eq!(poll(&mut task).await, "[]");
    scratch.append("log", "a\n");
    std::fs::rename(scratch.path("log"), scratch.path("log.1")).unwrap();
    scratch.append("log", "b\n");
    assert!(poll(&mut task).await.starts_with(r#"["a"]"#));
    assert!(poll(&mut task).await.starts_with(r#"["b"]"#));
}

/// Starts a task, and returns the lines of its first poll and its warnings.
async fn run_once(scratch: &TestDirectory, offsets: &mut SourceOffsets) -> (String, String) {
    let context = scratch.context();
    let settings = properties(&[("file", "log"), ("topic", "t")]);
    let batch = FileStreamSource
        .start(&settings, offsets, context.clone())
        .await
        .unwrap()
        .poll()
        .await
        .unwrap();
    offsets.merge(batch.offsets);
    (
        batch.records.iter().map(|it| it.value.value.to_string()).collect(),
        context.report().warnings.concat(),
    )
}

#[tokio::test]
async fn a_rotation_while_the_task_is_stopped_loses_no_line() {
    for is_renamed in [true, false] {
        let scratch = TestDirectory::new();
        let offsets = &mut SourceOffsets::new();
        scratch.append("log", "a\n");
        assert_eq!(run_once(&scratch, offsets).await.0, "a");
        scratch.append("log", "b\n");
        match is_renamed {
            true => std::fs::rename(scratch.path("log"), scratch.path("yesterday")).unwrap(),
            false => scratch.append("log.1", "a\nb\n"),
        }
        scratch.append("unrelated", "a\nx\n");
        std::fs::write(scratch.path("log"), "c\nd\ne\n").unwrap();
        assert_eq!(run_once(&scratch, offsets).await.0, "b");
        assert_eq!(run_once(&scratch, offsets).await.0, "cde");
    }
}

#[tokio::test]
async fn a_stored_checksum_tells_a_grown_file_from_a_replaced_one() {
    for (text, expected, is_replaced) in [("a\n1\n2\n", "2", false), ("b\n1\n2\n", "b12", true)] {
        let scratch = TestDirectory::new();
        scratch.append("log", text);
        scratch.append("../private", "a\n1\nprivate\n");
        std::os::unix::fs::symlink("../private", scratch.path("log.1")).unwrap();
        let mut offsets = SourceOffsets::new();
        let offset =
            Fields::new().with("position", 4).with("checksum", 1_044_080_957).with("inode", 1);
        offsets.set(Fields::new().with("filename", "log"), offset);
        let (lines, warnings) = run_once(&scratch, &mut offsets).await;
        assert_eq!(
            (&*lines, warnings.contains("previous file was not found")),
            (expected, is_replaced)
        );
    }
}

async fn follow_log(scratch: &TestDirectory) -> (Box<dyn SourceTask>, Context) {
    let context = scratch.context();
    let settings = properties(&[("file", "log"), ("topic", "t")]);
    let task = FileStreamSource.start(&settings, &SourceOffsets::new(), context.clone()).await;
    (task.unwrap(), context)
}

/// The lines of the polls up to the first empty one.
async fn drain(task: &mut Box<dyn SourceTask>) -> String {
    let mut lines = String::new();
    loop {
        let records = task.poll().await.unwrap().records;
        if records.is_empty() {
            return lines;
        }
        lines.extend(records.iter().map(|record| record.value.value.to_string()));
    }
}

fn gap_kinds(context: &Context) -> Vec<String> {
    context.open_gaps().into_iter().map(|stored| stored.gap.kind).collect()
}

/// Renames `log`, and starts a new one that has a later time.
fn rotate(scratch: &TestDirectory, name: &str, new_lines: &str) {
    std::fs::rename(scratch.path("log"), scratch.path(name)).unwrap();
    // File times come from a clock with ticks of up to 10 ms.
    std::thread::sleep(std::time::Duration::from_millis(25));
    scratch.append("log", new_lines);
}

#[tokio::test]
async fn the_files_of_several_rotations_are_read_in_order_and_a_compressed_one_is_a_gap() {
    let scratch = TestDirectory::new();
    scratch.append("log", "old\n");
    rotate(&scratch, "log.9", "a\n");
    let (mut task, context) = follow_log(&scratch).await;
    assert_eq!(drain(&mut task).await, "a");

    scratch.append("log", "b\n");
    for (name, lines) in [("log.3", "c\nd"), ("log.2", "e\n"), ("log.1", "f\n")] {
        rotate(&scratch, name, lines);
    }
    assert_eq!(drain(&mut task).await, "bcdef");
    assert!(context.report().warnings.is_empty());

    rotate(&scratch, "log-1", "lost\n");
    rotate(&scratch, "log-2.gz", "g\n");
    assert_eq!(drain(&mut task).await, "g");
    assert_eq!(gap_kinds(&context), ["files-not-read"]);
    assert!(context.gaps()[0].gap.cause.ends_with(": log-2.gz."));
}

#[tokio::test]
async fn a_late_line_in_a_rotated_file_is_a_gap() {
    let scratch = TestDirectory::new();
    scratch.append("log", "a\n");
    let (mut task, context) = follow_log(&scratch).await;
    assert_eq!(drain(&mut task).await, "a");
    rotate(&scratch, "log.1", "b\n");
    assert_eq!((drain(&mut task).await, gap_kinds(&context).len()), ("b".to_owned(), 0));

    scratch.append("log.1", "late\n");
    assert_eq!(drain(&mut task).await, "");
    assert_eq!(gap_kinds(&context), ["late-lines"]);
}

#[tokio::test]
async fn copytruncate_before_the_first_line_was_read_loses_no_line() {
    let scratch = TestDirectory::new();
    scratch.append("log.2", "old\n");
    scratch.append("log", "");
    let (mut task, _) = follow_log(&scratch).await;
    assert_eq!(drain(&mut task).await, "");

    scratch.append("log.1", "a\n");
    scratch.append("log", "b\n");
    assert_eq!(drain(&mut task).await, "ab");
}

#[tokio::test]
async fn a_position_without_a_checksum_that_may_belong_to_a_rotated_file_is_a_gap() {
    for (current, rotated, is_gap) in
        [("a\nb\n", "long\n", false), ("long\n", "", true), ("c\nd\n", "a\nb\n", true)]
    {
        let scratch = TestDirectory::new();
        scratch.append("log", current);
        scratch.append("log.1", rotated);
        let mut offsets = SourceOffsets::new();
        offsets.set(Fields::new().with("filename", "log"), Fields::new().with("position", 2));
        let (_, warnings) = run_once(&scratch, &mut offsets).await;
        assert_eq!(warnings.contains("may have been rotated"), is_gap, "{current:?}");
    }
}

#[tokio::test]
async fn invalid_bytes_are_replaced_only_if_a_setting_accepts_that() {
    const SETTING: &str = "headwater.replace.invalid.bytes";
    let scratch = TestDirectory::new();
    scratch.append("log", b"a\n\xe9\n");
    let mut settings = properties(&[("file", &scratch.path("log")), ("topic", "t")]);
    let context = Context::new("test", 0, FileAccess::Unrestricted);

    let offsets = SourceOffsets::new();
    let mut task = FileStreamSource.start(&settings, &offsets, context.clone()).await.unwrap();
    let first = task.poll().await.unwrap();
    assert_eq!(first.records.len(), 1);
    let error = task.poll().await.unwrap_err();
    assert!(!error.is_retriable() && error.message().contains(SETTING), "{error}");

    settings.insert(SETTING.to_owned(), "true".to_owned());
    let mut task = FileStreamSource.start(&settings, &first.offsets, context).await.unwrap();
    assert_eq!(task.poll().await.unwrap().records[0].value.value.as_str(), Some("\u{fffd}"));
}
