//! Compares sent records and their results with the log. Each record contains its writer,
//! partition, sequence number and a checksum.

use std::collections::BTreeMap;

/// Topic and partition.
pub type Place = (String, i32);

/// The identity of a record.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Name {
    /// A unique number for each producer instance.
    pub writer: u32,
    /// Counts the writer's records of this partition.
    pub number: u64,
}

/// The send result that the client reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SendOutcome {
    /// No result, or an unknown outcome.
    Unknown,
    /// The record was acknowledged, with its offset if known.
    Acknowledged(Option<i64>),
    /// The record was definitely not written.
    Refused,
}

/// Encodes a record's value.
pub fn write(place: &Place, name: &Name) -> Vec<u8> {
    let mut bytes = vec![place.0.len() as u8];
    bytes.extend(place.0.as_bytes());
    bytes.extend(place.1.to_be_bytes());
    bytes.extend(name.writer.to_be_bytes());
    bytes.extend(name.number.to_be_bytes());
    bytes.resize(bytes.len() + (name.number % 200) as usize, 7);
    let sum = headwater_records::crc32c(&bytes);
    bytes.extend(sum.to_be_bytes());
    bytes
}

/// Decodes and verifies a record's value.
pub fn read(bytes: &[u8]) -> Option<(Place, Name)> {
    let topic = bytes.get(1..1 + usize::from(*bytes.first()?))?;
    let rest = &bytes[1 + topic.len()..];
    let name = Name {
        writer: u32::from_be_bytes(rest.get(4..8)?.try_into().ok()?),
        number: u64::from_be_bytes(rest.get(8..16)?.try_into().ok()?),
    };
    let place = (
        String::from_utf8(topic.to_vec()).ok()?,
        i32::from_be_bytes(rest.get(..4)?.try_into().ok()?),
    );
    (write(&place, &name) == bytes).then_some((place, name))
}

/// The reader and time of a record's last delivery.
#[derive(Clone, Debug)]
struct Delivery {
    name: Name,
    /// Used only in the debug output of a failure.
    #[allow(dead_code)]
    reader: u32,
    #[allow(dead_code)]
    at_ms: u64,
}

/// All observations of a run.
#[derive(Default)]
pub struct Checker {
    /// Send results by partition and writer, indexed by sequence number.
    sent: BTreeMap<(Place, u32), Vec<SendOutcome>>,
    /// The records in the log, by partition and offset.
    found: BTreeMap<Place, BTreeMap<i64, Name>>,
    /// The records delivered to the group, by partition and offset.
    delivered: BTreeMap<Place, BTreeMap<i64, Delivery>>,
    /// The violations found.
    pub faults: Vec<String>,
}

/// The limit on reported violations. Further ones would be repetitive.
const MAX_FAULTS: usize = 20;

impl Checker {
    fn fault(&mut self, text: String) {
        if self.faults.len() < MAX_FAULTS {
            self.faults.push(text);
        }
    }

    /// Registers a record before it is sent, and returns its identity.
    pub fn sends(&mut self, place: &Place, writer: u32) -> Name {
        let numbers = self.sent.entry((place.clone(), writer)).or_default();
        numbers.push(SendOutcome::Unknown);
        Name { writer, number: numbers.len() as u64 - 1 }
    }

    /// Records the result of a send.
    pub fn told(&mut self, place: &Place, name: &Name, fate: SendOutcome) {
        let numbers = self.sent.get_mut(&(place.clone(), name.writer));
        let Some(old) = numbers.and_then(|numbers| numbers.get_mut(name.number as usize)) else {
            return self.fault(format!("{name:?} of {place:?} was never sent"));
        };
        if *old != SendOutcome::Unknown {
            let text = format!("{name:?} of {place:?} was told twice: {old:?}, {fate:?}");
            return self.fault(text);
        }
        *old = fate;
    }

    /// Registers a record found in the log. Call it in offset order.
    pub fn finds(&mut self, place: &Place, offset: i64, value: &[u8]) {
        let Some(name) = self.identify(place, offset, value) else { return };
        self.found.entry(place.clone()).or_default().insert(offset, name);
    }

    /// A reader of the group got this record.
    pub fn delivers(&mut self, place: &Place, offset: i64, value: &[u8], reader: u32, at_ms: u64) {
        let Some(name) = self.identify(place, offset, value) else { return };
        let delivery = Delivery { name: name.clone(), reader, at_ms };
        let old = self.delivered.entry(place.clone()).or_default().insert(offset, delivery);
        if old.as_ref().is_some_and(|old| old.name != name) {
            self.fault(format!("{place:?} at {offset} was {old:?} and is {name:?}"));
        }
    }

