//! Locates Apache Kafka's jars for the tests that compare Headwater with it. These tests are
//! ignored by default, with the reason "needs Apache Kafka".

use std::path::PathBuf;

/// The directory with the jars of the Kafka release that Headwater follows. Panics if it is
/// missing.
#[must_use]
#[track_caller]
pub fn kafka_jars() -> PathBuf {
    kafka_jars_of("4.4.0")
}

/// The directory with the jars of a Kafka release. Panics if it is missing.
#[must_use]
#[track_caller]
pub fn kafka_jars_of(release: &str) -> PathBuf {
    let cache = match std::env::var_os("HEADWATER_CACHE") {
        Some(cache) => PathBuf::from(cache),
        None => {
            PathBuf::from(std::env::var_os("HOME").expect("HOME is set")).join(".cache/headwater")
        }
    };

    let jars = cache.join(format!("kafka-{release}/libs"));
    assert!(jars.is_dir(), "{} is missing: run `conformance/lib/install kafka`", jars.display());
    jars
}
