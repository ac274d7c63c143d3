//! The embedded sample of nycflights13; `data/README.md` has its source.

use serde_json::{Value, json};

const SAMPLE: &str = include_str!("../data/flights.csv");
pub const AVRO_SCHEMA: &str = include_str!("../data/flight.avsc");

/// One flight of the sample data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flight {
    scheduled: &'static str,
    carrier: &'static str,
    number: i32,
    /// The aircraft's registration. A cancelled flight may have none.
    pub tail_number: &'static str,
    origin: &'static str,
    destination: &'static str,
    departure_delay: Option<i32>,
    arrival_delay: Option<i32>,
    distance: i32,
}

impl Flight {
    /// Parses a CSV row by splitting at commas, which suffices because the sample has no quoted
    /// cells.
    fn parse(row: &'static str) -> Option<Self> {
        let mut cells = row.split(',');
        Some(Self {
            scheduled: cells.next()?,
            carrier: cells.next()?,
            number: cells.next()?.parse().ok()?,
            tail_number: cells.next()?,
            origin: cells.next()?,
            destination: cells.next()?,
            departure_delay: cells.next()?.parse().ok(),
            arrival_delay: cells.next()?.parse().ok(),
            distance: cells.next()?.parse().ok()?,
        })
    }

    pub fn is_cancelled(&self) -> bool {
        self.departure_delay.is_none()
    }

    /// The carrier code and flight number, such as `UA1545`.
    pub fn designator(&self) -> String {
        format!("{}{}", self.carrier, self.number)
    }

    /// The flight as a JSON record value for the `flights` topic, matching [`AVRO_SCHEMA`].
    pub fn departure(&self) -> Value {
        json!({
            "carrier": self.carrier,
            "flight": self.number,
            "origin": self.origin,
            "dest": self.destination,
            "dep_delay": self.departure_delay,
            "arr_delay": self.arrival_delay,
            "distance": self.distance,
            "scheduled": self.scheduled,
        })
    }

    /// Builds the JSON record value that reports this flight's cancellation in the demo topic
    /// `cancellations`.
    pub fn cancellation(&self) -> Value {
        json!({
            "flight": self.designator(),
            "origin": self.origin,
            "dest": self.destination,
            "scheduled": self.scheduled
        })
    }
}

/// All flights, in the order of their departure.
pub fn sample() -> impl Iterator<Item = Flight> + Clone {
    SAMPLE.lines().skip(1).filter_map(Flight::parse)
}

#[cfg(test)]
mod tests {
    use headwater_serdes::{RegistryClient, SchemaText, SchemaType, block_on};

    use super::*;

    #[test]
    fn every_row_is_read_and_the_sample_is_small() {
        assert_eq!(sample().count(), SAMPLE.lines().count() - 1);
        assert_eq!((sample().count(), sample().filter(Flight::is_cancelled).count()), (12_208, 82));
        assert!(SAMPLE.len() <= 1_000_000 && !SAMPLE.contains('"'));
    }

    #[test]
    fn every_departure_has_a_key_and_fits_the_schema() {
        // Use a dummy registry URL: a schema without references is resolved without a request.
        let registry = RegistryClient::new("http://127.0.0.1:1").expect("a URL");
        let schema = block_on(registry.resolve(SchemaText::new(SchemaType::Avro, AVRO_SCHEMA)))
            .expect("valid");
        let codec = schema.codec().expect("a codec");
        for flight in sample().filter(|flight| !flight.is_cancelled()) {
            let encoded = codec.from_json(&flight.departure().to_string(), &mut Vec::new());
            assert!(encoded.is_ok() && !flight.tail_number.is_empty(), "{flight:?}: {encoded:?}");
        }
    }
}
