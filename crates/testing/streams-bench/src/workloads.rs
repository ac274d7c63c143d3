//! The stream topologies that the benchmark runs. Each workload writes its output to the topic
//! `APPLICATION-WORKLOAD`.

use std::cell::LazyCell;

use headwater_streams::prelude::*;
use serde::{Deserialize, Serialize};

use crate::Outcome;
use crate::events::{Auction, Bid, Person};

#[derive(Clone, Default, Serialize, Deserialize)]
struct Prices {
    count: i64,
    sum: i64,
    max: i64,
}

#[derive(Clone, PartialEq, PartialOrd, Serialize, Deserialize)]
struct Best {
    amount: i64,
    auction: i64,
}

/// The grace period of the benchmark's windows and joins. It must cover the timestamp skew between
/// input partitions, because repartitioning can put records out of order by that much.
const GRACE: std::time::Duration = hours(1);

pub fn topology(application: &str, data: &str, names: &str) -> Outcome<Topology> {
    let app = Builder::new(application);
    // The results are compared with those of Kafka Streams, which also takes the state over.
    app.without_watermarks();
    app.default_format::<Best>(Json);
    let input = |topic: &str| format!("{data}-{topic}");

    {
        let bids =
            LazyCell::new(|| app.stream(&Topic::<i64, Bid>::new(&input("bids"), Number, Json)));
        let auctions = LazyCell::new(|| {
            app.stream(&Topic::<i64, Auction>::new(&input("auctions"), Number, Json))
        });
        let persons = LazyCell::new(|| {
            app.stream(&Topic::<i64, Person>::new(&input("persons"), Number, Json))
        });

        for name in names.split(',') {
            let output = &format!("{application}-{name}");
            match name {
                "words" => {
                    count_words(app.stream(&Topic::new(&input("lines"), Text, Text)), output)
                }
                "state" => {
                    large_state(app.stream(&Topic::new(&input("rows"), Number, Bytes)), output)
                }
                "windows" => prices(*bids, name).to(&Topic::new(
                    output,
                    TimeWindowed::new(Number, seconds(10)),
                    Json,
                )),
                "final" => prices(*bids, name)
                    .suppress("final-buffer", Suppressed::until_window_closes())
                    .to(&Topic::new(output, TimeWindowed::new(Number, seconds(10)), Json)),
                "join" => bids
                    .join("join", *auctions, Within::of(seconds(10)).grace(GRACE))
                    .map_values(|(bid, auction)| bid.price - auction.reserve)
                    .to(&Topic::new(output, Number, Number)),
                "q3" => local_items(*auctions, *persons, output),
                "q8" => new_sellers(*auctions, *persons, output),
                _ => bid_query(*bids, name, output)?,
            }
        }
    }

    Ok(app.build()?)
}

fn count_words(lines: Stream<'_, String, String>, output: &str) {
    lines
        .flat_map_values(|line| line.split(' ').map(str::to_lowercase).collect::<Vec<_>>())
        .group_by("by-word", Text, |_, word| word.clone())
        .count("words")
        .to(&Topic::new(output, Text, Number));
}

/// A workload in which each record reads and updates a state store entry. A lost or duplicated
/// update changes the output.
fn large_state(rows: Stream<'_, i64, Vec<u8>>, output: &str) {
    rows.group_by_key()
        .reduce("state", |row, next| {
            row.iter_mut().zip(next).for_each(|(byte, next)| *byte = byte.wrapping_add(*next))
        })
        .map_values(|_, row| row[..8].to_vec())
        .to(&Topic::new(output, Number, Bytes));
}

fn prices<'a>(bids: Stream<'a, i64, Bid>, store: &str) -> Table<'a, Windowed<i64>, Prices> {
    bids.group_by_key().windowed_by(TimeWindows::tumbling(seconds(10)).grace(seconds(0))).aggregate(
        store,
        Json,
        Prices::default,
        |_, bid, prices| {
            *prices = Prices {
                count: prices.count + 1,
                sum: prices.sum + bid.price,
                max: prices.max.max(bid.price),
            };
        },
    )
}

/// NEXMark query 3: joins auctions in category 10 with their sellers in Oregon, Idaho or
/// California.
fn local_items<'a>(
    auctions: Stream<'a, i64, Auction>,
    persons: Stream<'a, i64, Person>,
    output: &str,
) {
    let local = persons
        .filter(|_, person| ["OR", "ID", "CA"].contains(&person.state.as_str()))
        .to_table("q3-persons");
    let items = auctions.filter(|_, auction| auction.category == 10).to_table("q3-auctions");
    items
        .foreign_key_join(
            "q3",
            local,
            |_, auction| Some(auction.seller),
            |_, person| format!("{}, {}", person.name, person.city),
        )
        .to(&Topic::new(output, Number, Text));
}

/// NEXMark 8: the users that open an auction within ten seconds of joining.
fn new_sellers<'a>(
    auctions: Stream<'a, i64, Auction>,
    persons: Stream<'a, i64, Person>,
    output: &str,
) {
    persons
        .join(
            "q8",
            auctions.select_key(|_, auction| auction.seller),
            Within::after(seconds(10)).grace(GRACE),
        )
        .map_values(|(person, auction)| format!("{}, {}", person.name, auction.reserve))
        .to(&Topic::new(output, Number, Text));
}

fn bid_query(bids: Stream<'_, i64, Bid>, name: &str, output: &str) -> Outcome {
    match name {
        // NEXMark 1: converts each bid's price to another currency.
        "q1" => bids
            .map_values(|bid| Bid { price: bid.price * 908 / 1000, ..bid })
            .to(&Topic::new(output, Number, Json)),
        // NEXMark 2: selects the prices of bids whose auction id is a multiple of 123.
        "q2" => bids
            .filter(|_, bid| bid.auction % 123 == 0)
            .map_values(|bid| bid.price)
            .to(&Topic::new(output, Number, Number)),
        // NEXMark 5: finds the auction with the most bids in each hopping window.
        "q5" => {
            let counts = bids
                .group_by_key()
                .windowed_by(TimeWindows::hopping(seconds(10), seconds(2)).grace(seconds(0)))
                .count("q5-counts");
            best_of_each_window(counts, name, output);
        }
        // Highest bid in each tumbling window.
        "q7" => {
            let prices = bids
                .map_values(|bid| bid.price)
                .group_by_key()
                .windowed_by(TimeWindows::tumbling(seconds(10)).grace(seconds(0)));
            best_of_each_window(
                prices.reduce("q7-prices", |max, price| *max = *price.max(max)),
                name,
                output,
            );
        }
        // NEXMark query 11: counts each bidder's bids per session window.
        "q11" => bids
            .map(|_, bid| (bid.bidder, bid.price))
            .group_by_key()
            .sessions(SessionWindows::with_gap(seconds(10)).grace(GRACE))
            .count("q11")
            .to(&Topic::new(output, SessionWindowed(Number), Number)),
        _ => return Err(format!("there is no workload {name}").into()),
    }

    Ok(())
}

fn best_of_each_window(amounts: Table<'_, Windowed<i64>, i64>, store: &str, output: &str) {
    amounts
        .to_stream()
        .flat_map(|auction, amount| {
            auction.map(|auction| (auction.window.start, Best { amount, auction: auction.key }))
        })
        .group_by_key()
        .reduce(store, |best, next| {
            if next > best {
                best.clone_from(next);
            }
        })
        .to(&Topic::new(output, Number, Json));
}
