//! Tests of typed topics: round trips and serialization errors.

use std::collections::BTreeMap;
use std::fmt::Debug;

use super::format::{Bytes, Json, LossyText, Number, Text};
use super::*;
use crate::consumer::SharedRecord;

/// A record as if it had been fetched.
fn fetched(key: Option<&[u8]>, value: Option<&[u8]>) -> SharedRecord {
    SharedRecord::sample(("t", 3), 41, key, value)
}

fn back<K, V>(topic: &TypedTopic<K, V>, record: &Record) -> TypedRecord<K, V> {
    topic.read(&fetched(record.key.as_deref(), record.value.as_deref()).record()).unwrap()
}

fn round<T: PartialEq + Debug + Clone>(
    format: impl Format<T> + Clone + 'static,
    value: T,
    bytes: &[u8],
) {
    let topic = TypedTopic::<T, T>::new("t", format.clone(), format);
    let record = topic.record(&value, &value).unwrap();
    assert_eq!(
        (record.key.as_deref(), record.value.as_deref()),
        (Some(bytes), Some(bytes)),
        "{value:?}"
    );
    let read = back(&topic, &record);
    assert_eq!((read.key, read.value), (Some(value.clone()), Some(value)));
}

#[test]
fn every_format_reads_what_it_wrote() {
    round(Bytes, vec![0, 255], &[0, 255]);
    round(Text, "fluß".to_owned(), "fluß".as_bytes());
    round(LossyText, "fluß".to_owned(), "fluß".as_bytes());
    round(Number, -2_i16, &[255, 254]);
    round(Number, 258_i32, &[0, 0, 1, 2]);
    round(Number, i64::MIN, &[128, 0, 0, 0, 0, 0, 0, 0]);
    round(Number, 1.0_f32, &[0x3f, 0x80, 0, 0]);
    round(Number, -2.0_f64, &[0xc0, 0, 0, 0, 0, 0, 0, 0]);
    round(Number, true, &[1]);
    round(Json, Some(3), b"3");
    round(Json, BTreeMap::from([("a".to_owned(), vec![1, 2])]), br#"{"a":[1,2]}"#);
}

#[test]
fn null_is_read_as_none() {
    let topic = TypedTopic::<String, i32>::new("t", Text, Number);
    let tombstone = topic.record_of(Some(&"k".to_owned()), None).unwrap();
    assert_eq!((tombstone.topic.as_str(), tombstone.value.is_none()), ("t", true));
    let read = back(&topic, &tombstone);
    assert_eq!((read.key.as_deref(), read.value), (Some("k"), None));
    assert_eq!((read.partition, read.offset), (3, 41));
}

#[test]
fn an_unreadable_record_has_its_position_and_bytes() {
    let topic = TypedTopic::<String, i32>::new("t", Text, Number);
    let value = topic.read(&fetched(Some(b"k"), Some(b"123")).record()).unwrap_err();
    assert_eq!(
        (value.part, value.record.offset, value.place().to_string()),
        (Part::Value, 41, "t-3".to_owned())
    );
    assert_eq!(value.record.value.as_deref(), Some(&b"123"[..]));
    let words = "Error deserializing VALUE for partition t-3 at offset 41: Size of data received \
                 by IntegerDeserializer is not 4";
    assert_eq!(value.to_string(), words);
    let key = topic.read(&fetched(Some(&[0xff]), Some(&[0; 4])).record()).unwrap_err();
    assert_eq!(key.part, Part::Key);
    let error = Error::from(key);
    assert_eq!((error.kind(), error.retriable()), (ErrorKind::Serialization, false));
    let lossy = TypedTopic::<String, i32>::new("t", LossyText, Number);
    let read = lossy.read(&fetched(Some(&[0xff]), Some(&[0; 4])).record()).unwrap();
    assert_eq!(read.key.as_deref(), Some("\u{fffd}"));
}

#[test]
fn a_serialization_error_occurs_before_sending() {
    let topic = TypedTopic::<i32, BTreeMap<Vec<u8>, u8>>::new("t", Number, Json);
    let error = topic.record(1, BTreeMap::from([(vec![1], 1)])).unwrap_err();
    assert_eq!((error.kind(), error.may_have_been_written()), (ErrorKind::Serialization, false));
    assert_eq!(error.message(), "Can't convert value for topic t: key must be a string");
}

#[test]
fn booleans_other_than_javas_are_refused() {
    assert!(Deserializer::<bool>::deserialize(&Number, "t", &[2]).is_err());
    assert!(Deserializer::<bool>::deserialize(&Number, "t", &[0, 0]).is_err());
    assert_eq!(Deserializer::<bool>::deserialize(&Number, "t", &[0]), Ok(false));
}
