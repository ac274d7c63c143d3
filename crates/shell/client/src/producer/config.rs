//! The producer's configuration (`ProducerConfig`).

use headwater_records::{Codec, Compression};

use crate::config::{ClientConfig, Loaded, Properties, Role, Settings};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::producer::Limits;

/// How to partition records without an explicit partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Partitioner {
    /// Partitions by the key's hash. Records without a key stick to one partition per batch
    /// (KIP-794).
    Default,
    /// Uses the partitions in turn, ignoring the key (`RoundRobinPartitioner`).
    RoundRobin,
}

/// The producer's configuration.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProducerConfig {
    /// Settings common to all clients.
    pub client: ClientConfig,
    /// `acks`: −1 for all in-sync replicas, 1 for the leader, 0 for no acknowledgement.
    pub acks: i16,
    /// Settings for batching, retries and idempotence.
    pub limits: Limits,
    /// `buffer.memory`: the limit on bytes of unacknowledged records.
    pub buffer_memory: u64,
    /// `max.block.ms`: how long a send waits for metadata and memory.
    pub max_block_ms: u64,
    /// `partitioner.class`.
    pub partitioner: Partitioner,
    /// `partitioner.ignore.keys`.
    pub ignore_keys: bool,
    /// `partitioner.adaptive.partitioning.enable`: records without a key prefer partitions with
    /// short queues.
    pub adaptive: bool,
    /// `partitioner.availability.timeout.ms`: records without a key avoid brokers that have
    /// accepted nothing for this long; 0 disables this.
    pub availability_timeout_ms: u64,
}

const ROUND_ROBIN: &str = "org.apache.kafka.clients.producer.RoundRobinPartitioner";

impl ProducerConfig {
    /// Parses Kafka properties, and also returns warnings. Kafka rejects more than five requests in
    /// flight unless `enable.idempotence=false`; here they turn idempotence off with a warning.
    /// [`ProducerConfig::strict`] rejects them.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn from_properties(given: &Properties) -> Result<(ProducerConfig, Vec<String>)> {
        ProducerConfig::read(&Settings::new(given.clone()), false)
    }

    /// Parses Kafka properties like [`ProducerConfig::from_properties`], but rejects every
    /// configuration that Kafka rejects.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn strict(given: &Properties) -> Result<(ProducerConfig, Vec<String>)> {
        ProducerConfig::read(&Settings::new(given.clone()), true)
    }

    pub(crate) fn read(settings: &Settings, strict: bool) -> Result<(ProducerConfig, Vec<String>)> {
        let mut loaded = settings.load(Role::Producer)?;
        let given = settings.properties();
        let client = ClientConfig::from_loaded(&loaded)?;

        let acks = match loaded.text("acks") {
            Some("0") => 0,
            Some("1") => 1,
            _ => -1,
        };
        let partitioner = match loaded.text("partitioner.class") {
            None => Partitioner::Default,
            Some(ROUND_ROBIN) => Partitioner::RoundRobin,
            Some(other) => return refuse(format!("Class {other} could not be found.")),
        };
        let idempotent = idempotence(&mut loaded, given, acks, strict)?;

        let config = ProducerConfig {
            acks,
            limits: Limits {
                batch_size: loaded.unsigned("batch.size") as usize,
                linger_ms: loaded.unsigned("linger.ms"),
                max_in_flight: loaded.unsigned("max.in.flight.requests.per.connection") as usize,
                retries: client.retries,
                delivery_timeout_ms: delivery_timeout(&loaded, given)?,
                max_request_size: loaded.unsigned("max.request.size") as usize,
                idempotent,
                compression: compression(&loaded),
            },
            buffer_memory: loaded.unsigned("buffer.memory"),
            max_block_ms: loaded.unsigned("max.block.ms"),
            partitioner,
            ignore_keys: loaded.boolean("partitioner.ignore.keys"),
            adaptive: loaded.boolean("partitioner.adaptive.partitioning.enable"),
            availability_timeout_ms: loaded.unsigned("partitioner.availability.timeout.ms"),
            client,
        };
        Ok((config, loaded.warnings))
    }
}

/// The most in-flight requests allowed with idempotence, because brokers deduplicate only a
/// producer's last five batches.
const MAX_IDEMPOTENT_IN_FLIGHT: i64 = 5;

fn refuse<T>(message: impl Into<String>) -> Result<T> {
    Err(Error::new(ErrorKind::Config, message))
}