    /// A reader was given a record, but not the one before it, although its assignment did not
    /// change.
    pub fn skipped(&mut self, place: &Place, expected: i64, offset: i64, reader: u32) {
        self.fault(format!("reader {reader} was given {offset} of {place:?}, and not {expected}"));
    }

    fn identify(&mut self, place: &Place, offset: i64, value: &[u8]) -> Option<Name> {
        match read(value) {
            Some((said, name)) if said == *place => Some(name),
            Some((said, name)) => {
                self.fault(format!(
                    "misrouted: {name:?} of {said:?} lies in {place:?} at {offset}"
                ));
                None
            }
            None => {
                self.fault(format!("damaged: {place:?} at {offset}"));
                None
            }
        }
    }

    /// The numbers of sent, acknowledged and found records.
    pub fn counts(&self) -> (usize, usize, usize) {
        let acknowledged = |fates: &Vec<SendOutcome>| {
            fates.iter().filter(|fate| matches!(fate, SendOutcome::Acknowledged(_))).count()
        };
        (
            self.sent.values().map(Vec::len).sum(),
            self.sent.values().map(acknowledged).sum(),
            self.found.values().map(BTreeMap::len).sum(),
        )
    }

    /// Whether the group has received every record in the log.
    pub fn all_delivered(&self) -> bool {
        self.found.iter().all(|(place, found)| {
            self.delivered.get(place).is_some_and(|delivered| delivered.len() >= found.len())
        })
    }

    /// Cross-checks the sent, stored and delivered records.
    pub fn judge(&mut self) {
        let found = std::mem::take(&mut self.found);
        for (place, records) in &found {
            let mut last: BTreeMap<u32, u64> = BTreeMap::new();
            for (offset, name) in records {
                match last.insert(name.writer, name.number) {
                    Some(before) if before == name.number => {
                        self.fault(format!("doubled: {name:?} in {place:?} at {offset}"));
                    }
                    Some(before) if before > name.number => {
                        self.fault(format!(
                            "{name:?} behind {before} in {place:?} at {offset}: doubled or \
                             reordered"
                        ));
                    }
                    _ => {}
                }
            }

            let offsets: BTreeMap<&Name, i64> =
                records.iter().map(|(offset, name)| (name, *offset)).collect();
            self.judge_place(place, &offsets);
            self.judge_delivery(place, records);
        }

        for place in self
            .sent
            .keys()
            .map(|(place, _)| place.clone())
            .collect::<std::collections::BTreeSet<_>>()
        {
            if !found.contains_key(&place) {
                self.judge_place(&place, &BTreeMap::new());
            }
        }
        self.found = found;
    }

    fn judge_place(&mut self, place: &Place, offsets: &BTreeMap<&Name, i64>) {
        let mut faults = Vec::new();
        for ((_, writer), fates) in self.sent.iter().filter(|((at, _), _)| at == place) {
            for (number, fate) in fates.iter().enumerate() {
                let name = Name { writer: *writer, number: number as u64 };
                match (fate, offsets.get(&name)) {
                    (SendOutcome::Acknowledged(_), None) => {
                        faults.push(format!("lost: {name:?} of {place:?}"))
                    }
                    (SendOutcome::Acknowledged(Some(said)), Some(at)) if said != at => {
                        faults.push(format!("{name:?} of {place:?} lies at {at}, not at {said}"));
                    }
                    (SendOutcome::Refused, Some(at)) => {
                        faults.push(format!(
                            "{name:?} of {place:?} was said not to be written, and is at {at}"
                        ));
                    }
                    _ => {}
                }
            }
        }
        let strangers = offsets.keys().filter(|name| {
            let numbers = self.sent.get(&(place.clone(), name.writer)).map_or(0, Vec::len);
            name.number >= numbers as u64
        });
        faults.extend(strangers.map(|name| format!("{name:?} in {place:?} was never sent")));
        faults.into_iter().for_each(|fault| self.fault(fault));
    }

    fn judge_delivery(&mut self, place: &Place, records: &BTreeMap<i64, Name>) {
        let Some(delivered) = self.delivered.get(place) else {
            return self.fault(format!("the group was given nothing of {place:?}"));
        };
        let is_there =
            |offset: &i64, name: &Name| delivered.get(offset).is_some_and(|it| it.name == *name);
        let missing: Vec<_> =
            records.iter().filter(|(offset, name)| !is_there(offset, name)).collect();
        if let (Some((first, name)), Some((last, _))) = (missing.first(), missing.last()) {
            let before = delivered.range(..*first).next_back();
            let behind = delivered.range(*first..).next();
            let text = format!(
                "the group was not given {} records of {place:?} from {first} to {last}, the first \
                 {name:?}; before it {before:?}, behind it {behind:?}",
                missing.len()
            );
            self.fault(text);
        }
    }
}
