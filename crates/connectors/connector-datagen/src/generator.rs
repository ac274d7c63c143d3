//! Writes random values in Avro's binary encoding.

use std::ops::Range;

use crate::pattern::Pattern;
use crate::random::Random;

/// The maximum Avro-encoded size in bytes of a number, or of a value's length fields.
const NUMBER_BYTES: i64 = 10;

/// A generator of Avro values. Its ranges and lists of choices are never empty.
pub(crate) enum Generator {
    /// Generates one of a list of encoded values.
    Options(Vec<Vec<u8>>),
    /// Generates `true` with the given probability.
    Boolean(f64),
    Integer(Range<i64>),
    Float(Range<f64>),
    Double(Range<f64>),
    Counter(Counter),
    /// Generates strings that consist of a prefix, a counter's current value and a suffix.
    CounterText(String, Counter, String),
    Text(Pattern),
    /// Generates a random Avro `bytes` value, or with `is_fixed` a `fixed` value, which has no
    /// length prefix.
    Bytes {
        length: Range<i64>,
        is_fixed: bool,
    },
    Record(Vec<Generator>),
    /// Generates an array, or a map as an array of key-value records.
    Array(Box<Generator>, Range<i64>),
    Union(Vec<Generator>),
}

/// A generated number sequence that begins at `initial`, advances by `step`, and wraps around to
/// `start` when it reaches `restart`.
pub(crate) struct Counter {
    pub start: i64,
    pub restart: i64,
    pub initial: i64,
    pub step: i64,
}

impl Counter {
    fn at(&self, iteration: i64) -> i64 {
        let [start, restart, initial, step] =
            [self.start, self.restart, self.initial, self.step].map(i128::from);
        (start + (initial - start + step * i128::from(iteration)) % (restart - start)) as i64
    }
}

impl Generator {
    /// The maximum size of a generated value. It is never zero, so a size limit also bounds the
    /// generation work.
    pub fn max_bytes(&self) -> i64 {
        NUMBER_BYTES.saturating_add(match self {
            Self::Boolean(_)
            | Self::Integer(_)
            | Self::Float(_)
            | Self::Double(_)
            | Self::Counter(_) => 0,
            Self::Options(values) => {
                values.iter().map(|value| value.len() as i64).fold(0, i64::max)
            }
            Self::CounterText(prefix, _, suffix) => {
                format!("{prefix}{}{suffix}", i64::MIN).len() as i64
            }
            Self::Text(pattern) => pattern.max_bytes(),
            Self::Bytes { length, .. } => length.end,
            Self::Record(fields) => fields.iter().map(Self::max_bytes).fold(0, i64::saturating_add),
            Self::Array(item, length) => item.max_bytes().saturating_mul(length.end - 1),
            Self::Union(branches) => branches.iter().map(Self::max_bytes).fold(0, i64::max),
        })
    }

    /// Appends a generated value for the record with the number `iteration`.
    pub fn write(&self, out: &mut Vec<u8>, iteration: i64, random: &mut Random) {
        let between =
            |range: &Range<f64>, share: f64| range.start * (1.0 - share) + range.end * share;

        match self {
            Self::Options(values) => out.extend(&values[random.index(values.len())]),
            Self::Boolean(odds) => out.push(u8::from(random.fraction() < *odds)),
            Self::Integer(range) => write_long(out, random.integer(range)),
            Self::Float(range) => {
                out.extend((between(range, random.fraction()) as f32).to_le_bytes())
            }
            Self::Double(range) => out.extend(between(range, random.fraction()).to_le_bytes()),
            Self::Counter(counter) => write_long(out, counter.at(iteration)),
            Self::CounterText(prefix, counter, suffix) => {
                write_string(out, &format!("{prefix}{}{suffix}", counter.at(iteration)))
            }
            Self::Text(pattern) => {
                let mut text = String::new();
                pattern.write(&mut text, random);
                write_string(out, &text);
            }
            Self::Bytes { length, is_fixed } => {
                let length = random.integer(length);
                if !is_fixed {
                    write_long(out, length);
                }
                out.extend((0..length).map(|_| random.next_u64() as u8));
            }
            Self::Record(fields) => {
                fields.iter().for_each(|field| field.write(out, iteration, random))
            }
            Self::Array(item, length) => {
                let length = random.integer(length);
                write_long(out, length);
                (0..length).for_each(|_| item.write(out, iteration, random));
                out.extend((length > 0).then_some(0));
            }
            Self::Union(branches) => {
                let index = random.index(branches.len());
                write_long(out, index as i64);
                branches[index].write(out, iteration, random);
            }
        }
    }
}

pub(crate) fn write_long(out: &mut Vec<u8>, number: i64) {
    let mut zigzag = ((number << 1) ^ (number >> 63)).cast_unsigned();
    while zigzag >= 0x80 {
        out.push(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.push(zigzag as u8);
}

pub(crate) fn write_string(out: &mut Vec<u8>, text: &str) {
    write_long(out, text.len() as i64);
    out.extend_from_slice(text.as_bytes());
}
