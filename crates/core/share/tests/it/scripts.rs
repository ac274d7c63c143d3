//! Runs `testdata/*.txt`. Offsets are written `3` or `3-7`, and `x2` is a delivery count.
//!
//! | Command | Meaning |
//! | --- | --- |
//! | `new`, `set NAME=VALUE…` | a fresh world; settings |
//! | `append 5 a,b@900,- !3 marker` | batches: 5 records without keys; keys and delivery times; 3 aborted records; a marker |
//! | `compact OFFSET`, `retain OFFSET` | removes the batch at an offset; moves the log start |
//! | `MEMBER fetches MAX [exactly]`, `MEMBER accepts 0-2 releases 3`, `MEMBER leaves` | requests |
//! | `writes ok/fail/wait`, `letters ok/fail/wait` | how writes complete from now on |
//! | `archiving OFFSET` | stores the state of a record whose dead letter Kafka 4.4 is writing |
//! | `pass MS`, `failover`, `stats`, `stored` | |

use std::path::Path;

use headwater_base::{ErrorCode, Offset};
use headwater_share::{
    AcknowledgeType, Acknowledgement, AcquireMode, AcquireRequest, Action, Backoff,
    PartitionConfig, StateBatch, StateWrite, key_hash,
};
use headwater_testkit::script::{self, Format};

use crate::world::World;

struct Player {
    world: World,
    /// Whether share state writes succeed; `None` leaves them pending.
    writes: Option<bool>,
    letters: Option<bool>,
    held_write: Option<StateWrite>,
    held_letters: bool,
}

fn span(first: i64, last: i64) -> String {
    if first == last { first.to_string() } else { format!("{first}-{last}") }
}

fn batches(batches: &[StateBatch]) -> String {
    let text = |batch: &StateBatch| {
        let state = ["available", "", "accepted", "", "archived"][batch.delivery_state as usize];
        format!(
            "{} {state} x{}",
            span(batch.first_offset.0, batch.last_offset.0),
            batch.delivery_count
        )
    };
    format!("[{}]", batches.iter().map(text).collect::<Vec<_>>().join(", "))
}

impl Player {
    fn new() -> Self {
        let world = World::new(PartitionConfig::default());
        Self {
            world,
            writes: Some(true),
            letters: Some(true),
            held_write: None,
            held_letters: false,
        }
    }

    fn run(&mut self, line: &str) -> Vec<String> {
        let words: Vec<_> = line.split(' ').collect();
        let world = &mut self.world;
        let mut output = Vec::new();
        let outcome = |word: &str| (word != "wait").then_some(word == "ok");

        match words[..] {
            ["new"] => *self = Self::new(),
            ["set", ref settings @ ..] => settings.iter().for_each(|setting| self.set(setting)),
            ["append", ref batches @ ..] => batches.iter().for_each(|batch| self.append(batch)),
            ["compact", offset] => {
                world.log.retain(|batch| batch.base_offset.0 != offset.parse::<i64>().unwrap())
            }
            ["retain", offset] => {
                world.partition.advance_log_start(Offset(offset.parse().unwrap()))
            }
            ["writes", how] => self.writes = outcome(how),
            ["letters", how] => self.letters = outcome(how),
            ["pass", ms] => world.pass(ms.parse().unwrap()),
            ["archiving", offset] => {
                let offset = Offset(offset.parse().unwrap());
                let batch = StateBatch {
                    first_offset: offset,
                    last_offset: offset,
                    delivery_state: 3,
                    delivery_count: 1,
                };
                world
                    .store(StateWrite {
                        start_offset: Offset::ZERO,
                        delivery_complete_count: 0,
                        batches: vec![batch],
                    })
                    .unwrap();
            }
            ["failover"] => world.fail_over(),
            ["stats"] => {
                output.push(format!("{:?}", world.partition.stats()).replace("PartitionStats ", ""))
            }
            ["stored"] => {
                let state = world.stored();
                output.push(format!(
                    "start {} {}, lag {}",
                    state.start_offset,
                    batches(&state.batches),
                    world.lag()
                ));
            }
            [member, "leaves"] => world.partition.release_member(member),
            [member, "fetches", max, ref exactly @ ..] => {
                let mode = if exactly.is_empty() {
                    AcquireMode::BatchOptimized
                } else {
                    AcquireMode::RecordLimit
                };
                let max_records = max.parse().unwrap();
                let request = AcquireRequest {
                    member: member.into(),
                    mode,
                    max_records,
                    batch_size: max_records,
                };
                let acquired = world.fetch(&request, usize::MAX);
                let texts = acquired.iter().map(|it| {
                    format!("{} x{}", span(it.first_offset, it.last_offset), it.delivery_count)
                });
                output.push(format!("[{}]", texts.collect::<Vec<_>>().join(", ")));
            }
            [member, ref rest @ ..] => {
                let acknowledgements: Vec<_> =
                    rest.chunks(2).map(|it| acknowledgement(it[0], it[1])).collect();
                match world.partition.acknowledge(world.now, member, &acknowledgements) {
                    Ok(Some(_)) => {}
                    Ok(None) => output.push("response: Ok(())".into()),
                    Err(error) => output.push(format!("{:?}: {}", error.code, error.message)),
                }
            }
            [] => unreachable!(),
        }

        self.drive(&mut output);
        output
    }

