//! Compares this crate's Avro encoding and decoding with `apache-avro`, on randomly generated
//! values and on corrupt records.

use std::collections::HashMap;

use headwater_testkit::{Random, seeds};
use serde::Deserialize;

use super::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, AvroSchema)]
enum Colour {
    Red,
    Green,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, AvroSchema)]
struct Line {
    count: u16,
    colour: Option<Colour>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, AvroSchema)]
struct Order {
    id: i64,
    is_paid: bool,
    weight: f32,
    price: f64,
    note: Option<String>,
    first: Line,
    lines: Vec<Line>,
    labels: HashMap<String, i32>,
}

fn order(random: &mut Random) -> Order {
    let mut number = || random.next_u64() >> (random.next_u64() % 64);
    let line = |bits: u64| Line {
        count: bits as u16,
        colour: [None, Some(Colour::Red), Some(Colour::Green)][bits as usize % 3].clone(),
    };
    Order {
        id: (number() as i64).wrapping_neg(),
        is_paid: number() % 2 == 0,
        weight: number() as f32,
        price: number() as f64 / 7.0,
        note: (number() % 2 == 0).then(|| "é".repeat(number() as usize % 100)),
        first: line(number()),
        lines: (0..number() % 4).map(|_| line(number())).collect(),
        labels: (0..number() % 3).map(|key| (key.to_string(), number() as i32)).collect(),
    }
}

#[test]
fn a_plan_writes_and_reads_what_apache_avro_does() {
    let schema = Schema::parse_str(&serde_json::to_string(&Order::get_schema()).unwrap()).unwrap();
    let plan = Plan::of(&schema).unwrap();
    let writer = GenericDatumWriter::builder(&schema).build().unwrap();
    let reader = GenericDatumReader::builder(&schema).build().unwrap();
    for seed in seeds(2000) {
        let mut random = Random::new(seed);
        let order = order(&mut random);
        let mut record = Vec::new();
        write::write(&plan, &order, &mut record).unwrap();
        assert_eq!(record, writer.write_ser_to_vec(&order).unwrap(), "seed {seed}");
        assert_eq!(read::read::<Order>(&plan, &record).unwrap(), order, "seed {seed}");
        let position = random.next_u64() as usize % record.len();
        record[position] = random.next_u64() as u8;
        if let Some(ours) = read::read::<Order>(&plan, &record)
            .ok()
            .filter(|it| !it.price.is_nan() && !it.weight.is_nan())
        {
            assert_eq!(ours, reader.read_deser(&mut &record[..]).unwrap(), "seed {seed}");
        }
    }
}

#[test]
fn fields_in_another_order_are_declined() {
    let text = r#"{"type":"record","name":"Pair","fields":[{"name":"b","type":"int"},{"name":"a","type":"int"}]}"#;
    #[derive(Serialize, Deserialize)]
    struct Pair {
        a: i32,
        b: i32,
    }
    let plan = Plan::of(&Schema::parse_str(text).unwrap()).unwrap();
    assert!(write::write(&plan, &Pair { a: 1, b: 2 }, &mut Vec::new()).is_err());
    assert!(read::read::<Pair>(&plan, &[2, 4]).is_err());
}
