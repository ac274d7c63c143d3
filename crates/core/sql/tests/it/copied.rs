//! The keys and the columns of a table's copy equal what the general reader gets from its records.

use headwater_sql::{
    Capture, Change, Collection, Command, CopiedColumns, CopiedRows, Next, Planned, PostgresType,
    RowKeys, Run, write_copied,
};
use headwater_testkit::{Random, seeds};
use headwater_topology::{InputRecord, RawRecord};

use crate::scripts::Session;
use crate::world::World;

const ROWS: &str = "
    INSERT INTO t VALUES (1, 'a', TRUE, -7, 5000000000, 0.25, -12.5, 1e20, 'é', '1969-12-31', '00:00:00',
                          '2024-02-29T10:00:00.5', ARRAY['x']);
    INSERT INTO t (id, part, m) VALUES (-2, '', 9999.99);";

/// With `is_captured`, an unused column cannot make a record unreadable.
fn table(is_captured: bool) -> World {
    let mut session = Session::new();
    let lines = session.run(&format!(
        "CREATE TABLE t (id INT PRIMARY KEY, part STRING PRIMARY KEY, o BOOLEAN, i INT, b BIGINT, \
         d DOUBLE, m DECIMAL(6, 2), l DECIMAL(30, 2), s STRING, dt DATE, tm TIME, ts TIMESTAMP, \
         a ARRAY<STRING>) WITH (KAFKA_TOPIC='t', FORMAT='AVRO', PARTITIONS=1); {ROWS}"
    ));
    let mut world = session.world;
    assert_eq!(world.topics["t"].records.len(), 2, "{lines:?}");

    let (source, rules) = Default::default();
    let postgres_types = [("TS".to_owned(), PostgresType::LocalTimestamp)].into();
    let capture = Some(Capture { source, declared_offset: 0, postgres_types, rules });
    let table = Collection { capture, ..world.catalog.collection("T").expect("created").clone() };
    if is_captured {
        let change = Change::Create { source: table.into(), query: None, replace: true };
        world.catalog.apply(&Command::from(change)).expect("the columns are the same");
    }
    world
}

fn input(record: &RawRecord) -> InputRecord<'_> {
    let (key, value) = (record.key.as_deref(), record.value.as_deref());
    InputRecord { key, value, ..InputRecord::default() }
}

/// The result of a query over one record, or over the columns of the encoder with this index. `None`
/// if the record gets no columns, or causes an error or a warning.
fn result(
    world: &World,
    query: &str,
    record: &RawRecord,
    encoder: Option<usize>,
) -> Option<String> {
    let Ok(Planned::Select(select)) = world.plan(query) else { panic!("{query}") };
    let (mut run, mut copied) = (Run::new(&select, &world.host, 1 << 20).expect(query), Vec::new());
    while run.advance().expect(query) != Next::Read(0) {}
    write_copied(&input(record), &mut copied);

    let decoder = run.decoder().expect("it reads");
    let mut decoded = match encoder {
        None => decoder.decode_copied([CopiedRows::Record(&copied)]),
        Some(index) => {
            let encoder = decoder.columns().expect("it has batches").encoders().remove(index);
            let chunks = encoder.encode([&[][..], &copied].into_iter())?;
            let used = encoder.used.iter().map(|index| chunks[*index].clone());
            decoder.decode_copied([CopiedRows::Columns(&CopiedColumns::new(used.collect()), 1..2)])
        }
    };
    while !decoded.is_empty() {
        run.feed_decoded(&mut decoded).ok()?;
    }
    while run.advance().ok()? != Next::End {}

    let log = std::mem::take(&mut *world.registry.log.lock().expect("not poisoned"));
    let warnings = std::mem::take(&mut *world.registry.warnings.lock().expect("not poisoned"));
    (log.is_empty() && warnings.is_empty()).then(|| format!("{:?}", run.take_rows()))
}

#[test]
fn the_columns_of_whole_and_of_damaged_records_have_the_values_of_their_rows() {
    const QUERIES: [&str; 3] =
        ["(SELECT * FROM t)", "(SELECT part, m, ts FROM t)", "(SELECT count(*) FROM t)"];
    for world in [table(false), table(true)] {
        let (mut read, mut refused) = (0, 0);
        for seed in seeds(300) {
            let random = &mut Random::new(seed);
            let mut record = random.pick(&world.topics["t"].records).clone();
            let bytes = if random.one_in(4) { &mut record.key } else { &mut record.value };
            let bytes = bytes.as_mut().unwrap();
            for _ in 0..random.below(3) {
                let at = random.below(bytes.len());
                bytes[at] = *random.pick(&[0, 1, 2, 4, 0x7f, 0x80, 0xff]);
            }

            let query = random.pick(&QUERIES);
            let [of_row, of_all, of_used] =
                [None, Some(0), Some(1)].map(|encoder| result(&world, query, &record, encoder));
            assert_eq!(of_used, of_row, "seed {seed}: {query}");
            assert!(of_all.is_none() || of_all == of_row, "seed {seed}: {query}");
            *if of_all.is_some() { &mut read } else { &mut refused } += 1;
        }
        assert!(read > 0 && refused > 0, "{read} and {refused}");
    }
}

#[test]
fn a_real_that_has_become_a_double_is_read_by_no_query_that_uses_it() {
    let mut world = table(true);
    let mut table = world.catalog.collection("T").expect("created").clone();
    let capture = table.capture.as_mut().expect("it is captured");
    capture.postgres_types.insert("D".to_owned(), PostgresType::Real);
    let change = Change::Create { source: table.into(), query: None, replace: true };
    world.catalog.apply(&Command::from(change)).expect("the columns are the same");

    let record = &world.topics["t"].records[0];
    for encoder in [None, Some(0), Some(1)] {
        assert_eq!(result(&world, "(SELECT d FROM t)", record, encoder), None);
    }
    assert!(result(&world, "(SELECT i FROM t)", record, None).is_some());
}

#[test]
fn a_row_has_the_key_of_its_tombstone_and_of_its_lookup() {
    let world = table(true);
    let keys = RowKeys::new(world.catalog.collection("T").unwrap(), &world.host).unwrap();
    let key_of = |record: InputRecord<'_>| {
        let mut key = Vec::new();
        assert!(keys.write(&record, &mut key).unwrap());
        key
    };

    let conditions = ["id = 1 AND part = 'a'", "id = -2 AND part = ''"];
    for (record, condition) in world.topics["t"].records.iter().zip(conditions) {
        let query = format!("(SELECT * FROM t WHERE {condition})");
        let Ok(Planned::Select(select)) = world.plan(&query) else { panic!("{query}") };
        assert_eq!(RowKeys::listed(&select.inputs[0]).unwrap(), [key_of(input(record))]);
        assert_eq!(key_of(input(record)), key_of(InputRecord { value: None, ..input(record) }));
    }
}
