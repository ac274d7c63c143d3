//! The offsets file of a standalone worker, in Kafka's format: a `HashMap<byte[], byte[]>` in
//! Java's object serialization.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;

pub(super) type Entries = BTreeMap<Vec<u8>, Vec<u8>>;

/// The first bytes of a Connect offset file: the Java serialization stream header and the class
/// descriptor of `java.util.HashMap`.
const MAP: &[u8] =
    b"\xac\xed\0\x05sr\0\x11java.util.HashMap\x05\x07\xda\xc1\xc3\x16\x60\xd1\x03\0\x02F\0\x0aloadFactorI\0\x09thresholdxp";
/// The serialized fields of a Java `HashMap`: a load factor of 0.75, a threshold of 12, and 16
/// buckets. The number of entries follows.
const FIELDS: &[u8] = b"\x3f\x40\0\0\0\0\0\x0cw\x08\0\0\0\x10";
/// The header of the first serialized `byte[]`. It contains the class description, to which later
/// arrays refer.
const FIRST_ARRAY: &[u8] = b"ur\0\x02[B\xac\xf3\x17\xf8\x06\x08\x54\xe0\x02\0\0xp";
const LATER_ARRAY: &[u8] = b"uq\0\x7e\0\x02";
const NULL: &[u8] = b"p";
const END: &[u8] = b"x";

/// Reads the offsets file. A missing or empty file has no entries.
pub(super) fn load(path: &Path) -> io::Result<Entries> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Entries::new()),
        Ok(bytes) if bytes.is_empty() => Ok(Entries::new()),
        bytes => {
            decode(&bytes?).ok_or_else(|| io::Error::other("it is damaged, or not an offsets file"))
        }
    }
}

/// Replaces the file atomically and durably.
pub(super) fn save(path: &Path, entries: &Entries) -> io::Result<()> {
    let path = path.canonicalize().or_else(|_| std::path::absolute(path))?;
    let temporary = path.with_added_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(&encode(entries))?;
    file.sync_data()?;
    fs::rename(&temporary, &path)?;
    File::open(path.parent().unwrap_or(&path))?.sync_all()
}

fn encode(entries: &Entries) -> Vec<u8> {
    let mut bytes = [MAP, FIELDS, &(entries.len() as u32).to_be_bytes()].concat();
    for (index, array) in entries.iter().flat_map(|(key, value)| [key, value]).enumerate() {
        bytes.extend(if index == 0 { FIRST_ARRAY } else { LATER_ARRAY });
        bytes.extend((array.len() as u32).to_be_bytes());
        bytes.extend(array);
    }
    bytes.extend(END);
    bytes
}

fn decode(bytes: &[u8]) -> Option<Entries> {
    let (count, mut rest) = bytes.strip_prefix(MAP)?.get(FIELDS.len()..)?.split_first_chunk()?;
    let mut entries = Entries::new();
    for _ in 0..u32::from_be_bytes(*count) {
        // Skip entries with a null value, which are offsets that were reset.
        if let (Some(key), Some(value)) = (array(&mut rest)?, array(&mut rest)?) {
            entries.insert(key.to_vec(), value.to_vec());
        }
    }
    (rest == END).then_some(entries)
}

/// Parses and consumes a Java-serialized byte array or null at the start of `rest`. Returns `None`
/// if it is malformed.
fn array<'a>(rest: &mut &'a [u8]) -> Option<Option<&'a [u8]>> {
    if let Some(after) = rest.strip_prefix(NULL) {
        *rest = after;
        return Some(None);
    }
    let (length, after) =
        rest.strip_prefix(FIRST_ARRAY).or(rest.strip_prefix(LATER_ARRAY))?.split_first_chunk()?;
    let (array, after) = after.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    *rest = after;
    Some(Some(array))
}

#[cfg(test)]
mod tests {
    use headwater_testkit::Random;

    use super::*;

    /// The fixture is what `ObjectOutputStream` of Java 17 writes for two offsets and one that was
    /// reset.
    #[test]
    fn a_file_of_java_is_read() {
        let entries =
            decode(include_bytes!("../../testdata/offsets.java-serialized")).expect("a map");
        let entry = |file: &str, position: u32| {
            (
                format!(r#"["c",{{"filename":"{file}"}}]"#).into(),
                format!(r#"{{"position":{position}}}"#).into(),
            )
        };
        assert_eq!(entries, Entries::from([entry("a", 1), entry("b", 22)]));
    }

    #[test]
    fn entries_survive_a_round_trip_and_a_truncated_file_is_refused() {
        let mut random = Random::new(1);
        for count in 0..20 {
            let mut bytes =
                || (0..random.below(40)).map(|_| random.below(256) as u8).collect::<Vec<_>>();
            let entries: Entries = (0..count).map(|_| (bytes(), bytes())).collect();
            let encoded = encode(&entries);
            assert_eq!(decode(&encoded), Some(entries));
            assert!((0..encoded.len()).all(|length| decode(&encoded[..length]).is_none()));
        }
    }
}
