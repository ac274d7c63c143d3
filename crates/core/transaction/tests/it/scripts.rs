//! Script-driven tests of the transaction coordinator. In a script, each command is followed by its
//! expected output.
//!
//! - `A init`, or `A init 1000/3` with an existing producer id and epoch. Option: `timeout=`.
//! - `A add t-0 t-1`, `A verify t-0`, `A commit` and `A abort` use the id and epoch that A last
//!   received, or `as=1000/3`. `v=2` selects transaction protocol V2.
//! - `A begin t-0` is an `add` that may wait for the previous transaction's markers.
//! - `A written` reports that the markers are written. `epoch A 32766` advances A to that epoch.
//! - `wait 3000`, `version 2`, `restart`, `disk broken`, `disk whole`, `describe A`, `list`,
//!   `list states=Ongoing`.

use std::collections::BTreeMap;

use headwater_base::ProducerId;
use headwater_testkit::script::{self, Format};
use headwater_transaction::{
    AbortTimedOut, AddPartitions, DescribeTransaction, Effect, EndTransaction, InitProducerId,
    ListTransactions, MarkersWritten, ProducerIdAndEpoch, TransactionState, VerifyPartitions,
};

use crate::world::{
    World, partition, producer, show_code, show_effect, show_outcome, show_producer, testdata,
};

struct Player {
    world: World,
    /// The producer id and epoch that each client last received.
    told: BTreeMap<String, ProducerIdAndEpoch>,
}

fn parse(text: &str) -> ProducerIdAndEpoch {
    let (id, epoch) = text.split_once('/').expect("id/epoch");
    producer(id.parse().expect("a number"), epoch.parse().expect("a number"))
}

impl Player {
    fn line(&mut self, words: &[&str]) -> Vec<String> {
        let world = &mut self.world;
        match words {
            ["wait", ms] => world.wait(ms.parse().expect("milliseconds")),
            ["version", level] => world.finalize(level.parse().expect("a level")),
            ["restart"] => world.restart(),
            ["disk", state] => world.broken = *state == "broken",
            ["describe", id] => {
                let it = world
                    .ask(DescribeTransaction { transactional_id: (*id).to_owned() })
                    .expect("read");
                let topics: Vec<String> = it
                    .topics
                    .iter()
                    .map(|topic| format!("{} {:?}", topic.topic, topic.partitions))
                    .collect();
                return vec![format!(
                    "error {} {} producer {}/{} timeout {} since {} {}",
                    it.error_code,
                    it.transaction_state,
                    it.producer_id,
                    it.producer_epoch,
                    it.transaction_timeout_ms,
                    it.transaction_start_time_ms,
                    topics.join(" ")
                )];
            }
            ["list", filters @ ..] => return self.list(filters),
            ["epoch", id, epoch] => return self.bring(id, epoch.parse().expect("an epoch")),
            [id, verb, rest @ ..] => {
                let said = self.client(id, verb, rest);
                return self.with_state(id, said);
            }
            other => panic!("cannot read {other:?}"),
        }

        self.take_effects()
    }

    fn client(&mut self, id: &str, verb: &str, words: &[&str]) -> String {
        let named =
            |name: &str| words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
        let plain = words.iter().filter(|word| !word.contains('='));
        let version: i16 = named("v").map_or(0, |text| text.parse().expect("a version"));
        let told = self.told.get(id).copied().unwrap_or(ProducerIdAndEpoch::NONE);
        let asking = named("as").map_or(told, parse);
        let transactional_id = id.to_owned();

        match verb {
            "init" => {
                let expected = plain.clone().next().map(|text| parse(text));
                let timeout_ms =
                    named("timeout").map_or(60_000, |text| text.parse().expect("milliseconds"));
                let make = |new_producer_id| InitProducerId {
                    transactional_id: transactional_id.clone(),
                    timeout_ms,
                    expected,
                    new_producer_id,
                };
                let outcome = self.world.ask_with_id(make);
                if let Some(Ok(producer)) = outcome {
                    self.told.insert(id.to_owned(), producer);
                }

                show_outcome(outcome)
            }
            "add" | "begin" => {
                let partitions = plain.map(|text| partition(text)).collect();
                let request = AddPartitions {
                    transactional_id,
                    producer: asking,
                    partitions,
                    client_version: version,
                    may_wait: verb == "begin",
                };
                if request.may_wait {
                    self.world.submit(request);
                    return "submitted".to_owned();
                }
                show_code(self.world.ask(request))
            }
            "verify" => {
                let partitions = plain.map(|text| partition(text)).collect();
                let verdicts = self.world.ask(VerifyPartitions {
                    transactional_id,
                    producer: asking,
                    partitions,
                });

                let verdicts = verdicts.expect("nothing is written");
                let show = |(partition, code): &(_, headwater_base::ErrorCode)| {
                    format!("{partition} {}", code.name())
                };
                verdicts.iter().map(show).collect::<Vec<_>>().join(" ")
            }
            "commit" | "abort" => {
                let make = |new_producer_id| EndTransaction {
                    transactional_id: transactional_id.clone(),
                    producer: asking,
                    committed: verb == "commit",
                    client_version: version,
                    new_producer_id,
                    sent_after_ms: i64::MAX,
                };
                let outcome = self.world.ask_with_id(make);
                if let Some(Ok(producer)) = outcome
                    && producer != ProducerIdAndEpoch::NONE
                {
                    self.told.insert(id.to_owned(), producer);
                }

                show_outcome(outcome)
            }
            "written" => {
                let known = self.world.shard.get(id).expect("a transaction").producer;
                let producer = named("as").map_or(known, parse);
                self.world
                    .ask(MarkersWritten { transactional_id, producer })
                    .map_or("not written", |()| "done")
                    .into()
            }
            other => panic!("cannot read {other}"),
        }
    }

