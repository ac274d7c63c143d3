//! The checker's self-test: each kind of fault is injected into a small log and must be detected.

use crate::checker::{Checker, Place, SendOutcome, write};

/// Injects a fault into a log of values.
type Plant = fn(&mut Vec<Vec<u8>>);

fn place() -> Place {
    ("t".to_owned(), 1)
}

const PLANTS: &[(&str, &str, Plant)] = &[
    ("nothing", "", |_| {}),
    ("lost", "lost:", |log| drop(log.remove(5))),
    ("lost at the end", "lost:", |log| drop(log.pop())),
    ("doubled", "doubled:", |log| log.insert(4, log[3].clone())),
    ("doubled later", "doubled or reordered", |log| log.push(log[3].clone())),
    ("reordered", "doubled or reordered", |log| log.swap(2, 7)),
    ("misrouted", "misrouted:", |log| {
        let name = crate::checker::read(&log[3]).expect("written here").1;
        log[3] = write(&("t".to_owned(), 2), &name);
    }),
    ("misrouted topic", "misrouted:", |log| {
        let name = crate::checker::read(&log[3]).expect("written here").1;
        log[3] = write(&("u".to_owned(), 1), &name);
    }),
    ("damaged", "damaged:", |log| log[6][9] ^= 1),
    ("a stranger", "never sent", |log| {
        log.push(write(&place(), &crate::checker::Name { writer: 9, number: 0 }));
    }),
];

/// The first fault that was not found, if there is one.
pub fn unfound() -> Option<String> {
    for (what, expected, plant) in PLANTS {
        let mut checker = Checker::default();
        let mut log = Vec::new();
        for offset in 0..10 {
            let name = checker.sends(&place(), 3);
            log.push(write(&place(), &name));
            checker.told(&place(), &name, SendOutcome::Acknowledged(Some(offset)));
        }

        plant(&mut log);
        for (offset, value) in log.iter().enumerate() {
            checker.finds(&place(), offset as i64, value);
            checker.delivers(&place(), offset as i64, value, 0, 0);
        }
        checker.judge();

        let right = match *expected {
            "" => checker.faults.is_empty(),
            words => checker.faults.iter().any(|fault| fault.contains(words)),
        };
        if !right {
            return Some(format!("{what}: {:?}", checker.faults));
        }
    }

    let mut checker = Checker::default();
    let name = checker.sends(&place(), 3);
    checker.told(&place(), &name, SendOutcome::Refused);
    checker.finds(&place(), 0, &write(&place(), &name));
    checker.judge();

    let said: Vec<bool> = ["was said not to be written", "was given nothing"]
        .map(|words| checker.faults.iter().any(|it| it.contains(words)))
        .to_vec();
    (said != [true, true])
        .then(|| format!("refused and there, not delivered: {:?}", checker.faults))
}
