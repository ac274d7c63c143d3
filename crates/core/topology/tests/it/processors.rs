//! Tests of processor and suppression behavior that the comparison with Kafka Streams does not
//! cover.

use headwater_topology::Error;
use headwater_topology::prelude::*;

use crate::task::topic;

type Context<'a, 'b> = ProcessorContext<'a, 'b, String, String>;

/// A test processor that calls a function on each record and forwards the result.
struct Report<F>(F);

impl<F: Fn(&mut Context<'_, '_>, &String) -> Result<String, Error> + Send + 'static>
    Processor<String, String> for Report<F>
{
    type Key = String;
    type Value = String;

    fn process(
        &mut self,
        cx: &mut Context<'_, '_>,
        record: Record<String, String>,
    ) -> Result<(), Error> {
        let value = self.0(cx, record.key.as_ref().expect("a key"))?;
        cx.forward(Record { value: Some(value), ..record })
    }
}

#[test]
fn window_and_session_stores_read_cached_writes_and_expire() -> Result<(), Error> {
    let app = Builder::new("app");
    let retained = |name| Materialized::new(name).retention(millis(20));
    let windows = app.window_store::<String, i64>(retained("w"), millis(10), Text, Number);
    let sessions = app.session_store::<String, i64>(retained("s"), Text, Number);

    let report = move |cx: &mut Context<'_, '_>, key: &String| {
        let time = cx.timestamp();
        let start = cx.timestamp() / 10 * 10;
        let count = windows.get(cx, key, start)?.unwrap_or(0);
        windows.put(cx, key, start, count + 1)?;
        sessions.put(cx, key, Window { start, end: time }, time)?;
        sessions.delete(cx, key, Window { start, end: time - 1 })?;
        let values = |found: Vec<(Window, i64)>| {
            found.into_iter().map(|(_, value)| value).collect::<Vec<_>>()
        };
        Ok(format!(
            "{:?} {:?}",
            values(windows.fetch(cx, key, 0, time)?),
            values(sessions.find(cx, key, 0, time)?)
        ))
    };

    app.stream(&topic("in"))
        .process_values(&[&windows, &sessions], move || Report(report))
        .to(&topic("out"));

    let mut test = TestDriver::with_cache(app.build().expect("valid"), 1 << 20);
    [1, 2, 11, 25].into_iter().try_for_each(|time| test.send_at("in", "k", "", time))?;
    assert_eq!(
        test.read_values::<String>("out")?,
        ["[1] [1]", "[2] [2]", "[2, 1] [2, 11]", "[1, 1] [11, 25]"]
    );

    test.commit()?;
    assert_eq!(
        test.read_raw("app-s-changelog").len(),
        3,
        "the session that never left the cache is not logged"
    );
    Ok(())
}

#[test]
fn a_processor_sees_its_source_and_only_the_stores_that_it_was_given() {
    let app = Builder::new("app");
    let store = app.key_value_store::<String, String>("mine", Text, Text);
    let source = |cx: &mut Context<'_, '_>, _: &String| {
        Ok(format!("{:?} {}", cx.source(), cx.stream_time()))
    };
    app.stream(&topic("a")).process(&[&store], move || Report(source)).to(&topic("out"));
    let get = move |cx: &mut Context<'_, '_>, key: &String| {
        store.get(cx, key).map(Option::unwrap_or_default)
    };
    app.stream(&topic("b")).process(&[], move || Report(get));
    let mut test = TestDriver::new(app.build().expect("valid"));
    [9, 4].into_iter().try_for_each(|time| test.send_at("a", "k", "", time)).expect("sent");
    assert_eq!(
        test.read_values::<String>("out").expect("read"),
        [r#"Some(("a", 0)) 9"#, r#"Some(("a", 1)) 9"#]
    );
    let error = test.send("b", "k", "").expect_err("not connected").to_string();
    assert_eq!(error, "A processor uses the store \"mine\", which was not passed to process().");
}

/// A processor whose punctuation runs twice.
struct Ticker(u32);

impl Processor<String, String> for Ticker {
    type Key = String;
    type Value = String;

    fn init(&mut self, cx: &mut Context<'_, '_>) -> Result<(), Error> {
        cx.schedule(seconds(10), Clock::WallClock);
        Ok(())
    }

    fn process(&mut self, _: &mut Context<'_, '_>, _: Record<String, String>) -> Result<(), Error> {
        Ok(())
    }

    fn punctuate(&mut self, cx: &mut Context<'_, '_>, schedule: Schedule) -> Result<(), Error> {
        self.0 += 1;
        if self.0 == 2 {
            cx.cancel(schedule);
        }
        cx.forward(Record::new("k", cx.now_ms().to_string(), cx.timestamp()))
    }
}

#[test]
fn missed_punctuations_are_skipped_and_a_schedule_can_be_cancelled() -> Result<(), Error> {
    let app = Builder::new("app");
    app.stream(&topic("in")).process(&[], || Ticker(0)).to(&topic("out"));
    let mut test = TestDriver::new(app.build().expect("valid"));
    [9, 26, 4, 1, 60].into_iter().try_for_each(|step| test.advance_clock(seconds(step)))?;
    assert_eq!(test.read_values::<String>("out")?, ["35000", "40000"]);
    Ok(())
}

#[test]
fn a_strict_suppression_fails_when_it_is_full() {
    let app = Builder::new("app");
    let strict = Suppressed::until_time_limit(hours(1)).max_records(1).fail_when_full();
    app.table("t", &topic("in")).suppress("s", strict).to(&topic("out"));
    let mut test = TestDriver::new(app.build().expect("valid"));
    test.send("in", "a", "1").expect("there is room");
    let error = test.send("in", "b", "2").expect_err("full").to_string();
    assert_eq!(
        error,
        "The suppression buffer \"s-store\" is over its limit with 2 records and 64 bytes."
    );
}
