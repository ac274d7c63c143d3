//! For `bench/registry`: `avro_speed URL COUNT` serializes and deserializes COUNT records of
//! `bench/AvroSpeed.java`'s schema, and prints the records per CPU second of each.
#![allow(clippy::print_stdout)]

use std::error::Error;
use std::hint::black_box;

use headwater_client::typed::{Deserializer as _, Serializer as _};
use headwater_serdes::{AvroSerde, RegistryClient};

#[derive(serde::Serialize, serde::Deserialize, apache_avro::AvroSchema)]
struct Flight {
    time: i64,
    carrier: String,
    number: i32,
    origin: String,
    destination: String,
    delay: Option<i32>,
    distance: f64,
    cancelled: bool,
}

/// Of this thread, which does all the work once the schema is cached.
fn cpu_seconds() -> Result<f64, Box<dyn Error>> {
    let text = std::fs::read_to_string("/proc/thread-self/schedstat")?;
    Ok(text.split(' ').next().unwrap_or_default().parse::<f64>()? / 1e9)
}

fn main() -> Result<(), Box<dyn Error>> {
    let [_, url, count] = &std::env::args().collect::<Vec<_>>()[..] else {
        return Err("usage: avro_speed URL COUNT".into());
    };
    let (serde, count): (_, usize) =
        (AvroSerde::<Flight>::new(&RegistryClient::new(url)?)?, count.parse()?);

    let flight = |number: i32| Flight {
        time: 1_357_016_400_000 + i64::from(number) * 60_000,
        carrier: "United Air Lines".to_owned(),
        number,
        origin: "EWR".to_owned(),
        destination: "IAH".to_owned(),
        delay: (number % 8 != 0).then_some(number % 90),
        distance: 1400.5,
        cancelled: number % 8 == 0,
    };
    let flights: Vec<_> = (0..1024).map(flight).collect();
    let records =
        flights.iter().map(|it| serde.serialize("flights", it)).collect::<Result<Vec<_>, _>>()?;
    serde.deserialize("flights", &records[0])?;

    let began = cpu_seconds()?;
    for flight in flights.iter().cycle().take(count) {
        black_box(serde.serialize("flights", flight)?);
    }
    let written = cpu_seconds()?;
    for record in records.iter().cycle().take(count) {
        black_box(serde.deserialize("flights", record)?);
    }

    println!("{} {}", count as f64 / (written - began), count as f64 / (cpu_seconds()? - written));
    Ok(())
}
