//! Generates the benchmark's input records. Each record is derived deterministically from its
//! sequence number.
//!
//! The auction events follow NEXMark: of 50 events one is a new person, three are auctions and the
//! rest are bids, mostly on recent auctions and half of them on a hot one. There are 10,000 events
//! in a second of event time.

use headwater_streams::client::Record;
use serde::{Deserialize, Serialize};

#[derive(Clone, Serialize, Deserialize)]
pub struct Person {
    pub id: i64,
    pub name: String,
    pub city: String,
    pub state: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Auction {
    pub id: i64,
    pub item: String,
    pub seller: i64,
    pub category: i64,
    pub reserve: i64,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Bid {
    pub auction: i64,
    pub bidder: i64,
    pub price: i64,
    pub channel: String,
    pub url: String,
}

const ROW_BYTES: usize = 500;
const VOCABULARY: i64 = 20_000;

/// A number below `end` that depends on the event and on `salt` (SplitMix64).
fn random(number: i64, salt: u64, end: i64) -> i64 {
    let mut bits = (number as u64 * 64 + salt).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    ((bits ^ bits >> 31) % end as u64) as i64
}

/// Generates input record `number`. `kind` is `lines`, `rows`, `auctions`, or `sellers`, which is
/// `auctions` without the bids.
pub fn record(kind: &str, data: &str, number: i64, start_ms: i64, keys: i64) -> Option<Record> {
    let (topic, key, value) = match kind {
        "lines" => ("lines", number.to_string().into_bytes(), line(number)),
        "rows" => {
            // Write each key once, then random keys. The values are incompressible.
            let key =
                if number < keys { number * 1_000_003 % keys } else { random(number, 0, keys) };
            let words = (0..63).flat_map(|salt| random(number, salt + 1, i64::MAX).to_le_bytes());
            ("rows", key.to_be_bytes().to_vec(), words.take(ROW_BYTES).collect())
        }
        "sellers" if number % 50 > 3 => return None,
        _ => {
            let (topic, key, value) = auction_event(number);
            (topic, key.to_be_bytes().to_vec(), value.expect("numbers and text are JSON"))
        }
    };
    Some(
        Record::new(&format!("{data}-{topic}"), value)
            .with_key(key)
            .with_timestamp(start_ms + number / 10),
    )
}

/// A line of ten words of the form `WordN`, where small values of N are the most frequent.
fn line(number: i64) -> Vec<u8> {
    let word =
        |salt| format!("Word{}", random(number, salt, 1 + random(number, salt + 10, VOCABULARY)));
    (0..10).map(word).collect::<Vec<_>>().join(" ").into_bytes()
}

fn auction_event(number: i64) -> (&'static str, i64, serde_json::Result<Vec<u8>>) {
    let round = number / 50;
    let place = number % 50;
    let recent =
        |newest: i64, count: i64, salt| newest - random(number, salt, count.min(newest + 1));
    let pick = |choices: &[&str], salt| {
        choices[random(number, salt, choices.len() as i64) as usize].to_owned()
    };

    if place == 0 {
        let city = pick(&["Phoenix", "Portland", "Boise", "Seattle"], 0);
        let state = pick(&["AZ", "CA", "ID", "OR", "WA", "WY"], 1);
        return (
            "persons",
            round,
            serde_json::to_vec(&Person { id: round, name: format!("Person {round}"), city, state }),
        );
    }

    if place <= 3 {
        let id = round * 3 + place - 1;
        let seller = recent(round, 1000, 0);
        let category = 10 + random(number, 1, 5);
        let reserve = random(number, 2, 1_000_000);
        return (
            "auctions",
            id,
            serde_json::to_vec(&Auction {
                id,
                item: format!("Item number {id}"),
                seller,
                category,
                reserve,
            }),
        );
    }

    let newest = round * 3 + 2;
    let auction =
        if random(number, 0, 2) == 0 { newest / 100 * 100 } else { recent(newest, 100, 1) };
    let bidder = recent(round, 1000, 2);
    let price = random(number, 3, 1_000_000);
    let (channel, url) = (
        pick(&["web", "phone", "partner"], 4),
        format!("https://auctions.example/items/{auction}?bid={number}"),
    );
    ("bids", auction, serde_json::to_vec(&Bid { auction, bidder, price, channel, url }))
}