    fn with_state(&mut self, id: &str, said: String) -> Vec<String> {
        let state = self.world.shard.get(id).map_or("unknown".to_owned(), |it| {
            format!("{} {}", it.state.name(), show_producer(it.producer))
        });
        let mut lines = vec![format!("{said} → {state}")];
        lines.extend(self.take_effects());
        lines
    }

    fn take_effects(&mut self) -> Vec<String> {
        let effects = std::mem::take(&mut self.world.effects);
        let mut lines: Vec<String> = effects.iter().map(show_effect).collect();
        lines.extend(self.world.responses.drain(..).map(|it| format!("response {}", it.name())));
        for effect in effects {
            if let Effect::AbortWithNewProducerId(id, producer) = effect {
                self.world.next_producer_id += 1;
                let new_producer_id = ProducerId(self.world.next_producer_id - 1);
                self.world.ask(AbortTimedOut {
                    transactional_id: id.to_string(),
                    producer,
                    new_producer_id,
                });
                lines.extend(self.take_effects());
            }
        }
        lines
    }

    fn list(&mut self, filters: &[&str]) -> Vec<String> {
        let mut request = ListTransactions { duration_ms: -1, ..ListTransactions::default() };
        for filter in filters {
            match filter.split_once('=').expect("filter=value") {
                ("states", names) => {
                    request.filters_states = true;
                    request.states =
                        names.split(',').filter_map(TransactionState::from_name).collect();
                }
                ("producer", id) => {
                    request.producer_ids.insert(ProducerId(id.parse().expect("an id")));
                }
                ("longer", ms) => request.duration_ms = ms.parse().expect("milliseconds"),
                ("id", pattern) => match ListTransactions::pattern(pattern) {
                    Ok(pattern) => request.pattern = pattern,
                    Err(error) => return vec![error.name().to_owned()],
                },
                other => panic!("cannot read {other:?}"),
            }
        }
        let listed = self.world.ask(request).expect("nothing is written");
        listed
            .iter()
            .map(|it| format!("{} {} {}", it.id, it.producer_id, it.state.name()))
            .collect()
    }

    /// Repeats InitProducerId until the producer reaches `epoch`.
    fn bring(&mut self, id: &str, epoch: i16) -> Vec<String> {
        while self.world.shard.get(id).is_none_or(|it| it.producer.epoch.0 < epoch) {
            self.client(id, "init", &[]);
        }
        Vec::new()
    }
}

fn check(name: &str) {
    let mut player = Player { world: World::new(0), told: BTreeMap::new() };
    script::check(&testdata(&format!("{name}.txt")), Format::Indented(4), |line| {
        let output = player.line(&line.split_whitespace().collect::<Vec<_>>());
        output.iter().map(|it| it.trim_end().to_owned()).collect()
    });
}

#[test]
fn first_protocol() {
    check("first_protocol");
}

#[test]
fn second_protocol() {
    check("second_protocol");
}

#[test]
fn marker_wait() {
    check("marker_wait");
}

#[test]
fn t5_time() {
    check("time");
}

#[test]
fn t6_takeover() {
    check("takeover");
}

#[test]
fn epochs_end() {
    check("epochs_end");
}

#[test]
fn lists() {
    check("lists");
}