fn compression(loaded: &Loaded) -> Compression {
    let name = loaded.text("compression.type").unwrap_or("none");
    let codec = Codec::ALL.into_iter().find(|codec| codec.name() == name).unwrap_or_default();
    let level = |key| i32::try_from(loaded.integer(key)).ok();
    let level = match codec {
        Codec::Gzip => level("compression.gzip.level"),
        Codec::Lz4 => level("compression.lz4.level"),
        Codec::Zstd => level("compression.zstd.level"),
        Codec::None | Codec::Snappy => None,
    };
    Compression { codec, level }
}

/// The effective `delivery.timeout.ms` (`KafkaProducer.configureDeliveryTimeout`).
fn delivery_timeout(loaded: &Loaded, given: &Properties) -> Result<u64> {
    let timeout = loaded.unsigned("delivery.timeout.ms");
    let least = loaded.unsigned("linger.ms").saturating_add(loaded.unsigned("request.timeout.ms"));
    if timeout >= least {
        return Ok(timeout);
    }
    if given.contains_key("delivery.timeout.ms") {
        return refuse(
            "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms",
        );
    }
    tracing::warn!(
        "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms. \
         Setting it to {least}."
    );
    Ok(least)
}

/// Whether idempotence is enabled. A conflicting setting disables it, or is an error if it was
/// enabled explicitly (`ProducerConfig.postProcessAndValidateIdempotenceConfigs`).
fn idempotence(loaded: &mut Loaded, given: &Properties, acks: i16, strict: bool) -> Result<bool> {
    if !loaded.boolean("enable.idempotence") {
        return Ok(false);
    }

    let asked_for = given.contains_key("enable.idempotence");
    let mut idempotent = true;
    let obstacles = [
        (
            loaded.integer("retries") == 0,
            "Must set retries to non-zero when using the idempotent producer.",
            "Idempotence will be disabled because retries is set to 0.",
        ),
        (
            acks != -1,
            "Must set acks to all in order to use the idempotent producer. Otherwise we cannot \
             guarantee idempotence.",
            "Idempotence will be disabled because acks is not set to 'all'.",
        ),
    ];
    for (_, refusal, notice) in obstacles.into_iter().filter(|it| it.0) {
        if asked_for {
            return Err(Error::invalid_setting(refusal));
        }
        tracing::info!("{notice}");
        idempotent = false;
    }

    let in_flight = loaded.integer("max.in.flight.requests.per.connection");
    if in_flight > MAX_IDEMPOTENT_IN_FLIGHT {
        let message = format!(
            "To use the idempotent producer, max.in.flight.requests.per.connection must be set to \
             at most {MAX_IDEMPOTENT_IN_FLIGHT}. Current value is {in_flight}."
        );
        if asked_for || strict {
            return refuse(message);
        }
        if idempotent {
            loaded.warnings.push(format!("{message} Idempotence is off."));
        }
        idempotent = false;
    }

    Ok(idempotent)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::properties;

    fn of(pairs: &[(&str, &str)]) -> Result<ProducerConfig> {
        let mut given = properties([("bootstrap.servers", "a:1")]);
        given.extend(properties(pairs.iter().copied()));
        ProducerConfig::from_properties(&given).map(|(config, _)| config)
    }

    #[test]
    fn idempotence_follows_the_reference() {
        assert!(of(&[]).unwrap().limits.idempotent);
        assert!(!of(&[("acks", "1")]).unwrap().limits.idempotent);
        assert!(!of(&[("retries", "0")]).unwrap().limits.idempotent);
        assert!(of(&[("acks", "-1"), ("enable.idempotence", "true")]).unwrap().limits.idempotent);
        for obstacle in
            [("acks", "0"), ("retries", "0"), ("max.in.flight.requests.per.connection", "6")]
        {
            assert!(of(&[obstacle, ("enable.idempotence", "true")]).is_err());
        }
    }

    #[test]
    fn timeouts_and_codecs() {
        assert_eq!(of(&[]).unwrap().limits.delivery_timeout_ms, 120_000);
        assert_eq!(
            of(&[("request.timeout.ms", "200000")]).unwrap().limits.delivery_timeout_ms,
            200_005
        );
        assert!(of(&[("request.timeout.ms", "200000"), ("delivery.timeout.ms", "1")]).is_err());
        let config = of(&[("compression.type", "zstd"), ("compression.zstd.level", "7")]).unwrap();
        assert_eq!(config.limits.compression, Compression { codec: Codec::Zstd, level: Some(7) });
        assert!(of(&[("partitioner.class", "x.Y")]).is_err());
        assert_eq!(
            of(&[("partitioner.class", ROUND_ROBIN)]).unwrap().partitioner,
            Partitioner::RoundRobin
        );
    }
}
