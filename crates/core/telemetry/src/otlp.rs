//! Decodes the gauges and sums of an OpenTelemetry `MetricsData` message
//! (`opentelemetry/proto/metrics/v1/metrics.proto`). Kafka's clients send no other types.

use std::collections::BTreeMap;

use headwater_base::ErrorCode;
use headwater_records::{Codec, DecompressError, decompress};

use crate::protobuf::{Field, Fields, Malformed, text, visit};
use crate::series::Series;
use crate::subscription::Assignment;

/// The codecs that clients may use, in Kafka's order of preference.
pub const ACCEPTED_CODECS: [Codec; 4] = [Codec::Zstd, Codec::Lz4, Codec::Gzip, Codec::Snappy];

/// The limit of a decompressed push, as a multiple of `telemetry.max.bytes`.
const MAX_EXPANSION: usize = 4;
/// The most data points that are decoded from one push.
const MAX_POINTS: usize = 20_000;
/// The attributes of a whole client that are kept.
const CLIENT_ATTRIBUTES: [&str; 4] =
    ["client_rack", "group_id", "group_instance_id", "transactional_id"];

/// `resource_metrics.resource.attributes`.
const RESOURCE_ATTRIBUTES: &[u64] = &[1, 1, 1];
/// `resource_metrics.scope_metrics.metrics`.
const METRICS: &[u64] = &[1, 2, 2];

const METRIC_NAME: u64 = 1;
const METRIC_GAUGE: u64 = 5;
const METRIC_SUM: u64 = 7;

const DATA_POINTS: u64 = 1;
const SUM_TEMPORALITY: u64 = 2;
const SUM_IS_MONOTONIC: u64 = 3;
const TEMPORALITY_DELTA: u64 = 1;

const POINT_DOUBLE: u64 = 4;
const POINT_INTEGER: u64 = 6;
const POINT_ATTRIBUTES: u64 = 7;

const ATTRIBUTE_KEY: u64 = 1;
const ATTRIBUTE_VALUE: u64 = 2;

const VALUE_STRING: u64 = 1;
const VALUE_BOOLEAN: u64 = 2;
const VALUE_INTEGER: u64 = 3;
const VALUE_DOUBLE: u64 = 4;

/// The contents of one PushTelemetry request.
#[derive(Debug, Default)]
pub struct Push {
    pub(crate) attributes: BTreeMap<&'static str, String>,
    pub(crate) points: BTreeMap<Series, Point>,
    /// The number of subscribed data points, including those that are not in `points`.
    pub(crate) received: usize,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Point {
    pub(crate) value: f64,
    /// Whether the value is the change since the previous push.
    pub(crate) is_delta: bool,
}

impl Push {
    /// Decompresses a payload, and decodes the metrics that the client was asked for.
    ///
    /// # Errors
    /// The error code of the response.
    pub fn decode(
        payload: &[u8],
        compression_type: i8,
        max_bytes: usize,
        assignment: &Assignment,
    ) -> Result<Self, ErrorCode> {
        let codec = Codec::from_id(compression_type.cast_unsigned())
            .ok_or(ErrorCode::UnsupportedCompressionType)?;
        if payload.len() > max_bytes {
            return Err(ErrorCode::TelemetryTooLarge);
        }
        if payload.is_empty() {
            return Ok(Self::default());
        }

        let limit = max_bytes.saturating_mul(MAX_EXPANSION);
        let message = decompress(codec, payload, limit).map_err(|error| match error {
            DecompressError::TooLarge { .. } => ErrorCode::TelemetryTooLarge,
            _ => ErrorCode::InvalidRecord,
        })?;
        Self::parse(&message, assignment).map_err(|Malformed| ErrorCode::InvalidRecord)
    }

    fn parse(message: &[u8], assignment: &Assignment) -> Result<Self, Malformed> {
        let mut push = Self::default();

        visit(message, RESOURCE_ATTRIBUTES, &mut |pair| {
            let (key, value) = attribute(pair)?;
            if let Some(known) = CLIENT_ATTRIBUTES.into_iter().find(|it| *it == key) {
                push.attributes.insert(known, value);
            }
            Ok(())
        })?;

        visit(message, METRICS, &mut |metric| push.add_metric(metric, assignment))?;
        Ok(push)
    }

    fn add_metric(&mut self, metric: &[u8], assignment: &Assignment) -> Result<(), Malformed> {
        let (mut name, mut data) = ("", None);
        let mut fields = Fields(metric);
        while let Some(field) = fields.read()? {
            match field {
                (METRIC_NAME, Field::Bytes(bytes)) => name = text(bytes)?,
                (METRIC_GAUGE | METRIC_SUM, Field::Bytes(bytes)) => data = Some(bytes),
                _ => {}
            }
        }

        if !assignment.includes(name) {
            return Ok(());
        }
        let Some(data) = data else {
            // A histogram or a summary counts as one dropped point.
            self.received += 1;
            return Ok(());
        };

        // A gauge has the layout of a sum without these two fields.
        let (mut is_delta, mut is_counter) = (false, false);
        let mut fields = Fields(data);
        while let Some(field) = fields.read()? {
            match field {
                (SUM_TEMPORALITY, Field::Varint(code)) => is_delta = code == TEMPORALITY_DELTA,
                (SUM_IS_MONOTONIC, Field::Varint(flag)) => is_counter = flag != 0,
                _ => {}
            }
        }

        visit(data, &[DATA_POINTS], &mut |point| {
            self.received += 1;
            if self.received <= MAX_POINTS
                && let Some((series, value)) = data_point(point, Series::new(name, is_counter))?
            {
                self.points.insert(series, Point { value, is_delta });
            }
            Ok(())
        })
    }
}

/// Reads a `NumberDataPoint`; `None` if it has no value or no valid series.
fn data_point(
    point: &[u8],
    mut series: Option<Series>,
) -> Result<Option<(Series, f64)>, Malformed> {
    let mut value = None;

    let mut fields = Fields(point);
    while let Some(field) = fields.read()? {
        match field {
            (POINT_DOUBLE, Field::Fixed64(bytes)) => value = Some(f64::from_le_bytes(bytes)),
            (POINT_INTEGER, Field::Fixed64(bytes)) => {
                value = Some(i64::from_le_bytes(bytes) as f64)
            }
            (POINT_ATTRIBUTES, Field::Bytes(pair)) => {
                let (key, label) = attribute(pair)?;
                series = series.and_then(|series| series.with_label(key, label));
            }
            _ => {}
        }
    }
    Ok(series.zip(value))
}

/// Reads a `KeyValue`. A value that is not a scalar becomes empty.
fn attribute(pair: &[u8]) -> Result<(&str, String), Malformed> {
    let (mut key, mut value) = ("", None);

    let mut fields = Fields(pair);
    while let Some(field) = fields.read()? {
        match field {
            (ATTRIBUTE_KEY, Field::Bytes(bytes)) => key = text(bytes)?,
            (ATTRIBUTE_VALUE, Field::Bytes(bytes)) => value = Fields(bytes).read()?,
            _ => {}
        }
    }

    let value = match value {
        Some((VALUE_STRING, Field::Bytes(bytes))) => text(bytes)?.to_owned(),
        Some((VALUE_BOOLEAN, Field::Varint(flag))) => (flag != 0).to_string(),
        Some((VALUE_INTEGER, Field::Varint(number))) => number.cast_signed().to_string(),
        Some((VALUE_DOUBLE, Field::Fixed64(bytes))) => f64::from_le_bytes(bytes).to_string(),
        _ => String::new(),
    };
    Ok((key, value))
}