    fn set(&mut self, setting: &str) {
        let (name, value) = setting.split_once('=').unwrap();
        let config = &mut self.world.config;
        let value = value.parse::<u32>().unwrap();
        match name {
            "limit" => config.delivery_count_limit = value as i16,
            "locks" => config.max_record_locks = value,
            "unfinished" => config.max_unfinished_records = value,
            "renew" => config.renew_enabled = value > 0,
            "backoff" => {
                config.backoff =
                    Some(Backoff { initial_ms: value.into(), max_ms: i64::from(value) * 3 })
            }
            "ordered" => config.order_by_key = value > 0,
            "timed" => config.deliver_at = value > 0,
            "letters" => config.dead_letters = value > 0,
            _ => panic!("{name}"),
        }
        self.world.partition.configure(*config);
    }

    fn append(&mut self, batch: &str) {
        let record = |text: &str| {
            let (key, time) =
                text.split_once('@').map_or((text, None), |(key, time)| (key, time.parse().ok()));
            ((key != "-").then(|| key_hash(key.as_bytes())), time)
        };
        let records = match batch.trim_start_matches('!').parse() {
            Ok(count) => vec![(None, None); count],
            Err(_) if batch == "marker" => Vec::new(),
            Err(_) => batch.split(',').map(record).collect(),
        };
        self.world.append(&records, batch.starts_with('!'));
    }

    fn drive(&mut self, output: &mut Vec<String>) {
        let world = &mut self.world;
        loop {
            if let Some(ok) = self.writes
                && let Some(write) = self.held_write.take()
            {
                let result =
                    if ok { world.store(write) } else { Err(ErrorCode::CoordinatorNotAvailable) };
                world.partition.write_completed(world.now, result);
            }

            if let Some(ok) = self.letters.filter(|_| std::mem::take(&mut self.held_letters)) {
                world.partition.dead_letters_completed(world.now, ok);
            }

            match world.partition.next_action() {
                Some(Action::WriteState(write)) => {
                    let (start, complete) = (write.start_offset, write.delivery_complete_count);
                    output.push(format!(
                        "write: start {start}, complete {complete} {}",
                        batches(&write.batches)
                    ));
                    self.held_write = Some(write);
                }
                Some(Action::WriteDeadLetters(letters)) => {
                    output.extend(letters.iter().map(|it| {
                        let offsets = span(it.first_offset.0, it.last_offset.0);
                        format!("dead letter: {offsets} x{} {:?}", it.delivery_count, it.cause)
                    }));
                    self.held_letters = true;
                }
                Some(Action::Respond(_, result)) => output.push(format!("response: {result:?}")),
                None => return,
            }
        }
    }
}

fn acknowledgement(verb: &str, offsets: &str) -> Acknowledgement {
    let kind = match verb {
        "skips" => AcknowledgeType::Gap,
        "accepts" => AcknowledgeType::Accept,
        "releases" => AcknowledgeType::Release,
        "rejects" => AcknowledgeType::Reject,
        "renews" => AcknowledgeType::Renew,
        _ => panic!("{verb}"),
    };
    let (first, last) = offsets.split_once('-').unwrap_or((offsets, offsets));
    let first_offset = Offset(first.parse().unwrap());
    let last_offset = Offset(last.parse().unwrap());
    Acknowledgement { first_offset, last_offset, types: vec![kind as i8] }
}

#[test]
fn scripts() {
    for entry in std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata")).unwrap()
    {
        let mut player = Player::new();
        script::check(&entry.unwrap().path(), Format::Indented(4), |line| player.run(line));
    }
}

#[test]
fn malformed_acknowledgements_are_invalid_requests() {
    let batch = |first, last, types: &[i8]| Acknowledgement {
        first_offset: Offset(first),
        last_offset: Offset(last),
        types: types.to_vec(),
    };
    let validate = headwater_share::validate_acknowledgements;
    assert_eq!(validate(&[batch(0, 9, &[1]), batch(10, 12, &[0, 2, 4])], true, true), Ok(()));
    assert!(validate(&[batch(0, 0, &[4])], true, false).is_err());
    assert!(validate(&[batch(0, 0, &[4])], false, true).is_err());
    let malformed = [
        vec![batch(1, 0, &[1])],
        vec![batch(0, 0, &[])],
        vec![batch(0, 2, &[1, 1])],
        vec![batch(0, 0, &[5])],
        vec![batch(-1, i64::MAX, &[1, 1])],
        vec![batch(0, 5, &[1]), batch(4, 6, &[1])],
    ];
    for batches in malformed {
        assert_eq!(validate(&batches, true, true), Err(ErrorCode::InvalidRequest), "{batches:?}");
    }
}
